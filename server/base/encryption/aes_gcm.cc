#include "server/base/encryption/aes_gcm.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <cstring>
#include <utility>

#include "proto/common/check.h"

namespace trireme {
namespace {

// More are made when more threads come at once, and not kept.
constexpr size_t kIdleMax = 16;

const unsigned char* Unsigned(const char* bytes) {
  return reinterpret_cast<const unsigned char*>(bytes);
}
unsigned char* Unsigned(char* bytes) {
  return reinterpret_cast<unsigned char*>(bytes);
}

// Looked up by name once: it takes long.
const EVP_CIPHER* Aes256Gcm() {
  static const EVP_CIPHER* const cipher =
      EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  CHECK(cipher != nullptr, "OpenSSL has no AES-256-GCM");
  return cipher;
}

}  // namespace

Nonce Nonce::Random() {
  Nonce nonce;
  CHECK(RAND_bytes(Unsigned(nonce.bytes_.data()), kBytes) == 1,
        "no random numbers are to be had");
  return nonce;
}

Nonce Nonce::Next() {
  for (char& byte : bytes_) {
    if (++byte != 0) break;
  }
  return *this;
}

class AesGcm::Prepared {
 public:
  Prepared(absl::string_view key, bool seals) : context_(EVP_CIPHER_CTX_new()) {
    CHECK(context_ != nullptr &&
              EVP_CipherInit_ex2(context_, Aes256Gcm(), Unsigned(key.data()),
                                 nullptr, seals ? 1 : 0, nullptr) == 1,
          "OpenSSL takes no key");
  }
  ~Prepared() { EVP_CIPHER_CTX_free(context_); }
  Prepared(const Prepared&) = delete;
  Prepared& operator=(const Prepared&) = delete;

  void Begin(absl::string_view nonce, absl::string_view about) {
    CHECK(EVP_CipherInit_ex2(context_, nullptr, nullptr, Unsigned(nonce.data()),
                             -1, nullptr) == 1,
          "OpenSSL takes no nonce");
    Update(about, nullptr);
  }
  // As many bytes as `text` has; null: they only count.
  void Update(absl::string_view text, char* out) {
    int written = 0;
    CHECK(EVP_CipherUpdate(context_, out == nullptr ? nullptr : Unsigned(out),
                           &written, Unsigned(text.data()),
                           static_cast<int>(text.size())) == 1,
          "OpenSSL takes no more bytes");
  }
  void SetTag(absl::string_view tag) {
    CHECK(EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_SET_TAG, kTagBytes,
                              const_cast<char*>(tag.data())) == 1,
          "OpenSSL takes no tag");
  }
  // False: what was opened is not what was sealed.
  bool Finish() {
    unsigned char rest[1];
    int written = 0;
    return EVP_CipherFinal_ex(context_, rest, &written) == 1;
  }
  void WriteTag(char* out) {
    CHECK(EVP_CIPHER_CTX_ctrl(context_, EVP_CTRL_AEAD_GET_TAG, kTagBytes,
                              out) == 1,
          "OpenSSL gives no tag");
  }

 private:
  EVP_CIPHER_CTX* const context_;
};

AesGcm::AesGcm(absl::string_view key) : key_(key) {
  CHECK(key.size() == kKeyBytes, "a key of AES-256 has 32 bytes");
}

AesGcm::~AesGcm() = default;

void AesGcm::Seal(std::initializer_list<absl::string_view> parts,
                  absl::string_view about, const Nonce& nonce,
                  char* out) const {
  PreparedPtr prepared = Take(sealing_, /*seals=*/true);
  std::memcpy(out, nonce.bytes().data(), Nonce::kBytes);
  out += Nonce::kBytes;
  prepared->Begin(nonce.bytes(), about);
  for (const absl::string_view part : parts) {
    prepared->Update(part, out);
    out += part.size();
  }
  CHECK(prepared->Finish(), "OpenSSL seals nothing");
  prepared->WriteTag(out);
  GiveBack(sealing_, std::move(prepared));
}

bool AesGcm::Open(absl::string_view sealed, absl::string_view about,
                  std::string* text) const {
  if (sealed.size() < kOverheadBytes) return false;
  const absl::string_view cipher =
      sealed.substr(Nonce::kBytes, sealed.size() - kOverheadBytes);
  text->resize(cipher.size());
  PreparedPtr prepared = Take(opening_, /*seals=*/false);
  prepared->Begin(sealed.substr(0, Nonce::kBytes), about);
  prepared->Update(cipher, text->data());
  prepared->SetTag(sealed.substr(sealed.size() - kTagBytes));
  const bool is_whole = prepared->Finish();
  GiveBack(opening_, std::move(prepared));
  return is_whole;
}

AesGcm::PreparedPtr AesGcm::Take(Idle& idle, bool seals) const {
  {
    absl::MutexLock lock(&idle.mu);
    if (!idle.all.empty()) {
      PreparedPtr prepared = std::move(idle.all.back());
      idle.all.pop_back();
      return prepared;
    }
  }
  return std::make_unique<Prepared>(key_, seals);
}

void AesGcm::GiveBack(Idle& idle, PreparedPtr prepared) {
  absl::MutexLock lock(&idle.mu);
  if (idle.all.size() < kIdleMax) idle.all.push_back(std::move(prepared));
}

}  // namespace trireme
