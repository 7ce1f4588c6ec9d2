#include "server/base/config/config_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/common/text/byte_size.h"
#include "proto/common/text/closest_word.h"
#include "server/base/config/address.h"
#include "server/base/config/placeholder.h"

namespace trireme {

std::string ConfigErrors::Locate(const YAML::Mark& mark,
                                 absl::string_view what) const {
  return mark.is_null() ? absl::StrCat(source_, ": ", what)
                        : absl::StrCat(source_, ":", mark.line + 1, ": ", what);
}

void ConfigErrors::Add(const YAML::Mark& mark, absl::string_view what) {
  errors_.push_back(Locate(mark, what));
}

void ConfigErrors::AddWarning(const YAML::Mark& mark, absl::string_view what) {
  warnings_.push_back(Locate(mark, what));
}

absl::Status ConfigErrors::ToStatus() const {
  if (errors_.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrJoin(errors_, "\n"));
}

ConfigSection::ConfigSection(const YAML::Node& node, absl::string_view path,
                             ConfigErrors* errors)
    : node_(node), path_(path), errors_(errors) {
  if (node_.IsMap() || node_.IsNull()) return;
  errors_->Add(node_.Mark(),
               absl::StrCat(path_.empty() ? "the file" : path_,
                            " must be a mapping of keys to values"));
  node_ = YAML::Node(YAML::NodeType::Map);
}

std::string ConfigSection::Text(const std::string& key) {
  const std::optional<std::string> value = Scalar(key);
  if (!Find(key)) Missing(key, "a string");
  return value.value_or("");
}

std::string ConfigSection::TextOr(const std::string& key,
                                  absl::string_view fallback) {
  return Scalar(key).value_or(std::string(fallback));
}

std::string ConfigSection::Command(const std::string& key) {
  return LiteralScalar(key).value_or("");
}

std::string ConfigSection::File(const std::string& key, PathResolver resolve) {
  return Resolve(key, Text(key), resolve);
}

std::string ConfigSection::FileOrEmpty(const std::string& key) {
  return Resolve(key, TextOr(key, ""), ResolvePath);
}

std::string ConfigSection::NameInUse(const std::string& name,
                                     const std::string& alias) {
  const bool has_name = Has(name);
  if (!Has(alias)) return name;
  if (has_name)
    AddError(alias, absl::StrCat("is another name for `", name,
                                 "`; remove one of them"));
  return alias;
}

uint32_t ConfigSection::Number(const std::string& key, uint32_t min,
                               uint32_t max) {
  if (!Find(key)) {
    Missing(key, absl::StrCat("a number from ", min, " to ", max));
    return min;
  }
  return NumberOr(key, min, max, min);
}

uint32_t ConfigSection::NumberOr(const std::string& key, uint32_t min,
                                 uint32_t max, uint32_t fallback) {
  const std::optional<std::string> value = Scalar(key);
  if (!value.has_value()) return fallback;
  uint32_t number = 0;
  if (!absl::SimpleAtoi(*value, &number) || number < min || number > max) {
    AddError(key, absl::StrCat("is '", *value, "'; it must be a number from ",
                               min, " to ", max));
    return fallback;
  }
  return number;
}

uint64_t ConfigSection::ByteSizeOrZero(const std::string& key, uint64_t min,
                                       std::optional<Whole> whole) {
  const std::optional<std::string> value = Scalar(key);
  if (!value.has_value()) return 0;
  const std::optional<uint64_t> bytes =
      whole.has_value() ? ParseByteSizeOrPart(*value, whole->bytes)
                        : ParseByteSize(*value);
  if (!bytes.has_value()) {
    AddError(key, absl::StrCat("is '", *value,
                               "'; it must be a size like 512MiB, 2GiB or 2GB",
                               whole.has_value() ? ", or a percentage of " : "",
                               whole.has_value() ? whole->name : "",
                               whole.has_value() ? " like 50%" : ""));
    return 0;
  }
  if (*bytes < min) {
    const std::string amount =
        whole.has_value() && absl::EndsWith(*value, "%")
            ? absl::StrCat(", which is ", *bytes >> 20, "MiB here")
            : "";
    AddError(key, absl::StrCat("is '", *value, "'", amount,
                               "; a node needs at least ", ByteSizeText(min)));
    return 0;
  }
  return *bytes;
}

bool ConfigSection::FlagOr(const std::string& key, bool fallback) {
  const std::optional<std::string> value = Scalar(key);
  if (!value.has_value()) return fallback;
  if (bool flag = false; YAML::convert<bool>::decode(Find(key), flag))
    return flag;
  AddError(key, absl::StrCat("is '", *value, "'; it must be true or false"));
  return fallback;
}

std::string ConfigSection::Choice(const std::string& key,
                                  const std::vector<std::string>& allowed) {
  const std::optional<std::string> value = Scalar(key);
  if (!value.has_value()) return allowed.front();
  if (std::find(allowed.begin(), allowed.end(), *value) == allowed.end()) {
    AddError(key, absl::StrCat("is '", *value,
                               "'; allowed: ", absl::StrJoin(allowed, ", ")));
    return allowed.front();
  }
  return *value;
}

std::string ConfigSection::AddressAt(const std::string& key) {
  const std::string text = Text(key);
  if (text.empty()) return text;
  const absl::StatusOr<Address> address = Address::Parse(text);
  if (!address.ok()) AddError(key, address.status().message());
  return text;
}

std::optional<ConfigSection> ConfigSection::SectionAt(const std::string& key) {
  const YAML::Node value = Find(key);
  if (!value) return std::nullopt;
  return ConfigSection(value, PathOf(key), errors_);
}

std::vector<ConfigSection> ConfigSection::SectionsAt(const std::string& key) {
  std::vector<ConfigSection> sections;
  const YAML::Node value = Find(key);
  if (!value || !value.IsSequence()) {
    Missing(key, "a list");
    return sections;
  }
  for (size_t i = 0; i < value.size(); ++i) {
    sections.emplace_back(value[i], absl::StrCat(PathOf(key), "[", i, "]"),
                          errors_);
  }
  return sections;
}

std::vector<std::string> ConfigSection::TextsAt(const std::string& key) {
  std::vector<std::string> texts;
  const YAML::Node value = Find(key);
  if (!value) return texts;
  if (value.IsSequence()) {
    for (const YAML::Node& item : value) {
      if (item.IsScalar()) texts.push_back(item.Scalar());
    }
    if (texts.size() == value.size()) return texts;
  }
  AddError(key, "must be a list of strings, such as [a, b]");
  return {};
}

std::vector<std::string> ConfigSection::Keys() const {
  std::vector<std::string> keys;
  for (const auto& entry : node_) {
    if (entry.first.IsScalar()) keys.push_back(entry.first.Scalar());
  }
  return keys;
}

void ConfigSection::AddError(const std::string& key, absl::string_view what) {
  const YAML::Node value = Find(key);
  errors_->Add(value ? value.Mark() : node_.Mark(),
               absl::StrCat(PathOf(key), " ", what));
}

void ConfigSection::RefuseOthers() {
  std::set<std::string> seen;
  for (const auto& entry : node_) {
    const std::string key =
        entry.first.IsScalar() ? entry.first.Scalar() : "(not a string)";
    if (!seen.insert(key).second) {
      errors_->Add(entry.first.Mark(),
                   absl::StrCat("key '", PathOf(key), "' is given twice"));
    }
    if (known_.contains(key)) continue;
    const std::vector<std::string> known(known_.begin(), known_.end());
    const std::optional<std::string> closest = ClosestWord(key, known);
    errors_->Add(
        entry.first.Mark(),
        absl::StrCat("unknown key '", PathOf(key), "'; ",
                     closest.has_value()
                         ? absl::StrCat("did you mean '", *closest, "'?")
                         : "allowed here: " + absl::StrJoin(known, ", ")));
  }
}

std::optional<std::string> ConfigSection::Scalar(const std::string& key) {
  std::optional<std::string> value = LiteralScalar(key);
  if (!value.has_value() || !HasPlaceholder(*value)) return value;
  AddError(key, kPlaceholderError);
  return std::nullopt;
}

std::optional<std::string> ConfigSection::LiteralScalar(
    const std::string& key) {
  const YAML::Node value = Find(key);
  if (!value) return std::nullopt;
  if (!value.IsScalar()) {
    AddError(key, value.IsNull()
                      ? "has no value (in YAML, a bare ~ also means null)"
                      : "must be a single value");
    return std::nullopt;
  }
  // A quoted value has the tag "!".
  if (value.Tag().size() > 1 && value.Tag().front() == '!') {
    AddError(key,
             "has a YAML tag such as !env, which is not supported; write the "
             "value itself, in quotes if it begins with !");
    return std::nullopt;
  }
  // A template leaves this for a variable that is not set.
  if (absl::StripAsciiWhitespace(value.Scalar()).empty()) {
    AddError(key,
             "must not be empty; give it a value, or remove the key if it is "
             "optional");
    return std::nullopt;
  }
  return value.Scalar();
}

std::string ConfigSection::Resolve(const std::string& key,
                                   const std::string& text,
                                   PathResolver resolve) {
  const absl::StatusOr<UserPath> resolved = resolve(text);
  if (!resolved.ok()) {
    AddError(key, resolved.status().message());
    return text;
  }
  if (!resolved->warning.empty()) {
    errors_->AddWarning(Find(key).Mark(),
                        absl::StrCat(PathOf(key), " ", resolved->warning));
  }
  return resolved->path;
}

YAML::Node ConfigSection::Find(const std::string& key) {
  known_.insert(key);
  // Looking up in a constant node does not add the key to it.
  const YAML::Node& node = node_;
  return node.IsMap() ? node[key] : YAML::Node(YAML::NodeType::Undefined);
}

std::string ConfigSection::PathOf(const std::string& key) const {
  return path_.empty() ? key : absl::StrCat(path_, ".", key);
}

void ConfigSection::Missing(const std::string& key, absl::string_view wanted) {
  errors_->Add(node_.Mark(), absl::StrCat("key '", PathOf(key),
                                          "' is missing; it must be ", wanted));
}

}  // namespace trireme
