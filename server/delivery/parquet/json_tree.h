// JsonTree is a parsed JSON value that loses nothing: numbers keep their text,
// and the fields of objects keep their order and their duplicates.
//
// One thread. A tree can parse again, which reuses its memory.
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_JSON_TREE_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_JSON_TREE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

struct JsonNode {
  enum class Kind { kNull, kBoolean, kNumber, kString, kArray, kObject };

  class Iterator {
   public:
    explicit Iterator(const JsonNode* node) : node_(node) {}
    const JsonNode& operator*() const { return *node_; }
    void operator++() { node_ += node_->size; }
    bool operator==(const Iterator& other) const = default;

   private:
    const JsonNode* node_;
  };

  // The elements of an array or the fields of an object.
  Iterator begin() const { return Iterator(this + 1); }
  Iterator end() const { return Iterator(this + size); }
  // The first field of this name, or null.
  const JsonNode* Find(absl::string_view name) const;

  Kind kind = Kind::kNull;
  uint32_t size = 1;      // This node and all nodes below it, which follow it.
  absl::string_view key;  // Of a field.
  absl::string_view
      text;  // A string's content, or a literal as it was written.
};

class JsonTree {
 public:
  static constexpr size_t kDepthMax = 100;
  static constexpr size_t kValuesMax = 1'000'000;

  // InvalidArgument says what is wrong. Earlier nodes become invalid.
  absl::Status Parse(absl::string_view json);
  // Like Parse, for any number of values with only white space between them.
  // They become the elements of the root, which counts toward the limits.
  absl::Status ParseSequence(absl::string_view json);
  const JsonNode& root() const { return nodes_.front(); }

 private:
  std::string text_;  // The nodes point into it.
  std::vector<JsonNode> nodes_;
};

// Appends `text`, which must be UTF-8, as a JSON string.
void AppendJsonString(absl::string_view text, std::string* out);
// Appends the value as compact JSON.
void AppendJsonText(const JsonNode& node, std::string* out);
// The start of that text, for an error message.
std::string JsonExcerpt(const JsonNode& node);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_JSON_TREE_H_
