// rpc_call makes one gRPC call over TLS, knowing only the .proto files:
//
//   rpc_call PROTO_DIRECTORY PROTO_FILE ADDRESS CA_FILE METHOD
//
// It sends each line of its input as a request in protobuf's JSON, and prints
// each response as a line of JSON. An empty line follows the last response.
// When the input has ended too, it prints the error message, if any, and exits
// with the gRPC status code. RPC_TOKEN in the environment is the bearer token.
#include <google/protobuf/compiler/importer.h>
#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/dynamic_message.h>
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

#include "storage/base/check.h"

namespace {

namespace protobuf = google::protobuf;
using Serialization = grpc::SerializationTraits<protobuf::Message>;

constexpr std::chrono::seconds kTimeout(60);

class Call
    : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  explicit Call(const protobuf::MethodDescriptor* method) : method_(method) {}

  grpc::Status Run(const std::shared_ptr<grpc::Channel>& channel) {
    context_.set_deadline(std::chrono::system_clock::now() + kTimeout);
    if (const char* const token = std::getenv("RPC_TOKEN"))
      context_.AddMetadata("authorization", std::string("Bearer ") + token);
    grpc::GenericStub stub(channel);
    stub.PrepareBidiStreamingCall(
        &context_,
        "/" + method_->service()->full_name() + "/" + method_->name(), {},
        this);
    AddHold();
    StartRead(&response_);
    StartCall();
    for (std::string line; std::getline(std::cin, line) && Send(line);) {
    }
    StartWritesDone();
    RemoveHold();
    return status_.get_future().get();
  }

 private:
  std::unique_ptr<protobuf::Message> New(const protobuf::Descriptor* type) {
    return std::unique_ptr<protobuf::Message>(
        messages_.GetPrototype(type)->New());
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

  // The promise is moved, because Send replaces it as soon as it has a value.
  void OnWriteDone(bool ok) override {
    std::promise<bool>(std::move(written_)).set_value(ok);
  }

  void OnReadDone(bool ok) override {
    std::string json;
    if (ok) {
      const auto response = New(method_->output_type());
      CHECK(Serialization::Deserialize(&response_, response.get()).ok());
      protobuf::util::JsonPrintOptions options;
      options.always_print_primitive_fields = true;
      options.preserve_proto_field_names = true;
      CHECK(
          protobuf::util::MessageToJsonString(*response, &json, options).ok());
    }
    std::cout << json << '\n' << std::flush;
    if (ok) StartRead(&response_);
  }

  void OnDone(const grpc::Status& status) override {
    status_.set_value(status);
  }

  const protobuf::MethodDescriptor* const method_;
  protobuf::DynamicMessageFactory messages_;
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
  CHECK(argc == 6, "usage: PROTO_DIRECTORY PROTO_FILE ADDRESS CA_FILE METHOD");
  protobuf::compiler::DiskSourceTree sources;
  sources.MapPath("", argv[1]);
  protobuf::DescriptorPoolDatabase well_known(
      *protobuf::DescriptorPool::generated_pool());
  protobuf::compiler::SourceTreeDescriptorDatabase files(&sources, &well_known);
  const protobuf::DescriptorPool pool(&files);
  CHECK(pool.FindFileByName(argv[2]) != nullptr, argv[2]);
  const protobuf::MethodDescriptor* const method =
      pool.FindMethodByName(argv[5]);
  CHECK(method != nullptr, argv[5]);
  Call call(method);
  const grpc::Status status = call.Run(Connect(argv[3], argv[4]));
  std::cout << status.error_message() << std::flush;
  // gRPC's threads may still be leaving the call, and its shutdown is slow.
  std::_Exit(status.error_code());
}
