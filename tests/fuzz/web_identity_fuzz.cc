// Tokens, key sets and login forms, which anyone can send. Each is rejected
// with a message or parsed, and no token verifies, because no input has a
// private key.
#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/access/role_session.h"
#include "server/aws/protocol/query_protocol.h"
#include "server/aws/sts/identity_token.h"
#include "server/aws/sts/key_set.h"
#include "server/aws/sts/web_identity_login.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::web_identity_fuzz {
namespace {

// Mostly `usual`, so that the parsers get past their first checks.
std::string JsonValue(Input& input, const std::string& usual) {
  if (input.Mostly(8)) return usual;
  if (input.Mostly(2)) return input.Bytes(input.Below(12));
  return input.Mostly(2) ? "[1e308, {}, null]" : "-1e308";
}

std::string QuotedBytes(Input& input, size_t count) {
  return JsonValue(
      input,
      absl::StrCat("\"", absl::WebSafeBase64Escape(input.Bytes(count)), "\""));
}

std::string TokenOf(Input& input) {
  const std::string header = absl::StrCat(
      R"({"alg":)",
      JsonValue(input, input.Mostly(2) ? R"("RS256")" : R"("ES256")"), "}");
  const std::string claims = absl::StrCat(
      R"({"iss":)", JsonValue(input, R"("i")"), R"(,"sub":)",
      JsonValue(input, R"("s")"), R"(,"aud":)", JsonValue(input, R"("a")"),
      R"(,"exp":)", JsonValue(input, "1"), R"(,"nbf":)", JsonValue(input, "1"),
      "}");
  return absl::StrCat(absl::WebSafeBase64Escape(header), ".",
                      absl::WebSafeBase64Escape(claims), ".",
                      absl::WebSafeBase64Escape(input.Bytes(64)));
}

std::string KeySetOf(Input& input) {
  if (input.Mostly(2))
    return absl::StrCat(R"({"keys":[{"kty":"RSA","e":"AQAB","n":)",
                        QuotedBytes(input, 257), "}]}");
  return absl::StrCat(R"({"keys":[{"kty":"EC","crv":"P-256","x":)",
                      QuotedBytes(input, 32), R"(,"y":)",
                      QuotedBytes(input, 32), "}]}");
}

void CheckLogin(const std::string& token_text, const std::string& key_set) {
  const absl::StatusOr<IdentityToken> token = IdentityToken::Parse(token_text);
  const absl::StatusOr<KeySet> keys = KeySet::Parse(key_set);
  CHECK(token.ok() || absl::IsInvalidArgument(token.status()));
  CHECK(keys.ok() || absl::IsInvalidArgument(keys.status()));
  if (!token.ok() || !keys.ok()) return;
  CHECK(!keys->Verifies(*token));
}

void Run(Input input) {
  Input choices = input;
  const std::string token = TokenOf(choices);
  CheckLogin(token, KeySetOf(choices));
  const std::string text = input.Rest();
  CheckLogin(text, text);
  // Each part is decoded only if the parts before it are valid.
  for (const size_t part :
       {size_t{0}, token.find('.') + 1, token.rfind('.') + 1})
    CheckLogin(std::string(token).insert(part, text.substr(0, 8)), "");
  FormFields form;
  for (const QueryParameter& field : ParseForm(text))
    form[field.name] = field.value;
  const AwsOr<LoginRequest> login = ParseLogin(form, Account());
  CHECK(login.ok() || !login.error().message.empty());
  const auto nobody = AccessDirectory::Make(AccessKeys(), /*closed=*/true,
                                            nullptr, MasterKeys());
  CHECK(!OpenSession(**nobody, "key",
                     "trireme-session." + absl::WebSafeBase64Escape(text))
             .ok());
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("web_identity_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::web_identity_fuzz
