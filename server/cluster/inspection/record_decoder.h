// RecordDecoder turns stored records into what people can read
// (docs/guides/console.md#how-records-are-decoded).
//
// One thread. It lives for one call, and keeps the schemas that it has parsed.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_DECODER_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_DECODER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/records/aggregated_record.h"
#include "server/base/api/record_encoding.h"
#include "server/schemas/glue_header.h"
#include "server/schemas/schema_table.h"

namespace trireme {

struct UnpackedAggregate {
  std::vector<AggregateMember> members;
  bool is_compressed = false;
};
// Nothing if the record is not a valid aggregated record.
std::optional<UnpackedAggregate> UnpackAggregate(const EncodedRecord& stored);

struct DecodedData {
  std::optional<std::string> bytes;  // Nothing: the data is as it was put.
  std::vector<absl::string_view> encodings;
  std::optional<SchemaVersionPlace> schema;
  std::string error;
};

class RecordDecoder {
 public:
  static constexpr size_t kDecodedBytesMax = 16U << 20;

  using MayReadSchema = std::function<bool(const SchemaId&)>;

  RecordDecoder(SchemaTable schemas, MayReadSchema may_read);
  RecordDecoder(const RecordDecoder&) = delete;
  RecordDecoder& operator=(const RecordDecoder&) = delete;
  ~RecordDecoder();

  // After an error, the result has the layers that could be decoded.
  DecodedData Decode(absl::string_view data);

 private:
  struct Schema;
  using FoundSchema = absl::StatusOr<std::unique_ptr<Schema>>;

  absl::Status DecodeLayers(absl::string_view data, DecodedData* decoded);
  absl::Status DecodeGlue(const GlueRecord& record, DecodedData* decoded);
  FoundSchema Load(const std::string& version_id) const;

  // Set at construction.
  const SchemaTable table_;
  const MayReadSchema may_read_;

  std::map<std::string, FoundSchema> schemas_;  // By version ID.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_DECODER_H_
