#include "client/unpack.h"

#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/format/aggregation.h"
#include "client/internal/format/compression.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

// A small aggregate can have so many members that the copies of its headers
// would fill the memory.
absl::Status InheritHeaders(const v1::Record& record,
                            std::span<UserRecord> members) {
  const std::vector<Header> headers = CopyHeaders(record.headers());
  uint64_t bytes = 0;
  for (const Header& header : headers)
    bytes += sizeof(Header) + header.name.size() + header.value.size();
  if (bytes * members.size() > kDecompressedBytesMax) {
    return MakeError(
        absl::StatusCode::kResourceExhausted, kDecompressedTooLarge, "Unpack",
        absl::StrCat("cannot copy the headers of an aggregated record to its ",
                     members.size(), " user records: they exceed the limit of ",
                     kDecompressedBytesMax, " bytes"));
  }
  for (UserRecord& member : members) member.headers = headers;
  return absl::OkStatus();
}

}  // namespace

absl::Status Unpack(v1::Record record, const HashKeyRange* range,
                    std::vector<UserRecord>* to) {
  uint64_t resent = 0;
  return Unpack(std::move(record), range, to, &resent);
}

absl::Status Unpack(v1::Record record, const HashKeyRange* range,
                    std::vector<UserRecord>* to, uint64_t* resent,
                    bool decompress_all) {
  if (decompress_all ||
      IsProducerFrame(record.partition_key(), record.data())) {
    CLIENT_ASSIGN_OR_RETURN(std::string data,
                            Decompress(std::move(*record.mutable_data())));
    record.set_data(std::move(data));
  }
  const size_t before = to->size();
  *resent += Deaggregate(record, range, to);
  if (record.headers().empty()) return absl::OkStatus();
  absl::Status status = InheritHeaders(record, std::span(*to).subspan(before));
  if (!status.ok()) to->resize(before);
  return status;
}

}  // namespace trireme::client
