// DataKey encrypts records of one stream, singly or in bundles, so that
// everything between who puts and who reads passes them on as they are: logs,
// stores, peers (docs/internals/storage-format.md#encrypted-records).
// Immutable; thread-safe.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "server/base/encryption/aes_gcm.h"
#include "storage/base/ids.h"
#include "storage/base/record.h"

namespace trireme {

// Among the keys of its stream.
using DataKeyNumber = uint32_t;

class DataKey {
 public:
  // What a ciphertext other than a single record holds. Written to disk; never
  // renumber.
  enum class Content : char { kBundle = 1, kDictionary = 2 };

  DataKey(StreamId stream, DataKeyNumber number, absl::string_view secret,
          DataKeyNumber dictionary_key = 0);

  DataKeyNumber number() const { return number_; }
  // The key whose row has the dictionary for this key's records. 0: none.
  DataKeyNumber dictionary_key() const { return dictionary_key_; }
  // Each record with a nonce of its own.
  void AppendSealed(const RecordView& record, const Nonce& nonce,
                    std::string* batch) const;
  // Views of `text`. Nothing: it was sealed with another key, or is damaged.
  std::optional<RecordView> Open(const RecordView& sealed,
                                 std::string* text) const;

  // Replaces `sealed` with the key's number and the ciphertext of the parts.
  void Seal(Content content, std::initializer_list<absl::string_view> parts,
            const Nonce& nonce, std::string* sealed) const;
  // False: it was sealed with another key, or is corrupt.
  bool Open(Content content, absl::string_view sealed, std::string* text) const;

 private:
  std::string About(Content content) const {
    return about_ + static_cast<char>(content);
  }

  // Set at construction.
  const DataKeyNumber number_;
  const DataKeyNumber dictionary_key_;
  const std::string about_;  // Whose records are sealed.
  const AesGcm cipher_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_
