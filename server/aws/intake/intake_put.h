// IntakePut writes the records of one request of plain HTTP and answers it. As
// many as one PutRecords takes go at a time, each part when the one before it
// is committed, so they keep their order. Where one fails the rest is not
// tried: who sends all of it again writes fewer of them twice.
//
// The answer is 200 when every record is committed, and else says of each where
// it is or why it is not.
//
// Shared by its callbacks; its fields are owned by the connection's thread.
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"
#include "server/aws/intake/intake_body.h"
#include "server/aws/intake/intake_keys.h"
#include "server/broker/broker.h"

namespace trireme {

// What is put, and to which stream.
struct IntakeRecords {
  std::string stream_name;
  std::unique_ptr<const IntakeBody> body;  // Of the exchange.
  IntakeKeys keys;
};

class IntakePut : public std::enable_shared_from_this<IntakePut> {
 public:
  IntakePut(std::shared_ptr<HttpExchange> exchange, Broker* broker,
            IntakeRecords records);

  // On the connection's thread, once.
  void Start();

 private:
  const std::vector<absl::string_view>& data() const {
    return records_.body->records();
  }
  uint64_t BytesOf(size_t record) const {
    return data()[record].size() + records_.keys.Of(record).size();
  }

  // Whether the stream takes the largest record, before others are written.
  void CheckLargest(size_t record);
  void PutNext();
  void OnPut(size_t record_count, absl::StatusOr<PutRecordsResponse> put);
  void Answer();
  // Calls `done` on the connection's thread.
  void Put(const PutRecordsRequest& request, Done<PutRecordsResponse> done);
  void AddTo(PutRecordsRequest* request, size_t record);

  // Set at construction. The exchange outlives the records.
  const std::shared_ptr<HttpExchange> exchange_;
  Broker* const broker_;
  const IntakeRecords records_;

  std::vector<PutResult> results_;        // Of the records so far.
  std::vector<std::string> random_keys_;  // Of the request under way.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_
