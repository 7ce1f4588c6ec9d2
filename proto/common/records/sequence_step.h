// The sequence numbers of consecutive records differ by 2^80.
#ifndef TRIREME_PROTO_COMMON_RECORDS_SEQUENCE_STEP_H_
#define TRIREME_PROTO_COMMON_RECORDS_SEQUENCE_STEP_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// Whether it consists of 56 decimal digits.
bool IsFullSequenceNumber(absl::string_view text);

// Advances a valid number by so many records. False if the result does not fit.
bool AdvanceSequenceNumber(uint32_t records, std::string* number);
// The same for one record, but faster. The number must not overflow.
void IncrementSequenceNumber(std::string* number);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_SEQUENCE_STEP_H_
