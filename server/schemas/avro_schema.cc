#include "server/schemas/avro_schema.h"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "server/schemas/avro_defaults.h"
#include "server/schemas/avro_logical_types.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/schema_format.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using Kind = AvroType::Kind;
using nlohmann::json;

constexpr std::array<std::pair<absl::string_view, Kind>, 8> kPrimitives = {{
    {"null", Kind::kNull},
    {"boolean", Kind::kBoolean},
    {"int", Kind::kInt},
    {"long", Kind::kLong},
    {"float", Kind::kFloat},
    {"double", Kind::kDouble},
    {"bytes", Kind::kBytes},
    {"string", Kind::kString},
}};

std::optional<Kind> PrimitiveNamed(absl::string_view name) {
  for (const auto& [known, kind] : kPrimitives) {
    if (known == name) return kind;
  }
  return std::nullopt;
}

bool IsName(absl::string_view text) {
  return !text.empty() && !absl::ascii_isdigit(text[0]) &&
         absl::c_all_of(text, [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '_';
         });
}

template <typename... Parts>
absl::Status Wrong(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

// Empty when there is no such member, or it is no text.
std::string TextAt(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>()
                                                     : "";
}

std::vector<std::string> TextsAt(const json& object, const char* name) {
  std::vector<std::string> texts;
  const auto found = object.find(name);
  if (found == object.end() || !found->is_array()) return texts;
  for (const json& text : *found) {
    if (text.is_string()) texts.push_back(text.get<std::string>());
  }
  return texts;
}

}  // namespace

// Reads one definition, and remembers its named types.
class AvroReader {
 public:
  explicit AvroReader(AvroSchema* schema) : schema_(schema) {}

  // `space`: the namespace that surrounds it.
  absl::StatusOr<const AvroType*> Read(const json& type,
                                       const std::string& space) {
    if (depth_ == kSchemaDepthMax)
      return Wrong("its types are nested more than ", kSchemaDepthMax,
                   " levels deep");
    ++depth_;
    absl::StatusOr<const AvroType*> read = ReadAny(type, space);
    --depth_;
    return read;
  }

  // Runs after Read, because a default may be of a record that encloses it.
  void CheckDefaults() {
    AvroDefaults defaults;
    for (const Default& one : defaults_) {
      AvroField& field = one.record->fields[one.index];
      if (defaults.Fits(*one.value, *field.type)) continue;
      field.has_default = false;
      Flaw(Wrong("the default of ", one.record->name, ".", field.name, " is ",
                 AbbreviateJson(*one.value), ", which ",
                 defaults.is_exhausted() ? "is too complex to check against "
                                         : "does not fit ",
                 "its type, ", DescribeAvroType(*field.type)));
    }
  }

 private:
  struct Default {
    AvroType* record;
    size_t index;  // Of the field.
    const json* value;
  };

  void Flaw(const absl::Status& flaw) { schema_->flaw_.Update(flaw); }

  absl::StatusOr<const AvroType*> ReadAny(const json& type,
                                          const std::string& space) {
    if (type.is_string()) return ReadName(type.get<std::string>(), space);
    if (type.is_array()) return ReadUnion(type, space);
    if (!type.is_object())
      return Wrong("a type must be a name, an object or an array, not ",
                   type.dump());
    const auto inner = type.find("type");
    if (inner == type.end()) return Wrong("a type has no `type`");
    if (!inner->is_string()) return Read(*inner, space);
    const std::string name = inner->get<std::string>();
    if (name == "record" || name == "error") return ReadRecord(type, space);
    if (name == "enum") return ReadEnum(type, space);
    if (name == "fixed") return ReadFixed(type, space);
    if (name == "array") return ReadParts(type, space, Kind::kArray, "items");
    if (name == "map") return ReadParts(type, space, Kind::kMap, "values");
    const std::optional<Kind> primitive = PrimitiveNamed(name);
    if (!primitive) return ReadName(name, space);
    AvroType* const added = Add(*primitive);
    ReadAvroLogicalType(type, added);
    return added;
  }

  absl::StatusOr<const AvroType*> ReadName(const std::string& name,
                                           const std::string& space) {
    if (const auto primitive = PrimitiveNamed(name)) return Add(*primitive);
    auto found = named_.find(FullName(name, space));
    if (found == named_.end()) found = named_.find(name);
    if (found != named_.end()) return found->second;
    return Wrong("the type '", name, "' is not defined");
  }

  absl::StatusOr<const AvroType*> ReadUnion(const json& types,
                                            const std::string& space) {
    AvroType* const added = Add(Kind::kUnion);
    std::set<std::pair<Kind, std::string>> seen;
    for (const json& type : types) {
      ASSIGN_OR_RETURN(const AvroType* const part, Read(type, space));
      if (part->kind == Kind::kUnion)
        return Wrong("a union cannot contain another union");
      if (!seen.emplace(part->kind, part->name).second)
        return Wrong("a union has ", DescribeAvroType(*part), " twice");
      added->parts.push_back(part);
    }
    return added;
  }

  absl::StatusOr<const AvroType*> ReadParts(const json& type,
                                            const std::string& space, Kind kind,
                                            const char* member) {
    const auto part = type.find(member);
    if (part == type.end())
      return Wrong(kind == Kind::kMap ? "a map" : "an array", " has no `",
                   member, "`");
    AvroType* const added = Add(kind);
    ASSIGN_OR_RETURN(const AvroType* const read, Read(*part, space));
    added->parts = {read};
    return added;
  }

  absl::StatusOr<const AvroType*> ReadRecord(const json& type,
                                             const std::string& space) {
    ASSIGN_OR_RETURN(AvroType* const record,
                     AddNamed(type, space, Kind::kRecord));
    const auto fields = type.find("fields");
    if (fields == type.end() || !fields->is_array())
      return Wrong("the record ", record->name, " has no `fields`");
    const std::string inner = SpaceOf(record->name);
    std::set<std::string> names;
    for (const json& json : *fields) {
      AvroField field;
      if (json.is_object()) field.name = TextAt(json, "name");
      if (!IsName(field.name) || !json.contains("type")) {
        return Wrong("a field of ", record->name,
                     " has no `type` or no valid `name`");
      }
      if (!names.insert(field.name).second)
        return Wrong(record->name, " has the field ", field.name, " twice");
      ASSIGN_OR_RETURN(field.type, Read(json["type"], inner));
      field.aliases = TextsAt(json, "aliases");
      field.has_default = json.contains("default");
      if (field.has_default)
        defaults_.push_back({record, record->fields.size(), &json["default"]});
      record->fields.push_back(std::move(field));
    }
    return record;
  }

  absl::StatusOr<const AvroType*> ReadEnum(const json& type,
                                           const std::string& space) {
    ASSIGN_OR_RETURN(AvroType* const added, AddNamed(type, space, Kind::kEnum));
    added->symbols = TextsAt(type, "symbols");
    if (added->symbols.empty())
      return Wrong("the enum ", added->name, " has no `symbols`");
    std::set<std::string> seen;
    for (const json& symbol : type["symbols"]) {
      const bool is_name =
          symbol.is_string() && IsName(symbol.get<std::string>());
      if (is_name && seen.insert(symbol.get<std::string>()).second) continue;
      Flaw(Wrong("the symbol ", AbbreviateJson(symbol), " of the enum ",
                 added->name,
                 is_name ? " is listed twice" : " is not a valid name"));
      break;
    }
    if (!type.contains("default")) return added;
    added->has_default =
        absl::c_linear_search(added->symbols, TextAt(type, "default"));
    if (!added->has_default) {
      Flaw(Wrong("the default of the enum ", added->name, " is ",
                 AbbreviateJson(type["default"]),
                 ", which is not one of its symbols"));
    }
    return added;
  }

  absl::StatusOr<const AvroType*> ReadFixed(const json& type,
                                            const std::string& space) {
    ASSIGN_OR_RETURN(AvroType* const added,
                     AddNamed(type, space, Kind::kFixed));
    const auto size = type.find("size");
    if (size == type.end() || !size->is_number_unsigned())
      return Wrong("the fixed ", added->name, " has no `size`");
    added->size = size->get<int64_t>();
    if (size->get<uint64_t>() > INT32_MAX) {
      Flaw(Wrong("the fixed ", added->name, " has the size ", size->dump(),
                 "; the limit is ", INT32_MAX));
    }
    ReadAvroLogicalType(type, added);
    return added;
  }

  AvroType* Add(Kind kind) {
    AvroType& added =
        *schema_->types_.emplace_back(std::make_unique<AvroType>());
    added.kind = kind;
    return &added;
  }

  absl::StatusOr<AvroType*> AddNamed(const json& type, const std::string& space,
                                     Kind kind) {
    const std::string name = TextAt(type, "name");
    // An empty `namespace` is the null namespace, not the enclosing one.
    const auto own = type.find("namespace");
    const std::string full = FullName(
        name, own != type.end() && own->is_string() ? own->get<std::string>()
                                                    : space);
    for (const absl::string_view part : absl::StrSplit(full, '.')) {
      if (!IsName(part)) return Wrong("'", name, "' is not a valid type name");
    }
    AvroType* const added = Add(kind);
    added->name = full;
    for (const std::string& alias : TextsAt(type, "aliases"))
      added->aliases.push_back(FullName(alias, SpaceOf(full)));
    if (!named_.emplace(full, added).second)
      return Wrong("the type ", full, " is defined twice");
    return added;
  }

  static std::string FullName(const std::string& name,
                              const std::string& space) {
    return space.empty() || absl::StrContains(name, '.')
               ? name
               : absl::StrCat(space, ".", name);
  }
  static std::string SpaceOf(const std::string& full) {
    const size_t dot = full.rfind('.');
    return dot == std::string::npos ? "" : full.substr(0, dot);
  }

  AvroSchema* const schema_;
  std::map<std::string, const AvroType*> named_;
  std::vector<Default> defaults_;
  int depth_ = 0;
};

absl::StatusOr<AvroSchema> AvroSchema::Parse(const json& definition) {
  AvroSchema schema;
  AvroReader reader(&schema);
  ASSIGN_OR_RETURN(schema.root_, reader.Read(definition, ""));
  reader.CheckDefaults();
  return schema;
}

std::string DescribeAvroType(const AvroType& type) {
  switch (type.kind) {
    case Kind::kArray:
      return "an array";
    case Kind::kMap:
      return "a map";
    case Kind::kUnion:
      return "a union";
    case Kind::kRecord:
      return absl::StrCat("the record ", type.name);
    case Kind::kEnum:
      return absl::StrCat("the enum ", type.name);
    case Kind::kFixed:
      return absl::StrCat("the fixed ", type.name);
    default:
      break;
  }
  for (const auto& [name, kind] : kPrimitives) {
    if (kind == type.kind) return std::string(name);
  }
  return "";
}

}  // namespace trireme
