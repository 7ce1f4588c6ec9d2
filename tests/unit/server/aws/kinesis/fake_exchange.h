// An exchange without a connection: what it is answered is kept, and jobs run
// when told.
#ifndef TRIREME_TESTS_UNIT_SERVER_AWS_KINESIS_FAKE_EXCHANGE_H_
#define TRIREME_TESTS_UNIT_SERVER_AWS_KINESIS_FAKE_EXCHANGE_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

class FakeExchange : public HttpExchange {
 public:
  explicit FakeExchange(HttpRequest request)
      : HttpExchange(std::move(request)) {}

  bool TakeRoom(uint64_t bytes) override {
    if (bytes > room_) return false;
    room_ -= bytes;
    return true;
  }
  void Respond(HttpResponse response) override {
    EXPECT_FALSE(response_.has_value()) << "answered twice";
    response_ = std::move(response);
  }
  void BeginStream(HttpResponse head,
                   std::shared_ptr<HttpStreamWriter> writer) override {
    Respond(std::move(head));
    past_writer_ = writer;
    writer_ = std::move(writer);
  }
  void Write(absl::Cord piece) override {
    EXPECT_FALSE(ended_ || aborted_);
    if (!closed_) response_->body.Append(piece);
    (stalled_ ? held_ : jobs_).push_back([this, writer = past_writer_.lock()] {
      writer->OnWritten(!closed_ && !aborted_);
    });
  }
  void End() override {
    ended_ = true;
    ReleaseWriter();
  }
  void Abort() override {
    aborted_ = true;
    ReleaseWriter();
  }
  bool IsClosed() const override { return closed_; }
  void Post(absl::AnyInvocable<void()> job) override {
    jobs_.push_back(std::move(job));
  }

  // False when there was nothing to run.
  bool RunOne() {
    if (jobs_.empty()) return false;
    absl::AnyInvocable<void()> job = std::move(jobs_.front());
    jobs_.pop_front();
    job();
    return true;
  }
  void SetRoom(uint64_t bytes) { room_ = bytes; }
  // The peer takes nothing from now on; or does again.
  void Stall() { stalled_ = true; }
  void Resume() {
    stalled_ = false;
    for (auto& job : held_) jobs_.push_back(std::move(job));
    held_.clear();
  }
  void Close() {
    if (writer_ != nullptr && !std::exchange(closed_, true)) {
      std::exchange(writer_, nullptr)->OnClosed();
    }
  }

  bool answered() const { return response_.has_value(); }
  bool ended() const { return ended_; }
  bool aborted() const { return aborted_; }
  const HttpResponse& response() const { return *response_; }
  std::string body() const { return std::string(response_->body); }
  std::string header(absl::string_view name) const {
    return std::string(FindHeader(response_->headers, name));
  }

 private:
  // The writer owns the exchange, so a real connection releases the writer when
  // the response ends. The writer may be the caller, so a job releases it.
  void ReleaseWriter() {
    jobs_.push_back([writer = std::move(writer_)] {});
  }

  std::deque<absl::AnyInvocable<void()>> jobs_;
  std::deque<absl::AnyInvocable<void()>> held_;  // While it is stalled.
  std::optional<HttpResponse> response_;
  std::shared_ptr<HttpStreamWriter> writer_;
  std::weak_ptr<HttpStreamWriter> past_writer_;
  uint64_t room_ = UINT64_MAX;
  bool stalled_ = false;
  bool closed_ = false;
  bool ended_ = false;
  bool aborted_ = false;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_AWS_KINESIS_FAKE_EXCHANGE_H_
