// Who may call over gRPC: every method there is, in a cluster that asks.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>

#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/access_key.h"
#include "client/client.h"
#include "client/error.h"
#include "client/internal/rpc/client_routing.h"
#include "client/subscriber.h"
#include "gmock/gmock.h"
#include "server/base/api/resource_names.h"
#include "tests/unit/server/grpc/grpc_server_fixture.h"
#include "tests/unit/server/grpc/raw_call.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

using testing::HasSubstr;

constexpr char kRoot[] = "ROOTKEY";
constexpr char kRootSecret[] = "the-secret-of-root";
constexpr char kNothing[] =
    R"({"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}})";
constexpr char kGrpcArn[] = "arn:aws:kinesis:us-east-1:000000000000:stream/s";

std::string PolicyFor(const std::string& action, const std::string& resource) {
  return absl::StrCat(R"({"Statement": {"Effect": "Allow", "Action": ")",
                      action, R"(", "Resource": ")", resource, R"("}})");
}

class GrpcAccessTest : public GrpcServerTest {
 protected:
  GrpcAccessTest() {
    // Clients have no other.
    node_.access.Attach(&node_.replica.state().tables(), SystemClock::Get());
    CreateStream("s", 1);
    node_.access.ReplaceFileKeys(*AccessKeys::Make({{kRoot, kRootSecret}}));
  }

  std::unique_ptr<client::Client> ClientOf(
      const std::optional<client::AccessKey>& key) {
    client::ClientOptions options;
    options.endpoints = {absl::StrCat("127.0.0.1:", server_->port())};
    options.access_key = key;
    options.timeout = absl::Seconds(10);
    return *client::Client::Create(std::move(options));
  }
  std::unique_ptr<client::Client> Root() {
    return ClientOf(client::AccessKey{kRoot, kRootSecret});
  }
  // A new key of a user who may do what the policy says.
  client::AccessKey MakeUser(const std::string& name,
                             const std::string& policy) {
    const auto root = Root();
    EXPECT_OK(root->PutUser(name, policy));
    const auto key = root->CreateAccessKey(name);
    EXPECT_OK(key);
    return *key;
  }
  void Close() { ASSERT_OK(Root()->UpdateAccessMode(v1::CLOSED)); }

  // A request that names the stream wherever it can.
  std::string RequestFor(const google::protobuf::MethodDescriptor& method) {
    google::protobuf::DynamicMessageFactory factory;
    const std::unique_ptr<google::protobuf::Message> message(
        factory.GetPrototype(method.input_type())->New());
    const auto* const type = message->GetDescriptor();
    const auto set = [&](const char* field, const std::string& value) {
      const auto* const found = type->FindFieldByName(field);
      if (found == nullptr) return false;
      message->GetReflection()->SetString(message.get(), found, value);
      return true;
    };
    if (const auto* const open = type->FindFieldByName("open")) {
      auto* const inner =
          message->GetReflection()->MutableMessage(message.get(), open);
      inner->GetReflection()->SetString(
          inner, inner->GetDescriptor()->FindFieldByName("stream_name"), "s");
    }
    set("stream_name", "s");
    set("resource_arn", kGrpcArn);
    set("consumer_name", "c");
    set("queue", "q");
    set("channel", "c");
    set("shard_iterator", *Root()->GetShardIterator("s", "shardId-000000000000",
                                                    client::FromLatest()));
    if (const auto* const worker = type->FindFieldByName("worker")) {
      auto* const handle =
          message->GetReflection()->MutableMessage(message.get(), worker);
      handle->GetReflection()->SetUInt32(
          handle, handle->GetDescriptor()->FindFieldByName("stream_number"),
          node_.replica.state().catalog().Find("s")->id.value());
    }
    return message->SerializeAsString();
  }
  grpc::Status Send(const google::protobuf::MethodDescriptor& method,
                    const std::string& token) {
    return SendBytes(channel_, PathOf(method), RequestFor(method), nullptr,
                     token);
  }
  void CreateStreamAs(client::Client& client, const std::string& name) {
    ASSERT_OK(client.CreateStream(name, 1));
    ASSERT_OK(client.WaitUntilActive(name, absl::Seconds(10)));
  }
  std::string AuditLogText() {
    std::ifstream file(node_.replica.path() + ".audit");
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
  }
};

TEST_F(GrpcAccessTest, NoMethodServesStrangersNorThoseWhoMayNot) {
  const client::AccessKey key = MakeUser("nobody", kNothing);
  Close();
  const std::string token =
      client::MakeKeyToken(key, absl::Now(), absl::Hours(1));
  const auto methods = AllMethods(channel_);
  EXPECT_GE(methods.size(), 60);
  for (const auto* const method : methods) {
    const grpc::Status stranger = Send(*method, "");
    EXPECT_EQ(stranger.error_code(), grpc::StatusCode::UNAUTHENTICATED)
        << method->full_name() << ": " << stranger.error_message();
    if (method->name() == "GetCallerIdentity") continue;  // Anybody's right.
    if (method->name() == "ListAccessibleResources") continue;  // It filters.
    const grpc::Status denied = Send(*method, token);
    EXPECT_EQ(denied.error_code(), grpc::StatusCode::PERMISSION_DENIED)
        << method->full_name() << ": " << denied.error_message();
    EXPECT_EQ(ReasonIn(denied), "AccessDeniedException");
    std::string action(method->name());
    if (action == "PutRecordsStream" || action == "ReleaseProducer")
      action = "PutRecords";
    if (action == "Consume") action = "SubscribeToShard";
    if (action == "CreateEncryptedStream") action = "CreateStream";
    EXPECT_THAT(denied.error_message(),
                HasSubstr(absl::StrCat(":", action, " on resource")));
  }
}

TEST_F(GrpcAccessTest, AUserDoesWhatHisPolicySaysAndNothingElse) {
  const client::AccessKey key =
      MakeUser("ann", PolicyFor("kinesis:PutRecord*", kGrpcArn));
  Close();
  CreateStreamAs(*Root(), "other");
  const auto ann = ClientOf(key);
  v1::PutRecordRequest put;
  put.set_stream_name("s");
  put.set_partition_key("k");
  EXPECT_OK(ann->PutRecord(put));
  put.set_stream_name("other");
  const absl::Status denied = ann->PutRecord(put).status();
  EXPECT_TRUE(absl::IsPermissionDenied(denied)) << denied;
  EXPECT_EQ(denied.message(),
            "User: arn:aws:iam::000000000000:user/ann is not authorized to "
            "perform: kinesis:PutRecord on resource: "
            "arn:aws:kinesis:us-east-1:000000000000:stream/other because no "
            "identity-based policy allows the kinesis:PutRecord action");
  EXPECT_EQ(ann->GetCallerIdentity()->user_name(), "ann");
  EXPECT_THAT(AuditLogText(), HasSubstr(R"("user":"ann")"));
  EXPECT_THAT(AuditLogText(),
              HasSubstr(absl::StrCat("\"requestId\":\"",
                                     client::RequestId(denied), "\"")));
  EXPECT_THAT(AuditLogText(), Not(HasSubstr(key.secret)));
}

TEST_F(GrpcAccessTest, TheStreamsPolicyAllowsAndDeniesToo) {
  const client::AccessKey key =
      MakeUser("ann", PolicyFor("kinesis:PutRecord", "*"));
  Close();
  const auto root = Root();
  const auto ann = ClientOf(key);
  v1::PutRecordRequest put;
  put.set_stream_name("s");
  put.set_partition_key("k");
  ASSERT_OK(root->PutResourcePolicy(kGrpcArn, R"({"Statement": [
          {"Effect": "Deny", "Principal": "*", "Action": "kinesis:PutRecord"},
          {"Effect": "Allow", "Action": "kinesis:ListShards", "Principal":
           {"AWS": "arn:aws:iam::000000000000:user/ann"}}]})"));
  EXPECT_TRUE(absl::IsPermissionDenied(ann->PutRecord(put).status()));
  EXPECT_OK(ann->ListShards("s"));
  // Release 0.2 stored policies that cannot be evaluated. They deny every call.
  v1::Command command;
  command.mutable_set_policy()->set_stream_id(
      node_.replica.state().catalog().Find("s")->id.value());
  command.mutable_set_policy()->set_policy(R"({"Statements": []})");
  node_.replicas.Propose(ProposalOfCommand(
      kMetaGroup, command.SerializeAsString(), TestNode::kTimeout,
      [](const ProposalOutcome& outcome) { EXPECT_OK(outcome.status); }));
  EXPECT_TRUE(absl::IsPermissionDenied(ann->PutRecord(put).status()));
  ASSERT_OK(root->DeleteResourcePolicy(kGrpcArn));
  EXPECT_OK(ann->PutRecord(put));
}

TEST_F(GrpcAccessTest, AQueueIsItselfByNameAndByArn) {
  const client::AccessKey all = MakeUser("ann", PolicyFor("kinesis:*", "*"));
  const client::AccessKey some =
      MakeUser("bob", PolicyFor("kinesis:CreateQueue", "*"));
  Close();
  v1::CreateQueueRequest create;
  create.set_queue_name("q");
  create.set_stream_name("s");
  const absl::Status refused = ClientOf(some)->CreateQueue(create).status();
  EXPECT_TRUE(absl::IsPermissionDenied(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()),
              HasSubstr("kinesis:AssociateStreamsWithQueue on resource: "
                        "arn:aws:kinesis:us-east-1:000000000000:stream/s"));

  const auto ann = ClientOf(all);
  const auto queue = ann->CreateQueue(create);
  ASSERT_OK(queue);
  EXPECT_OK(ann->DescribeQueue("q"));
  ASSERT_OK(Root()->PutResourcePolicy(queue->queue_arn(), R"({"Statement": {
      "Effect": "Deny", "Principal": "*", "Action": "kinesis:*"}})"));
  for (const std::string& name : {std::string("q"), queue->queue_arn()})
    EXPECT_TRUE(absl::IsPermissionDenied(ann->DescribeQueue(name).status()));
}

TEST_F(GrpcAccessTest, WhatReadsByATokenIsOfTheTokensStream) {
  const client::AccessKey reader =
      MakeUser("reader", PolicyFor("kinesis:*", kGrpcArn));
  Close();
  const auto root = Root();
  CreateStreamAs(*root, "other");
  const auto iterator = root->GetShardIterator("other", "shardId-000000000000",
                                               client::FromTrimHorizon());
  ASSERT_OK(iterator);
  const auto client = ClientOf(reader);
  EXPECT_TRUE(
      absl::IsPermissionDenied(client->GetRecords(*iterator, 1).status()));
  const auto own = client->GetShardIterator("s", "shardId-000000000000",
                                            client::FromTrimHorizon());
  ASSERT_OK(own);
  EXPECT_OK(client->GetRecords(*own, 1));
}

TEST_F(GrpcAccessTest, ADisabledKeyEndsWhatRuns) {
  const client::AccessKey key = MakeUser("ann", PolicyFor("*", "*"));
  Close();
  const auto ann = ClientOf(key);
  grpc::ClientContext context;
  client::ClientRouting::endpoints(*ann).current().Identify(&context);
  const auto events = Subscribe(&context, v1::TRIM_HORIZON);
  v1::SubscribeToShardEvent event;
  ASSERT_TRUE(events->Read(&event));
  const auto root = Root();
  ASSERT_OK(root->UpdateAccessKey(key.id, /*disabled=*/true));
  v1::PutRecordRequest put;
  put.set_stream_name("s");
  put.set_partition_key("k");
  ASSERT_OK(root->PutRecord(put));
  while (events->Read(&event)) EXPECT_EQ(event.records_size(), 0);
  EXPECT_EQ(events->Finish().error_code(), grpc::StatusCode::UNAUTHENTICATED);
  const absl::Status refused = ann->PutRecord(put).status();
  EXPECT_TRUE(absl::IsUnauthenticated(refused));
  EXPECT_THAT(refused.message(), HasSubstr(key.id + " is disabled"));
  ASSERT_OK(root->UpdateAccessKey(key.id, /*disabled=*/false));
  EXPECT_OK(ann->PutRecord(put));
}

TEST_F(GrpcAccessTest, AnOpenClusterAsksNobodyButHoldsUsersToTheirPolicies) {
  const client::AccessKey key = MakeUser("nobody", kNothing);
  v1::PutRecordRequest put;
  put.set_stream_name("s");
  put.set_partition_key("k");
  EXPECT_OK(ClientOf(std::nullopt)->PutRecord(put));
  EXPECT_OK(ClientOf(client::AccessKey{"any", "thing"})->PutRecord(put));
  EXPECT_TRUE(absl::IsPermissionDenied(ClientOf(key)->PutRecord(put).status()));
  const auto impostor = ClientOf(client::AccessKey{key.id, "another-secret"});
  EXPECT_TRUE(absl::IsUnauthenticated(impostor->PutRecord(put).status()));
}

TEST_F(GrpcAccessTest, NobodyLocksEverybodyOut) {
  node_.access.ReplaceFileKeys(AccessKeys());
  const auto anybody = ClientOf(std::nullopt);
  const absl::Status refused = anybody->UpdateAccessMode(v1::CLOSED);
  EXPECT_THAT(refused.message(),
              HasSubstr("without an enabled administrator key"));
  ASSERT_OK(anybody->PutUser("admin", PolicyFor("*", "*")));
  const auto key = anybody->CreateAccessKey("admin");
  ASSERT_OK(key);
  ASSERT_OK(anybody->UpdateAccessMode(v1::CLOSED));
  const auto admin = ClientOf(*key);
  EXPECT_FALSE(admin->DeleteAccessKey(key->id).ok());
  EXPECT_FALSE(admin->DeleteUser("admin").ok());
  EXPECT_FALSE(admin->PutUser("admin", kNothing).ok());
  EXPECT_OK(admin->ListUsers());
  EXPECT_OK(admin->UpdateAccessMode(v1::OPEN));
  EXPECT_OK(anybody->DeleteUser("admin"));
}

}  // namespace
}  // namespace trireme
