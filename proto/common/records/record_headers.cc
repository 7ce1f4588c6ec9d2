#include "proto/common/records/record_headers.h"

#include <cstdint>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

struct HeaderPrefix {
  uint16_t name_bytes = 0;
  uint16_t value_bytes = 0;
};
static_assert(sizeof(HeaderPrefix) == kHeaderPrefixBytes);

absl::Status CheckHeaderBytes(size_t bytes) {
  if (bytes <= kEncodedHeadersBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the record's headers have at least ", bytes,
      " bytes, which exceeds the limit of ", kEncodedHeadersBytesMax,
      "; each counts as its name, its value and ", kHeaderPrefixBytes,
      " bytes"));
}

}  // namespace

bool TakeHeader(absl::string_view* encoded, HeaderView* header) {
  HeaderPrefix prefix;
  if (encoded->size() < sizeof(prefix)) return false;
  std::memcpy(&prefix, encoded->data(), sizeof(prefix));
  const size_t bytes = sizeof(prefix) + prefix.name_bytes + prefix.value_bytes;
  if (encoded->size() < bytes) return false;
  header->name = encoded->substr(sizeof(prefix), prefix.name_bytes);
  header->value =
      encoded->substr(bytes - prefix.value_bytes, prefix.value_bytes);
  encoded->remove_prefix(bytes);
  return true;
}

absl::Status AddHeader(const HeaderView& header, std::string* encoded) {
  absl::Status fits =
      CheckHeaderBytes(encoded->size() + kHeaderPrefixBytes +
                       header.name.size() + header.value.size());
  if (!fits.ok()) return fits;
  const HeaderPrefix prefix{static_cast<uint16_t>(header.name.size()),
                            static_cast<uint16_t>(header.value.size())};
  encoded->append(reinterpret_cast<const char*>(&prefix), sizeof(prefix));
  absl::StrAppend(encoded, header.name, header.value);
  return absl::OkStatus();
}

absl::Status CheckHeaders(absl::string_view encoded) {
  const size_t bytes = encoded.size();
  size_t count = 0;
  for (HeaderView header; TakeHeader(&encoded, &header);) {
    ++count;
    if (header.name.empty() || header.name.size() > kHeaderNameBytesMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the name of header ", count, " has ", header.name.size(),
          " bytes; it must have 1 to ", kHeaderNameBytesMax));
    }
    if (!IsUtf8(header.name)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the name of header ", count, " is not valid UTF-8"));
    }
  }
  if (count > kRecordHeadersMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the record has ", count, " headers, which exceeds the limit of ",
        kRecordHeadersMax));
  }
  return CheckHeaderBytes(bytes);
}

absl::StatusOr<std::string> EncodeHeaders(const HeaderMessages& headers) {
  std::string encoded;
  for (const v1::RecordHeader& header : headers) {
    absl::Status added = AddHeader({header.name(), header.value()}, &encoded);
    if (!added.ok()) return added;
  }
  if (absl::Status valid = CheckHeaders(encoded); !valid.ok()) return valid;
  return encoded;
}

void DecodeHeaders(absl::string_view encoded, HeaderMessages* headers) {
  for (HeaderView header; TakeHeader(&encoded, &header);) {
    v1::RecordHeader& message = *headers->Add();
    message.set_name(header.name.data(), header.name.size());
    message.set_value(header.value.data(), header.value.size());
  }
}

}  // namespace trireme
