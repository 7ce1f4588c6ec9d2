// IntakePut writes the records of one request of plain HTTP and answers it. As
// many as one PutRecords takes go at a time, each part when the one before it
// is committed, so they keep their order. Where one fails the rest is not
// tried: who sends all of it again writes fewer of them twice.
//
// The answer is 200 when every record is committed, and else says of each where
// it is or why it is not.
//
// Owned by RecordIntake::Run, and used only on the connection's thread.
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"
#include "server/access/caller.h"
#include "server/aws/intake/intake_body.h"
#include "server/aws/intake/intake_keys.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"

namespace trireme {

// What is put, to which stream, and by whom. The pointers must outlive the put.
struct IntakeRecords {
  const Caller* caller = nullptr;
  std::string stream_name;
  const IntakeBody* body = nullptr;
  IntakeKeys keys;
  std::string headers;  // Of each record, from ReadIntakeHeaders.
};

class IntakePut {
 public:
  IntakePut(std::shared_ptr<HttpExchange> exchange, Broker* broker,
            IntakeRecords records);

  // Writes the records. An error is that of the request as a whole.
  Task<absl::Status> Run();
  // Responds with the result of each record, after Run has returned OK.
  void Answer();

 private:
  const std::vector<absl::string_view>& data() const {
    return records_.body->records();
  }
  uint64_t BytesOf(size_t record) const {
    return data()[record].size() + records_.keys.Of(record).size() +
           records_.headers.size();
  }

  // Whether the stream takes the largest record, before others are written.
  Task<absl::Status> CheckLargest();
  PutRecordsRequest NextRequest();
  void AddResults(std::vector<PutResult> results);
  // Continues on the connection's thread. Each put has a timeout of its own.
  Task<absl::StatusOr<PutRecordsResponse>> Put(PutRecordsRequest request);
  void AddTo(PutRecordsRequest* request, size_t record);

  // Set at construction.
  const std::shared_ptr<HttpExchange> exchange_;
  Broker* const broker_;
  const IntakeRecords records_;

  std::vector<PutResult> results_;        // Of the records so far.
  std::vector<std::string> random_keys_;  // Of the request under way.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_PUT_H_
