// The bytes that a handler's process sends to the runtime API. The requests are
// the same however the bytes are split, and their bodies stay within the limit.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/http/http1_parser.h"
#include "proto/common/processes/runtime_api.h"
#include "proto/common/text/utf8.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::runtime_request_fuzz {
namespace {

constexpr size_t kBodyBytesMax = 200;

// The requests before the first that is rejected.
std::vector<std::string> Requests(const std::string& bytes, size_t step) {
  const HttpLimits limits{.requires_host = false,
                          .body_bytes_max = kBodyBytesMax};
  const auto budget = std::make_shared<BodyBudget>(limits.body_bytes_total_max);
  std::optional<Http1Parser> parser(std::in_place, limits, budget);
  std::vector<std::string> requests;
  std::string input;
  for (size_t at = 0; at < bytes.size(); at += step) {
    input += bytes.substr(at, step);
    while (!input.empty()) {
      const size_t used = parser->Parse(input);
      input.erase(0, used);
      CHECK(parser->request().body.size() <= kBodyBytesMax);
      if (parser->refusal() != 0) return requests;
      if (used == 0) break;
      if (!parser->done()) continue;
      const HttpRequest request = parser->TakeRequest();
      parser.emplace(limits, budget);
      const RuntimeRoute route = RouteOf(request.method, request.target);
      const std::string error = ParseReportedError(request.body).text;
      CHECK(!error.empty() && IsUtf8(error));
      CHECK(std::none_of(error.begin(), error.end(), absl::ascii_iscntrl));
      requests.push_back(absl::StrCat(static_cast<int>(route.kind), " ",
                                      route.request_id, " ", request.body));
    }
  }
  return requests;
}

std::string MakeRequest(Input& input) {
  static constexpr const char* kPaths[] = {"invocation/next", "init/error",
                                           "invocation/1/response",
                                           "invocation//error"};
  const std::string body =
      input.Mostly(2) ? input.Bytes(input.Below(kBodyBytesMax))
                      : absl::StrCat(R"({"errorType":"a\n","errorMessage":[)",
                                     input.Bytes(1), "]}");
  const std::string head = absl::StrCat(
      "POST /2018-06-01/runtime/", kPaths[input.Below(4)], " HTTP/1.1\r\n",
      input.Mostly(2) ? "Expect: 100-continue\r\n" : "");
  if (input.Mostly(2)) {
    return absl::StrCat(head, "Content-Length: ", body.size(), "\r\n\r\n",
                        body);
  }
  return absl::StrCat(head, "Transfer-Encoding: chunked\r\n\r\n",
                      absl::Hex(body.size() + 1), "\r\n ", body,
                      "\r\n0\r\n\r\n");
}

void Run(Input input) {
  Input choices = input;
  const std::string given = input.Rest();
  Requests(given, given.size());
  Requests(given, 1);
  const size_t step = 1 + choices.Below(40);
  std::string made = MakeRequest(choices);
  made += MakeRequest(choices);
  CHECK(Requests(made, made.size()).size() == 2);
  CHECK(Requests(made, step) == Requests(made, made.size()));
  made[(step * 7919 + given.size()) % made.size()] ^= static_cast<char>(step);
  Requests(made, step);
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("runtime_request_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::runtime_request_fuzz
