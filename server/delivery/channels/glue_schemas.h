// GlueSchemas finds the schema versions that records name in their Glue
// headers, and keeps them parsed.
//
// One thread. Find can block on a read barrier.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_GLUE_SCHEMAS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_GLUE_SCHEMAS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/delivery/parquet/column.h"
#include "server/schemas/avro_schema.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

struct GlueSchema {
  std::optional<AvroSchema> avro;  // Nothing for a JSON Schema.
  std::optional<Column> columns;   // If it describes an object.
};

class GlueSchemas {
 public:
  // `tables` must outlive it. Without tables there are no schemas.
  explicit GlueSchemas(TableOperations* tables) : tables_(tables) {}

  // Call it after reading records, which may be newer than the registry here.
  void MarkStale() { is_stale_ = true; }
  // The result lives as long as this object. InvalidArgument means that the
  // version does not exist or cannot be decoded. Other errors are temporary.
  absl::StatusOr<const GlueSchema*> Find(const std::string& version_id);
  size_t count() const { return schemas_.size(); }

 private:
  absl::StatusOr<GlueSchema> Load(const std::string& version_id) const;

  TableOperations* const tables_;
  bool is_stale_ = true;
  std::map<std::string, GlueSchema> schemas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_GLUE_SCHEMAS_H_
