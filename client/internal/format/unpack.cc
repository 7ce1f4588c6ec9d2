#include "client/unpack.h"

#include <string>
#include <utility>

#include "client/internal/format/aggregation.h"
#include "client/internal/format/compression.h"
#include "client/status_macros.h"

namespace trireme::client {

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
  *resent += Deaggregate(record, range, to);
  return absl::OkStatus();
}

}  // namespace trireme::client
