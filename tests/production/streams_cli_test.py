"""The commands that manage streams, shards, consumers, tags and policies."""

import json
import unittest

from clients import CallError
from deployment import allow
from processes import wait_for
from production import (
    KEY_ALIAS,
    SHARDS,
    ProductionTest,
    arn,
    covers,
    events,
    shard_id,
)


class StreamCommandsTest(ProductionTest):
    def manager(self, stream, *actions):
        """--wait polls DescribeStreamSummary."""
        return self.user(allow(*actions, "DescribeStreamSummary", on=arn(stream)))

    @covers("stream create", "stream list", "stream describe", "stream delete")
    @covers("stream describe-stream-summary", "stream describe-limits")
    def test_a_stream_is_created_described_and_deleted(self):
        user = self.user(
            allow("CreateStream", "DeleteStream", "DescribeStream*", on=arn("life")),
            allow("ListStreams", "DescribeLimits"),
        )
        before = user.cli("stream describe-limits")["OpenShardCount"]
        user.text("stream create", "life", "--shards", SHARDS, "--wait")
        shards = user.cli("stream describe", "life")["StreamDescription"]["Shards"]
        self.assertEqual(
            [one["ShardId"] for one in shards], [shard_id(i) for i in range(SHARDS)]
        )
        summary = user.cli("stream describe-stream-summary", "life")
        self.assertEqual(summary["StreamDescriptionSummary"]["OpenShardCount"], SHARDS)
        self.assertEqual(
            user.cli("stream describe-limits")["OpenShardCount"], before + SHARDS
        )

        def names():
            return [
                one["StreamName"] for one in user.cli("stream list")["StreamSummaries"]
            ]

        self.assertIn("life", names())
        with self.assertRaisesRegex(CallError, "AccessDeniedException"):
            user.text("stream create", "another")
        user.text("stream delete", "life", "--wait")
        self.assertNotIn("life", names())

    @covers("shard list", "shard split", "shard merge", "stream update-shard-count")
    def test_resharding_keeps_every_record(self):
        stream = self.new_stream("reshard")
        user = self.manager(
            stream, "ListShards", "SplitShard", "MergeShards", "UpdateShardCount"
        )

        def open_shards():
            return user.cli("shard list", stream, "--filter", "at-latest")["Shards"]

        lines = self.put(stream, events(500))
        user.text("shard split", stream, 0, "--wait")
        self.assertEqual(
            [one["ParentShardId"] for one in open_shards()[-2:]], [shard_id(0)] * 2
        )
        lines += self.put(stream, events(500, 500))
        user.text("shard merge", stream, 2, 3, "--wait")
        self.assertEqual(open_shards()[-1]["AdjacentParentShardId"], shard_id(3))
        user.text("stream update-shard-count", stream, "--target", 32, "--wait")
        self.assertEqual(len(open_shards()), 32)
        lines += self.put(stream, events(500, 1000))
        self.assertCountEqual(self.stored(stream), lines)

    @covers("stream increase-retention-period", "stream decrease-retention-period")
    def test_retention_changes(self):
        stream = self.new_stream("retention")
        user = self.manager(stream, "*creaseStreamRetentionPeriod")
        lines = self.put(stream, events(500))
        user.text("stream increase-retention-period", stream, "--hours", 168, "--wait")
        self.assertEqual(self.summary(stream)["retention_period_hours"], 168)
        user.text("stream decrease-retention-period", stream, "--hours", 48, "--wait")
        self.assertEqual(self.summary(stream)["retention_period_hours"], 48)
        self.assertCountEqual(self.stored(stream), lines)

    @covers("stream update-max-record-size")
    def test_a_raised_record_size_admits_larger_records(self):
        stream = self.new_stream("large")
        line = "x" * 1_500_000
        with self.assertRaises(CallError):
            self.put(stream, [line])
        user = self.manager(stream, "UpdateMaxRecordSize")
        user.text("stream update-max-record-size", stream, "--kib", 2048)
        self.settled(stream)
        self.put(stream, [line])
        self.assertTrue(self.stored(stream) == [line])

    @covers("stream start-stream-encryption", "stream stop-stream-encryption")
    def test_only_records_put_during_encryption_are_encrypted_on_disk(self):
        stream = "secret"
        self.root.text("stream create", stream, "--shards", SHARDS, "--wait")
        user = self.manager(stream, "St*StreamEncryption")
        key = ("--key-id", KEY_ALIAS, "--wait")
        user.text("stream start-stream-encryption", stream, *key)
        lines = self.put(stream, ["put while encrypted"])
        user.text("stream stop-stream-encryption", stream, *key)
        lines += self.put(stream, ["put afterwards"])
        self.assertCountEqual(self.stored(stream), lines)
        self.assertEqual(self.on_disk(lines), {"put afterwards"})

    @covers("stream enable-enhanced-monitoring", "stream disable-enhanced-monitoring")
    def test_shard_level_metrics_are_switched(self):
        stream = self.new_stream("watched")
        user = self.manager(stream, "*ableEnhancedMonitoring")

        def enabled():
            return self.settled(stream)["enhanced_monitoring"][0]["shard_level_metrics"]

        flag = "--shard-level-metrics"
        user.text("stream enable-enhanced-monitoring", stream, flag, "IncomingBytes")
        self.assertEqual(enabled(), ["IncomingBytes"])
        user.text("stream disable-enhanced-monitoring", stream, flag, "ALL")
        self.assertEqual(enabled(), [])

    @covers("account update-account-settings", "account describe-account-settings")
    @covers("stream update-stream-mode", "stream update-stream-warm-throughput")
    @covers("stream update-stream-record-distribution-strategy")
    @covers("stream list-scaling-decisions")
    def test_an_on_demand_stream_scales_to_its_warm_throughput(self):
        stream = self.new_stream("elastic")
        user = self.user(
            allow("*AccountSettings"),
            allow(
                "UpdateStream*",
                "ListScalingDecisions",
                "DescribeStreamSummary",
                on=arn(stream),
            ),
        )
        commitment = "--minimum-throughput-billing-commitment"
        user.text("account update-account-settings", commitment, "ENABLED")
        settings = user.cli("account describe-account-settings")
        self.assertEqual(
            settings["MinimumThroughputBillingCommitment"]["Status"], "ENABLED"
        )
        user.text(
            "stream update-stream-mode", stream, "--stream-mode", "ON_DEMAND", "--wait"
        )
        user.text(
            "stream update-stream-warm-throughput",
            *(stream, "--warm-throughput-mibps", 80, "--wait"),
        )
        wait_for("80 shards", lambda: self.settled(stream)["open_shard_count"] >= 80)
        decisions = user.cli("stream list-scaling-decisions", stream)[
            "ScalingDecisions"
        ]
        self.assertIn("warm", decisions[0]["Reason"])
        user.text(
            "stream update-stream-record-distribution-strategy",
            *(stream, "--record-distribution-strategy", "AUTO"),
        )
        self.settled(stream)
        self.root.text("put", stream, "--no-key", "--data", "keyless")
        self.assertEqual(self.stored(stream), ["keyless"])

    @covers("stream add-tags", "stream remove-tags", "stream list-tags")
    @covers("resource tag-resource", "resource untag-resource")
    @covers("resource list-tags-for-resource")
    def test_both_families_of_commands_see_the_same_tags(self):
        stream = self.new_stream("tagged")
        user = self.user(allow("*Tag*", on=arn(stream)))
        user.text("stream add-tags", stream, "team=billing", "a=1")
        user.text("resource tag-resource", arn(stream), "env=prod", "b=2")
        user.text("stream remove-tags", stream, "b")
        user.text("resource untag-resource", arn(stream), "a")
        tags = [{"Key": "env", "Value": "prod"}, {"Key": "team", "Value": "billing"}]
        self.assertEqual(user.cli("stream list-tags", stream)["Tags"], tags)
        self.assertEqual(
            user.cli("resource list-tags-for-resource", arn(stream))["Tags"], tags
        )

    @covers("resource put-resource-policy", "resource get-resource-policy")
    @covers("resource delete-resource-policy")
    def test_a_resource_policy_grants_access_until_it_is_deleted(self):
        stream = self.new_stream("shared")
        node = self.cluster.nodes[1]
        owner = self.user(allow("*ResourcePolicy", on=arn(stream))).through(node)
        guest = self.user(allow("ListStreams")).through(node)
        statement = allow("DescribeStreamSummary", on=arn(stream))
        statement["Principal"] = {"AWS": f"arn:aws:iam::000000000000:user/{guest.name}"}
        policy = {"Version": "2012-10-17", "Statement": [statement]}
        owner.text(
            "resource put-resource-policy", arn(stream), "--policy", json.dumps(policy)
        )
        shown = owner.cli("resource get-resource-policy", arn(stream))["Policy"]
        self.assertEqual(json.loads(shown), policy)
        self.assertIn(stream, guest.text("stream describe-stream-summary", stream))
        owner.text("resource delete-resource-policy", arn(stream))
        with self.assertRaisesRegex(CallError, "AccessDeniedException"):
            guest.text("stream describe-stream-summary", stream)

    @covers("consumer register", "consumer list", "consumer describe")
    @covers("consumer deregister")
    def test_a_consumer_is_registered_and_deregistered(self):
        stream = self.new_stream("fanned")
        user = self.user(
            allow("*StreamConsumer*", on=[arn(stream), arn(stream) + "/*"])
        )
        made = user.cli("consumer register", stream, "audit")["Consumer"]["ConsumerARN"]

        def listed():
            return [
                one["ConsumerARN"]
                for one in user.cli("consumer list", stream)["Consumers"]
            ]

        self.assertEqual(listed(), [made])
        described = user.cli("consumer describe", made)["ConsumerDescription"]
        self.assertEqual(described["StreamARN"], arn(stream))
        user.text("consumer deregister", stream, "audit")
        wait_for("the consumer's removal", lambda: not listed())


if __name__ == "__main__":
    unittest.main()
