#include "client/shard_reader.h"

#include <utility>

#include "client/error.h"
#include "client/internal/consumer/copy_blocks.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

bool HasRecords(const v1::GetRecordsResponse& page) {
  return !page.blocks().empty() || !page.records().empty();
}

}  // namespace

absl::StatusOr<v1::GetRecordsResponse> ShardReader::Next(int limit) {
  ViewPage page;
  CLIENT_RETURN_IF_ERROR(Read(&page, limit));
  CopyBlocksToRecords(page.records, &page.response);
  return std::move(page.response);
}

absl::Status ShardReader::Read(ViewPage* page, int limit, bool reads_ahead) {
  const v1::GetRecordsResponse& response = page->response;
  absl::Status status = Fetch(limit, &page->response);
  if (Reason(status) == "ExpiredIteratorException") {
    iterator_.clear();
    status = Fetch(limit, &page->response);
  }
  if (!status.ok()) {
    *page = {};
    return status;
  }
  if (reads_ahead && HasRecords(response) &&
      !response.next_shard_iterator().empty())
    FetchEarly(response.next_shard_iterator(), limit);
  status = page->records.Assign(response);
  // The node's version of zstd may take a frame that ours does not.
  if (!status.ok() && std::exchange(accepts_blocks_, false))
    return Read(page, limit);
  CLIENT_RETURN_IF_ERROR(status);
  if (!page->records.empty()) {
    position_ = AfterSequenceNumber(page->records.back().sequence_number());
  } else if (!response.continuation_sequence_number().empty()) {
    position_ = AfterSequenceNumber(response.continuation_sequence_number());
  }
  iterator_ = response.next_shard_iterator();
  at_end_ = iterator_.empty();
  caught_up_ = page->records.empty() && response.millis_behind_latest() == 0;
  return absl::OkStatus();
}

v1::GetRecordsRequest ShardReader::RequestFor(const std::string& iterator,
                                              int limit) const {
  v1::GetRecordsRequest request;
  request.set_shard_iterator(iterator);
  request.set_limit(limit);
  request.set_accepts_blocks(accepts_blocks_);
  return request;
}

absl::Status ShardReader::Fetch(int limit, v1::GetRecordsResponse* response) {
  // The cluster would take 0 for its default.
  if (limit == 0) {
    return MakeError(absl::StatusCode::kInvalidArgument,
                     "InvalidArgumentException", "GetRecords",
                     "limit is 0; it must be 1 to 10000");
  }
  if (iterator_.empty()) {
    CLIENT_ASSIGN_OR_RETURN(iterator_, client_.GetShardIterator(
                                           stream_name_, shard_id_, position_));
  }
  EarlyPage early = std::exchange(early_, {});
  if (early.iterator == iterator_ && early.limit == limit) {
    absl::StatusOr<v1::GetRecordsResponse> page = early.response.get();
    // An error or the lack of records may no longer be true.
    if (page.ok() && HasRecords(*page)) {
      *response = *std::move(page);
      return absl::OkStatus();
    }
  }
  return client_.GetRecords(RequestFor(iterator_, limit), response);
}

void ShardReader::FetchEarly(const std::string& iterator, int limit) {
  auto fetch = [&client = client_, request = RequestFor(iterator, limit)] {
    return client.GetRecords(request);
  };
  early_ = {iterator, limit, std::async(std::launch::async, std::move(fetch))};
}

}  // namespace trireme::client
