// ConfigSection reads one mapping of a YAML file, key by key: what is missing,
// of the wrong kind, out of range or unknown is noted with its line, and all
// of it is told together.
#ifndef TRIREME_SERVER_BASE_CONFIG_CONFIG_READER_H_
#define TRIREME_SERVER_BASE_CONFIG_CONFIG_READER_H_

#include <yaml-cpp/yaml.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/config/user_path.h"

namespace trireme {

// What is wrong with a file.
class ConfigErrors {
 public:
  explicit ConfigErrors(absl::string_view source) : source_(source) {}
  // `mark` may be null: then no line is told.
  void Add(const YAML::Mark& mark, absl::string_view what);
  bool empty() const { return errors_.empty(); }
  absl::Status ToStatus() const;
  // A warning does not make the file invalid.
  void AddWarning(const YAML::Mark& mark, absl::string_view what);
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::string Locate(const YAML::Mark& mark, absl::string_view what) const;

  const std::string source_;
  std::vector<std::string> errors_;
  std::vector<std::string> warnings_;
};

class ConfigSection {
 public:
  // `path` names the section in messages: "" for the file, "tls", "peers[0]".
  ConfigSection(const YAML::Node& node, absl::string_view path,
                ConfigErrors* errors);

  std::string Text(const std::string& key);  // Must be there.
  std::string TextOr(const std::string& key, absl::string_view fallback);
  // For a shell, which expands the variables in it. Empty: none.
  std::string Command(const std::string& key);
  // A path in the file system, with `~` expanded.
  std::string File(const std::string& key, PathResolver resolve = ResolvePath);
  std::string FileOrEmpty(const std::string& key);
  // For a key with two names: the one that the section uses, or `name`. It is
  // an error to use both.
  std::string NameInUse(const std::string& name, const std::string& alias);
  uint32_t Number(const std::string& key, uint32_t min, uint32_t max);
  uint32_t NumberOr(const std::string& key, uint32_t min, uint32_t max,
                    uint32_t fallback);
  // Bytes, of at least `min`: 512MiB, 2GB; 0 when the key is not there. With
  // `whole`, what that is called, parts of it: 50%.
  struct Whole {
    uint64_t bytes;
    absl::string_view name;
  };
  uint64_t ByteSizeOrZero(const std::string& key, uint64_t min,
                          std::optional<Whole> whole = std::nullopt);
  bool FlagOr(const std::string& key, bool fallback);
  // One of `allowed`; the first one when the key is not there.
  std::string Choice(const std::string& key,
                     const std::vector<std::string>& allowed);
  // HOST:PORT.
  std::string AddressAt(const std::string& key);
  std::optional<ConfigSection> SectionAt(const std::string& key);
  std::vector<ConfigSection> SectionsAt(const std::string& key);
  std::vector<std::string> TextsAt(const std::string& key);  // May be absent.
  // For a section whose keys are names that the user chose.
  bool Has(const std::string& key) { return bool(Find(key)); }
  std::vector<std::string> Keys() const;

  // Notes an error at the key (or, when it is not there, the section).
  void AddError(const std::string& key, absl::string_view what);
  // Notes every key that was not asked for. Call last.
  void RefuseOthers();

 private:
  // The value, if it is there and usable. It notes an error for one that is no
  // scalar, is empty, or has a tag or a placeholder.
  std::optional<std::string> Scalar(const std::string& key);
  std::optional<std::string> LiteralScalar(const std::string& key);
  std::string Resolve(const std::string& key, const std::string& text,
                      PathResolver resolve);
  YAML::Node Find(const std::string& key);
  std::string PathOf(const std::string& key) const;
  void Missing(const std::string& key, absl::string_view wanted);

  YAML::Node node_;
  std::string path_;
  ConfigErrors* errors_;
  std::set<std::string> known_;  // Keys that were asked for.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_CONFIG_READER_H_
