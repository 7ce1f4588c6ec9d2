// Reads one shard with iterators, page by page. Renews an iterator that
// expired (300 seconds) behind the last record read, so a slow reader neither
// fails nor reads twice. One thread.
#ifndef TRIREME_CLIENT_SHARD_READER_H_
#define TRIREME_CLIENT_SHARD_READER_H_

#include <future>
#include <string>

#include "absl/status/statusor.h"
#include "client/client_class.h"
#include "client/record_views.h"

namespace trireme::client {

// A page of a shard, whose records are views.
struct ViewPage {
  v1::GetRecordsResponse response;  // Do not read its `records` or `blocks`.
  RecordViews records;
};

class ShardReader {
 public:
  // `client` must outlive it.
  ShardReader(Client& client, std::string stream_name, std::string shard_id,
              v1::StartingPosition from)
      : client_(client),
        stream_name_(std::move(stream_name)),
        shard_id_(std::move(shard_id)),
        position_(std::move(from)) {}

  // The next page of up to `limit` records, which may be empty.
  absl::StatusOr<v1::GetRecordsResponse> Next(int limit = 10'000);
  // The same without copies. It overwrites `page` and reuses its memory, so the
  // views are valid until the next read into that page. After an error, the
  // page has no records. A lower `limit` takes the node more CPU time.
  // With `reads_ahead`, another thread requests the next page while this one is
  // decompressed. The next read uses that response if it has records, and if
  // `limit` is the same.
  absl::Status Read(ViewPage* page, int limit = 10'000,
                    bool reads_ahead = false);

  // The shard is closed and read to its end.
  bool at_end() const { return at_end_; }
  // The last page was empty and nothing was behind it: all is read for now.
  bool caught_up() const { return caught_up_; }

 private:
  struct EarlyPage {
    std::string iterator;
    int limit = 0;
    std::future<absl::StatusOr<v1::GetRecordsResponse>> response;
  };

  v1::GetRecordsRequest RequestFor(const std::string& iterator,
                                   int limit) const;
  absl::Status Fetch(int limit, v1::GetRecordsResponse* response);
  void FetchEarly(const std::string& iterator, int limit);

  // Set at construction.
  Client& client_;
  const std::string stream_name_;
  const std::string shard_id_;

  v1::StartingPosition position_;
  std::string iterator_;
  EarlyPage early_;  // Its destructor waits for the request.
  bool accepts_blocks_ = true;
  bool at_end_ = false;
  bool caught_up_ = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_SHARD_READER_H_
