// rpc_call makes gRPC calls over TLS, knowing only the .proto files:
//
//   rpc_call PROTO_DIRECTORY ADDRESS CA_FILE [TIMEOUT_SECONDS]
//
// The input of each call is a line "PROTO_FILE METHOD [BEARER_TOKEN]", one line
// for each request in protobuf's JSON, and an empty line. Its output is one
// line of JSON for each response, an empty line, and a line with the status
// code, and with the error's message and its details in Base64.
#include <google/protobuf/any.pb.h>
#include <google/protobuf/compiler/importer.h>
#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <future>
#include <iostream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "proto/common/check.h"
#include "proto/common/protobuf_versions.h"

namespace {

namespace protobuf = google::protobuf;
using Serialization = grpc::SerializationTraits<protobuf::Message>;

constexpr int kTimeoutSeconds = 60;

class Call
    : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Call(const protobuf::MethodDescriptor* method,
       protobuf::MessageFactory* messages)
      : method_(method), messages_(messages) {}

  grpc::Status Run(const std::shared_ptr<grpc::Channel>& channel,
                   const std::string& token, std::chrono::seconds timeout) {
    context_.set_deadline(std::chrono::system_clock::now() + timeout);
    if (!token.empty())
      context_.AddMetadata("authorization", "Bearer " + token);
    grpc::GenericStub stub(channel);
    stub.PrepareBidiStreamingCall(
        &context_,
        absl::StrCat("/", method_->service()->full_name(), "/",
                     method_->name()),
        {}, this);
    std::future<grpc::Status> status = status_.get_future();
    AddHold();
    StartRead(&response_);
    StartCall();
    bool is_open = true;
    for (std::string line; std::getline(std::cin, line) && !line.empty();)
      is_open = is_open && Send(line);
    StartWritesDone();
    RemoveHold();
    return status.get();
  }

 private:
  std::unique_ptr<protobuf::Message> New(const protobuf::Descriptor* type) {
    return std::unique_ptr<protobuf::Message>(
        messages_->GetPrototype(type)->New());
  }

  bool Send(const std::string& json) {
    const auto request = New(method_->input_type());
    const auto parsed =
        protobuf::util::JsonStringToMessage(json, request.get());
    CHECK(parsed.ok(), parsed.ToString());
    grpc::ByteBuffer bytes;
    bool owns_bytes = false;
    CHECK(Serialization::Serialize(*request, &bytes, &owns_bytes).ok());
    written_ = {};
    std::future<bool> written = written_.get_future();
    StartWrite(&bytes);
    return written.get();
  }

  // The promises are moved, because each may be gone as soon as it has a value.
  void OnWriteDone(bool ok) override {
    std::promise<bool>(std::move(written_)).set_value(ok);
  }

  void OnReadDone(bool ok) override {
    std::string json;
    if (ok) {
      const auto response = New(method_->output_type());
      CHECK(Serialization::Deserialize(&response_, response.get()).ok());
      protobuf::util::JsonPrintOptions options;
      trireme::PrintDefaultValues(options);
      options.preserve_proto_field_names = true;
      CHECK(
          protobuf::util::MessageToJsonString(*response, &json, options).ok());
    }
    std::cout << json << '\n' << std::flush;
    if (ok) StartRead(&response_);
  }

  void OnDone(const grpc::Status& status) override {
    std::promise<grpc::Status>(std::move(status_)).set_value(status);
  }

  const protobuf::MethodDescriptor* const method_;
  protobuf::MessageFactory* const messages_;
  grpc::ClientContext context_;
  grpc::ByteBuffer response_;
  std::promise<bool> written_;
  std::promise<grpc::Status> status_;
};

std::shared_ptr<grpc::Channel> Connect(const char* address,
                                       const char* ca_file) {
  std::ostringstream authority;
  authority << std::ifstream(ca_file).rdbuf();
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return grpc::CreateCustomChannel(
      address, grpc::SslCredentials({.pem_root_certs = authority.str()}),
      arguments);
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc >= 4, "usage: PROTO_DIRECTORY ADDRESS CA_FILE [TIMEOUT_SECONDS]");
  // Otherwise std::getline takes a lock for each byte. Another thread writes
  // while this one reads, so a read must not flush the output.
  std::ios::sync_with_stdio(false);
  std::cin.tie(nullptr);
  // Debian's Abseil would track the order of all of gRPC's locks.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  const std::chrono::seconds timeout(argc > 4 ? std::stoi(argv[4])
                                              : kTimeoutSeconds);
  protobuf::compiler::DiskSourceTree sources;
  sources.MapPath("", argv[1]);
  // A static link has only those well-known types that the program names.
  protobuf::LinkMessageReflection<protobuf::Any>();
  protobuf::LinkMessageReflection<protobuf::Duration>();
  protobuf::LinkMessageReflection<protobuf::Timestamp>();
  protobuf::DescriptorPoolDatabase well_known(
      *protobuf::DescriptorPool::generated_pool());
  protobuf::compiler::SourceTreeDescriptorDatabase files(&sources, &well_known);
  const protobuf::DescriptorPool pool(&files);
  protobuf::DynamicMessageFactory messages;
  const auto channel = Connect(argv[2], argv[3]);
  for (std::string line; std::getline(std::cin, line);) {
    std::vector<std::string> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 2));
    words.resize(3);
    CHECK(pool.FindFileByName(words[0]) != nullptr, line);
    const protobuf::MethodDescriptor* const method =
        pool.FindMethodByName(words[1]);
    CHECK(method != nullptr, line);
    const grpc::Status status =
        Call(method, &messages).Run(channel, words[2], timeout);
    std::cout << status.error_code() << ' '
              << absl::Base64Escape(status.error_message()) << ' '
              << absl::Base64Escape(status.error_details()) << '\n'
              << std::flush;
  }
  std::_Exit(0);  // gRPC's shutdown is slow.
}
