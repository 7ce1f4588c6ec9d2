// MasterKeys are what the operator keeps outside of the cluster: they wrap the
// data keys, which lie in it. The first one wraps; the others only open what
// they wrapped before. Immutable.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_MASTER_KEYS_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_MASTER_KEYS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/encryption/aes_gcm.h"

namespace trireme {

// What AWS clients see as the key of a stream whose encryption names none.
inline constexpr absl::string_view kDefaultKmsKeyId = "alias/aws/kinesis";

// For the errors of a restore that lacks a master key.
inline constexpr absl::string_view kGeneratedMasterKeyHint =
    " (`triremed --dev` keeps its key in the file master-keys of its data "
    "directory, and Docker Compose in the volume master-key)";

class MasterKeys {
 public:
  static constexpr size_t kKeysMax = 100;

  // None.
  MasterKeys() = default;
  // 32 bytes a line, in base64. InvalidArgument names `source` and the line.
  static absl::StatusOr<MasterKeys> Parse(absl::string_view text,
                                          absl::string_view source);

  // Of the one that wraps: the beginning of its SHA-256. Empty: there is none.
  std::string current_id() const { return keys_.empty() ? "" : keys_[0].id; }

  // The current one comes first.
  std::vector<std::string> Ids() const {
    std::vector<std::string> ids;
    ids.reserve(keys_.size());
    for (const Key& key : keys_) ids.push_back(key.id);
    return ids;
  }

  // True for the empty id, of what is not wrapped.
  bool Has(absl::string_view id) const {
    return id.empty() || Find(id) != nullptr;
  }

  // With the current one; `name` is that of the row it lies in. Without any it
  // stays as it is.
  std::string Wrap(absl::string_view secret, absl::string_view name) const;
  // The same with the key `id`, which it must have.
  std::string WrapWith(absl::string_view id, absl::string_view secret,
                       absl::string_view name) const;
  // Errors: kKmsNotFound when the master key is not among these, DataLoss.
  absl::StatusOr<std::string> Unwrap(absl::string_view wrapped,
                                     absl::string_view id,
                                     absl::string_view name) const;

 private:
  struct Key {
    std::string id;
    std::shared_ptr<const AesGcm> cipher;
  };

  const Key* Find(absl::string_view id) const;

  std::vector<Key> keys_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_MASTER_KEYS_H_
