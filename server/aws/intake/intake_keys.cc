#include "server/aws/intake/intake_keys.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/field_path.h"
#include "proto/common/text/utf8.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/aws/protocol/message_reader.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorReason::kInvalidArgument, message);
}

// How the records of a request get their keys.
struct KeySource {
  std::string key;    // The same for all; empty: none.
  std::string field;  // Of each record, "a.b"; empty: none.
};

absl::StatusOr<KeySource> KeySourceOf(const HttpRequest& request) {
  KeySource source;
  for (const absl::string_view parameter :
       absl::StrSplit(QueryOf(request.target), '&', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    ASSIGN_OR_RETURN(std::string value, UnescapeUri(parts.second));
    if (value.empty()) {
      return Invalid(absl::StrCat("query parameter '", parts.first,
                                  "' must not be empty"));
    }
    if (parts.first == "partition_key") {
      source.key = std::move(value);
    } else if (parts.first == "partition_key_field") {
      source.field = std::move(value);
    } else if (!absl::StartsWith(parts.first, "X-Amz-")) {
      return Invalid(
          absl::StrCat("unknown query parameter '", parts.first,
                       "'; use partition_key or partition_key_field"));
    }
  }
  if (source.key.empty())
    source.key = std::string(request.Header("x-partition-key"));
  if (!IsUtf8(source.key)) {
    return Invalid("the partition key is not valid UTF-8");
  }
  if (!source.key.empty() && !source.field.empty()) {
    return Invalid(
        "the request has both a partition key and partition_key_field; specify "
        "only one of them");
  }
  return source;
}

// Null if there is none. Names are sorted, so "a" is tried before "a.b".
const nlohmann::json* KeyFieldIn(const nlohmann::json& parent,
                                 absl::string_view path) {
  if (!parent.is_structured()) return nullptr;
  for (const auto& child : parent.items()) {
    const FieldPath::Match match = FieldPath::Follow(path, child.key());
    if (match.is_whole) return &child.value();
    if (!match.rest.has_value()) continue;
    if (const auto* found = KeyFieldIn(child.value(), *match.rest))
      return found;
  }
  return nullptr;
}

// The field of a JSON record, as the key.
absl::StatusOr<std::string> KeyIn(absl::string_view record,
                                  const FieldPath& path, size_t place) {
  const std::string& field = path.text();
  const auto message = ReadMessage(MessageFormat::kJson, std::string(record));
  if (!message.has_value()) {
    return Invalid(absl::StrCat(
        "cannot take the partition key from field '", field, "': record ",
        place, " is not a JSON object, or is nested too deeply"));
  }
  const nlohmann::json* value = nullptr;
  for (const std::string& reading : path.readings()) {
    if (value == nullptr) value = KeyFieldIn(*message, reading);
  }
  if (value == nullptr) {
    return Invalid(absl::StrCat("record ", place, " has no field '", field,
                                "' to use as its partition key"));
  }
  if (value->is_string() && !value->get_ref<const std::string&>().empty()) {
    std::string key = value->get<std::string>();
    const size_t characters = Utf8Characters(key);
    if (characters <= kPartitionKeyCharactersMax) return key;
    return MakeError(
        ErrorReason::kValidation,
        absl::StrCat("field '", field, "' of record ", place, " has ",
                     characters, " characters; a partition key must have 1 to ",
                     kPartitionKeyCharactersMax));
  }
  // Fractions and numbers of more than 64 bits have more than one text.
  if (value->is_number_integer() || value->is_boolean()) return value->dump();
  return Invalid(
      absl::StrCat("field '", field, "' of record ", place,
                   " cannot be a partition key; it must be a nonempty string, "
                   "a 64-bit integer or a boolean"));
}

}  // namespace

absl::StatusOr<std::string> UnescapeUri(absl::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '+') {
      plain += ' ';
    } else if (text[i] != '%') {
      plain += text[i];
    } else {
      const absl::string_view digits = text.substr(i + 1, 2);
      uint32_t byte = 0;
      if (digits.size() < 2 || !absl::c_all_of(digits, absl::ascii_isxdigit) ||
          !absl::SimpleHexAtoi(digits, &byte)) {
        return Invalid(absl::StrCat("'", text,
                                    "' is not correctly URL-encoded: each % "
                                    "must be followed by two hex digits"));
      }
      plain += static_cast<char>(byte);
      i += 2;
    }
  }
  return plain;
}

absl::StatusOr<IntakeKeys> ReadIntakeKeys(
    const HttpRequest& request, const std::vector<absl::string_view>& records) {
  ASSIGN_OR_RETURN(KeySource source, KeySourceOf(request));
  IntakeKeys keys;
  keys.of_all = std::move(source.key);
  if (source.field.empty()) return keys;
  const FieldPath path(source.field);
  keys.of_each.reserve(records.size());
  for (const absl::string_view record : records) {
    ASSIGN_OR_RETURN(std::string key,
                     KeyIn(record, path, keys.of_each.size() + 1));
    keys.of_each.push_back(std::move(key));
  }
  return keys;
}

}  // namespace trireme
