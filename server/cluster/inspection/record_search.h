// RecordSearch is one call of SearchRecords: it scans until its page is full or
// its time is up, and returns the cursor from which the next call continues.
//
// One thread. Run blocks on the disk and on other cells.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_SEARCH_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/signed_token.h"
#include "server/cluster/inspection/record_decoder.h"
#include "server/cluster/inspection/record_filter.h"
#include "server/cluster/inspection/record_merge.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

// What can be checked without the stream.
absl::Status CheckSearch(const v1::SearchRecordsRequest& request);

struct SearchParts {
  const ShardReader* reader = nullptr;
  const TokenSigner* signer = nullptr;
  RecordDecoder* decoder = nullptr;
  Account account;
};

class RecordSearch {
 public:
  // All must outlive it. The request has passed CheckSearch.
  RecordSearch(SearchParts parts, const Stream* stream,
               const v1::SearchRecordsRequest* request);

  // It makes some progress even if `is_late` is always true.
  absl::StatusOr<v1::SearchRecordsResponse> Run(
      absl::Time now, absl::FunctionRef<bool()> is_late);

 private:
  struct Candidate {
    const MergedRecord* record = nullptr;
    absl::string_view partition_key;
    absl::string_view data;
    absl::string_view headers;  // Encoded. A member has its aggregate's.
    const UnpackedAggregate* aggregate = nullptr;
    uint32_t member = 0;
  };

  absl::StatusOr<std::vector<const Shard*>> SelectShards() const;
  absl::StatusOr<v1::SearchCursor> OpenCursor(absl::Time now) const;
  // The members that were scanned, unless that is all of them.
  std::optional<uint32_t> Scan(const MergedRecord& record,
                               absl::FunctionRef<bool()> is_late);
  uint32_t MembersBeforeStart(const MergedRecord& record, uint32_t count) const;
  void Consider(const Candidate& candidate);
  void Add(const Candidate& candidate, const DecodedData& decoded);
  bool IsFull() const;

  // Set at construction.
  const SearchParts parts_;
  const Stream* const stream_;
  const v1::SearchRecordsRequest* const request_;

  RecordFilter filter_;
  v1::SearchRecordsResponse response_;
  size_t response_bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_SEARCH_H_
