// Any bytes as a record that a search decodes and filters.
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/text/utf8.h"
#include "server/cluster/inspection/protobuf_decoder.h"
#include "server/cluster/inspection/record_decoder.h"
#include "server/cluster/inspection/record_filter.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::record_search_fuzz {
namespace {

void CheckProtobuf(const std::string& payload) {
  static ProtobufDecoder decoder(ProtobufFile::Build(R"(syntax = "proto3";
      message M { string s = 1; M m = 2; repeated sint64 n = 3; double d = 4;
                  map<string, M> children = 5; bytes b = 6; })")
                                     .value());
  const absl::StatusOr<std::string> json = decoder.ToJson(payload);
  CHECK(!json.ok() || nlohmann::json::accept(*json));
}

void CheckLayers(const std::string& data) {
  for (const absl::string_view magic :
       {"", "\x1F\x8B\x08", "\x28\xB5\x2F\xFD", "\xF3\x89\x9A\xC2"}) {
    const std::string record = absl::StrCat(magic, data);
    // A Glue header would need a registry.
    if (ParseGlueHeader(record).has_value()) continue;
    UnpackAggregate({.data = record});
    RecordDecoder decoder(SchemaTable(nullptr, 0), nullptr);
    const DecodedData decoded = decoder.Decode(record);
    CHECK(IsUtf8(decoded.error));
    CHECK(decoded.bytes.has_value() == !decoded.encodings.empty());
  }
}

void CheckFilters(const std::string& data) {
  const std::string text(Utf8Prefix(ToUtf8(data), 12));
  CHECK(RecordFilter(text, "", std::nullopt).Matches("", ToUtf8(data)).value());
  RecordFilter(text, text, text).Matches("", data).IgnoreError();
  RecordFilter("", "items.price", "1.10").Matches("", data).IgnoreError();
}

void Fuzz(const uint8_t* bytes, size_t size) {
  const std::string data(reinterpret_cast<const char*>(bytes), size);
  CheckProtobuf(std::string(1, '\0') + data);
  CheckLayers(data);
  CheckFilters(data);
}

const FuzzTarget kTarget("record_search_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::record_search_fuzz
