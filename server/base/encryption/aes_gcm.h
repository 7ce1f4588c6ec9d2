// AesGcm seals bytes with one key of AES-256-GCM, and opens them again: nobody
// reads them without it, and nobody changes them unnoticed. A sealed text is
// its nonce, the cipher, and a tag.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_AES_GCM_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_AES_GCM_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"

namespace trireme {

// Never used twice with a key: begun at random, then counted on.
class Nonce {
 public:
  static constexpr size_t kBytes = 12;

  static Nonce Random();
  Nonce Next();
  absl::string_view bytes() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::array<char, kBytes> bytes_ = {};
};

// Thread-safe.
class AesGcm {
 public:
  static constexpr size_t kKeyBytes = 32;
  static constexpr size_t kTagBytes = 16;
  static constexpr size_t kOverheadBytes = Nonce::kBytes + kTagBytes;

  // Of kKeyBytes.
  explicit AesGcm(absl::string_view key);
  ~AesGcm();

  // Writes the parts, one behind the other, with kOverheadBytes more to `out`.
  // `about` is not in there, and must be the same to open it.
  void Seal(std::initializer_list<absl::string_view> parts,
            absl::string_view about, const Nonce& nonce, char* out) const;
  // Nothing is to be made of `text` when this is false: key, `about` or bytes
  // are not those of before.
  bool Open(absl::string_view sealed, absl::string_view about,
            std::string* text) const;

 private:
  // OpenSSL's, with the key in it, which takes longer to make than a record to
  // seal.
  class Prepared;
  using PreparedPtr = std::unique_ptr<Prepared>;
  struct Idle {
    absl::Mutex mu;
    std::vector<PreparedPtr> all ABSL_GUARDED_BY(mu);
  };

  PreparedPtr Take(Idle& idle, bool seals) const;
  static void GiveBack(Idle& idle, PreparedPtr prepared);

  // Set at construction.
  const std::string key_;
  mutable Idle sealing_;
  mutable Idle opening_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_AES_GCM_H_
