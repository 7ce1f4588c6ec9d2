#include "server/aws/firehose/firehose_api.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/router.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {
namespace {

AwsError UnsupportedField(absl::string_view path) {
  absl::string_view advice = "remove it";
  if (absl::EndsWith(path, "SourceConfiguration")) {
    advice = "the source must be DirectPut or a Kinesis stream";
  } else if (absl::EndsWith(path, "DestinationConfiguration") ||
             absl::EndsWith(path, "DestinationUpdate")) {
    advice = "Trireme delivers only to S3 and to HTTP endpoints";
  } else if (absl::EndsWith(path, "OrcSerDe")) {
    advice = "use ParquetSerDe";
  }
  return {400, "InvalidArgumentException",
          absl::StrCat(Utf8Prefix(path, 300), " is not supported; ", advice)};
}

std::optional<AwsError> CheckFirehoseInput(const Shape& input, AwsCall& call) {
  if (const auto unknown = input.FindUnknown(call.message()))
    return UnsupportedField(*unknown);
  if (const auto wrong = input.CheckTypes(call.format(), &call.message()))
    return AwsError{400, "SerializationException", *wrong};
  Violations violations;
  input.CheckConstraints(call.message(), &violations);
  if (violations.empty()) return std::nullopt;
  return ToAwsError(violations.ToStatus(), call.request_id());
}

void RunFirehoseCall(const FirehoseOperation& operation,
                     const FirehoseCallPtr& call,
                     const absl::StatusOr<Channel>& channel) {
  const absl::Status allowed = call->broker().authorizer().Check(
      call->aws().caller(), *operation.declared, call->Target());
  if (!allowed.ok()) return call->Fail(allowed);
  if (operation.run != nullptr) return operation.run(call);
  if (!channel.ok()) return call->Fail(channel.status());
  operation.run_on(call, *channel);
}

absl::StatusOr<Channel> NamedDeliveryStream(FirehoseCall& call) {
  return call.broker().delivery_streams().Find(call.name());
}

}  // namespace

FirehoseApi::FirehoseApi(const ServedBroker* served) : served_(served) {
  for (const auto list :
       {DeliveryStreamCalls, DirectPutCalls, DeliveryStreamTagCalls}) {
    for (FirehoseOperation& operation : list()) {
      std::string name(operation.name);
      operation.declared = &DeclaredOperation("firehose:" + name);
      operations_.emplace(std::move(name), std::move(operation));
    }
  }
}

void FirehoseApi::Run(std::shared_ptr<AwsCall> aws) {
  const FirehoseOperation& operation = operations_.at(aws->operation());
  // Kinesis has a PutRecord too.
  aws->Measure(served_->calls().Of(absl::StrCat("Firehose.", operation.name)));
  if (const auto error = CheckFirehoseInput(operation.input, *aws))
    return aws->Fail(*error);
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok())
    return aws->Fail(ToAwsError(broker.status(), aws->request_id()));
  const auto call = std::make_shared<FirehoseCall>(std::move(aws), *broker);
  if (operation.is_put) {
    const absl::StatusOr<Channel> known = NamedDeliveryStream(*call);
    if (known.ok() && known->status() == OutletStatus::kActive &&
        known->is_direct_put())
      return RunFirehoseCall(operation, call, known);
  }
  Router& router =
      operation.is_put ? (*broker)->router() : (*broker)->tables().router();
  router.Refresh(kFirehoseTimeout,
                 [&operation, call](const absl::Status& fresh) {
                   if (!fresh.ok()) return call->Fail(fresh);
                   RunFirehoseCall(operation, call, NamedDeliveryStream(*call));
                 });
}

}  // namespace trireme
