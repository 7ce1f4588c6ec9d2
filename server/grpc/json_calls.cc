#include "server/grpc/json_calls.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/byte_buffer.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "google/rpc/error_details.pb.h"
#include "proto/common/protobuf_versions.h"
#include "proto/common/text/printable_ascii.h"
#include "server/access/key_token.h"
#include "server/grpc/calls/call_access.h"
#include "server/grpc/calls/call_id.h"
#include "server/grpc/messages/record_messages.h"

namespace trireme {
namespace {

constexpr absl::string_view kPackage = "trireme.v1.";
constexpr absl::Duration kCallTokenLife = absl::Minutes(1);
constexpr absl::Duration kCallTimeout = absl::Seconds(30);

using google::protobuf::MethodDescriptor;
using MessagePtr = std::unique_ptr<google::protobuf::Message>;

// Null when there is none.
const MethodDescriptor* FindMethod(absl::string_view method) {
  std::string name(method);
  const size_t slash = name.find('/');
  if (!absl::StartsWith(name, kPackage) || slash == std::string::npos) {
    return nullptr;
  }
  name[slash] = '.';
  return google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
      name);
}

MessagePtr MessageOf(const google::protobuf::Descriptor* type) {
  return MessagePtr(google::protobuf::MessageFactory::generated_factory()
                        ->GetPrototype(type)
                        ->New());
}

std::string ReasonIn(const grpc::Status& status) {
  google::rpc::Status details;
  google::rpc::ErrorInfo info;
  if (!details.ParseFromString(status.error_details())) return "";
  for (const auto& detail : details.details()) {
    if (detail.UnpackTo(&info)) return info.reason();
  }
  return "";
}

JsonCalls::Answer JsonAnswerOf(const google::protobuf::Descriptor* type,
                               const grpc::Status& status,
                               const grpc::ByteBuffer& response) {
  if (!status.ok()) {
    return {absl::Status(static_cast<absl::StatusCode>(status.error_code()),
                         status.error_message()),
            ReasonIn(status), ""};
  }
  const MessagePtr message = MessageOf(type);
  google::protobuf::util::JsonPrintOptions options;
  PrintDefaultValues(options);
  options.preserve_proto_field_names = true;
  std::string json;
  if (ParseMessage(response, message.get()).ok() &&
      google::protobuf::util::MessageToJsonString(*message, &json, options)
          .ok()) {
    return {absl::OkStatus(), "", std::move(json)};
  }
  return {absl::InternalError("cannot encode the response as JSON"), "", ""};
}

void AddCallerMetadata(const JsonCalls::Caller& caller,
                       grpc::ClientContext* context) {
  context->AddMetadata(kRequestIdKey, std::string(caller.id.text()));
  context->AddMetadata(caller.secure ? kSecureCallerKey : kPlainCallerKey,
                       caller.address);
  if (!caller.key.has_value()) return;
  // No key has an escape in its ID, so such a call is rejected and audited
  // like any other with an unknown key.
  const std::string token =
      MakeKeyToken({ToPrintableAscii(caller.key->id), caller.key->secret},
                   caller.now, kCallTokenLife);
  context->AddMetadata("authorization", absl::StrCat("Bearer ", token));
}

}  // namespace

JsonCalls::~JsonCalls() {
  const auto is_idle = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return calls_ == 0;
  };
  const absl::MutexLock lock(&mu_, absl::Condition(&is_idle));
}

void JsonCalls::CountCalls(int change) {
  const absl::MutexLock lock(&mu_);
  calls_ += change;
}

bool JsonCalls::Has(absl::string_view method) {
  const MethodDescriptor* const found = FindMethod(method);
  return found != nullptr && !found->client_streaming() &&
         !found->server_streaming();
}

Task<JsonCalls::Answer> JsonCalls::Call(absl::string_view method,
                                        absl::string_view request,
                                        Caller caller) {
  const MethodDescriptor* const found = FindMethod(method);
  const MessagePtr message = MessageOf(found->input_type());
  const auto parsed = google::protobuf::util::JsonStringToMessage(
      std::string(request.empty() ? "{}" : request), message.get());
  if (!parsed.ok()) {
    Answer invalid{absl::InvalidArgumentError(std::string(parsed.message())),
                   "ValidationException", ""};
    co_return invalid;
  }
  grpc::ClientContext context;
  context.set_deadline(absl::ToChronoTime(absl::Now() + kCallTimeout));
  AddCallerMetadata(caller, &context);
  const grpc::ByteBuffer bytes = SerializeMessage(*message);
  grpc::ByteBuffer response;
  const auto begin = [&](Resume<grpc::Status> resume) {
    CountCalls(+1);
    // gRPC needs a callback that can be copied.
    auto shared = std::make_shared<Resume<grpc::Status>>(std::move(resume));
    stub_.UnaryCall(&context, absl::StrCat("/", method), {}, &bytes, &response,
                    [this, shared](grpc::Status status) {
                      // This ends the coroutine, which frees the call.
                      (*shared)(std::move(status));
                      CountCalls(-1);
                    });
  };
  const grpc::Status status = co_await Suspend<grpc::Status>(begin);
  co_return JsonAnswerOf(found->output_type(), status, response);
}

}  // namespace trireme
