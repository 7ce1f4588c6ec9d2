// Bodies of plain HTTP that are anything: each is refused as one that its
// sender can mend, or taken, and then nothing of it is left out but what JSON
// has between documents. The first bytes choose the Content-Type, the
// Content-Encoding, and if the rest is the body as it is or pieces of JSON to
// make one of.
#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/aws/intake/intake_body.h"
#include "server/aws/intake/json_documents.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"
#include "tests/unit/proto/common/text/pack.h"
#include "tests/unit/server/aws/kinesis/fake_exchange.h"

namespace trireme::intake_fuzz {
namespace {

constexpr auto kTypes = std::to_array<absl::string_view>(
    {"application/json", "application/x-ndjson", "text/plain", ""});
constexpr auto kEncodings =
    std::to_array<absl::string_view>({"", "gzip", "zstd", "deflate", "br"});
constexpr auto kPieces = std::to_array<absl::string_view>({"{",
                                                           "}",
                                                           "[",
                                                           "]",
                                                           "\"",
                                                           "\\",
                                                           ",",
                                                           ":",
                                                           "\n",
                                                           "\r\n",
                                                           " ",
                                                           "1",
                                                           "a",
                                                           "{\"a\":1}",
                                                           "[1,2]",
                                                           "\"x\"",
                                                           "\xEF\xBB\xBF",
                                                           "\xFF",
                                                           "{}\n",
                                                           "text\n"});

std::string SomeJson(Input& input) {
  std::string json;
  while (!input.empty()) {
    absl::StrAppend(&json, kPieces[input.Byte() % kPieces.size()]);
  }
  return json;
}

std::string Packed(absl::string_view encoding, const std::string& content) {
  if (encoding == "gzip") return Gzip(content);
  if (encoding == "zstd") return Zstd(content);
  if (encoding == "deflate") return Deflate(content);
  return content;
}

template <typename Split>
void CheckSplit(const std::string& text, absl::string_view between,
                Split split) {
  const auto records = split(text);
  if (!records.ok()) {
    CHECK(absl::StrContains(records.status().message(), "line "));
    return;
  }
  size_t at = 0;
  const auto skip = [&](size_t to) {
    CHECK(at <= to && to <= text.size());
    for (; at < to; ++at) CHECK(absl::StrContains(between, text[at]));
  };
  for (const absl::string_view record : *records) {
    CHECK(!record.empty());
    skip(static_cast<size_t>(record.data() - text.data()));
    at += record.size();
  }
  skip(text.size());
}

void CheckBody(absl::string_view type, absl::string_view encoding,
               const std::string& body) {
  HttpRequest request;
  request.headers = {{"content-type", std::string(type)},
                     {"content-encoding", std::string(encoding)}};
  request.body = body;
  FakeExchange exchange(std::move(request));
  IntakeBody intake(exchange);
  if (const std::optional<AwsError> refused = intake.Split()) {
    CHECK(refused->http_status == 400 || refused->http_status == 413 ||
              refused->http_status == 415,
          refused->message);
    CHECK(!refused->message.empty());
    return;
  }
  CHECK(!intake.records().empty());
}

void RunInput(const uint8_t* data, size_t size) {
  Input input(data, size);
  const absl::string_view type = kTypes[input.Byte() % kTypes.size()];
  const absl::string_view encoding =
      kEncodings[input.Byte() % kEncodings.size()];
  if (!input.Mostly(4)) return CheckBody(type, encoding, input.Rest());
  const bool is_whole = input.Mostly(4);
  const uint64_t damaged_at = input.Below(1 << 16);
  const std::string body = SomeJson(input);
  std::string packed = Packed(encoding, body);
  if (!is_whole && !packed.empty()) packed[damaged_at % packed.size()] ^= 0x10;
  CheckBody(type, encoding, packed);
  CheckSplit(body, " \t\r\n", SplitJsonDocuments);
  // "[1], [2]" is a line of text.
  CheckSplit(body, " \t\r\n\v\f", SplitJsonLines);
  CheckSplit(body, " \t\r\n[],", SplitJsonArray);
}

const FuzzTarget kTarget("intake_fuzz", RunInput);

}  // namespace
}  // namespace trireme::intake_fuzz
