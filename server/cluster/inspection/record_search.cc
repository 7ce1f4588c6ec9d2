#include "server/cluster/inspection/record_search.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "google/protobuf/util/time_util.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/router.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

using google::protobuf::util::TimeUtil;

constexpr absl::string_view kSearchCursorKind = "search";
constexpr uint32_t kSearchPageDefault = 50;
constexpr uint32_t kSearchPageMax = 1'000;
constexpr size_t kSearchPageBytesMax = 2U << 20;
constexpr size_t kFilterBytesMax = 1'024;

absl::Status InvalidSearch(absl::string_view why) {
  return MakeError(ErrorReason::kInvalidArgument, std::string(why));
}

bool PassesHeaderFilter(const v1::SearchRecordsRequest& request,
                        absl::string_view headers) {
  if (request.header_name().empty()) return true;
  for (HeaderView header; TakeHeader(&headers, &header);) {
    if (header.name == request.header_name() &&
        (!request.has_header_value() || header.value == request.header_value()))
      return true;
  }
  return false;
}

}  // namespace

absl::Status CheckSearch(const v1::SearchRecordsRequest& request) {
  Violations violations;
  violations.CheckRange("limit", request.limit(), 0, kSearchPageMax);
  const auto check = [&](absl::string_view name, absl::string_view text) {
    violations.CheckLength(name, Utf8Prefix(text, 40), text.size(), 0,
                           kFilterBytesMax);
  };
  check("partitionKey", request.partition_key());
  check("text", request.text());
  check("jsonField", request.json_field());
  check("jsonValue", request.json_value());
  check("headerName", request.header_name());
  if (request.has_timestamp()) {
    violations.CheckRange("timestamp.seconds", request.timestamp().seconds(), 0,
                          TimeUtil::kTimestampMaxSeconds);
  }
  RETURN_IF_ERROR(violations.ToStatus());
  if (request.has_json_value() && request.json_field().empty())
    return InvalidSearch("json_value needs a json_field");
  if (request.has_header_value() && request.header_name().empty())
    return InvalidSearch("header_value needs a header_name");
  if (request.header_value().size() > kEncodedHeadersBytesMax) {
    return InvalidSearch(
        absl::StrCat("header_value has ", request.header_value().size(),
                     " bytes, but the headers of a record have at most ",
                     kEncodedHeadersBytesMax));
  }
  if (request.key_shards_only() && request.partition_key().empty())
    return InvalidSearch("key_shards_only needs a partition_key");
  if (request.has_sub_sequence_number() && !request.has_sequence_number())
    return InvalidSearch("sub_sequence_number needs a sequence_number");
  return absl::OkStatus();
}

RecordSearch::RecordSearch(SearchParts parts, const Stream* stream,
                           const v1::SearchRecordsRequest* request)
    : parts_(std::move(parts)),
      stream_(stream),
      request_(request),
      filter_(request->text(), request->json_field(),
              request->has_json_value() ? std::optional(request->json_value())
                                        : std::nullopt) {}

absl::StatusOr<v1::SearchRecordsResponse> RecordSearch::Run(
    absl::Time now, absl::FunctionRef<bool()> is_late) {
  ASSIGN_OR_RETURN(const std::vector<const Shard*> shards, SelectShards());
  ASSIGN_OR_RETURN(const v1::SearchCursor cursor, OpenCursor(now));
  RecordMerge merge(parts_.reader, stream_, shards, cursor);
  // A read may only confirm the cursor, so progress takes two steps.
  for (int step = 0; !merge.done() && !IsFull() && (step < 2 || !is_late());
       ++step) {
    ASSIGN_OR_RETURN(const std::optional<MergedRecord> record, merge.Step());
    if (!record.has_value()) continue;
    *response_.mutable_scanned_until() =
        TimeUtil::MillisecondsToTimestamp(record->stored.arrival_ms);
    if (const std::optional<uint32_t> members = Scan(*record, is_late)) {
      merge.KeepPartly(*members);
      break;
    }
    merge.Pop();
  }
  response_.set_complete(merge.done());
  response_.set_cursor(parts_.signer->Sign(kSearchCursorKind,
                                           merge.Cursor().SerializeAsString()));
  return std::move(response_);
}

absl::StatusOr<std::vector<const Shard*>> RecordSearch::SelectShards() const {
  const Shard* only = nullptr;
  if (!request_->shard_id().empty()) {
    ASSIGN_OR_RETURN(only,
                     FindShard(*stream_, request_->shard_id(), parts_.account));
  }
  if (request_->has_sequence_number()) {
    ASSIGN_OR_RETURN(const SequenceNumber number,
                     SequenceNumber::Parse(request_->sequence_number()));
    const Shard* const shard = stream_->FindShard(number.shard);
    if (shard == nullptr || shard->created_s != number.shard_created_s ||
        (only != nullptr && only != shard)) {
      return InvalidSearch(
          absl::StrCat("sequence number ", request_->sequence_number(),
                       " does not belong to ",
                       only == nullptr ? "any shard" : request_->shard_id(),
                       " of stream '", stream_->name, "'"));
    }
    only = shard;
  }
  if (only != nullptr) return std::vector<const Shard*>{only};
  const bool by_key = request_->key_shards_only() &&
                      stream_->distribution != RecordDistribution::kAuto;
  const HashKey key = HashPartitionKey(request_->partition_key());
  std::vector<const Shard*> shards;
  for (const Shard& shard : stream_->shards) {
    if (!by_key || shard.range.Contains(key)) shards.push_back(&shard);
  }
  return shards;
}

absl::StatusOr<v1::SearchCursor> RecordSearch::OpenCursor(
    absl::Time now) const {
  v1::SearchCursor cursor;
  const bool newest_first = request_->newest_first();
  if (!request_->cursor().empty()) {
    const std::optional<std::string> bytes =
        parts_.signer->Open(kSearchCursorKind, request_->cursor());
    if (!bytes.has_value() || !cursor.ParseFromString(*bytes) ||
        cursor.stream() != stream_->id.value() ||
        cursor.newest_first() != newest_first || cursor.start_ms() < 0 ||
        cursor.start_ms() / 1000 > TimeUtil::kTimestampMaxSeconds) {
      return InvalidSearch(
          "the cursor does not belong to this search, or the stream was "
          "created again; start without a cursor");
    }
    return cursor;
  }
  cursor.set_newest_first(newest_first);
  if (request_->has_timestamp()) {
    cursor.set_start_ms(std::max<int64_t>(
        0, TimeUtil::TimestampToMilliseconds(request_->timestamp())));
  } else if (newest_first) {
    // Another node's clock may have stamped a record ahead of this one's.
    int64_t newest_ms = absl::ToUnixMillis(now);
    for (const Shard& shard : stream_->shards) {
      newest_ms = std::max(
          newest_ms, parts_.reader->StateOf(*stream_, shard).last_arrival_ms);
    }
    cursor.set_start_ms(newest_ms);
  } else if (request_->now()) {
    cursor.set_start_ms(absl::ToUnixMillis(now));
  }
  if (request_->has_sequence_number()) {
    ASSIGN_OR_RETURN(const SequenceNumber number,
                     SequenceNumber::Parse(request_->sequence_number()));
    cursor.add_shards(number.shard.value());
    cursor.add_positions(number.counter + (newest_first ? 1 : 0));
    cursor.add_distances_ms(0);
    cursor.add_members_done(0);
  }
  return cursor;
}

std::optional<uint32_t> RecordSearch::Scan(const MergedRecord& record,
                                           absl::FunctionRef<bool()> is_late) {
  const std::optional<UnpackedAggregate> aggregate =
      UnpackAggregate(record.stored);
  const std::string headers = record.stored.Headers();
  if (!aggregate.has_value()) {
    Consider(
        {&record, record.stored.partition_key, record.stored.data, headers});
    return std::nullopt;
  }
  const auto count = static_cast<uint32_t>(aggregate->members.size());
  uint32_t done =
      std::max(record.members_done, MembersBeforeStart(record, count));
  while (done < count) {
    const uint32_t index = request_->newest_first() ? count - 1 - done : done;
    const AggregateMember& member = aggregate->members[index];
    Consider({&record, member.partition_key, member.data, headers, &*aggregate,
              index});
    if (++done < count && (IsFull() || is_late())) return done;
  }
  return std::nullopt;
}

uint32_t RecordSearch::MembersBeforeStart(const MergedRecord& record,
                                          uint32_t count) const {
  if (!request_->has_sub_sequence_number() ||
      record.stored.sequence_number != request_->sequence_number())
    return 0;
  const uint32_t start = request_->sub_sequence_number();
  return request_->newest_first() ? count - 1 - std::min(start, count - 1)
                                  : start;
}

void RecordSearch::Consider(const Candidate& candidate) {
  response_.set_scanned_records(response_.scanned_records() + 1);
  response_.set_scanned_bytes(response_.scanned_bytes() +
                              candidate.data.size());
  const std::string& key = request_->partition_key();
  if (!key.empty() && key != candidate.partition_key) return;
  if (!PassesHeaderFilter(*request_, candidate.headers)) return;
  const DecodedData decoded = parts_.decoder->Decode(candidate.data);
  const absl::string_view data =
      decoded.bytes.has_value() ? *decoded.bytes : candidate.data;
  const absl::StatusOr<bool> matches =
      filter_.Matches(candidate.partition_key, data);
  if (matches.value_or(false)) return Add(candidate, decoded);
  const absl::string_view problem =
      decoded.error.empty() ? matches.status().message() : decoded.error;
  if (problem.empty() || !filter_.reads_data()) return;
  if (response_.unreadable_records() == 0)
    response_.set_unreadable_reason(ToUtf8(problem));
  response_.set_unreadable_records(response_.unreadable_records() + 1);
}

void RecordSearch::Add(const Candidate& candidate, const DecodedData& decoded) {
  const size_t preview = request_->preview_bytes() == 0
                             ? absl::string_view::npos
                             : request_->preview_bytes();
  const EncodedRecord& stored = candidate.record->stored;
  v1::FoundRecord& found = *response_.add_records();
  found.set_shard_id(ShardIdToString(candidate.record->shard->index));
  found.set_sequence_number(std::string(stored.sequence_number));
  *found.mutable_approximate_arrival_timestamp() =
      TimeUtil::MillisecondsToTimestamp(stored.arrival_ms);
  found.set_partition_key(ToUtf8(candidate.partition_key));
  found.set_data(std::string(candidate.data.substr(0, preview)));
  found.set_data_bytes(static_cast<uint32_t>(candidate.data.size()));
  DecodeHeaders(candidate.headers, found.mutable_headers());
  if (candidate.aggregate != nullptr) {
    found.set_sub_sequence_number(candidate.member);
    if (candidate.aggregate->is_compressed) found.add_encodings("zstd");
    found.add_encodings("aggregated");
  }
  for (const absl::string_view encoding : decoded.encodings)
    found.add_encodings(std::string(encoding));
  if (decoded.bytes.has_value()) {
    found.set_decoded(decoded.bytes->substr(0, preview));
    found.set_decoded_bytes(static_cast<uint32_t>(decoded.bytes->size()));
  }
  if (decoded.schema.has_value()) {
    found.set_registry_name(decoded.schema->id.registry);
    found.set_schema_name(decoded.schema->id.name);
    found.set_schema_version(decoded.schema->number);
  }
  found.set_decode_error(decoded.error);
  response_bytes_ += found.ByteSizeLong();
}

bool RecordSearch::IsFull() const {
  const uint32_t limit =
      request_->limit() == 0 ? kSearchPageDefault : request_->limit();
  return std::cmp_greater_equal(response_.records_size(), limit) ||
         response_bytes_ >= kSearchPageBytesMax ||
         (request_->scan_limit() != 0 &&
          response_.scanned_records() >= request_->scan_limit());
}

}  // namespace trireme
