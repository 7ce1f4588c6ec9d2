// RecordFilter applies the text and JSON filters of a search to decoded data.
//
// One thread.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_FILTER_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_FILTER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/field_path.h"
#include "server/delivery/parquet/json_tree.h"

namespace re2 {
class RE2;
}

namespace trireme {

class RecordFilter {
 public:
  // The arguments are those of SearchRecordsRequest. `text` must be UTF-8.
  RecordFilter(absl::string_view text, absl::string_view json_field,
               std::optional<std::string> json_value);
  RecordFilter(const RecordFilter&) = delete;
  RecordFilter& operator=(const RecordFilter&) = delete;
  ~RecordFilter();

  // An error means that the filter has a field, and the data starts like JSON
  // but cannot be parsed. Other data that is not JSON has no fields.
  absl::StatusOr<bool> Matches(absl::string_view partition_key,
                               absl::string_view data);
  bool reads_data() const { return text_ != nullptr || !field_.is_root(); }

 private:
  absl::Status Parse(absl::string_view data);
  bool Contains(absl::string_view text) const;
  bool ContainsUnescaped(const JsonNode& node) const;
  bool HasField(const JsonNode& node, absl::string_view path) const;
  bool HasValue(const JsonNode& node) const;

  // Set at construction.
  std::unique_ptr<re2::RE2> text_;  // Null: any text matches.
  const FieldPath field_;
  const std::optional<std::string> value_;
  std::optional<std::string> number_;  // `value_`, normalized, if it is one.

  JsonTree tree_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_FILTER_H_
