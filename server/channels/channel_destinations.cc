#include "server/channels/channel_destinations.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "server/channels/firehose/firehose_keys.h"
#include "server/channels/object_key.h"
#include "server/channels/object_names.h"
#include "storage/base/status_macros.h"
#include "storage/text/percent_decoding.h"

namespace trireme {
namespace {

using Destinations = std::vector<Destination>;

// 400 days, 13 hours, 11 minutes and 11.111 seconds.
constexpr absl::Duration kEveryFieldLater = absl::Milliseconds(34'607'471'111);

Destination ObjectDestination(absl::string_view bucket_arn,
                              absl::string_view key) {
  return {"s3:PutObject",
          absl::StrCat("arn:aws:s3:::", BucketOfArn(bucket_arn), "/", key)};
}

Destination FunctionDestination(const Account& account,
                                absl::string_view program) {
  return {"lambda:InvokeFunction",
          absl::StrCat("arn:aws:lambda:", account.region, ":", account.id,
                       ":function:", program)};
}

// Other spellings of the same path must not get around a Deny.
Destination EndpointDestination(absl::string_view url) {
  url = url.substr(0, url.find_first_of("?#"));
  if (const size_t scheme = url.find("://"); scheme != absl::string_view::npos)
    url.remove_prefix(scheme + 3);
  const std::string plain = PercentDecode(url);
  const std::vector<absl::string_view> segments = absl::StrSplit(
      plain, '/',
      [](absl::string_view one) { return !one.empty() && one != "."; });
  return {"http:Post", "arn:aws:http:::" + absl::StrJoin(segments, "/")};
}

absl::Status AddFirehose(const v1::FirehoseDelivery& delivery,
                         absl::string_view name, const Account& account,
                         absl::Time now, Destinations* found) {
  RETURN_IF_ERROR(CheckFirehoseKeys(delivery.bucket(), name));
  for (const absl::string_view error_type : {"", "processing-failed"}) {
    if (delivery.has_endpoint() && error_type.empty()) continue;
    ASSIGN_OR_RETURN(
        const std::string key,
        NewFirehoseKey(delivery.bucket(), {name, 1, now, "", error_type}));
    found->push_back(ObjectDestination(delivery.bucket().arn(), key));
  }
  if (delivery.has_function())
    found->push_back(
        FunctionDestination(account, delivery.function().program()));
  if (delivery.has_endpoint())
    found->push_back(EndpointDestination(delivery.endpoint().url()));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Destinations> DestinationsOf(const Channel& channel,
                                            absl::string_view stream_name,
                                            const Account& account,
                                            absl::Time now) {
  Destinations found;
  const v1::ChannelRow& row = channel.row;
  if (row.has_firehose()) {
    RETURN_IF_ERROR(AddFirehose(row.firehose().delivery(), row.name(), account,
                                now, &found));
    if (channel.has_source_backup())
      RETURN_IF_ERROR(AddFirehose(row.firehose().source_backup(), row.name(),
                                  account, now, &found));
    return found;
  }
  const ObjectNames names =
      ObjectNamesOf(channel, std::string(stream_name), now);
  ASSIGN_OR_RETURN(const std::string record_key, names.record_key(""));
  ASSIGN_OR_RETURN(const std::string error_key, names.error_key(""));
  found.push_back(ObjectDestination(names.bucket_arn, record_key));
  found.push_back(ObjectDestination(names.error_bucket_arn, error_key));
  if (!row.transformer().empty())
    found.push_back(FunctionDestination(account, row.transformer()));
  return found;
}

absl::Status AuthorizeDestinations(Authorizer& authorizer, const Caller& caller,
                                   const Channel& channel,
                                   absl::string_view stream_name) {
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  Destinations destinations;
  // A prefix that is allowed at one time only must not pass.
  for (const absl::Duration later : {absl::ZeroDuration(), kEveryFieldLater}) {
    ASSIGN_OR_RETURN(const Destinations then,
                     DestinationsOf(channel, stream_name, authorizer.account(),
                                    authorizer.Now() + later));
    destinations.insert(destinations.end(), then.begin(), then.end());
  }
  for (const Destination& destination : destinations) {
    RETURN_IF_ERROR(authorizer.Check(caller,
                                     DeclaredOperation(destination.action),
                                     DestinationResource(destination.arn), {}));
  }
  return absl::OkStatus();
}

absl::Status AuthorizeDestinations(Authorizer& authorizer, const Caller& caller,
                                   const CreateChannelRequest& request) {
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto stream,
                   ResolveStreamName(request.stream, authorizer.account()));
  Channel channel{NewOutletId(), request.settings};
  channel.row.set_name(std::string(request.name));
  return AuthorizeDestinations(authorizer, caller, channel, stream);
}

}  // namespace trireme
