// A parsed JSON Schema: a graph of nodes in which references are resolved and
// the differences between drafts 4 to 2020-12 are gone.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_H_

#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace trireme {

// Every value has exactly one kind. The type "number" is two kinds.
enum class JsonKind : uint8_t {
  kObject,
  kArray,
  kString,
  kInteger,
  kFraction,
  kBoolean,
  kNull,
};
inline constexpr int kJsonKindCount = 7;

using JsonKinds = unsigned;  // A bit for each kind.
inline constexpr JsonKinds kAllJsonKinds = (1U << kJsonKindCount) - 1;
constexpr JsonKinds BitOf(JsonKind kind) {
  return 1U << static_cast<unsigned>(kind);
}

JsonKind KindOfJson(const nlohmann::json& value);

// Text that is equal exactly if the values are equal, so 1.0 has the key of 1.
std::string JsonValueKey(const nlohmann::json& value);

// An interval of numbers or sizes. A long double holds every 64-bit integer.
struct JsonRange {
  static constexpr long double kInfinity =
      std::numeric_limits<long double>::infinity();

  void RaiseLow(long double bound, bool is_exclusive = false);
  void LowerHigh(long double bound, bool is_exclusive = false);
  void Intersect(const JsonRange& other);
  bool IsEmpty() const;
  bool Contains(long double number) const;

  long double low = -kInfinity;
  long double high = kInfinity;
  bool excludes_low = false;
  bool excludes_high = false;
};

// One schema or subschema. A null pointer means that the keyword is absent.
struct Subschema {
  // A keyword that offers alternatives.
  struct Choice {
    enum class Kind : uint8_t { kAnyOf, kOneOf, kCondition, kDependency };

    Kind kind = Kind::kAnyOf;
    // The last two kinds have three: "if", "then" and "else". The "if" of a
    // dependency is an object that has the property.
    std::vector<const Subschema*> branches;
  };

  JsonKinds kinds = kAllJsonKinds;
  // `enum` and `const`, by JsonValueKey.
  std::optional<std::map<std::string, const nlohmann::json*>> values;

  JsonRange number;
  std::optional<long double> multiple_of;

  JsonRange length;
  std::optional<std::string> pattern;
  // `format`, `contentEncoding` and `contentMediaType`, each with its value.
  std::set<std::string> formats;

  JsonRange item_count;
  std::vector<const Subschema*> first_items;
  const Subschema* other_items = nullptr;
  bool has_unique_items = false;
  const Subschema* contains = nullptr;
  JsonRange contains_count;

  JsonRange property_count;
  std::map<std::string, const Subschema*> properties;
  std::map<std::string, const Subschema*> pattern_properties;
  const Subschema* other_properties = nullptr;
  const Subschema* property_names = nullptr;
  std::set<std::string> required;

  std::vector<const Subschema*> all_of;  // Includes the target of `$ref`.
  const Subschema* negated = nullptr;
  std::vector<Choice> choices;

  // Describes a constraint whose meaning is unknown, such as a reference to
  // another document. Empty if there is none.
  std::string opaque;

  // Two nodes accept the same values if their signatures are equal and their
  // children, in order, accept the same values. Annotations are left out.
  std::string signature;
  std::vector<const Subschema*> children;
};

// The subschemas that apply to the same value as `node`, not to a part of it.
std::vector<const Subschema*> InPlaceSubschemas(const Subschema& node);

// Immutable once parsed. No node leads back to itself through
// InPlaceSubschemas, and such chains have at most kSchemaDepthMax nodes.
class JsonSchema {
 public:
  // InvalidArgument if it is not JSON, or its references form a cycle.
  static absl::StatusOr<std::unique_ptr<JsonSchema>> Parse(
      absl::string_view definition);

  const Subschema& root() const { return nodes_.front(); }
  const std::deque<Subschema>& nodes() const { return nodes_; }
  // The first invalid keyword, with its location. Parse skips such keywords,
  // because earlier releases stored schemas that have them.
  const absl::Status& flaw() const { return flaw_; }

 private:
  nlohmann::json document_;  // The nodes' values point into it.
  std::deque<Subschema> nodes_;
  absl::Status flaw_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_H_
