"""The RPCs of the service Streams."""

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


def streams(*methods):
    return covers(*(f"Streams/{method}" for method in methods))


class StreamsServiceTest(ProductionTest):
    def caller(self, stream, *statements):
        """Calls methods about `stream`, and waits until each has taken effect."""
        user = self.user(*statements)

        def call(method, **request):
            response = user.rpc(f"Streams/{method}", stream_name=stream, **request)
            self.settled(stream)
            return response

        return call

    @streams("CreateStream", "DescribeStream", "DescribeStreamSummary", "DeleteStream")
    @streams("ListStreams", "ListShards", "DescribeLimits")
    def test_a_stream_is_created_listed_by_pages_and_deleted(self):
        user = self.user(
            allow("*Stream", "DescribeStreamSummary", "ListShards", on=arn("life")),
            allow("ListStreams", "DescribeLimits"),
        )
        self.new_stream("neighbour")
        before = int(user.rpc("Streams/DescribeLimits")["open_shard_count"])
        user.rpc("Streams/CreateStream", stream_name="life", shard_count=SHARDS)
        self.settled("life")
        limits = user.rpc("Streams/DescribeLimits")
        self.assertEqual(int(limits["open_shard_count"]), before + SHARDS)
        summary = user.rpc("Streams/DescribeStreamSummary", stream_arn=arn("life"))
        self.assertEqual(
            summary["stream_description_summary"]["open_shard_count"], SHARDS
        )
        shards = user.rpc("Streams/DescribeStream", stream_name="life")
        shards = shards["stream_description"]["shards"]
        first = user.rpc("Streams/ListShards", stream_name="life", max_results=40)
        rest = user.rpc("Streams/ListShards", next_token=first["next_token"])
        self.assertEqual(len(shards), SHARDS)
        self.assertEqual(first["shards"] + rest["shards"], shards)

        def names():
            page = user.rpc("Streams/ListStreams", limit=1)
            more = page["next_token"] and user.rpc(
                "Streams/ListStreams", next_token=page["next_token"]
            )
            return page["stream_names"] + (more["stream_names"] if more else [])

        self.assertLessEqual({"life", "neighbour"}, set(names()))
        with self.assertRaisesRegex(CallError, "^PERMISSION_DENIED"):
            user.rpc("Streams/DeleteStream", stream_name="neighbour")
        user.rpc("Streams/DeleteStream", stream_name="life")
        wait_for("the stream's removal", lambda: "life" not in names())

    @streams("SplitShard", "MergeShards", "UpdateShardCount")
    def test_resharding_keeps_every_record(self):
        stream = self.new_stream("reshard")
        call = self.caller(
            stream,
            allow("SplitShard", "MergeShards", "UpdateShardCount", on=arn(stream)),
        )
        lines = self.put(stream, events(500))
        call("SplitShard", shard_to_split=shard_id(0), new_starting_hash_key="1000")
        self.assertEqual(
            self.shards(stream)[-1]["hash_key_range"]["starting_hash_key"], "1000"
        )
        call(
            "MergeShards",
            shard_to_merge=shard_id(2),
            adjacent_shard_to_merge=shard_id(3),
        )
        self.assertEqual(
            self.shards(stream)[-1]["adjacent_parent_shard_id"], shard_id(3)
        )
        call("UpdateShardCount", target_shard_count=96, scaling_type="UNIFORM_SCALING")
        self.assertEqual(self.summary(stream)["open_shard_count"], 96)
        lines += self.put(stream, events(500, 500))
        self.assertCountEqual(self.stored(stream), lines)

    @streams("IncreaseStreamRetentionPeriod", "DecreaseStreamRetentionPeriod")
    @streams("EnableEnhancedMonitoring", "DisableEnhancedMonitoring")
    @streams("StartStreamEncryption", "StopStreamEncryption", "UpdateMaxRecordSize")
    def test_each_setting_shows_in_the_summary(self):
        stream = self.new_stream("settings")
        key = {"encryption_type": "KMS", "key_id": KEY_ALIAS}
        metrics = {"shard_level_metrics": ["IncomingBytes"]}
        no_metrics = {"shard_level_metrics": []}
        changes = {
            "IncreaseStreamRetentionPeriod": [{"retention_period_hours": 168}] * 2,
            "DecreaseStreamRetentionPeriod": [{"retention_period_hours": 48}] * 2,
            "UpdateMaxRecordSize": [{"max_record_size_in_kib": 2048}] * 2,
            "EnableEnhancedMonitoring": [metrics, {"enhanced_monitoring": [metrics]}],
            "DisableEnhancedMonitoring": [
                metrics,
                {"enhanced_monitoring": [no_metrics]},
            ],
            "StopStreamEncryption": [key, {"encryption_type": "NONE"}],
            "StartStreamEncryption": [key, key],
        }
        call = self.caller(stream, allow(*changes, on=arn(stream)))
        for method, (request, expected) in changes.items():
            call(method, **request)
            summary = self.summary(stream)
            self.assertEqual({field: summary[field] for field in expected}, expected)

    @streams("UpdateAccountSettings", "DescribeAccountSettings", "UpdateStreamMode")
    @streams("UpdateStreamWarmThroughput", "UpdateStreamRecordDistributionStrategy")
    @streams("ListScalingDecisions")
    def test_an_on_demand_stream_scales_to_its_warm_throughput(self):
        stream = self.new_stream("elastic")
        owner = self.user(allow("*AccountSettings"))
        commitment = "minimum_throughput_billing_commitment"
        owner.rpc(
            "Streams/UpdateAccountSettings", **{commitment: {"status": "ENABLED"}}
        )
        settings = owner.rpc("Streams/DescribeAccountSettings")
        self.assertEqual(settings[commitment]["status"], "ENABLED")
        call = self.caller(
            stream, allow("UpdateStream*", "ListScalingDecisions", on=arn(stream))
        )
        call("UpdateStreamMode", stream_mode_details={"stream_mode": "ON_DEMAND"})
        call("UpdateStreamWarmThroughput", warm_throughput_mibps=80)
        wait_for("80 shards", lambda: self.settled(stream)["open_shard_count"] >= 80)
        self.assertIn(
            "warm", call("ListScalingDecisions")["scaling_decisions"][0]["reason"]
        )
        call(
            "UpdateStreamRecordDistributionStrategy",
            record_distribution_strategy="AUTO",
        )
        self.assertEqual(self.summary(stream)["record_distribution_strategy"], "AUTO")

    @streams("AddTagsToStream", "RemoveTagsFromStream", "ListTagsForStream")
    @streams("TagResource", "UntagResource", "ListTagsForResource")
    def test_both_families_of_methods_see_the_same_tags(self):
        stream = self.new_stream("tagged")
        user = self.user(allow("*Tag*", on=arn(stream)))
        by_name, by_arn = {"stream_name": stream}, {"resource_arn": arn(stream)}
        user.rpc(
            "Streams/AddTagsToStream", tags={"team": "billing", "a": "1"}, **by_name
        )
        user.rpc("Streams/TagResource", tags={"env": "prod", "b": "2"}, **by_arn)
        user.rpc("Streams/RemoveTagsFromStream", tag_keys=["b"], **by_name)
        user.rpc("Streams/UntagResource", tag_keys=["a"], **by_arn)
        tags = [{"key": "env", "value": "prod"}, {"key": "team", "value": "billing"}]
        self.assertEqual(user.rpc("Streams/ListTagsForStream", **by_name)["tags"], tags)
        self.assertEqual(
            user.rpc("Streams/ListTagsForResource", **by_arn)["tags"], tags
        )

    @streams("PutResourcePolicy", "GetResourcePolicy", "DeleteResourcePolicy")
    def test_a_resource_policy_denies_access_until_it_is_deleted(self):
        stream = self.new_stream("guarded")
        user = self.user(allow("*ResourcePolicy", "ListShards", on=arn(stream)))
        user = user.through(self.cluster.nodes[2])
        statement = {
            **allow("ListShards", on=arn(stream)),
            "Effect": "Deny",
            "Principal": "*",
        }
        policy = {"Version": "2012-10-17", "Statement": [statement]}
        resource = {"resource_arn": arn(stream)}
        user.rpc("Streams/PutResourcePolicy", policy=json.dumps(policy), **resource)
        shown = user.rpc("Streams/GetResourcePolicy", **resource)["policy"]
        self.assertEqual(json.loads(shown), policy)
        with self.assertRaisesRegex(CallError, "^PERMISSION_DENIED.*explicit deny"):
            user.rpc("Streams/ListShards", stream_name=stream)
        user.rpc("Streams/DeleteResourcePolicy", **resource)
        self.assertEqual(
            len(user.rpc("Streams/ListShards", stream_name=stream)["shards"]), SHARDS
        )

    @streams("RegisterStreamConsumer", "DescribeStreamConsumer")
    @streams("ListStreamConsumers", "DeregisterStreamConsumer")
    def test_consumers_are_registered_listed_by_pages_and_deregistered(self):
        stream = self.new_stream("fanned")
        call = self.caller(
            stream, allow("*StreamConsumer*", on=[arn(stream), arn(stream) + "/*"])
        )
        arns = [
            call("RegisterStreamConsumer", consumer_name=name)["consumer"][
                "consumer_arn"
            ]
            for name in ("audit", "billing")
        ]
        described = call("DescribeStreamConsumer", consumer_name="billing")
        self.assertEqual(described["consumer_description"]["consumer_arn"], arns[1])
        first = call("ListStreamConsumers", max_results=1)
        rest = call("ListStreamConsumers", next_token=first["next_token"])
        self.assertEqual(
            [one["consumer_arn"] for one in first["consumers"] + rest["consumers"]],
            arns,
        )
        call("DeregisterStreamConsumer", consumer_name="audit")
        wait_for(
            "one consumer", lambda: len(call("ListStreamConsumers")["consumers"]) == 1
        )


if __name__ == "__main__":
    unittest.main()
