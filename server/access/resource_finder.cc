#include "server/access/resource_finder.h"

#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "server/base/api/shard_iterator.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "trireme/internal/table_commands.pb.h"

namespace trireme {
namespace {

// A queue with such a name could pass for the queue that has it as its ID.
bool LooksLikeOutletId(absl::string_view name) {
  constexpr size_t kIdCharacters = 16;
  return name.size() == kIdCharacters &&
         absl::c_all_of(name, absl::ascii_isxdigit);
}

// A group has the tags and the policy of its stream, and a statement about the
// stream applies to it.
AccessedResource GroupResource(AccessedResource stream,
                               absl::string_view group) {
  stream.aliases.push_back(stream.arn);
  stream.arn = ConsumerGroupArn(stream.arn, group);
  return stream;
}

}  // namespace

std::string ConsumerGroupArn(absl::string_view stream_arn,
                             absl::string_view group) {
  return absl::StrCat(
      absl::StrReplaceAll(stream_arn, {{":stream/", ":group/"}}), "/", group);
}

// An object's parent is its bucket. A function is named by its program, whose
// name may end with a version or an alias.
AccessedResource DestinationResource(std::string arn) {
  AccessedResource found{std::move(arn)};
  size_t parent_end = std::string::npos;
  if (absl::StartsWith(found.arn, "arn:aws:s3:")) {
    parent_end = found.arn.find('/');
  } else if (absl::StartsWith(found.arn, "arn:aws:http:")) {
    found.aliases.push_back(found.arn + "/");
  } else if (absl::StartsWith(found.arn, "arn:aws:lambda:")) {
    parent_end = found.arn.find('.', found.arn.rfind(':'));
    std::string& qualified = found.aliases.emplace_back(found.arn);
    if (parent_end == std::string::npos) {
      qualified += ":$LATEST";
    } else {
      qualified[parent_end] = ':';
    }
  }
  if (parent_end != std::string::npos) {
    found.parent = std::make_shared<AccessedResource>(
        AccessedResource{found.arn.substr(0, parent_end)});
  }
  return found;
}

std::string HowToAllowDestination(absl::string_view arn) {
  std::string role;
  if (absl::ConsumePrefix(&arn, "arn:aws:s3:::")) {
    role = absl::StrCat("bucket:", arn.substr(0, arn.find('/')), "[/PREFIX]");
  } else if (absl::ConsumePrefix(&arn, "arn:aws:http:::")) {
    role = absl::StrCat("endpoint:", arn);
  } else if (absl::StartsWith(arn, "arn:aws:lambda:")) {
    role = absl::StrCat("function:", arn.substr(arn.rfind(':') + 1));
  } else {
    return "";
  }
  return absl::StrCat(
      "; allow that action on the destination in the caller's policy, as "
      "`--role ",
      role, "` does");
}

absl::StatusOr<AccessedResources> ResourceFinder::Find(
    ActsOn acts_on, const AccessTarget& target, absl::Time now) const {
  AccessedResources found;
  if (acts_on != ActsOn::kFilteredQueues &&
      acts_on != ActsOn::kFilteredChannels) {
    ASSIGN_OR_RETURN(AccessedResource one, FindOne(acts_on, target, now));
    found.push_back(std::move(one));
    return found;
  }
  for (const StreamAddress& address : target.stream_filter) {
    ASSIGN_OR_RETURN(AccessedResource stream, OfStream(address));
    found.push_back(std::move(stream));
  }
  if (found.empty()) found.push_back({"*", {StreamArn(account_, "*")}});
  const OutletKind& kind =
      acts_on == ActsOn::kFilteredQueues ? kQueueKind : kChannelKind;
  for (AccessedResource& resource : found)
    resource.aliases.push_back(OutletArn(kind, account_, "*"));
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::FindOne(
    ActsOn acts_on, const AccessTarget& target, absl::Time now) const {
  switch (acts_on) {
    case ActsOn::kNothing:
    case ActsOn::kCluster:
      return AccessedResource{"*"};
    case ActsOn::kAllStreams:
      return AccessedResource{"*", {StreamArn(account_, "*")}};
    case ActsOn::kStream:
      return OfStream(target.stream);
    case ActsOn::kListedStream:
      return OfListedStream(target, now);
    case ActsOn::kIteratorStream: {
      ASSIGN_OR_RETURN(
          const ShardIterator iterator,
          DecodeShardIterator(signer_, target.shard_iterator, now));
      return OfStream(iterator.shard.stream);
    }
    case ActsOn::kGroup:
      return OfGroup(target, /*with_owners=*/true);
    case ActsOn::kDescribedGroup:
      return OfGroup(target, /*with_owners=*/false);
    case ActsOn::kWorkerGroup:
      return OfWorkerGroup(target);
    case ActsOn::kSubscription:
      if (target.consumer_arn.empty()) return OfStream(target.stream);
      [[fallthrough]];
    case ActsOn::kConsumer:
      return OfConsumer(
          {target.stream, target.consumer_name, target.consumer_arn});
    case ActsOn::kResourceArn:
      return OfArn(target.stream);
    case ActsOn::kNewQueue:
      return OfNewQueue(target);
    case ActsOn::kQueue:
      return OfOutlet(kQueueKind, target.outlet);
    case ActsOn::kChannel:
      return OfOutlet(kChannelKind, target.outlet);
    case ActsOn::kDeliveryStream:
      return OfDeliveryStream(target);
    case ActsOn::kUser:
      return AccessedResource{UserArn(account_, target.user_name)};
    case ActsOn::kAccessKey:
      return AccessedResource{absl::StrCat(
          "arn:aws:iam::", account_.id, ":access-key/", target.access_key_id)};
    default:
      return absl::InternalError(
          "the front end did not resolve the operation's resource");
  }
}

AccessedResource ResourceFinder::OfStream(absl::string_view name,
                                          StreamPtr stream) const {
  AccessedResource found{StreamArn(account_, name)};
  found.delivery_stream = OwnerOfStream(name);
  found.is_unknown = stream == nullptr;
  if (found.is_unknown) return found;
  found.tags = &stream->tags;
  found.policy = stream->policy;
  found.owner = std::move(stream);
  return found;
}

// Direct puts are stored in a stream named firehose.NAME.ID.
std::shared_ptr<const AccessedResource> ResourceFinder::OwnerOfStream(
    absl::string_view name) const {
  if (!absl::ConsumePrefix(&name, "firehose.")) return nullptr;
  const size_t dot = name.rfind('.');
  if (dot == absl::string_view::npos ||
      !LooksLikeOutletId(name.substr(dot + 1)))
    return nullptr;
  name = name.substr(0, dot);
  auto owner = std::make_shared<AccessedResource>(
      AccessedResource{DeliveryStreamArn(account_, name)});
  if (std::optional<OutletLabels> stored = outlets_(kChannelKind, name))
    owner->SetTags(std::move(stored->tags));
  return owner;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfStream(StreamId id) const {
  if (const StreamPtr stream = catalog_->Find(id))
    return OfStream(stream->name, stream);
  if (catalog_->newest_id() < id) {
    return absl::UnavailableError(
        "this node has not received the stream's metadata yet; nothing was "
        "done, so retry");
  }
  return StreamNotFound(StreamIdToString(id), account_);
}

absl::StatusOr<AccessedResource> ResourceFinder::OfStream(
    const StreamAddress& address) const {
  ASSIGN_OR_RETURN(const StreamRef ref, ResolveStream(address, account_));
  if (ref.name.empty() && ref.id.has_value()) return OfStream(*ref.id);
  // The Router rejects an ID that belongs to a stream with another name.
  return OfStream(ref.name, catalog_->Find(ref.name));
}

absl::StatusOr<AccessedResource> ResourceFinder::OfListedStream(
    const AccessTarget& target, absl::Time now) const {
  if (target.next_token.empty()) return OfStream(target.stream);
  ASSIGN_OR_RETURN(const ListPosition position,
                   DecodeNextToken(signer_, ListOperation::kListShards,
                                   target.next_token, now));
  return OfStream(position.stream);
}

absl::StatusOr<AccessedResource> ResourceFinder::OfGroup(
    const AccessTarget& target, bool with_owners) const {
  ASSIGN_OR_RETURN(AccessedResource stream, OfStream(target.stream));
  // The operation itself rejects a malformed name.
  if (!CheckResourceName("groupName", target.group_name).ok()) return stream;
  const StreamPtr row =
      catalog_->Find(stream.arn.substr(stream.arn.rfind('/') + 1));
  AccessedResource found = GroupResource(std::move(stream), target.group_name);
  if (!with_owners || row == nullptr) return found;
  // The name may have passed to another owner while this node lagged.
  found.is_unknown = true;
  leases_->Read([&](const ConsumerGroups& groups) {
    if (const auto* const group = FindGroup(groups, row->id, target.group_name))
      found.group_owners = group->second.owners;
  });
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfWorkerGroup(
    const AccessTarget& target) const {
  ASSIGN_OR_RETURN(AccessedResource stream,
                   OfStream(target.worker_group.stream));
  std::string name;
  GroupOwners owners;
  leases_->Read([&](const ConsumerGroups& groups) {
    const auto group = groups.find(target.worker_group);
    if (group == groups.end()) return;
    name = group->second.name;
    // Otherwise its next heartbeat makes its user an owner.
    if (!group->second.LacksUser(target.worker)) owners = group->second.owners;
  });
  if (name.empty()) {
    stream.is_unknown = stream.is_deleted_group = true;
    return stream;
  }
  AccessedResource found = GroupResource(std::move(stream), name);
  found.group_owners = std::move(owners);
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfConsumer(
    const ConsumerAddress& address) const {
  ASSIGN_OR_RETURN(const ConsumerName name, ResolveConsumer(address, account_));
  const StreamPtr stream = catalog_->Find(name.stream);
  const ConsumerRow* const row =
      stream == nullptr ? nullptr : FindConsumer(*stream, name);
  AccessedResource found{ConsumerArn(
      account_, name.stream, name.name,
      row == nullptr ? name.created_s.value_or(0) : row->second.created_s)};
  found.parent =
      std::make_shared<AccessedResource>(OfStream(name.stream, stream));
  found.is_unknown = row == nullptr;
  if (found.is_unknown) return found;
  found.tags = &row->second.tags;
  found.policy = row->second.policy;
  found.owner = stream;
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfOutlet(
    const OutletKind& kind, absl::string_view name) const {
  absl::string_view id_or_name = name;
  if (!IsResourceName(name)) {
    ASSIGN_OR_RETURN(id_or_name, ResolveOutlet(kind, name, account_));
  }
  std::optional<OutletLabels> stored = outlets_(kind, name);
  if (!stored.has_value()) {
    return AccessedResource{.arn = OutletArn(kind, account_, id_or_name),
                            .is_unknown = true};
  }
  const auto labels = std::make_shared<const OutletLabels>(*std::move(stored));
  AccessedResource found{labels->arn};
  if (!LooksLikeOutletId(labels->name))
    found.aliases.push_back(OutletArn(kind, account_, labels->name));
  if (const StreamPtr stream = catalog_->Find(labels->stream))
    found.parent =
        std::make_shared<AccessedResource>(OfStream(stream->name, stream));
  if (labels->is_delivery_stream) {
    found.delivery_stream = std::make_shared<AccessedResource>(
        AccessedResource{.arn = DeliveryStreamArn(account_, labels->name),
                         .name = labels->name,
                         .tags = &labels->tags,
                         .owner = labels});
  }
  found.name = labels->name;
  found.tags = &labels->tags;
  found.policy = labels->policy;
  found.owner = labels;
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfNewQueue(
    const AccessTarget& target) const {
  ASSIGN_OR_RETURN(AccessedResource stream, OfStream(target.stream));
  AccessedResource found{OutletArn(kQueueKind, account_, "*")};
  if (!LooksLikeOutletId(target.outlet))
    found.aliases.push_back(OutletArn(kQueueKind, account_, target.outlet));
  found.is_unknown = stream.is_unknown;
  found.parent = std::make_shared<AccessedResource>(std::move(stream));
  return found;
}

absl::StatusOr<AccessedResource> ResourceFinder::OfDeliveryStream(
    const AccessTarget& target) const {
  AccessedResource found{DeliveryStreamArn(account_, target.outlet)};
  if (!target.stream.name.empty() || !target.stream.arn.empty()) {
    ASSIGN_OR_RETURN(AccessedResource stream, OfStream(target.stream));
    found.is_unknown = stream.is_unknown;
    found.parent = std::make_shared<AccessedResource>(std::move(stream));
    return found;
  }
  std::optional<OutletLabels> stored = outlets_(kChannelKind, target.outlet);
  found.is_unknown = !stored || !stored->is_delivery_stream;
  if (found.is_unknown) return found;
  const StreamPtr stream = catalog_->Find(stored->stream);
  if (stream != nullptr && !stored->is_direct_put)
    found.parent =
        std::make_shared<AccessedResource>(OfStream(stream->name, stream));
  found.SetTags(std::move(stored->tags));
  return found;
}

// The order is the Broker's.
absl::StatusOr<AccessedResource> ResourceFinder::OfArn(
    const StreamAddress& address) const {
  for (const OutletKind* kind : {&kQueueKind, &kChannelKind}) {
    if (IsOutletArn(*kind, address.arn)) return OfOutlet(*kind, address.arn);
  }
  if (!IsConsumerArn(address.arn)) return OfStream(address);
  return OfConsumer({StreamAddress(), "", address.arn, /*is_resource=*/true});
}

AccessedResource ResourceFinder::OfTable(absl::string_view name,
                                         absl::string_view index) const {
  AccessedResource found{absl::StrCat("arn:aws:dynamodb:", account_.region, ":",
                                      account_.id, ":table/", name)};
  if (!index.empty()) {
    // A permission on the table covers its indexes.
    found.aliases.push_back(found.arn);
    absl::StrAppend(&found.arn, "/index/", index);
  }
  tables_->Read([&](const ItemTables& tables) {
    const auto* const table = tables.Find(name);
    found.is_unknown = table == nullptr && name != "*";
    v1::TableDefinition definition;
    if (table != nullptr &&
        definition.ParseFromString(table->second.head.definition))
      found.SetTags({definition.tags().begin(), definition.tags().end()});
  });
  return found;
}

}  // namespace trireme
