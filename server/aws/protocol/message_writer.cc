#include "server/aws/protocol/message_writer.h"

#include <cbor.h>

#include <algorithm>
#include <cstring>

#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "proto/common/text/base64.h"

namespace trireme {
namespace {

constexpr size_t kCborHeadBytesMax = 9;
// RFC 8949 §3.4.2: seconds or milliseconds since 1970 by the service's use.
constexpr uint64_t kTimeTag = 1;

}  // namespace

bool NeedsJsonEscapes(absl::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  // A high bit is set in the result if any byte is below the limit.
  const auto below = [](uint64_t word, uint8_t limit) {
    return (word - kOnes * limit) & ~word & kOnes * 0x80;
  };
  for (uint64_t word = 0; text.size() >= sizeof(word);
       text.remove_prefix(sizeof(word))) {
    std::memcpy(&word, text.data(), sizeof(word));
    if ((below(word, ' ') | below(word ^ kOnes * '"', 1) |
         below(word ^ kOnes * '\\', 1)) != 0)
      return true;
  }
  return std::any_of(text.begin(), text.end(), [](unsigned char c) {
    return c < ' ' || c == '"' || c == '\\';
  });
}

// RapidJSON would write one character at a time.
void MessageWriter::Json::Text(absl::string_view text, std::string* out) {
  if (NeedsJsonEscapes(text)) {
    String(text.data(), static_cast<rapidjson::SizeType>(text.size()));
    return;
  }
  Prefix(rapidjson::kStringType);
  out->push_back('"');
  out->append(text.data(), text.size());
  out->push_back('"');
}

void MessageWriter::Json::Base64(absl::string_view bytes, std::string* out) {
  Prefix(rapidjson::kStringType);
  out->push_back('"');
  AppendBase64(bytes, out);
  out->push_back('"');
}

MessageWriter::MessageWriter(MessageFormat format, size_t expected_bytes)
    : format_(format) {
  out_.reserve(expected_bytes);
  // A time like 1459799926.48 and no digit more.
  json_.SetMaxDecimalPlaces(3);
}

template <typename Encode, typename... Args>
void MessageWriter::Head(Encode encode, Args... args) {
  unsigned char head[kCborHeadBytesMax];
  const size_t bytes = encode(args..., head, sizeof(head));
  CHECK(bytes > 0, "a CBOR head does not fit its buffer");
  out_.append(reinterpret_cast<const char*>(head), bytes);
}

void MessageWriter::Text(absl::string_view text) {
  Head(cbor_encode_string_start, text.size());
  out_.append(text.data(), text.size());
}

MessageWriter& MessageWriter::BeginMap() {
  if (format_ == MessageFormat::kJson) {
    json_.StartObject();
  } else {
    Head(cbor_encode_indef_map_start);
  }
  return *this;
}

void MessageWriter::EndMap() {
  if (format_ == MessageFormat::kJson) {
    json_.EndObject();
  } else {
    Head(cbor_encode_break);
  }
}

void MessageWriter::BeginList() {
  if (format_ == MessageFormat::kJson) {
    json_.StartArray();
  } else {
    Head(cbor_encode_indef_array_start);
  }
}

void MessageWriter::EndList() {
  if (format_ == MessageFormat::kJson) {
    json_.EndArray();
  } else {
    Head(cbor_encode_break);
  }
}

MessageWriter& MessageWriter::Key(absl::string_view key) {
  if (format_ == MessageFormat::kJson) {
    json_.Text(key, &out_);
  } else {
    Text(key);
  }
  return *this;
}

void MessageWriter::String(absl::string_view value) {
  if (format_ == MessageFormat::kJson) {
    json_.Text(value, &out_);
  } else {
    Text(value);
  }
}

void MessageWriter::Integer(int64_t value) {
  if (format_ == MessageFormat::kJson) {
    json_.Int64(value);
  } else if (value >= 0) {
    Head(cbor_encode_uint, static_cast<uint64_t>(value));
  } else {
    Head(cbor_encode_negint, ~static_cast<uint64_t>(value));
  }
}

void MessageWriter::Boolean(bool value) {
  if (format_ == MessageFormat::kJson) {
    json_.Bool(value);
  } else {
    Head(cbor_encode_bool, value);
  }
}

void MessageWriter::Bytes(absl::string_view value) {
  if (format_ == MessageFormat::kJson) {
    json_.Base64(value, &out_);
  } else {
    Head(cbor_encode_bytestring_start, value.size());
    out_.append(value.data(), value.size());
  }
}

void MessageWriter::Time(absl::Time value) {
  const int64_t millis = absl::ToUnixMillis(value);
  if (format_ == MessageFormat::kJson) {
    json_.Double(static_cast<double>(millis) / kMillisPerSecond);
  } else {
    Head(cbor_encode_tag, kTimeTag);
    Integer(millis);
  }
}

void WriteStoredValue(const nlohmann::json& value, MessageWriter* writer) {
  if (value.is_object()) {
    writer->BeginMap();
    for (const auto& [key, field] : value.items())
      WriteStoredValue(field, &writer->Key(key));
    writer->EndMap();
  } else if (value.is_array()) {
    writer->BeginList();
    for (const nlohmann::json& element : value)
      WriteStoredValue(element, writer);
    writer->EndList();
  } else if (value.is_string()) {
    writer->String(value.get_ref<const std::string&>());
  } else if (value.is_boolean()) {
    writer->Boolean(value.get<bool>());
  } else {
    writer->Integer(value.get<int64_t>());
  }
}

}  // namespace trireme
