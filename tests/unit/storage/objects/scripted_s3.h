// What the tests of the S3 client share: a scripted service on loopback, which
// also plays STS and a container's endpoint, and a virtual clock.
#ifndef TRIREME_TESTS_UNIT_STORAGE_OBJECTS_SCRIPTED_S3_H_
#define TRIREME_TESTS_UNIT_STORAGE_OBJECTS_SCRIPTED_S3_H_

#include <stdlib.h>

#include <atomic>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "gmock/gmock.h"
#include "server/base/http/http_server.h"
#include "storage/objects/s3_store.h"

namespace trireme {

MATCHER_P2(FailsWith, code, text, "") {
  return arg.code() == code && absl::StrContains(arg.message(), text);
}

inline std::string S3Error(const std::string& code,
                           const std::string& more = "") {
  return absl::StrCat("<?xml version=\"1.0\"?><Error><Code>", code,
                      "</Code><Message>it &lt;says&gt;</Message>", more,
                      "</Error>");
}

// Time passes only when someone sleeps. It starts on January 1, 2030.
class VirtualS3Clock : public S3Clock {
 public:
  absl::Time Now() override {
    return absl::FromUnixSeconds(1893456000) + Uptime();
  }
  absl::Duration Uptime() override { return absl::Nanoseconds(nanos_.load()); }
  void Sleep(absl::Duration duration) override {
    nanos_ += absl::ToInt64Nanoseconds(duration + absl::Nanoseconds(1));
  }

 private:
  std::atomic<int64_t> nanos_ = 0;
};

// Sends the responses of its script in order. Thread-safe.
class ScriptedS3 : public HttpService {
 public:
  using Step = std::function<void(const std::shared_ptr<HttpExchange>&)>;

  ScriptedS3() {
    server_ = HttpServer::Start({.address = "127.0.0.1:0", .threads = 1}, this)
                  .value();
  }

  // The server waits for a request that has no response yet.
  ~ScriptedS3() override {
    if (const auto exchange = held()) exchange->Abort();
  }

  std::string url() const {
    return absl::StrCat("http://127.0.0.1:", server_->port());
  }

  void Add(Step step) {
    const absl::MutexLock lock(&mu_);
    script_.push_back(std::move(step));
  }
  void Add(int status, const std::string& body = "",
           const std::vector<HttpHeader>& headers = {}) {
    Add([=](const auto& exchange) {
      exchange->Respond({status, headers, absl::Cord(body)});
    });
  }
  // The response to a successful PUT.
  void AddStored() { Add(200, "", {{"etag", "\"tag\""}}); }
  // Closes the connection in the middle of a 200, or before its first byte.
  void AddDisconnect(bool after_head) {
    struct Aborting : HttpStreamWriter {
      void OnWritten(bool) override { std::exchange(exchange, {})->Abort(); }
      void OnClosed() override {}
      std::shared_ptr<HttpExchange> exchange;
    };
    Add([after_head](const auto& exchange) {
      const auto writer = std::make_shared<Aborting>();
      exchange->BeginStream({}, writer);
      if (!after_head) return exchange->Abort();
      writer->exchange = exchange;
      exchange->Write(absl::Cord(" "));
    });
  }
  // Leaves the response to the test, which gets the request from held().
  void AddHold() {
    Add([this](const auto& exchange) {
      const absl::MutexLock lock(&mu_);
      held_ = exchange;
    });
  }

  std::shared_ptr<HttpExchange> held() {
    const absl::MutexLock lock(&mu_);
    return held_;
  }
  HttpRequest request(size_t index) {
    const absl::MutexLock lock(&mu_);
    return requests_.at(index);
  }
  std::string header(size_t index, const std::string& name) {
    return std::string(request(index).Header(name));
  }
  // The method and target of each request.
  std::vector<std::string> calls() {
    const absl::MutexLock lock(&mu_);
    std::vector<std::string> calls;
    calls.reserve(requests_.size());
    for (const HttpRequest& request : requests_) {
      calls.push_back(absl::StrCat(request.method, " ", request.target));
    }
    return calls;
  }

  void Serve(std::shared_ptr<HttpExchange> exchange) override {
    Step step;
    {
      const absl::MutexLock lock(&mu_);
      requests_.push_back(exchange->request());
      if (!script_.empty()) {
        step = std::move(script_.front());
        script_.pop_front();
      }
    }
    if (step) return step(exchange);
    exchange->Respond({400, {}, absl::Cord(S3Error("Unscripted"))});
  }

 private:
  absl::Mutex mu_;
  std::deque<Step> script_ ABSL_GUARDED_BY(mu_);
  std::vector<HttpRequest> requests_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<HttpExchange> held_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<HttpServer> server_;  // Last, so that it stops first.
};

// A home directory and variables. The process's own are never read.
class AwsSettingsFixture : public ::testing::Test {
 protected:
  AwsSettingsFixture() {
    EXPECT_NE(mkdtemp(home_.data()), nullptr);
    std::filesystem::create_directory(home_ + "/.aws");
    variables_["HOME"] = home_;
  }
  ~AwsSettingsFixture() override { std::filesystem::remove_all(home_); }

  // Returns the file's path.
  std::string WriteFile(const std::string& name, const std::string& text) {
    std::ofstream(home_ + "/" + name) << text;
    return home_ + "/" + name;
  }
  void SetKey() {
    variables_["AWS_ACCESS_KEY_ID"] = "id";
    variables_["AWS_SECRET_ACCESS_KEY"] = "secret";
  }
  absl::StatusOr<S3Place> Parse(const std::string& place = "s3://b/p") {
    return S3Place::Parse(
        place, [this](const char* name) { return variables_[name]; });
  }

  std::string home_ = ::testing::TempDir() + "/s3_XXXXXX";
  std::map<std::string, std::string> variables_;
};

// A store at s3://b/p whose endpoint, for every service, is `s3_`.
class ScriptedS3Fixture : public AwsSettingsFixture {
 protected:
  ScriptedS3Fixture() {
    variables_["AWS_ENDPOINT_URL"] = s3_.url();
    // Even a client that ignored the endpoint would reach only this service.
    setenv("http_proxy", s3_.url().c_str(), 1);
    setenv("https_proxy", s3_.url().c_str(), 1);
    setenv("no_proxy", "127.0.0.1", 1);
  }

  std::unique_ptr<S3Store> Open(size_t part_bytes = kPartBytesDefault) {
    S3Retries retries;
    retries.stops = [this] {
      if (on_poll_) on_poll_();
      return is_cancelled_;
    };
    retries.on_retry = [this](const absl::Status& failure) {
      reported_.push_back(failure);
    };
    retries.clock = &clock_;
    return std::make_unique<S3Store>(Parse().value(), std::move(retries),
                                     part_bytes);
  }
  S3Store& store() {
    if (store_ == nullptr) store_ = Open();
    return *store_;
  }
  absl::Status Put(const std::string& bytes = "123") {
    const auto writer = store().Create("one").value();
    const absl::Status written = writer->Write(bytes);
    return written.ok() ? writer->Finish() : written;
  }

  ScriptedS3 s3_;
  VirtualS3Clock clock_;
  std::function<void()> on_poll_;  // Runs whenever the client waits.
  bool is_cancelled_ = false;
  std::vector<absl::Status> reported_;
  std::unique_ptr<S3Store> store_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_STORAGE_OBJECTS_SCRIPTED_S3_H_
