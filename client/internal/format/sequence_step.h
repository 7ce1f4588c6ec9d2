// The sequence numbers of consecutive records differ by 2^80.
#ifndef TRIREME_CLIENT_INTERNAL_FORMAT_SEQUENCE_STEP_H_
#define TRIREME_CLIENT_INTERNAL_FORMAT_SEQUENCE_STEP_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme::client {

// Whether it consists of 56 decimal digits.
bool IsSequenceNumber(absl::string_view text);

// Advances a valid number by so many records. False if the result does not fit.
bool AdvanceSequenceNumber(uint32_t records, std::string* number);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_FORMAT_SEQUENCE_STEP_H_
