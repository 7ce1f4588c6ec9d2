#include "server/delivery/channels/channel_destinations.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/percent_decoding.h"
#include "server/delivery/channels/error_line.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/object_names.h"
#include "server/schemas/data_catalog.h"
#include "storage/base/status_macros.h"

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

absl::Status AddDestinations(const Channel& channel,
                             absl::string_view stream_name,
                             const Account& account, absl::Time now,
                             Destinations* found) {
  const v1::FirehoseDelivery* const firehose = channel.firehose();
  if (firehose != nullptr)
    RETURN_IF_ERROR(CheckFirehoseKeys(firehose->bucket(), channel.row.name()));
  const bool has_endpoint = firehose != nullptr && firehose->has_endpoint();
  const ObjectNames names = ObjectNamesOf(channel, std::string(stream_name));
  if (!has_endpoint) {
    ASSIGN_OR_RETURN(const std::string key, names.record_key("", now));
    found->push_back(ObjectDestination(names.bucket_arn, key));
  }
  for (const absl::string_view type : kErrorOutputTypes) {
    ASSIGN_OR_RETURN(const std::string key, names.error_key(type, now));
    found->push_back(ObjectDestination(names.error_bucket_arn, key));
    if (firehose == nullptr) break;  // Its keys do not have the type.
  }
  const std::string& program = firehose != nullptr
                                   ? firehose->function().program()
                                   : channel.row.transformer();
  if (!program.empty()) found->push_back(FunctionDestination(account, program));
  if (has_endpoint)
    found->push_back(EndpointDestination(firehose->endpoint().url()));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Destinations> DestinationsOf(const Channel& channel,
                                            absl::string_view stream_name,
                                            const Account& account,
                                            absl::Time now) {
  Destinations found;
  RETURN_IF_ERROR(AddDestinations(channel, stream_name, account, now, &found));
  if (channel.has_source_backup()) {
    RETURN_IF_ERROR(AddDestinations(channel.SourceBackup(), stream_name,
                                    account, now, &found));
  }
  return found;
}

absl::Status AuthorizeDestinations(Authorizer& authorizer, const Caller& caller,
                                   const Channel& channel,
                                   absl::string_view stream_name) {
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  Destinations destinations;
  // Only a wildcard matches the '*' in the keys of kAnyKeyTime, so an Allow of
  // those holds for every key. The real keys are for a Deny.
  const absl::Time now = authorizer.Now();
  for (const absl::Time time : {now, now + kEveryFieldLater, kAnyKeyTime}) {
    ASSIGN_OR_RETURN(
        const Destinations then,
        DestinationsOf(channel, stream_name, authorizer.account(), time));
    destinations.insert(destinations.end(), then.begin(), then.end());
  }
  for (const Destination& destination : destinations) {
    RETURN_IF_ERROR(authorizer.Check(caller,
                                     DeclaredOperation(destination.action),
                                     DestinationResource(destination.arn), {}));
  }
  return absl::OkStatus();
}

absl::Status AuthorizeDelivery(Authorizer& authorizer, TableOperations* tables,
                               const Caller& caller, const Channel& channel,
                               absl::string_view stream_name) {
  const v1::FirehoseDelivery& delivery = channel.row.firehose().delivery();
  if (delivery.has_conversion() && !authorizer.IsOpenToAll()) {
    RETURN_IF_ERROR(authorizer.Check(
        caller, DeclaredOperation("glue:GetTable"),
        CatalogResource(
            tables, ActsOn::kCatalogTable,
            {delivery.conversion().database(), delivery.conversion().table()}),
        {}));
  }
  return AuthorizeDestinations(authorizer, caller, channel, stream_name);
}

absl::Status AuthorizeRedirection(Authorizer& authorizer, const Caller& caller,
                                  const Channel& channel,
                                  const std::string& stream_name) {
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  AccessTarget target;
  target.stream.name = stream_name;
  RETURN_IF_ERROR(authorizer.Check(
      caller, DeclaredOperation("kinesis:CreateChannel"), target));
  return AuthorizeDestinations(authorizer, caller, channel, stream_name);
}

}  // namespace trireme
