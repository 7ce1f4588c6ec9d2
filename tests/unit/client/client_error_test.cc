#include <gtest/gtest.h>

#include "client/error.h"
#include "google/rpc/error_details.pb.h"
#include "tests/unit/client/fake_trireme.h"

namespace trireme::client {
namespace {

using testing::TypedError;

TEST(ErrorTest, DetailsOfTheTrailerAreDecoded) {
  const absl::Status status =
      FromGrpc(TypedError(grpc::StatusCode::RESOURCE_EXHAUSTED,
                          "ProvisionedThroughputExceededException",
                          "Slow down.", absl::Milliseconds(250)),
               "PutRecord");
  EXPECT_TRUE(absl::IsResourceExhausted(status));
  EXPECT_EQ(status.message(), "Slow down.");
  EXPECT_EQ(Reason(status), "ProvisionedThroughputExceededException");
  EXPECT_EQ(FailedCall(status), "PutRecord");
  EXPECT_EQ(RetryDelay(status), absl::Milliseconds(250));
}

TEST(ErrorTest, TheCallKeepsItsIdWhenItsOutcomeIsUnknown) {
  google::rpc::RequestInfo request;
  request.set_request_id("id-1");
  google::rpc::Status details;
  (void)details.add_details()->PackFrom(request);
  const absl::Status status =
      FromGrpc(grpc::Status(grpc::StatusCode::INTERNAL, "x",
                            details.SerializeAsString()),
               "C");
  EXPECT_EQ(RequestId(status), "id-1");
  EXPECT_EQ(RequestId(AsOutcomeUnknown(status)), "id-1");
  EXPECT_EQ(RequestId(absl::InternalError("of no call")), "");
}

TEST(ErrorTest, ABrokenConnectionDoesNotReadAsADeletedStream) {
  const grpc::Status broken(grpc::StatusCode::UNAVAILABLE,
                            "Stream removed (Socket closed)");
  EXPECT_EQ(FromGrpc(broken, "C").message(),
            "the call was cut off (Socket closed)");
}

TEST(ErrorTest, BrokenDetailsAreNoReason) {
  const absl::Status status = FromGrpc(
      grpc::Status(grpc::StatusCode::NOT_FOUND, "x", "\xff\xff garbage"), "C");
  EXPECT_EQ(Reason(status), "");
  EXPECT_EQ(RetryDelay(status), std::nullopt);
}

TEST(ErrorTest, OnlyATypedUnavailableIsKnownNotToBeDone) {
  const auto classify = [](const grpc::Status& status) {
    return Classify(FromGrpc(status, "C"));
  };
  using grpc::StatusCode;
  EXPECT_EQ(classify(TypedError(StatusCode::UNAVAILABLE, "NoLeader", "")),
            Failure::kNotDone);
  EXPECT_EQ(classify(grpc::Status(StatusCode::UNAVAILABLE, "Socket closed")),
            Failure::kUnknown);
  EXPECT_EQ(classify(grpc::Status(StatusCode::DEADLINE_EXCEEDED, "")),
            Failure::kUnknown);
  EXPECT_EQ(classify(TypedError(StatusCode::NOT_FOUND,
                                "ResourceNotFoundException", "")),
            Failure::kRefused);
  // A message over gRPC's own limit will be so again.
  EXPECT_EQ(classify(grpc::Status(StatusCode::RESOURCE_EXHAUSTED,
                                  "Received message larger than max (9 vs. "
                                  "8)")),
            Failure::kRefused);
  // A server short of memory breaks calls off, at whatever point.
  EXPECT_EQ(classify(grpc::Status(StatusCode::RESOURCE_EXHAUSTED,
                                  "Received RST_STREAM with error code 11")),
            Failure::kUnknown);
}

}  // namespace
}  // namespace trireme::client
