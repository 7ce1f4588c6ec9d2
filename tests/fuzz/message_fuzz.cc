// Bodies of requests that are anything: reading one never fails otherwise than
// by saying no, whatever its depth and lengths, and what it reads can be
// written as JSON. The first byte chooses the encoding.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "proto/common/check.h"
#include "server/aws/protocol/base64.h"
#include "server/aws/protocol/message_reader.h"
#include "server/aws/protocol/put_records_scanner.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::message_fuzz {
namespace {

// What the scanner accepts, the general reader reads in the same way.
void CompareScanner(const std::string& body) {
  ScannedRecords scanned;
  std::optional<nlohmann::json> rest = ScanPutRecords(body, &scanned);
  if (!rest.has_value()) return;
  nlohmann::json& records = (*rest)["Records"] = nlohmann::json::array();
  for (const PutEntry& entry : scanned.entries) {
    nlohmann::json& record = records.emplace_back();
    record["Data"] = absl::Base64Escape(entry.data);
    if (!entry.partition_key.empty())
      record["PartitionKey"] = std::string(entry.partition_key);
    if (!entry.explicit_hash_key.empty())
      record["ExplicitHashKey"] = std::string(entry.explicit_hash_key);
  }
  CHECK(rest == ReadMessage(MessageFormat::kJson, body));
}

void Fuzz(const uint8_t* data, size_t size) {
  if (size == 0) return;
  const std::string body(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto format =
      data[0] % 2 == 0 ? MessageFormat::kJson : MessageFormat::kCbor;
  if (const auto message = ReadMessage(format, body)) {
    // Throws for text that is not UTF-8.
    CHECK(!message->dump().empty());
  }
  std::vector<uint8_t> bytes;
  DecodeBase64(body, &bytes);
  CompareScanner(body);
  // Few inputs are so close to a request by themselves.
  std::string request = R"({"StreamName":"s","Records":[)"
                        R"({"Data":"QUJDRA==","PartitionKey":"a long key"},)"
                        R"( {"Data":"","ExplicitHashKey":"10"}]})";
  if (size > 2)
    request.replace(data[0] % request.size(), data[1] % 3, body, 1,
                    data[1] / 3 % 3);
  CompareScanner(request);
}

const FuzzTarget kTarget("message_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::message_fuzz
