#include "server/schemas/json_schema_parser.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/json_reference.h"
#include "server/schemas/json_schema_assertions.h"
#include "server/schemas/schema_format.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using nlohmann::json;
using ChoiceKind = Subschema::Choice::Kind;

constexpr size_t kSchemaUriBytesMax = 2048;
// Bounds the work of rewriting `unevaluatedProperties` and `unevaluatedItems`.
constexpr size_t kUnevaluatedStepsMax = 100'000;

// A schema that names no known draft gets the keywords of all drafts.
constexpr int kUnknownDraft = 9999;
constexpr std::pair<absl::string_view, int> kDraftNames[] = {
    {"draft-04", 4},
    {"draft-06", 6},
    {"draft-07", 7},
    {"draft/2019-09", 2019},
    {"draft/2020-12", 2020}};

// Validators ignore a keyword in the drafts before the one that introduced it.
constexpr std::pair<absl::string_view, int> kFirstDrafts[] = {
    {"const", 6},
    {"contains", 6},
    {"propertyNames", 6},
    {"if", 7},
    {"dependentRequired", 2019},
    {"dependentSchemas", 2019},
    {"minContains", 2019},
    {"maxContains", 2019},
    {"unevaluatedItems", 2019},
    {"unevaluatedProperties", 2019},
    {"$recursiveRef", 2019},
    {"$dynamicRef", 2020},
    {"prefixItems", 2020}};

int DraftOf(const json& document) {
  const auto uri = document.find("$schema");
  if (uri == document.end() || !uri->is_string()) return kUnknownDraft;
  for (const auto& [name, draft] : kDraftNames) {
    if (absl::StrContains(uri->get_ref<const std::string&>(), name))
      return draft;
  }
  return kUnknownDraft;
}

// Reads the tree of subschemas first and resolves references afterwards, so
// that recursion is bounded by the nesting of the document.
class JsonSchemaParser {
 public:
  JsonSchemaParser(const json& document, std::deque<Subschema>* nodes,
                   absl::Status* flaw)
      : document_(document),
        draft_(DraftOf(document)),
        nodes_(*nodes),
        flaw_(*flaw) {}

  absl::Status Parse() {
    const std::string& base = resources_.emplace("", &document_).first->first;
    path_ = {"#"};
    Read(document_, base);
    while (!references_.empty()) {
      const Reference reference = std::move(references_.front());
      references_.pop_front();
      const Subschema* const target = Resolve(reference);
      reference.node->all_of.push_back(target);
      Link("$ref", target, reference.node);
    }
    for (const Subschema& node : nodes_)
      RETURN_IF_ERROR(HeightOf(node, 1).status());
    for (const auto& [node, schema] : unevaluated_properties_)
      RewriteUnevaluated(*schema, /*is_items=*/false, node);
    for (const auto& [node, schema] : unevaluated_items_)
      RewriteUnevaluated(*schema, /*is_items=*/true, node);
    return absl::OkStatus();
  }

 private:
  // The schema object whose keywords are being read.
  struct Scope {
    const json& schema;
    const std::string& base;  // A key of `resources_`.
    Subschema& node;
  };
  struct Reference {
    Subschema* node;
    const std::string* base;
    std::string text;
    bool is_dynamic;
  };

  // Records a problem at the current location. The caller then skips the
  // keyword, because stored versions must remain comparable.
  void Flaw(absl::string_view problem) {
    if (!flaw_.ok()) return;
    flaw_ = absl::InvalidArgumentError(
        absl::StrCat(absl::StrJoin(path_, "/"), " ", problem));
  }
  bool Expect(bool holds, absl::string_view what, const json& value) {
    if (!holds && flaw_.ok())
      Flaw(absl::StrCat("must be ", what, ", not ", AbbreviateJson(value)));
    return holds;
  }

  const Subschema* Read(const json& schema, const std::string& outer_base) {
    if (const auto known = read_.find(&schema); known != read_.end())
      return known->second;
    Subschema& node = nodes_.emplace_back();
    read_[&schema] = &node;
    if (schema.is_boolean()) {
      if (!schema.get<bool>()) {
        node.kinds = 0;
        node.signature = "false";
      }
      return &node;
    }
    if (!Expect(schema.is_object(), "an object, true or false", schema))
      return &node;
    const std::string& base = ReadIdentifiers(schema, outer_base);
    for (auto keyword = schema.begin(); keyword != schema.end(); ++keyword) {
      if (IsIgnored(schema, keyword.key())) continue;
      path_.push_back(keyword.key());
      ReadKeyword({schema, base, node}, keyword.key());
      path_.pop_back();
    }
    return &node;
  }

  bool IsIgnored(const json& schema, const std::string& name) const {
    // Up to draft 7, a reference replaces the keywords next to it.
    if (draft_ <= 7 && schema.contains("$ref"))
      return name != "$ref" && name != "definitions" && name != "$defs";
    for (const auto& [keyword, first_draft] : kFirstDrafts) {
      if (keyword == name) return draft_ < first_draft;
    }
    return false;
  }

  // Registers the names of `schema`, and returns the base URI inside it.
  const std::string& ReadIdentifiers(const json& schema,
                                     const std::string& outer_base) {
    const std::string* base = &outer_base;
    auto id = schema.find("$id");
    if (id == schema.end() && (draft_ == 4 || draft_ == kUnknownDraft))
      id = schema.find("id");
    if (id != schema.end() && id->is_string() &&
        (&schema == &document_ || !IsIgnored(schema, "$id"))) {
      const JsonReference name =
          ResolveJsonReference(*base, id->get_ref<const std::string&>());
      if (name.document.size() > kSchemaUriBytesMax) {
        Flaw(absl::StrCat("has an `$id` of ", name.document.size(),
                          " bytes; the limit is ", kSchemaUriBytesMax));
        return *base;
      }
      base = &resources_.emplace(name.document, &schema).first->first;
      anchors_.emplace(std::pair(base, name.fragment), &schema);
    }
    for (const char* const keyword : {"$anchor", "$dynamicAnchor"}) {
      const auto anchor = schema.find(keyword);
      if (anchor != schema.end() && anchor->is_string())
        anchors_.emplace(std::pair(base, anchor->get<std::string>()), &schema);
    }
    if (schema.contains("$dynamicAnchor") ||
        schema.contains("$recursiveAnchor")) {
      dynamic_resources_.insert(base);
    }
    return *base;
  }

  void ReadKeyword(const Scope& scope, const std::string& name) {
    const json& value = scope.schema[name];
    Subschema& node = scope.node;
    if (name == "$ref" || name == "$recursiveRef" || name == "$dynamicRef") {
      if (!Expect(value.is_string(), "a string", value)) return;
      references_.push_back(
          {&node, &scope.base, value.get<std::string>(), name != "$ref"});
    } else if (name == "definitions" || name == "$defs") {
      ReadDefinitions(scope, value);
    } else if (name == "properties") {
      ReadMap(scope, name, &node.properties);
    } else if (name == "patternProperties") {
      ReadMap(scope, name, &node.pattern_properties);
    } else if (name == "additionalProperties") {
      node.other_properties = ReadOne(scope, name);
    } else if (name == "propertyNames") {
      node.property_names = ReadOne(scope, name);
    } else if (name == "dependencies" || name == "dependentRequired" ||
               name == "dependentSchemas") {
      ReadDependencies(scope, value);
    } else if (name == "prefixItems" || (name == "items" && value.is_array())) {
      ReadList(scope, name, &node.first_items);
    } else if (name == "items" ||
               (name == "additionalItems" && HasTuple(scope.schema))) {
      node.other_items = ReadOne(scope, name);
    } else if (name == "contains") {
      node.contains_count.low = 1;  // `minContains` is read later.
      node.contains = ReadOne(scope, name);
    } else if (name == "allOf") {
      ReadList(scope, name, &node.all_of);
    } else if (name == "anyOf" || name == "oneOf") {
      ReadUnion(scope, name);
    } else if (name == "not") {
      node.negated = ReadOne(scope, name);
    } else if (name == "if") {
      ReadCondition(scope);
    } else if (name == "unevaluatedProperties") {
      unevaluated_properties_[&node] = ReadOne(scope, name);
    } else if (name == "unevaluatedItems") {
      unevaluated_items_[&node] = ReadOne(scope, name);
    } else if (const absl::Status read =
                   ReadJsonAssertion(scope.schema, name, &node);
               !read.ok()) {
      Flaw(read.message());
    }
  }

  static bool HasTuple(const json& schema) {
    const auto items = schema.find("items");
    return items != schema.end() && items->is_array();
  }

  static void Link(absl::string_view label, const Subschema* child,
                   Subschema* parent) {
    absl::StrAppend(&parent->signature, label.size(), ":", label, ";");
    parent->children.push_back(child);
  }

  const Subschema* ReadAt(const Scope& scope, std::string part,
                          const json& schema) {
    path_.push_back(std::move(part));
    const Subschema* const read = Read(schema, scope.base);
    path_.pop_back();
    return read;
  }

  const Subschema* ReadOne(const Scope& scope, const std::string& name) {
    const Subschema* const child = Read(scope.schema[name], scope.base);
    Link(name, child, &scope.node);
    return child;
  }

  void ReadList(const Scope& scope, const std::string& name,
                std::vector<const Subschema*>* children) {
    const json& list = scope.schema[name];
    if (!Expect(list.is_array(), "an array of schemas", list)) return;
    absl::StrAppend(&scope.node.signature, name, "[");
    for (size_t i = 0; i < list.size(); ++i) {
      children->push_back(ReadAt(scope, absl::StrCat(i), list[i]));
      Link("", children->back(), &scope.node);
    }
  }

  void ReadUnion(const Scope& scope, const std::string& name) {
    Subschema::Choice choice{
        name == "anyOf" ? ChoiceKind::kAnyOf : ChoiceKind::kOneOf, {}};
    ReadList(scope, name, &choice.branches);
    if (scope.schema[name].is_array())
      scope.node.choices.push_back(std::move(choice));
  }

  void ReadMap(const Scope& scope, const std::string& name,
               std::map<std::string, const Subschema*>* children) {
    const json& map = scope.schema[name];
    if (!Expect(map.is_object(), "an object", map)) return;
    for (auto entry = map.begin(); entry != map.end(); ++entry) {
      const Subschema* const child = ReadAt(scope, entry.key(), *entry);
      (*children)[entry.key()] = child;
      Link(absl::StrCat(name, "/", entry.key()), child, &scope.node);
    }
  }

  void ReadDefinitions(const Scope& scope, const json& map) {
    if (!Expect(map.is_object(), "an object", map)) return;
    for (auto entry = map.begin(); entry != map.end(); ++entry)
      ReadAt(scope, entry.key(), *entry);
  }

  void ReadCondition(const Scope& scope) {
    Subschema::Choice choice{ChoiceKind::kCondition, {}};
    for (const char* const name : {"if", "then", "else"}) {
      path_.back() = name;
      choice.branches.push_back(
          scope.schema.contains(name) ? ReadOne(scope, name) : Anything());
    }
    scope.node.choices.push_back(std::move(choice));
  }

  void ReadDependencies(const Scope& scope, const json& map) {
    if (!Expect(map.is_object(), "an object", map)) return;
    for (auto entry = map.begin(); entry != map.end(); ++entry) {
      const Subschema* const dependent =
          entry->is_array() ? ObjectWith(*entry)
                            : ReadAt(scope, entry.key(), *entry);
      const Subschema* const trigger = ObjectWith(json::array({entry.key()}));
      scope.node.choices.push_back(
          {ChoiceKind::kDependency, {trigger, dependent, Anything()}});
      Link(absl::StrCat("dependencies/", entry.key()), dependent, &scope.node);
    }
  }

  const Subschema* ObjectWith(const json& names) {
    Subschema& node = nodes_.emplace_back();
    node.kinds = BitOf(JsonKind::kObject);
    node.signature = absl::StrCat("object with ", names.dump());
    const absl::Status read = ReadRequiredNames(names, &node);
    if (!read.ok()) Flaw(read.message());
    return &node;
  }

  const Subschema* Anything() {
    if (anything_ == nullptr) anything_ = &nodes_.emplace_back();
    return anything_;
  }

  const Subschema* Opaque(const std::string& description) {
    Subschema& node = nodes_.emplace_back();
    node.opaque = description;
    node.signature = description;
    return &node;
  }

  const Subschema* Resolve(const Reference& reference) {
    if (reference.is_dynamic && dynamic_resources_.size() > 1) {
      // The target depends on the path that leads to the reference. No such
      // node is the same as a node of another document.
      if (dynamic_target_ == nullptr) {
        dynamic_target_ = Opaque("a dynamic reference with several targets");
        nodes_.back().signature += document_.dump();
      }
      return dynamic_target_;
    }
    const JsonReference name =
        ResolveJsonReference(*reference.base, reference.text);
    const auto resource = resources_.find(name.document);
    if (resource != resources_.end()) {
      const json* found = FindJsonPointer(*resource->second, name.fragment);
      const auto anchor = anchors_.find({&resource->first, name.fragment});
      if (found == nullptr && anchor != anchors_.end()) found = anchor->second;
      path_ = {reference.text};
      if (found != nullptr) return Read(*found, resource->first);
      Flaw("is the target of a reference, but does not exist");
    }
    return Opaque(
        absl::StrCat("a reference to ", name.document, "#", name.fragment));
  }

  // A cycle has no finite height, so the limit also rejects cycles.
  absl::StatusOr<int> HeightOf(const Subschema& node, int depth) {
    int& height = heights_[&node];
    if (depth + std::max(height - 1, 0) > kSchemaDepthMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          "its references and combinations (allOf, anyOf and others) form a "
          "cycle, or a chain of more than ",
          kSchemaDepthMax, " schemas for one value"));
    }
    if (height > 0) return height;
    int below = 0;
    for (const Subschema* const child : InPlaceSubschemas(node)) {
      ASSIGN_OR_RETURN(const int one, HeightOf(*child, depth + 1));
      below = std::max(below, one);
    }
    return height = below + 1;
  }

  // Rewrites an `unevaluated...` keyword as a node with `additional...`. This
  // is exact unless a choice decides which properties or items are evaluated.
  void RewriteUnevaluated(const Subschema& schema, bool is_items,
                          Subschema* node) {
    Subschema rewritten;
    bool is_exact = true;
    std::set<const Subschema*> seen = {node};
    std::vector<const Subschema*> pending = {node};
    while (!pending.empty() && unevaluated_steps_ <= kUnevaluatedStepsMax) {
      const Subschema& part = *pending.back();
      pending.pop_back();
      const auto& nested =
          is_items ? unevaluated_items_ : unevaluated_properties_;
      if ((is_items ? part.other_items : part.other_properties) != nullptr ||
          (&part != node && nested.contains(&part))) {
        return;  // Everything is evaluated, so the keyword has no effect.
      }
      is_exact = is_exact && part.choices.empty() && part.opaque.empty() &&
                 !(is_items && part.contains != nullptr);
      AddEvaluated(part, &rewritten);
      for (const Subschema* const child : part.all_of) {
        // Rewritten nodes have `additional...`, but evaluate nothing.
        if (!rewritten_.contains(child) && seen.insert(child).second)
          pending.push_back(child);
      }
    }
    if (!is_exact || !pending.empty()) {
      node->opaque = absl::StrCat(
          is_items ? "`unevaluatedItems`" : "`unevaluatedProperties`",
          " next to alternatives");
      return;
    }
    (is_items ? rewritten.other_items : rewritten.other_properties) = &schema;
    // The rewritten node is equal to another only if their owners are.
    Link(is_items ? "items of" : "properties of", node, &rewritten);
    node->all_of.push_back(&nodes_.emplace_back(std::move(rewritten)));
    rewritten_.insert(node->all_of.back());
  }

  void AddEvaluated(const Subschema& part, Subschema* rewritten) {
    unevaluated_steps_ += 1 + part.children.size() + part.signature.size() / 64;
    for (const auto& [name, schema] : part.properties)
      rewritten->properties[name] = Anything();
    for (const auto& [pattern, schema] : part.pattern_properties)
      rewritten->pattern_properties[pattern] = Anything();
    if (part.first_items.size() > rewritten->first_items.size())
      rewritten->first_items.resize(part.first_items.size(), Anything());
  }

  const json& document_;
  const int draft_;
  std::deque<Subschema>& nodes_;
  absl::Status& flaw_;

  std::vector<std::string> path_;  // The current location, for errors.
  std::map<const json*, const Subschema*> read_;
  std::map<std::string, const json*> resources_;  // By their URIs.
  std::map<std::pair<const std::string*, std::string>, const json*> anchors_;
  std::deque<Reference> references_;  // Not resolved yet.
  // The URIs of the resources that have a dynamic anchor.
  std::set<const std::string*> dynamic_resources_;
  const Subschema* dynamic_target_ = nullptr;
  std::map<const Subschema*, int> heights_;
  std::map<Subschema*, const Subschema*, std::less<>> unevaluated_properties_;
  std::map<Subschema*, const Subschema*, std::less<>> unevaluated_items_;
  std::set<const Subschema*> rewritten_;
  size_t unevaluated_steps_ = 0;
  const Subschema* anything_ = nullptr;
};

}  // namespace

absl::Status ParseJsonSchemaNodes(const json& document,
                                  std::deque<Subschema>* nodes,
                                  absl::Status* flaw) {
  return JsonSchemaParser(document, nodes, flaw).Parse();
}

}  // namespace trireme
