#include "server/base/config/allowed_hosts.h"

#include "gtest/gtest.h"

namespace trireme {
namespace {

AllowedHosts ExampleHosts() {
  return {{"Listed.test", "*.team.test"}, {"own.test"}};
}

TEST(AllowedHostsTest, LocalAndConfiguredNamesAreServed) {
  for (const char* host :
       {"", "localhost", "LOCALHOST.:7480", "app.localhost:1", "zone-a:4567",
        "10.1.2.3", "10.1.2.3:80", "[::1]", "[fd00::1]:7420",
        "host.docker.internal:4567", "listed.test.:443", "a.b.team.test",
        "own.test:7420", "10.0.0.1:7420,10.0.0.2:7420", "10.0.0.1%3A7420"})
    EXPECT_TRUE(ExampleHosts().AllowsHost(host)) << host;
}

TEST(AllowedHostsTest, OtherNamesAreNot) {
  for (const char* host :
       {"other.test", "other.test.:7480", "localhost.other.test",
        "127.0.0.1.other.test", "other.testlocalhost", "a.listed.test",
        "team.test", "xteam.test", "own.test.other.test", "[other.test]",
        "a,other.test", "10.0.0.1,other.test", "other.test:80:80"})
    EXPECT_FALSE(ExampleHosts().AllowsHost(host)) << host;
}

TEST(AllowedHostsTest, APageMustBeOnLoopbackListedOrFromThePortItself) {
  const AllowedHosts hosts = ExampleHosts();
  for (const char* origin :
       {"", "http://10.1.2.3:7480", "http://localhost:3000", "https://[::1]",
        "https://listed.test"})
    EXPECT_TRUE(hosts.AllowsOrigin(origin, "10.1.2.3:7480")) << origin;
  for (const char* origin :
       {"null", "file://", "http://other.test", "http://192.0.2.1",
        "http://10.1.2.3:80", "http://intranet", "http://127.other.test"})
    EXPECT_FALSE(hosts.AllowsOrigin(origin, "10.1.2.3:7480")) << origin;
}

}  // namespace
}  // namespace trireme
