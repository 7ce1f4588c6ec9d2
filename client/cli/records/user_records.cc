#include "client/cli/records/user_records.h"

#include "client/cli/output/format.h"
#include "client/internal/format/aggregation.h"
#include "client/unpack.h"
#include "proto/common/records/compressed_record.h"

namespace trireme::cli {

absl::Status UserRecords::Learn(client::Client& client,
                                const std::string& stream,
                                const std::vector<v1::Shard>& shards) {
  const auto summary = client.DescribeStreamSummary(stream);
  if (!summary.ok()) return summary.status();
  by_hash_key_ = summary->record_distribution_strategy() != v1::AUTO;
  for (const v1::Shard& shard : shards) {
    Learn(shard.shard_id(), shard.hash_key_range());
  }
  return absl::OkStatus();
}

void UserRecords::Learn(const std::string& shard_id,
                        const v1::HashKeyRange& range) {
  if (!by_hash_key_) return;
  if (const auto parsed = client::ParseHashKeyRange(range);
      parsed.has_value()) {
    ranges_[shard_id] = *parsed;
  }
}

bool UserRecords::MayBePacked(const client::RecordView& record) {
  return MayBeAggregated(record.data()) || MayBeCompressed(record.data());
}

std::vector<client::UserRecord> UserRecords::In(
    const std::string& shard_id, const client::RecordView& view) {
  v1::Record record;
  view.CopyTo(&record);
  const auto known = ranges_.find(shard_id);
  const client::HashKeyRange* const range =
      known == ranges_.end() ? nullptr : &known->second;
  std::vector<client::UserRecord> records;
  uint64_t resent = 0;
  const absl::Status status =
      client::Unpack(record, range, &records, &resent, decompress_all_);
  if (resent > 0) {
    console_.err << "trireme: left out " << Counted(resent, "user record")
                 << " of record " << record.sequence_number() << " of "
                 << shard_id
                 << ", which the producer wrote again to the right shard\n";
  }
  if (!status.ok()) {
    console_.err << "trireme: cannot unpack record " << record.sequence_number()
                 << " of " << shard_id << ", so it is printed as stored: "
                 << std::string(status.message()) << "\n";
    records.push_back(client::AsItIs(record));
  }
  return records;
}

}  // namespace trireme::cli
