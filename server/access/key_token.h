// A token shows whose access key a call is made with, without showing the
// secret (docs/guides/grpc.md#authentication):
// "trireme-v1.ID.MADE.SECONDS.MAC", made at that Unix second, good for so many
// seconds, and HMAC-SHA256 of all before the last dot with the secret, in hex.
// client/internal/rpc/access_key.cc makes them.
#ifndef TRIREME_SERVER_ACCESS_KEY_TOKEN_H_
#define TRIREME_SERVER_ACCESS_KEY_TOKEN_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/access_keys.h"

namespace trireme {

// The longest that a token may hold.
inline constexpr absl::Duration kTokenLifeMax = absl::Hours(12);
// How far ahead of ours the clock of who made it may be.
inline constexpr absl::Duration kTokenSkew = absl::Minutes(5);

// Views into the token.
struct KeyToken {
  absl::string_view key_id;
  absl::Time made;
  absl::Time until;
  absl::string_view signed_part;
  absl::string_view mac;

  // Nothing for what is no token. Read, not believed.
  static std::optional<KeyToken> Parse(absl::string_view text);

  bool IsSignedWith(absl::string_view secret) const;
  bool HoldsAt(absl::Time now) const {
    return made <= now + kTokenSkew && now < until;
  }
};

// As client/internal/rpc/access_key.cc makes them.
std::string MakeKeyToken(const AccessKey& key, absl::Time now,
                         absl::Duration life);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_KEY_TOKEN_H_
