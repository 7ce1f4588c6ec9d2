// The headers of a record in their encoded form, in which nodes and libraries
// pass them on (docs/guides/grpc.md#encoded-records).
//
//   headers = (name_bytes u16 | value_bytes u16 | name | value)*
#ifndef TRIREME_PROTO_COMMON_RECORDS_RECORD_HEADERS_H_
#define TRIREME_PROTO_COMMON_RECORDS_RECORD_HEADERS_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "trireme/v1/records.pb.h"

namespace trireme {

inline constexpr size_t kRecordHeadersMax = 100;
inline constexpr size_t kHeaderNameBytesMax = 256;
inline constexpr size_t kEncodedHeadersBytesMax = 32 << 10;
inline constexpr size_t kHeaderPrefixBytes = 4;

using HeaderMessages = google::protobuf::RepeatedPtrField<v1::RecordHeader>;

struct HeaderView {
  absl::string_view name;
  absl::string_view value;
};

// Takes the first header off `encoded`. False at the end, and if it is cut off.
bool TakeHeader(absl::string_view* encoded, HeaderView* header);

// Appends a header. InvalidArgument if the headers would be too large.
// CheckHeaders checks the other limits.
absl::Status AddHeader(const HeaderView& header, std::string* encoded);
// InvalidArgument names the limit that the headers exceed.
absl::Status CheckHeaders(absl::string_view encoded);

// Errors: those of AddHeader and CheckHeaders.
absl::StatusOr<std::string> EncodeHeaders(const HeaderMessages& headers);
void DecodeHeaders(absl::string_view encoded, HeaderMessages* headers);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_RECORD_HEADERS_H_
