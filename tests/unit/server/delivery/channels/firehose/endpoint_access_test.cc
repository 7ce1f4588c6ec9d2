#include "server/delivery/channels/firehose/endpoint_access.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// The CA of the entry that allows the URL, or the error.
std::string EntryFor(const std::string& url) {
  ChannelPlaces places;
  places.endpoints = {{"https://logs.example/in/team", "team"},
                      {"https://logs.example/in", "in"},
                      {"http://other.example:81/", "other"}};
  const absl::StatusOr<AllowedEndpoint> found =
      FindAllowedEndpoint(places, url);
  if (found.ok()) return found->authorities;
  EXPECT_EQ(ReasonOf(found.status()), ErrorReason::kInvalidArgument);
  return std::string(found.status().message());
}

MasterKeys MasterKeyOf(char byte) {
  return MasterKeys::Parse(absl::Base64Escape(std::string(32, byte)), "test")
      .value();
}

TEST(EndpointAccessTest, TheLongestEntryAboveTheUrlApplies) {
  EXPECT_EQ(EntryFor("https://logs.example/in"), "in");
  EXPECT_EQ(EntryFor("https://logs.example/in?next=../%2f"), "in");
  EXPECT_EQ(EntryFor("https://logs.example/in/teams"), "in");
  EXPECT_EQ(EntryFor("https://logs.example/in/team/a"), "team");
  EXPECT_EQ(EntryFor("http://other.example:81"), "other");
}

TEST(EndpointAccessTest, ASimilarUrlIsNotAllowed) {
  for (const char* const url :
       {"https://logs.example/", "https://logs.example/inbox",
        "http://logs.example/in", "https://logs.example:444/in",
        "https://logs.example.test/in", "http://other.example:811/",
        "http://other.example/"}) {
    EXPECT_THAT(EntryFor(url), testing::HasSubstr("is not allowed")) << url;
  }
  EXPECT_THAT(EntryFor("https://logs.example/?token=hush"),
              testing::Not(testing::HasSubstr("hush")));
}

TEST(EndpointAccessTest, AUrlThatCouldLeadElsewhereIsInvalid) {
  for (const char* const path :
       {"/../a", "/..", "/..;/a", "/%2E%2e/a", "/.%2e/a", "/a%2f..", "/a\\..",
        "/%252e%252e/", "/a b", "/a\r\nb"}) {
    EXPECT_THAT(EntryFor(std::string("https://logs.example/in") + path),
                testing::HasSubstr("is invalid"))
        << path;
  }
  for (const char* const url :
       {"", "file:///in", "http://other.example:81@logs.example/"}) {
    EXPECT_THAT(EntryFor(url), testing::HasSubstr("is invalid")) << url;
  }
}

TEST(EndpointAccessTest, AWrappedKeyOpensOnlyForItsDeliveryStreamAndServer) {
  const MasterKeys keys = MasterKeyOf('a');
  v1::FirehoseEndpoint endpoint;
  endpoint.set_url("https://logs.example/in");
  SetAccessKey("the secret", keys, "clicks", &endpoint);
  EXPECT_THAT(endpoint.SerializeAsString(),
              testing::Not(testing::HasSubstr("the secret")));
  endpoint.set_url("https://logs.example/other");
  EXPECT_EQ(AccessKeyOf(endpoint, keys, "clicks").value(), "the secret");
  EXPECT_EQ(
      ReasonOf(AccessKeyOf(endpoint, MasterKeyOf('b'), "clicks").status()),
      ErrorReason::kKmsNotFound);
  EXPECT_FALSE(AccessKeyOf(endpoint, keys, "views").ok());
  endpoint.set_url("https://logs.example:444/in");
  EXPECT_FALSE(AccessKeyOf(endpoint, keys, "clicks").ok());
}

TEST(EndpointAccessTest, AKeyNeedsNoMasterKeyAndCanBeRemoved) {
  v1::FirehoseEndpoint endpoint;
  endpoint.set_url("https://logs.example/in");
  SetAccessKey("plain", MasterKeys(), "clicks", &endpoint);
  EXPECT_EQ(AccessKeyOf(endpoint, MasterKeyOf('a'), "clicks").value(), "plain");
  SetAccessKey("", MasterKeyOf('a'), "clicks", &endpoint);
  EXPECT_EQ(AccessKeyOf(endpoint, MasterKeys(), "clicks").value(), "");
}

}  // namespace
}  // namespace trireme
