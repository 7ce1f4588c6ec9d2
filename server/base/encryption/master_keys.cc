#include "server/base/encryption/master_keys.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/common/crypto/sha256.h"
#include "proto/common/text/line_reader.h"
#include "proto/common/text/text_decoder.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// Of its SHA-256: enough to tell keys apart, and no help to guess one.
constexpr size_t kIdBytes = 8;

std::string MasterKeyId(absl::string_view key) {
  return absl::BytesToHexString(AsBytes(Sha256(key)).substr(0, kIdBytes));
}

}  // namespace

absl::StatusOr<MasterKeys> MasterKeys::Parse(absl::string_view text,
                                             absl::string_view source) {
  const auto error = [source](absl::string_view what) {
    return absl::InvalidArgumentError(absl::StrCat(source, what));
  };
  MasterKeys made;
  TextDecoder decoder;
  const absl::StatusOr<absl::string_view> decoded = decoder.DecodeAll(text);
  if (!decoded.ok())
    return error(absl::StrCat(": the text ", decoded.status().message()));
  LineReader lines(*decoded);
  for (absl::string_view line; lines.Next(&line);) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    std::string key;
    // What the line is stays untold: it may be a secret that is misspelt.
    if (!absl::Base64Unescape(line, &key) || key.size() != AesGcm::kKeyBytes) {
      return error(absl::StrCat(
          ":", lines.number(), ": invalid master key: it must be ",
          AesGcm::kKeyBytes,
          " bytes in base64; generate one with `openssl rand -base64 32`"));
    }
    if (made.keys_.size() == kKeysMax) {
      return error(
          absl::StrCat(": contains more than ", kKeysMax, " master keys"));
    }
    made.keys_.push_back({MasterKeyId(key), std::make_shared<AesGcm>(key)});
  }
  if (made.keys_.empty())
    return error(
        ": contains no master key; generate one with `openssl rand -base64 "
        "32`");
  return made;
}

std::string MasterKeys::Wrap(absl::string_view secret,
                             absl::string_view name) const {
  return WrapWith(current_id(), secret, name);
}

std::string MasterKeys::WrapWith(absl::string_view id, absl::string_view secret,
                                 absl::string_view name) const {
  if (id.empty()) return std::string(secret);
  std::string wrapped(secret.size() + AesGcm::kOverheadBytes, '\0');
  Find(id)->cipher->Seal({secret}, name, Nonce::Random(), wrapped.data());
  return wrapped;
}

absl::StatusOr<std::string> MasterKeys::Unwrap(absl::string_view wrapped,
                                               absl::string_view id,
                                               absl::string_view name) const {
  if (id.empty()) return std::string(wrapped);
  const Key* const key = Find(id);
  if (key == nullptr) {
    return MakeError(ErrorReason::kKmsNotFound,
                     absl::StrCat("the master key ", id,
                                  " is missing on this node; add it to "
                                  "`master_keys` and send SIGHUP"));
  }
  std::string secret;
  if (key->cipher->Open(wrapped, name, &secret)) return secret;
  return absl::DataLossError(
      absl::StrCat("the data key ", name, " is corrupt"));
}

const MasterKeys::Key* MasterKeys::Find(absl::string_view id) const {
  const auto found =
      absl::c_find_if(keys_, [id](const Key& key) { return key.id == id; });
  return found == keys_.end() ? nullptr : &*found;
}

}  // namespace trireme
