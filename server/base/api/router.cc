#include "server/base/api/router.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"

namespace trireme {

StreamPtr Router::FindHere(absl::string_view name) const {
  return catalog_->Find(name);
}

StreamPtr Router::FindHere(const StreamRef& ref) const {
  if (!ref.id.has_value()) return FindHere(ref.name);
  StreamPtr stream = catalog_->Find(*ref.id);
  if (stream != nullptr && CheckNamesAgree(ref, stream->name).ok()) {
    return stream;
  }
  return nullptr;
}

absl::StatusOr<StreamPtr> Router::Lookup(const StreamRef& ref) const {
  if (!ref.id.has_value()) return Lookup(ref.name);
  StreamPtr stream = catalog_->Find(*ref.id);
  if (stream == nullptr) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("Stream with StreamId ", StreamIdToString(*ref.id),
                     " under account ", account_.id, " not found."));
  }
  RETURN_IF_ERROR(CheckNamesAgree(ref, stream->name));
  return stream;
}

absl::StatusOr<StreamPtr> Router::Lookup(absl::string_view name) const {
  StreamPtr stream = catalog_->Find(name);
  if (stream == nullptr) return StreamNotFound(name, account_);
  return stream;
}

absl::StatusOr<StreamPtr> Router::Lookup(StreamId id) const {
  StreamPtr stream = catalog_->Find(id);
  if (stream == nullptr) {
    return MakeError(ErrorReason::kResourceNotFound,
                     absl::StrCat("the stream that this request refers to no "
                                  "longer exists under account ",
                                  account_.id));
  }
  return stream;
}

Task<absl::StatusOr<StreamPtr>> Router::Find(StreamRef ref,
                                             absl::string_view shard_id,
                                             RequestContext context) {
  const auto local = [&]() -> std::optional<StreamPtr> {
    StreamPtr stream = FindHere(ref);
    const absl::StatusOr<ShardIndex> shard = ParseShardId(shard_id);
    // What is no id of a shard is none after a barrier either. A stream that is
    // not usable here may be by now, or may have been replaced.
    if (stream == nullptr || stream->status == StreamStatus::kCreating ||
        stream->status == StreamStatus::kDeleting ||
        (shard.ok() && stream->FindShard(*shard) == nullptr))
      return std::nullopt;
    return stream;
  };
  const auto fresh = [&] { return Lookup(ref); };
  co_return co_await LocalOrFresh(local, fresh, context);
}

Task<absl::StatusOr<StreamPtr>> Router::Find(ShardKey shard,
                                             RequestContext context) {
  const auto local = [&]() -> std::optional<StreamPtr> {
    StreamPtr stream = catalog_->Find(shard.stream);
    if (stream == nullptr || stream->FindShard(shard.shard) == nullptr)
      return std::nullopt;
    return stream;
  };
  const auto fresh = [&] { return Lookup(shard.stream); };
  co_return co_await LocalOrFresh(local, fresh, context);
}

Task<absl::StatusOr<StreamPtr>> Router::FindFresh(StreamRef ref,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await Refresh(context));
  co_return Lookup(ref);
}

Task<absl::StatusOr<StreamPtr>> Router::FindFresh(absl::string_view name,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await Refresh(context));
  co_return Lookup(name);
}

Task<absl::StatusOr<StreamPtr>> Router::FindFresh(StreamId id,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await Refresh(context));
  co_return Lookup(id);
}

Task<absl::Status> Router::Refresh(RequestContext context) {
  absl::Status status = co_await PassBarrier(replicas_, kMetaGroup, context);
  // Off the node's own threads: what follows may format a page of shards.
  co_await pool_->Enter();
  co_return status;
}

Task<> Router::AwaitCommitted(RequestContext context) {
  const absl::Status caught_up = co_await Refresh(context);
  caught_up.IgnoreError();
}

absl::StatusOr<const Shard*> ShardOf(const Stream& stream,
                                     absl::string_view partition_key,
                                     absl::string_view explicit_hash_key) {
  if (explicit_hash_key.empty()) {
    return &stream.ShardFor(HashPartitionKey(partition_key));
  }
  ASSIGN_OR_RETURN(const HashKey key, ParseExplicitHashKey(explicit_hash_key));
  return &stream.ShardFor(key);
}

absl::StatusOr<const Shard*> FindShard(const Stream& stream,
                                       absl::string_view shard_id,
                                       const Account& account) {
  const absl::StatusOr<ShardIndex> index = ParseShardId(shard_id);
  if (!index.ok()) {
    if (ReasonOf(index.status()) != ErrorReason::kResourceNotFound) {
      return index.status();
    }
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("Could not find shard ", shard_id, " in stream ",
                     stream.name, " under account ", account.id, "."));
  }
  const Shard* shard = stream.FindShard(*index);
  if (shard == nullptr) {
    return ShardNotFound(ShardIdToString(*index), stream.name, account);
  }
  return shard;
}

}  // namespace trireme
