#include "client/cli/output/json_text.h"

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

// Follows a path through the events of the parser.
class ScalarFinder : public nlohmann::json::json_sax_t {
 public:
  // `reading` is one of those of `path`.
  ScalarFinder(const FieldPath& path, absl::string_view reading)
      : path_(path), reading_(reading) {}

  // Empty if the JSON is valid and has no such field.
  std::optional<absl::StatusOr<std::string>> TakeResult() {
    return std::move(found_);
  }

  bool null() override { return OnOther("null"); }
  bool boolean(bool value) override {
    return OnScalar(value ? "true" : "false");
  }
  // The parser calls this one only for integers with a minus sign.
  bool number_integer(number_integer_t value) override {
    return OnScalar(value == 0 ? "-0" : absl::StrCat(value));
  }
  bool number_unsigned(number_unsigned_t value) override {
    return OnScalar(absl::StrCat(value));
  }
  bool number_float(number_float_t /*value*/, const string_t& text) override {
    return OnScalar(text);
  }
  bool string(string_t& value) override { return OnScalar(value); }
  bool binary(binary_t& /*value*/) override { return OnOther("binary"); }
  bool start_object(size_t /*size*/) override { return Open(false); }
  bool start_array(size_t /*size*/) override { return Open(true); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }
  bool key(string_t& name) override {
    name_ = name;
    return true;
  }
  bool parse_error(size_t position, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    found_.emplace(absl::InvalidArgumentError(absl::StrCat(
        "invalid JSON near byte ", position,
        "; each line must be one JSON value, as `jq -c` prints it")));
    return false;
  }

 private:
  struct Container {
    // The part of the path that is still to be matched inside it, if any.
    std::optional<absl::string_view> rest;
    bool is_array = false;
    size_t next_index = 0;
  };

  // Matches the value that starts now. Call it once for each value.
  FieldPath::Match Step() {
    if (open_.empty()) return {false, reading_};
    Container& parent = open_.back();
    if (!parent.rest.has_value()) return {};
    if (parent.is_array) name_ = absl::StrCat(parent.next_index++);
    return FieldPath::Follow(*parent.rest, name_);
  }
  bool OnScalar(const std::string& text) {
    if (Step().is_whole) found_.emplace(text);
    return true;
  }
  bool OnOther(absl::string_view type) {
    if (Step().is_whole) Reject(type);
    return true;
  }
  bool Open(bool is_array) {
    const FieldPath::Match match = Step();
    if (match.is_whole) Reject(is_array ? "an array" : "an object");
    open_.push_back({match.rest, is_array});
    return true;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }
  void Reject(absl::string_view type) {
    found_.emplace(absl::InvalidArgumentError(
        absl::StrCat("field '", path_.text(), "' is ", type,
                     "; it must be a string, a number or a boolean")));
  }

  const FieldPath& path_;
  const absl::string_view reading_;
  std::vector<Container> open_;
  std::string name_;  // Of the value that comes next.
  std::optional<absl::StatusOr<std::string>> found_;
};

}  // namespace

bool IsJsonText(absl::string_view text) {
  // The parser would skip a byte-order mark, and stop at a zero byte.
  return !ConsumeByteOrderMark(&text) && !absl::StrContains(text, '\0') &&
         nlohmann::json::accept(text.begin(), text.end());
}

absl::StatusOr<std::string> JsonScalarAt(absl::string_view text,
                                         const FieldPath& path) {
  for (const std::string& reading : path.readings()) {
    ScalarFinder finder(path, reading);
    nlohmann::json::sax_parse(text.begin(), text.end(), &finder);
    if (auto found = finder.TakeResult()) return *std::move(found);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the JSON has no field '", path.text(), "'"));
}

}  // namespace trireme::cli
