#include "server/streams/consuming/stream_follower.h"

#include "tests/unit/server/streams/consuming/consume_fixture.h"

namespace trireme {
namespace {

class StreamFollowerTest : public ConsumeFixture {};

TEST_F(StreamFollowerTest, TrustsItsCatalogOnlyIfEveryParentHasAPosition) {
  ASSERT_OK(node_.Split("s", kShard, "1000"));
  node_.lifecycle.RunOnce();
  node_.Settle();
  v1::ConsumeOpen open = Reader();
  (*open.mutable_positions())["shardId-000000000001"] = "#time:0";
  node_.replicas.barrier_status = absl::UnavailableError("no leader");
  EXPECT_THAT(Open(open).assigned, ::testing::IsEmpty());
  (*open.mutable_positions())[kShard] = "end";
  EXPECT_THAT(Open(open).assigned, ::testing::SizeIs(2));
}

TEST_F(StreamFollowerTest, SendsNoMoreRecordsToAClientThatIsDraining) {
  Put({"a"});
  TestCall& call = Open(Reader());
  v1::ConsumeProgress progress;
  progress.set_draining(true);
  call.Send(progress);
  Put({"b"});
  EXPECT_THAT(call.Data(), ::testing::ElementsAre("a"));
}

}  // namespace
}  // namespace trireme
