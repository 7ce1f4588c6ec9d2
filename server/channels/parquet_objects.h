// ParquetObjects writes lines of JSON as the rows of Parquet files. A line with
// a new field makes the channel's columns grow, which starts another file.
//
// One thread. Calls block on the writer, the bucket and the meta group. No call
// follows one that failed.
#ifndef TRIREME_SERVER_CHANNELS_PARQUET_OBJECTS_H_
#define TRIREME_SERVER_CHANNELS_PARQUET_OBJECTS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/batch_memory.h"
#include "server/channels/delivery_tools.h"
#include "server/parquet/column.h"
#include "server/parquet/json_tree.h"
#include "storage/objects/object_store.h"

namespace trireme {

class ParquetObjects {
 public:
  struct Outputs {
    // Starts the object of a file that has so many columns.
    std::function<absl::StatusOr<std::unique_ptr<ObjectWriter>>(size_t columns)>
        create;
    std::function<absl::Status(absl::string_view error_fields,
                               absl::string_view reason)>
        reject;
  };

  // `channel` and `tools` must outlive it.
  static absl::StatusOr<std::unique_ptr<ParquetObjects>> Open(
      const Channel& channel, const DeliveryTools& tools, Outputs outputs);

  // `schema` has the columns of the record's Glue schema, or is null. It must
  // outlive this object. `error_fields` is as in error_line.h.
  absl::Status Add(absl::string_view line, const Column* schema,
                   absl::FunctionRef<std::string()> error_fields);
  absl::Status Finish();

 private:
  struct HeldLine {
    std::string text;
    std::string error_fields;
  };

  ParquetObjects(const Channel& channel, const DeliveryTools& tools,
                 Outputs outputs)
      : channel_(channel),
        tools_(tools),
        outputs_(std::move(outputs)),
        held_memory_(tools.memory) {}

  absl::Status UseColumns(const std::string& list);
  absl::Status Encode(absl::string_view line);
  absl::Status WriteRow();
  absl::Status WriteHeld();
  Column InferColumns();
  absl::Status FinishFile();

  // Set at construction.
  const Channel& channel_;
  const DeliveryTools& tools_;
  const Outputs outputs_;

  std::string column_list_;  // As the channel stores `columns_`.
  Column columns_;
  std::unique_ptr<ObjectWriter> file_;  // Null before its first row.
  JsonTree tree_;
  std::string row_;
  // The lines from the first one with a new field on. They decide its type.
  std::vector<HeldLine> held_;
  std::vector<const Column*> held_schemas_;
  size_t held_bytes_ = 0;
  BatchMemory::Charge held_memory_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_PARQUET_OBJECTS_H_
