// Checks a set of values against the keywords of one node of the reader's
// schema, apart from references and combinations.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_KEYWORD_INCLUSION_H_
#define TRIREME_SERVER_SCHEMAS_JSON_KEYWORD_INCLUSION_H_

#include <string>

#include "absl/strings/string_view.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_schema_inclusion.h"
#include "server/schemas/json_value_set.h"

namespace trireme {

// For messages: "a string", "an object".
absl::string_view DescribeJsonKind(JsonKind kind);

// A temporary of JsonSchemaInclusion, which it calls for items and properties.
// Its results have the same form.
class JsonKeywordInclusion {
 public:
  JsonKeywordInclusion(JsonSchemaInclusion* inclusion, const JsonValueSet& set,
                       const Subschema& reader, Undeclared undeclared)
      : inclusion_(*inclusion),
        set_(set),
        reader_(reader),
        undeclared_(undeclared) {}

  std::string Check();

 private:
  std::string CheckValues();
  std::string CheckRange();
  std::string CheckMultiple();
  std::string CheckString();
  std::string CheckArray();
  std::string CheckContains();
  std::string CheckObject();
  std::string CheckPropertyNames();
  std::string CheckProperty(const std::string& name);
  // Checks the properties that neither side declares by name: those that match
  // the reader's `pattern`, or none of its patterns if that is null.
  std::string CheckUnnamedProperties(const std::string* pattern,
                                     const Subschema& schema);

  bool IsAssumedAbsent(const std::string& name);
  bool ChoicesMention(const std::string& name);
  bool Mentions(const Subschema& node, const std::string& name);
  // Whether `node` or one of its in-place subschemas mentions the property.
  bool MentionsAnywhere(const Subschema& node, const std::string& name);
  // The assumption holds for a part only if all schemas for it are known.
  Undeclared UndeclaredInPart(bool is_complete) const {
    return is_complete ? undeclared_ : Undeclared::kMayBePresent;
  }

  JsonSchemaInclusion& inclusion_;
  const JsonValueSet& set_;
  const Subschema& reader_;
  const Undeclared undeclared_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_KEYWORD_INCLUSION_H_
