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

Task<absl::Status> AuthorizeAndRun(const FirehoseOperation& operation,
                                   FirehoseCall& call) {
  Broker& broker = call.broker();
  absl::StatusOr<Channel> channel;
  const auto authorize = [&] {
    return broker.authorizer().Check(call.context().caller(),
                                     *operation.declared, call.Target());
  };
  const auto local = [&]() -> std::optional<absl::Status> {
    if (!operation.is_put) return std::nullopt;
    channel = broker.delivery_streams().Find(call.name());
    if (!channel.ok() || channel->status() != OutletStatus::kActive ||
        !channel->is_direct_put())
      return std::nullopt;
    return authorize();
  };
  const auto fresh = [&] {
    channel = broker.delivery_streams().Find(call.name());
    return authorize();
  };
  Router& router =
      operation.is_put ? broker.router() : broker.tables().router();
  CO_RETURN_IF_ERROR(
      co_await router.LocalOrFresh(local, fresh, call.context()));
  if (operation.run != nullptr) co_return co_await operation.run(call);
  CO_RETURN_IF_ERROR(channel.status());
  co_return co_await operation.run_on(call, *channel);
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

Task<> FirehoseApi::Run(std::shared_ptr<AwsCall> aws) {
  const FirehoseOperation& operation = operations_.at(aws->operation());
  // Kinesis has a PutRecord too.
  aws->Measure(served_->calls().Of(absl::StrCat("Firehose.", operation.name)));
  if (const auto error = CheckFirehoseInput(operation.input, *aws))
    co_return aws->Fail(*error);
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok())
    co_return aws->Fail(ToAwsError(broker.status(), aws->request_id()));
  FirehoseCall call(aws.get(), *broker);
  call.Respond(co_await AuthorizeAndRun(operation, call));
}

}  // namespace trireme
