#include "server/delivery/channels/avro_decoder.h"

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/json_tree.h"

namespace trireme {
namespace {

constexpr int kAvroValueDepthMax = 90;
constexpr size_t kDecimalBytesMax = 64;
constexpr int64_t kDecimalScaleMax = 200;

// `bytes` is a big-endian integer in two's complement.
std::string DecimalText(absl::string_view bytes, size_t scale) {
  std::vector<unsigned char> magnitude(bytes.begin(), bytes.end());
  const bool is_negative = magnitude.front() >= 0x80;
  unsigned carry = 1;
  for (size_t i = magnitude.size(); is_negative && i-- > 0;) {
    carry += 0xFFU - magnitude[i];
    magnitude[i] = static_cast<unsigned char>(carry);
    carry >>= 8;
  }
  std::string text;  // Backwards.
  for (bool has_more = true; has_more || text.size() <= scale;) {
    unsigned rest = 0;
    has_more = false;
    for (unsigned char& byte : magnitude) {
      rest = rest << 8 | byte;
      byte = static_cast<unsigned char>(rest / 10);
      rest %= 10;
      has_more = has_more || byte != 0;
    }
    text.push_back(static_cast<char>('0' + rest));
  }
  if (scale > 0) text.insert(scale, 1, '.');
  if (is_negative) text.push_back('-');
  return {text.rbegin(), text.rend()};
}

// Empty unless the type is a date or a timestamp.
std::string AvroTimeText(AvroLogicalType type, int64_t value) {
  const auto text = [](const char* format, absl::Time time) {
    return absl::FormatTime(format, time, absl::UTCTimeZone());
  };
  switch (type) {
    case AvroLogicalType::kDate:
      return text("%E4Y-%m-%d", absl::UnixEpoch() + absl::Hours(24) * value);
    case AvroLogicalType::kTimestampMillis:
      return text("%E4Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(value));
    case AvroLogicalType::kTimestampMicros:
      return text("%E4Y-%m-%dT%H:%M:%E6SZ", absl::FromUnixMicros(value));
    case AvroLogicalType::kTimestampNanos:
      return text("%E4Y-%m-%dT%H:%M:%E9SZ", absl::FromUnixNanos(value));
    case AvroLogicalType::kLocalTimestampMillis:
      return text("%E4Y-%m-%dT%H:%M:%E3S", absl::FromUnixMillis(value));
    case AvroLogicalType::kLocalTimestampMicros:
      return text("%E4Y-%m-%dT%H:%M:%E6S", absl::FromUnixMicros(value));
    case AvroLogicalType::kLocalTimestampNanos:
      return text("%E4Y-%m-%dT%H:%M:%E9S", absl::FromUnixNanos(value));
    default:
      return "";
  }
}

// Each method returns false if the data is wrong.
class AvroDecoder {
 public:
  explicit AvroDecoder(absl::string_view data) : rest_(data) {}

  absl::StatusOr<std::string> Run(const AvroType& type) {
    if (Value(type, 0) && (rest_.empty() || Fail("is followed by extra bytes")))
      return std::move(json_);
    return absl::InvalidArgumentError(
        absl::StrCat("the Avro value ", field_.empty() ? "" : "of field ",
                     field_, field_.empty() ? "" : " ", problem_));
  }

 private:
  bool Value(const AvroType& type, int depth) {
    if (depth > kAvroValueDepthMax) return Fail("is nested too deeply");
    if (json_.size() > kAvroJsonBytesMax)
      return Fail(
          absl::StrCat("exceeds ", kAvroJsonBytesMax, " bytes of JSON"));
    size_t index = 0;
    switch (type.kind) {
      case AvroType::Kind::kNull:
        return Append("null");
      case AvroType::Kind::kBoolean:
        return Boolean();
      case AvroType::Kind::kInt:
      case AvroType::Kind::kLong:
        return Integer(type);
      case AvroType::Kind::kFloat:
        return Floating<float>();
      case AvroType::Kind::kDouble:
        return Floating<double>();
      case AvroType::Kind::kString:
        return String();
      case AvroType::Kind::kBytes:
      case AvroType::Kind::kFixed:
        return Bytes(type);
      case AvroType::Kind::kEnum:
        return ReadIndex(type.symbols.size(), &index) &&
               AppendString(type.symbols[index]);
      case AvroType::Kind::kUnion:
        return ReadIndex(type.parts.size(), &index) &&
               Value(*type.parts[index], depth + 1);
      case AvroType::Kind::kArray:
      case AvroType::Kind::kMap:
        return Blocks(type, depth);
      case AvroType::Kind::kRecord:
        return Record(type, depth);
    }
    return false;
  }

  bool Boolean() {
    absl::string_view byte;
    if (!Read(1, &byte)) return false;
    if (byte[0] != 0 && byte[0] != 1) return Fail("is not a boolean");
    return Append(byte[0] == 1 ? "true" : "false");
  }

  bool Integer(const AvroType& type) {
    int64_t value = 0;
    if (!ReadLong(&value)) return false;
    if (type.kind == AvroType::Kind::kInt && !std::in_range<int32_t>(value))
      return Fail("is too large for an int");
    const std::string time = AvroTimeText(type.logical_type, value);
    return time.empty() ? Append(absl::StrCat(value)) : AppendString(time);
  }

  template <typename Number>
  bool Floating() {
    absl::string_view bytes;
    if (!Read(sizeof(Number), &bytes)) return false;
    static_assert(std::endian::native == std::endian::little);
    Number value = 0;
    std::memcpy(&value, bytes.data(), sizeof(value));
    if (!std::isfinite(value))
      return Fail("is NaN or infinite, which JSON cannot represent");
    std::array<char, 32> buffer = {};
    const char* const end =
        std::to_chars(buffer.begin(), buffer.end(), value).ptr;
    const absl::string_view text(buffer.data(),
                                 static_cast<size_t>(end - buffer.data()));
    const bool looks_whole =
        text.find_first_of(".e") == absl::string_view::npos;
    return Append(text) && Append(looks_whole ? ".0" : "");
  }

  bool String() {
    int64_t size = 0;
    absl::string_view text;
    if (!ReadLong(&size) || !Read(size, &text)) return false;
    return IsUtf8(text) ? AppendString(text) : Fail("is not UTF-8");
  }

  bool Bytes(const AvroType& type) {
    int64_t size = type.size;
    absl::string_view bytes;
    if (type.kind == AvroType::Kind::kBytes && !ReadLong(&size)) return false;
    if (!Read(size, &bytes)) return false;
    if (type.logical_type != AvroLogicalType::kDecimal)
      return AppendString(absl::Base64Escape(bytes));
    if (bytes.empty() || bytes.size() > kDecimalBytesMax ||
        type.scale > kDecimalScaleMax)
      return Fail("is an empty or oversized decimal");
    return Append(DecimalText(bytes, static_cast<size_t>(type.scale)));
  }

  // The items of an array or a map come in blocks, and an empty one ends them.
  bool Blocks(const AvroType& type, int depth) {
    const bool is_map = type.kind == AvroType::Kind::kMap;
    Append(is_map ? "{" : "[");
    absl::string_view separator;
    for (int64_t count = 0; ReadLong(&count);) {
      if (count == 0) return Append(is_map ? "}" : "]");
      // After a negative count comes the block's size in bytes.
      if (int64_t bytes = 0; count < 0 && !ReadLong(&bytes)) return false;
      for (; count != 0; count += count < 0 ? 1 : -1) {
        Append(std::exchange(separator, ","));
        if (is_map && !(String() && Append(":"))) return false;
        if (!Value(*type.parts.front(), depth + 1)) return false;
      }
    }
    return false;
  }

  bool Record(const AvroType& type, int depth) {
    Append("{");
    absl::string_view separator;
    for (const AvroField& field : type.fields) {
      Append(std::exchange(separator, ","));
      AppendString(field.name);
      Append(":");
      if (Value(*field.type, depth + 1)) continue;
      if (field_.empty()) field_ = field.name;
      return false;
    }
    return Append("}");
  }

  // A variable-length integer in zigzag encoding.
  bool ReadLong(int64_t* value) {
    uint64_t bits = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      absl::string_view next;
      if (!Read(1, &next)) return false;
      const auto byte = static_cast<unsigned char>(next[0]);
      if (shift == 63 && byte > 1) break;
      bits |= uint64_t{byte & 0x7FU} << shift;
      if (byte >= 0x80) continue;
      *value = static_cast<int64_t>(bits >> 1 ^ (0 - (bits & 1)));
      return true;
    }
    return Fail("has a number of more than 64 bits");
  }
  bool ReadIndex(size_t count, size_t* index) {
    int64_t value = 0;
    if (!ReadLong(&value)) return false;
    *index = static_cast<size_t>(value);
    return *index < count || Fail(
                                 "has a union branch or enum symbol that its "
                                 "schema does not define");
  }
  bool Read(int64_t size, absl::string_view* bytes) {
    if (static_cast<uint64_t>(size) > rest_.size()) return Fail("is truncated");
    *bytes = rest_.substr(0, static_cast<size_t>(size));
    rest_.remove_prefix(bytes->size());
    return true;
  }

  bool Append(absl::string_view text) {
    absl::StrAppend(&json_, text);
    return true;
  }
  bool AppendString(absl::string_view text) {
    AppendJsonString(text, &json_);
    return true;
  }
  bool Fail(absl::string_view problem) {
    problem_ = std::string(problem);
    return false;
  }

  absl::string_view rest_;
  std::string json_;
  std::string field_;  // The innermost one with a problem.
  std::string problem_;
};

}  // namespace

absl::StatusOr<std::string> AvroToJson(const AvroType& type,
                                       absl::string_view data) {
  return AvroDecoder(data).Run(type);
}

}  // namespace trireme
