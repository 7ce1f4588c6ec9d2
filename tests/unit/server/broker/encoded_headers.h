#ifndef TRIREME_TESTS_UNIT_SERVER_BROKER_ENCODED_HEADERS_H_
#define TRIREME_TESTS_UNIT_SERVER_BROKER_ENCODED_HEADERS_H_

#include <initializer_list>
#include <string>

#include "proto/common/check.h"
#include "proto/common/records/record_headers.h"

namespace trireme {

// A record's headers, as PutEntry takes them.
inline std::string EncodedHeaderList(std::initializer_list<HeaderView> list) {
  std::string encoded;
  for (const HeaderView& header : list) CHECK(AddHeader(header, &encoded).ok());
  return encoded;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_BROKER_ENCODED_HEADERS_H_
