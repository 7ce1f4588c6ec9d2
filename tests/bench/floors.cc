#include "tests/bench/floors.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/sequence_number.h"
#include "tests/bench/load.h"
#include "tests/bench/report.h"
#include "trireme/v1/records.pb.h"

namespace trireme::bench {
namespace {

constexpr size_t kLogBytes = 128 << 20;
constexpr size_t kBatchBytes = 1 << 20;
constexpr size_t kPageBytes = 4 << 10;
constexpr size_t kSendBytes = 256 << 10;

// A zeroed file that is on disk, so that writing it changes no metadata.
class ZeroedFile {
 public:
  ZeroedFile(std::string path, size_t bytes) : path_(std::move(path)) {
    fd_ = open(path_.c_str(), O_RDWR | O_CREAT | O_TRUNC, 0644);
    CHECK(fd_ >= 0, "cannot create " + path_);
    const std::string zeroes(kBatchBytes, '\0');
    for (size_t at = 0; at < bytes; at += zeroes.size()) Write(zeroes, at);
    CHECK(fsync(fd_) == 0, "fsync failed");
  }
  ~ZeroedFile() {
    close(fd_);
    unlink(path_.c_str());
  }

  void Write(absl::string_view bytes, size_t at) {
    CHECK(pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(at)) ==
              static_cast<ssize_t>(bytes.size()),
          "write failed");
  }
  void WriteDurably(const std::string& bytes, size_t at) {
    Write(bytes, at);
    CHECK(fdatasync(fd_) == 0, "fdatasync failed");
  }
  void Read(std::string* bytes, size_t at) const {
    CHECK(pread(fd_, bytes->data(), bytes->size(), static_cast<off_t>(at)) ==
              static_cast<ssize_t>(bytes->size()),
          "read failed");
  }
  void DropFromPageCache() const {
    CHECK(posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED) == 0,
          "posix_fadvise failed");
  }

 private:
  const std::string path_;
  int fd_ = -1;
};

// Two ends of a TCP connection over loopback.
std::pair<int, int> Connection() {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  CHECK(bind(listener, generic, length) == 0, "bind failed");
  CHECK(listen(listener, 1) == 0, "listen failed");
  CHECK(getsockname(listener, generic, &length) == 0, "getsockname failed");
  const int near = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(connect(near, generic, length) == 0, "connect failed");
  const int far = accept(listener, nullptr, nullptr);
  CHECK(far >= 0, "accept failed");
  close(listener);
  const int on = 1;
  setsockopt(near, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  setsockopt(far, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return {near, far};
}

// A loopback connection whose two ends belong to one thread.
class Crossing {
 public:
  Crossing() : ends_(Connection()) {}
  ~Crossing() {
    close(ends_.first);
    close(ends_.second);
  }

  // The result is valid until the next call.
  const std::string& Cross(absl::string_view bytes) {
    arrived_.resize(bytes.size());
    for (size_t at = 0; at < bytes.size();) {
      const ssize_t sent =
          send(ends_.first, &bytes[at], bytes.size() - at, MSG_DONTWAIT);
      CHECK(sent > 0 &&
                recv(ends_.second, &arrived_[at], sent, MSG_WAITALL) == sent,
            "loopback failed");
      at += sent;
    }
    return arrived_;
  }

 private:
  const std::pair<int, int> ends_;
  std::string arrived_;
};

// Each core runs `work`, which returns how many records it has handled by
// `end`.
double OnAllCores(
    double seconds,
    const std::function<size_t(unsigned core, int64_t end)>& work) {
  std::atomic<size_t> records = 0;
  const int64_t start = SteadyNow();
  const int64_t end = start + static_cast<int64_t>(seconds * 1e9);
  {
    std::vector<std::jthread> threads(std::thread::hardware_concurrency());
    for (unsigned core = 0; core < threads.size(); ++core)
      threads[core] = std::jthread([&, core] { records += work(core, end); });
  }
  return static_cast<double>(records) * 1e9 /
         static_cast<double>(SteadyNow() - start);
}

size_t RecordsPerBatch(const cli::SampleRecords& samples) {
  return kSendBytes / samples.record_bytes();
}

std::vector<absl::string_view> BatchesOf(const cli::SampleRecords& samples) {
  const size_t bytes = RecordsPerBatch(samples) * samples.record_bytes();
  std::vector<absl::string_view> batches;
  for (size_t at = 0; at + bytes <= samples.all().size(); at += bytes)
    batches.push_back(samples.all().substr(at, bytes));
  return batches;
}

}  // namespace

double ThreeFoldLogMegabytesPerSecond(const std::string& directory,
                                      double seconds) {
  std::vector<std::unique_ptr<ZeroedFile>> files;
  for (int i = 0; i < 3; ++i) {
    files.push_back(std::make_unique<ZeroedFile>(
        absl::StrCat(directory, "/floor-", i), kLogBytes));
  }
  const std::string batch(kBatchBytes, 'd');
  std::atomic<uint64_t> bytes = 0;
  const int64_t start = SteadyNow();
  const int64_t end = start + static_cast<int64_t>(seconds * 1e9);
  std::vector<std::thread> threads;
  for (const auto& file : files) {
    threads.emplace_back([&, log = file.get()] {
      for (size_t at = 0; SteadyNow() < end; at += kBatchBytes) {
        log->WriteDurably(batch, at % kLogBytes);
        bytes += kBatchBytes;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  const double took = static_cast<double>(SteadyNow() - start) / 1e9;
  return static_cast<double>(bytes) / 3 / 1e6 / took;
}

double BarePutsPerSecond(const std::string& directory,
                         const cli::SampleRecords& samples, double seconds) {
  const std::vector<absl::string_view> batches = BatchesOf(samples);
  ZeroedFile logs(directory + "/floor",
                  std::thread::hardware_concurrency() * kBatchBytes);
  return OnAllCores(seconds, [&](unsigned core, int64_t end) {
    Crossing from_client;
    Crossing to_follower;
    Compressor compressor;
    std::string room;
    size_t count = 0;
    for (; SteadyNow() < end; ++count) {
      const absl::string_view frame = compressor.Compress(
          from_client.Cross(batches[count % batches.size()]), &room);
      for (size_t node = 0; node < 3; ++node) {
        logs.Write(node == 0 ? frame : to_follower.Cross(frame),
                   core * kBatchBytes + node * kSendBytes);
      }
    }
    return count * RecordsPerBatch(samples);
  });
}

double BareReadsPerSecond(const cli::SampleRecords& samples, double seconds) {
  std::vector<std::string> frames;
  std::string room;
  for (const absl::string_view batch : BatchesOf(samples))
    frames.emplace_back(Compressor().Compress(batch, &room));
  v1::SubscribeToShardEvent prepared;
  for (size_t i = 0; i < RecordsPerBatch(samples); ++i) {
    v1::Record& record = *prepared.add_records();
    record.set_sequence_number(SequenceNumber().ToString());
    record.mutable_approximate_arrival_timestamp()->set_seconds(1);
    record.set_partition_key("key");
    record.set_data(std::string(samples[i]));
  }
  const std::string encoded = prepared.SerializeAsString();
  return OnAllCores(seconds, [&](unsigned /*core*/, int64_t end) {
    Crossing to_client;
    std::string expanded;
    v1::SubscribeToShardEvent event;
    size_t count = 0;
    for (; SteadyNow() < end; ++count) {
      CHECK(ExpandBatch(frames[count % frames.size()], &expanded).ok() &&
                event.ParseFromString(to_client.Cross(encoded)),
            "a bare read failed");
    }
    return count * RecordsPerBatch(samples);
  });
}

double FdatasyncMilliseconds(const std::string& directory, double seconds) {
  ZeroedFile file(directory + "/floor", kLogBytes / 8);
  const std::string page(kPageBytes, 'd');
  std::vector<double> took_ms;
  const int64_t end = SteadyNow() + static_cast<int64_t>(seconds * 1e9);
  for (size_t at = 0; SteadyNow() < end; at += kPageBytes) {
    const int64_t start = SteadyNow();
    file.WriteDurably(page, at % (kLogBytes / 8));
    took_ms.push_back(static_cast<double>(SteadyNow() - start) / 1e6);
    // As rare as the puts it is compared with; a busy machine's scheduler
    // would keep a loop without pauses waiting after each.
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return Median(std::move(took_ms));
}

double LoopbackRoundTripMilliseconds(double seconds) {
  const auto [near, far] = Connection();
  std::thread echo([far = far] {
    char byte = 0;
    while (read(far, &byte, 1) == 1) {
      if (write(far, &byte, 1) != 1) break;
    }
  });
  std::vector<double> took_ms;
  const int64_t end = SteadyNow() + static_cast<int64_t>(seconds * 1e9);
  char byte = 'x';
  while (SteadyNow() < end) {
    const int64_t start = SteadyNow();
    CHECK(write(near, &byte, 1) == 1 && read(near, &byte, 1) == 1,
          "loopback failed");
    took_ms.push_back(static_cast<double>(SteadyNow() - start) / 1e6);
  }
  close(near);
  echo.join();
  close(far);
  return Median(std::move(took_ms));
}

double LoopbackMegabytesPerSecond(double seconds) {
  const auto [near, far] = Connection();
  double bytes = 0;
  std::thread reader([&, far = far] {
    std::vector<char> buffer(kSendBytes);
    ssize_t count = 0;
    while ((count = read(far, buffer.data(), buffer.size())) > 0) {
      bytes += static_cast<double>(count);
    }
  });
  const std::vector<char> buffer(kSendBytes, 'd');
  const int64_t start = SteadyNow();
  const int64_t end = start + static_cast<int64_t>(seconds * 1e9);
  while (SteadyNow() < end) {
    CHECK(write(near, buffer.data(), buffer.size()) > 0, "loopback failed");
  }
  close(near);
  reader.join();
  close(far);
  return bytes / 1e6 / (static_cast<double>(SteadyNow() - start) / 1e9);
}

void RunBareReplay(const std::string& directory, BareReplay replay,
                   const std::function<void()>& meanwhile) {
  const ZeroedFile file(directory + "/replay", kLogBytes);
  file.DropFromPageCache();
  std::this_thread::sleep_for(std::chrono::duration<double>(replay.settle_s));
  const auto [near, far] = Connection();
  std::thread reader([far = far] {
    std::vector<char> buffer(kSendBytes);
    while (read(far, buffer.data(), buffer.size()) > 0) continue;
  });
  std::atomic<bool> is_over = false;
  std::thread server([&, near = near] {
    const std::vector<char> records(kSendBytes, 'd');
    std::string stored(static_cast<size_t>(kSendBytes * replay.stored_per_byte),
                       '\0');
    const std::chrono::duration<double, std::micro> period(
        kSendBytes / replay.megabytes_per_second);
    const auto start = std::chrono::steady_clock::now();
    for (size_t step = 0, at = 0; !is_over; ++step, at += stored.size()) {
      if (at + stored.size() > kLogBytes) {
        file.DropFromPageCache();
        at = 0;
      }
      file.Read(&stored, at);
      CHECK(write(near, records.data(), records.size()) > 0, "loopback failed");
      std::this_thread::sleep_until(start + period * step);
    }
  });
  meanwhile();
  is_over = true;
  server.join();
  close(near);
  reader.join();
  close(far);
}

StolenTime::Ticks StolenTime::Now() {
  constexpr int kColumns = 8;  // The last is `steal` (proc_stat(5)).
  std::ifstream stat("/proc/stat");
  std::string name;
  stat >> name;
  Ticks ticks;
  for (int i = 0; i < kColumns; ++i) {
    stat >> ticks.stolen;
    ticks.all += ticks.stolen;
  }
  CHECK(stat.good(), "cannot read /proc/stat");
  return ticks;
}

double StolenTime::Percent() const {
  const Ticks now = Now();
  if (now.all == begun_.all) return 0;
  return 100 * (now.stolen - begun_.stolen) / (now.all - begun_.all);
}

}  // namespace trireme::bench
