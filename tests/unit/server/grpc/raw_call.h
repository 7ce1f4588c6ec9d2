// Calls of a gRPC server with bytes instead of messages.
#ifndef TRIREME_TESTS_UNIT_SERVER_GRPC_RAW_CALL_H_
#define TRIREME_TESTS_UNIT_SERVER_GRPC_RAW_CALL_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/notification.h"
#include "google/rpc/error_details.pb.h"
#include "gtest/gtest.h"

namespace trireme {

// The call's status when these bytes are sent as its one request; `answer`,
// if any, gets the bytes of its one response.
inline grpc::Status SendBytes(const std::shared_ptr<grpc::Channel>& channel,
                              const std::string& call, const std::string& bytes,
                              std::string* answer = nullptr,
                              const std::string& token = "") {
  grpc::GenericStub stub(channel);
  grpc::ClientContext context;
  if (!token.empty()) context.AddMetadata("authorization", "Bearer " + token);
  const grpc::Slice slice(bytes);
  const grpc::ByteBuffer request(&slice, 1);
  grpc::ByteBuffer response;
  grpc::Status result;
  absl::Notification done;
  stub.UnaryCall(&context, call, {}, &request, &response,
                 [&](grpc::Status status) {
                   result = std::move(status);
                   done.Notify();
                 });
  done.WaitForNotification();
  grpc::Slice whole;
  if (answer != nullptr && response.DumpToSingleSlice(&whole).ok()) {
    answer->assign(whole.begin(), whole.end());
  }
  return result;
}

inline google::rpc::Status DetailsIn(const grpc::Status& status) {
  google::rpc::Status details;
  (void)details.ParseFromString(status.error_details());
  return details;
}

inline std::string ReasonIn(const grpc::Status& status) {
  const google::rpc::Status details = DetailsIn(status);
  google::rpc::ErrorInfo info;
  if (details.details_size() > 0) (void)details.details(0).UnpackTo(&info);
  return info.reason();
}

// What the server's reflection says to a question in text form. The messages
// are those that gRPC's reflection library brings.
inline std::unique_ptr<google::protobuf::Message> AskReflection(
    const std::shared_ptr<grpc::Channel>& channel,
    const std::string& question) {
  const auto message = [](const std::string& name) {
    const auto* const type =
        google::protobuf::DescriptorPool::generated_pool()
            ->FindMessageTypeByName("grpc.reflection.v1alpha." + name);
    return std::unique_ptr<google::protobuf::Message>(
        google::protobuf::MessageFactory::generated_factory()
            ->GetPrototype(type)
            ->New());
  };
  auto request = message("ServerReflectionRequest");
  EXPECT_TRUE(
      google::protobuf::TextFormat::ParseFromString(question, request.get()));
  std::string answer;
  const grpc::Status status = SendBytes(
      channel, "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
      request->SerializeAsString(), &answer);
  EXPECT_TRUE(status.ok()) << status.error_message();
  auto response = message("ServerReflectionResponse");
  EXPECT_TRUE(response->ParseFromString(answer));
  return response;
}

// Every method of the API, of all services that the server lists.
inline std::vector<const google::protobuf::MethodDescriptor*> AllMethods(
    const std::shared_ptr<grpc::Channel>& channel) {
  const std::string listed =
      AskReflection(channel, "list_services: '*'")->DebugString();
  std::vector<const google::protobuf::MethodDescriptor*> methods;
  for (const absl::string_view word : absl::StrSplit(listed, '"')) {
    if (!absl::StartsWith(word, "trireme.")) continue;
    const auto* const service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
            std::string(word));
    EXPECT_NE(service, nullptr) << word;
    for (int i = 0; service != nullptr && i < service->method_count(); ++i) {
      methods.push_back(service->method(i));
    }
  }
  return methods;
}

// As an HTTP/2 path.
inline std::string PathOf(const google::protobuf::MethodDescriptor& method) {
  return absl::StrCat("/", method.service()->full_name(), "/", method.name());
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_GRPC_RAW_CALL_H_
