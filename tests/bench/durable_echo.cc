// A gRPC server that keeps what is promised of a put, and does nothing else: it
// answers once its own file and that of one of two other processes hold the
// record, synced. Nothing can be read and nobody takes over. The least that an
// answer costs here.
// With two more addresses, the other processes accept puts too, and forward
// them to the first, as the nodes of a cluster do.
// Usage: durable_echo HOST:PORT FOLDER [HOST:PORT HOST:PORT]
#include <grpcpp/grpcpp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "proto/common/check.h"
#include "storage/base/file_system.h"
#include "tests/bench/serve.h"
#include "trireme/v1/records.grpc.pb.h"

namespace trireme::bench {
namespace {

constexpr uint64_t kPage = 4096;
constexpr uint64_t kFileBytes = 64 << 20;

// Written round and round, over space that was zeroed before.
class Log {
 public:
  explicit Log(const std::string& path) {
    PosixFileSystem::Get()->RemoveFile(path).IgnoreError();  // Of a former row.
    auto file = PosixFileSystem::Get()->CreateFile(path, kFileBytes);
    CHECK(file.ok(), file.status().ToString());
    file_ = *std::move(file);
    const std::string zeros(kFileBytes, '\0');
    const absl::string_view piece = zeros;
    CHECK(file_->WriteAt(0, {&piece, 1}).ok() && file_->Sync().ok());
  }

  void Write(std::string bytes) {
    bytes.resize((bytes.size() + kPage - 1) / kPage * kPage);
    CHECK(bytes.size() <= kFileBytes, "a batch is larger than the file");
    if (end_ + bytes.size() > kFileBytes) end_ = 0;
    const absl::string_view piece = bytes;
    CHECK(file_->WriteAt(end_, {&piece, 1}).ok() && file_->Sync().ok());
    end_ += bytes.size();
  }

 private:
  std::unique_ptr<File> file_;
  uint64_t end_ = 0;
};

// False: the other side has gone.
bool ReadAll(int socket, char* bytes, size_t size) {
  while (size > 0) {
    const ssize_t count = ::recv(socket, bytes, size, 0);
    if (count <= 0) return false;
    bytes += count;
    size -= static_cast<size_t>(count);
  }
  return true;
}

void SendAll(int socket, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count =
        ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    CHECK(count > 0, "a follower has gone");
    bytes.remove_prefix(static_cast<size_t>(count));
  }
}

void SendBatch(int socket, absl::string_view bytes) {
  const uint64_t size = bytes.size();
  SendAll(socket,
          absl::StrCat(absl::string_view(reinterpret_cast<const char*>(&size),
                                         sizeof size),
                       bytes));
}

// Calls `take` with each batch, until the other side has gone.
void ReadBatches(int socket, absl::FunctionRef<void(std::string)> take) {
  uint64_t size = 0;
  while (ReadAll(socket, reinterpret_cast<char*>(&size), sizeof size)) {
    std::string bytes(size, '\0');
    if (!ReadAll(socket, bytes.data(), size)) return;
    take(std::move(bytes));
  }
}

// Commits one batch at a time. What arrives meanwhile is the next batch.
class Batcher {
 public:
  using Done = absl::AnyInvocable<void()>;

  explicit Batcher(absl::AnyInvocable<void(std::string)> commit)
      : commit_(std::move(commit)), thread_([this] { Run(); }) {}

  void Put(absl::string_view data, Done done) {
    absl::MutexLock lock(&mu_);
    absl::StrAppend(&bytes_, data);
    waiting_.push_back(std::move(done));
  }

 private:
  void Run() {
    for (;;) {
      std::string bytes;
      std::vector<Done> waiting;
      {
        absl::MutexLock lock(&mu_);
        mu_.Await(absl::Condition(this, &Batcher::HasWork));
        bytes.swap(bytes_);
        waiting.swap(waiting_);
      }
      commit_(std::move(bytes));
      for (Done& done : waiting) done();
    }
  }

  bool HasWork() const ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return !waiting_.empty();
  }

  absl::AnyInvocable<void(std::string)> commit_;
  absl::Mutex mu_;
  std::string bytes_ ABSL_GUARDED_BY(mu_);
  std::vector<Done> waiting_ ABSL_GUARDED_BY(mu_);
  std::thread thread_;
};

// The leader's log, and its sockets to the two followers.
class Quorum {
 public:
  Quorum(const std::string& path, std::array<int, 2> followers)
      : followers_(followers), log_(path) {}

  void Commit(std::string bytes) {
    ++batches_;
    for (const int follower : followers_) SendBatch(follower, bytes);
    log_.Write(std::move(bytes));
    AwaitOne();
  }

 private:
  // Until one of them has the last batch.
  void AwaitOne() {
    while (*std::max_element(synced_.begin(), synced_.end()) < batches_) {
      std::array<pollfd, 2> polled = {
          {{followers_[0], POLLIN, 0}, {followers_[1], POLLIN, 0}}};
      CHECK(::poll(polled.data(), polled.size(), -1) > 0);
      for (size_t i = 0; i < polled.size(); ++i) {
        if (polled[i].revents == 0) continue;
        std::array<char, 64> answers;
        const ssize_t count =
            ::recv(followers_[i], answers.data(), answers.size(), 0);
        CHECK(count > 0, "a follower has gone");
        synced_[i] += static_cast<uint64_t>(count);
      }
    }
  }

  const std::array<int, 2> followers_;
  Log log_;
  uint64_t batches_ = 0;                 // Begun.
  std::array<uint64_t, 2> synced_ = {};  // Of them, by each follower.
};

class Service : public v1::Records::CallbackService {
 public:
  explicit Service(Batcher* batcher) : batcher_(batcher) {}

  grpc::ServerUnaryReactor* PutRecord(
      grpc::CallbackServerContext* context, const v1::PutRecordRequest* request,
      v1::PutRecordResponse* response) override {
    SetPlace(response);
    return Put(context, request->data());
  }

  grpc::ServerUnaryReactor* PutRecords(
      grpc::CallbackServerContext* context,
      const v1::PutRecordsRequest* request,
      v1::PutRecordsResponse* response) override {
    std::string data;
    for (const v1::PutRecordsEntry& record : request->records()) {
      data += record.data();
      SetPlace(response->add_records());
    }
    return Put(context, data);
  }

 private:
  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context,
                                absl::string_view data) {
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    batcher_->Put(data, [reactor] { reactor->Finish(grpc::Status::OK); });
    return reactor;
  }

  Batcher* const batcher_;
};

// Between the leader and a follower. Each batch is answered with one byte.
struct Sockets {
  int appends;
  int forwards;
};

void ServeAndForward(const std::string& address, int leader) {
  Batcher batcher([leader](const std::string& bytes) {
    SendBatch(leader, bytes);
    char answer = 0;
    if (!ReadAll(leader, &answer, 1)) std::_Exit(0);
  });
  Service service(&batcher);
  std::_Exit(Serve(address, &service));
}

// A process of its own, before there are threads here. It serves clients unless
// `address` is empty.
Sockets StartFollower(const std::string& path, const std::string& address) {
  std::array<int, 2> appends = {};
  std::array<int, 2> forwards = {};
  CHECK(::socketpair(AF_UNIX, SOCK_STREAM, 0, appends.data()) == 0 &&
        ::socketpair(AF_UNIX, SOCK_STREAM, 0, forwards.data()) == 0);
  const size_t own = ::fork() == 0 ? 1 : 0;
  ::close(appends[1 - own]);
  ::close(forwards[1 - own]);
  if (own == 0) return {appends[0], forwards[0]};
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  Log log(path);
  if (!address.empty())
    std::thread(ServeAndForward, address, forwards[1]).detach();
  ReadBatches(appends[1], [&](std::string bytes) {
    log.Write(std::move(bytes));
    SendAll(appends[1], "+");
  });
  std::_Exit(0);
}

void TakeForwards(int follower, Batcher* batcher) {
  ReadBatches(follower, [=](const std::string& bytes) {
    batcher->Put(bytes, [follower] { SendAll(follower, "+"); });
  });
}

int Main(int argc, char** argv) {
  if (argc != 3 && argc != 5) {
    std::fprintf(
        stderr, "usage: durable_echo HOST:PORT FOLDER [HOST:PORT HOST:PORT]\n");
    return 2;
  }
  std::vector<std::string> arguments(argv + 1, argv + argc);
  const std::string path = absl::StrCat(arguments[1], "/durable-echo-", argc);
  arguments.resize(4);
  const std::array followers = {StartFollower(path + "-1", arguments[2]),
                                StartFollower(path + "-2", arguments[3])};
  Quorum quorum(path + "-0", {followers[0].appends, followers[1].appends});
  Batcher batcher([&](std::string bytes) { quorum.Commit(std::move(bytes)); });
  for (const Sockets& follower : followers)
    std::thread(TakeForwards, follower.forwards, &batcher).detach();
  Service service(&batcher);
  std::_Exit(Serve(arguments[0], &service));
}

}  // namespace
}  // namespace trireme::bench

int main(int argc, char** argv) { return trireme::bench::Main(argc, argv); }
