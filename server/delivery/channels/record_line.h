// RecordLines turns a record into what an object contains: it decompresses and
// decodes the record, checks its format, and adds its metadata
// (docs/guides/channels.md#what-an-object-contains).
//
// One thread.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_LINE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_LINE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/decompression.h"
#include "server/delivery/channels/batch_memory.h"
#include "server/delivery/channels/channel_record.h"
#include "server/delivery/channels/glue_schemas.h"
#include "server/delivery/parquet/column.h"
#include "server/schemas/glue_header.h"

namespace trireme {

struct RecordLine {
  std::string text;  // With its line break, if the format has lines.
  // If the record holds several events, this is the line's own. Otherwise it is
  // empty.
  std::string event;
};

class RecordLines {
 public:
  // All must outlive it.
  RecordLines(const Channel* channel, GlueSchemas* schemas, BatchMemory* memory)
      : channel_(channel), schemas_(schemas), memory_(memory) {}

  // The result is valid until the next call. InvalidArgument means that the
  // record is to be rejected. Other errors are temporary.
  absl::StatusOr<absl::Span<const RecordLine>> Of(const ChannelRecord& record);
  // Those of the last record's Glue schema, or null.
  const Column* schema_columns() const { return schema_columns_; }

 private:
  absl::StatusOr<absl::string_view> Decode(absl::string_view data);
  absl::StatusOr<absl::string_view> DecodeGlue(const GlueRecord& record);
  absl::StatusOr<absl::string_view> Inflate(CompressedFormat format,
                                            absl::string_view data);
  absl::Status SplitEvents(absl::string_view json);
  void Format(const ChannelRecord& record, absl::string_view value,
              std::string* line) const;

  // Set at construction.
  const Channel* const channel_;
  GlueSchemas* const schemas_;
  BatchMemory* const memory_;

  // These belong to the last record.
  const Column* schema_columns_ = nullptr;
  std::string decoded_;
  std::string parsed_;  // A copy that the parser overwrites.
  std::vector<absl::string_view> events_;
  std::vector<RecordLine> lines_;
};

// Appends the JSON fields of a record's metadata and headers, without braces.
void AppendRecordMetadata(const ChannelRecord& record, std::string* out);
// The columns of lines with metadata. `data` gives those of the records, or is
// null.
Column ColumnsWithMetadata(const Column* data);
// What such lines need in addition if they have headers.
Column ColumnsOfHeaders();

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_LINE_H_
