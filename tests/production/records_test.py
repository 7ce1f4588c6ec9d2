"""Producing and consuming, with the documented roles."""

import pathlib
import unittest

from clients import CallError
from deployment import allow
from processes import wait_for
from production import (
    SHARDS,
    ProductionTest,
    arn,
    covers,
    decoded,
    encoded,
    events,
    group_arn,
    shard_id,
)


class RecordsTest(ProductionTest):
    def roles(self, stream):
        return self.user(roles=[f"produce:{stream}"]), self.user(
            roles=[f"consume:{stream}"]
        )

    @covers("put", "get", "tail")
    def test_what_is_put_is_read_and_pushed(self):
        stream = self.new_stream("orders")
        producer, consumer = self.roles(stream)
        lines = self.put(stream, events(2000), producer)
        producer.text("put", stream, "--key", "k", "--data", "single")
        packed = events(500, 2000)
        producer.text(
            "put",
            stream,
            "--lines",
            "-",
            "--aggregate",
            stdin="\n".join(packed),
        )
        lines += ["single", *packed]
        self.root.text("consumer register", stream, "audit")
        everything = ("--from", "trim-horizon", "--limit", len(lines), "--deaggregate")
        for command, *options in (["get"], ["tail"], ["tail", "--consumer", "audit"]):
            records = consumer.lines(command, stream, *everything, *options)
            self.assertCountEqual([decoded(one["Data"]) for one in records], lines)
            self.assertEqual(len({one["ShardId"] for one in records}), SHARDS)
        self.assertEqual(self.on_disk(lines[:1]), set())
        with self.assertRaisesRegex(CallError, "AccessDeniedException"):
            producer.text("get", stream)

    @covers("Records/PutRecord", "Records/PutRecords", "Records/PutRecordsStream")
    @covers(
        "Records/GetShardIterator", "Records/GetRecords", "Records/SubscribeToShard"
    )
    def test_each_kind_of_put_reaches_pollers_and_subscribers_in_order(self):
        stream = self.new_stream("calls")
        producer, consumer = self.roles(stream)
        shard = {"stream_name": stream, "shard_id": shard_id(0)}

        def entry(text):
            return {
                "partition_key": "k",
                "explicit_hash_key": "0",
                "data": encoded(text),
            }

        with consumer.stream(
            "Records/SubscribeToShard",
            starting_position={"type": "TRIM_HORIZON"},
            **shard,
        ) as subscription:
            subscription.end_requests()
            results = [
                producer.rpc("Records/PutRecord", stream_name=stream, **entry("a"))
            ]
            results += producer.rpc(
                "Records/PutRecords",
                stream_name=stream,
                records=[entry("b"), entry("c")],
            )["records"]
            with producer.stream(
                "Records/PutRecordsStream", stream_name=stream, records=[entry("d")]
            ) as puts:
                puts.send(stream_name=stream, records=[entry("e")])
                puts.end_requests()
                results += [one for response in puts for one in response["records"]]
            pushed = []
            while len(pushed) < len(results):
                pushed += next(subscription)["records"]
        self.assertEqual(
            [(one["sequence_number"], decoded(one["data"])) for one in pushed],
            [
                (one["sequence_number"], text)
                for one, text in zip(results, "abcde", strict=True)
            ],
        )
        iterator = consumer.rpc(
            "Records/GetShardIterator", shard_iterator_type="TRIM_HORIZON", **shard
        )
        self.assertEqual(
            consumer.rpc("Records/GetRecords", **iterator)["records"], pushed
        )

    def test_records_by_plain_https_are_stored(self):
        stream = self.new_stream("logs")
        producer, _ = self.roles(stream)
        lines = events(500)
        status, body = producer.https(
            self.cluster.nodes[1].kinesis_address,
            "POST",
            f"/streams/{stream}/records",
            "\n".join(lines).encode(),
            {"Content-Type": "application/x-ndjson"},
        )
        self.assertEqual(status, 200, body)
        self.assertCountEqual(self.stored(stream), lines)

    @covers("consume", "group list", "group describe", "group reset", "group delete")
    def test_a_consumer_group_processes_everything_and_again_after_a_reset(self):
        stream = self.new_stream("billed")
        _, worker = self.roles(stream)
        operator = self.user(
            allow(
                "trireme:ResetConsumerGroup",
                "trireme:DeleteConsumerGroup",
                on=group_arn(stream, "billing"),
            )
        )
        lines = self.put(stream, events(500))
        self.assertCountEqual(
            self.consume(worker, stream, "billing", len(lines)), lines
        )
        leases = worker.cli("group describe", stream, "billing")
        leases = leases["ConsumerGroupDescription"]["Leases"]
        self.assertEqual([one["MillisBehind"] for one in leases], [0] * SHARDS)
        operator.text("group reset", stream, "billing", "--from", "trim-horizon")
        self.assertCountEqual(
            self.consume(worker, stream, "billing", len(lines)), lines
        )
        groups = worker.cli("group list", stream)["ConsumerGroups"]
        self.assertEqual([one["GroupName"] for one in groups], ["billing"])
        operator.text("group delete", stream, "billing")
        self.assertEqual(worker.cli("group list", stream)["ConsumerGroups"], [])

    @covers(
        *(
            f"ConsumerGroups/{method}"
            for method in (
                *("JoinConsumerGroup", "Heartbeat", "Checkpoint", "ReleaseLeases"),
                *("LeaveConsumerGroup", "AssignLeases", "ListConsumerGroups"),
                *("DescribeConsumerGroup", "ResetConsumerGroup", "DeleteConsumerGroup"),
            )
        )
    )
    def test_a_lease_is_handed_over_with_its_checkpoint(self):
        stream = self.new_stream("leased")
        _, worker = self.roles(stream)
        actions = ("AssignLeases", "ResetConsumerGroup", "DeleteConsumerGroup")
        operator = self.user(
            allow(*(f"trireme:{one}" for one in actions), on=group_arn(stream, "*"))
        )
        group = {"stream_name": stream, "group_name": "billing"}
        put = self.root.cli("put", stream, "--key", "k", "--hash-key", 0, "--data", "x")

        def call(method, user=worker, **request):
            return user.rpc(f"ConsumerGroups/{method}", **request)

        def join(name):
            settings = {"lease_duration_ms": 120_000, "hand_off_timeout_ms": 120_000}
            return call(
                "JoinConsumerGroup", worker_id=name, settings=settings, **group
            )["worker"]

        def first_lease(handle):
            leases = call("Heartbeat", worker=handle)["leases"]
            return next((one for one in leases if one["shard_id"] == shard_id(0)), None)

        first = join("first")
        lease = wait_for("a lease", lambda: first_lease(first))
        held = {"shard_id": shard_id(0), "lease_counter": lease["lease_counter"]}
        position = {"kind": "SEQUENCE_NUMBER", "sequence_number": put["SequenceNumber"]}
        done = [{"error_code": "", "error_message": ""}]
        checkpoints = [{**held, "checkpoint": position}]
        self.assertEqual(
            call("Checkpoint", worker=first, checkpoints=checkpoints)["results"], done
        )
        second = join("second")
        assignments = [{"shard_id": shard_id(0), "worker_id": "second"}]
        call("AssignLeases", operator, assignments=assignments, **group)
        self.assertTrue(first_lease(first)["hand_off"])
        self.assertEqual(
            call("ReleaseLeases", worker=first, leases=[held])["results"], done
        )
        taken = first_lease(second)["details"]["checkpoint"]
        self.assertEqual(taken["sequence_number"], put["SequenceNumber"])
        for handle in (first, second):
            call("LeaveConsumerGroup", worker=handle)
        (listed,) = call("ListConsumerGroups", stream_name=stream)["groups"]
        self.assertEqual(
            (listed["worker_count"], listed["free_lease_count"]), (0, SHARDS)
        )
        call(
            "ResetConsumerGroup",
            operator,
            starting_position={"type": "LATEST"},
            **group,
        )
        page = call("DescribeConsumerGroup", max_results=40, **group)
        rest = call("DescribeConsumerGroup", next_token=page["next_token"], **group)
        self.assertEqual(
            [one["checkpoint"]["kind"] for one in page["leases"] + rest["leases"]],
            ["SEQUENCE_NUMBER"] * SHARDS,
        )
        call("DeleteConsumerGroup", operator, **group)
        self.assertEqual(call("ListConsumerGroups", stream_name=stream)["groups"], [])

    @covers("bench")
    def test_the_benchmark_reads_back_every_record_and_leaves_no_stream(self):
        actions = ("CreateStream", "DeleteStream", "DescribeStreamSummary")
        actions += ("ListShards", "PutRecord", "PutRecords", "SubscribeToShard")
        user = self.user(
            allow(*actions, on=arn("bench-*")),
            allow("trireme:GetClusterStatus"),
        )
        for mode in ("batched", "single"):
            load = "--mode", mode, "--in-flight", 200, "--duration", "1s"
            result = user.cli("bench", "--shards", SHARDS, *load)
            acknowledged = result["Acknowledged"]
            self.assertGreater(acknowledged["TotalRecords"], 0)
            self.assertGreaterEqual(
                result["Received"]["TotalRecords"], acknowledged["TotalRecords"]
            )
            self.assertEqual(
                sum(one["Records"] for one in acknowledged["Latency"]["Histogram"]),
                acknowledged["MeasuredRecords"],
            )
        wait_for(
            "the temporary streams to be gone",
            lambda: "bench-" not in str(self.root.aws("kinesis:ListStreams")),
        )

    @covers("demo")
    def test_the_demo_checks_every_line(self):
        user = self.user(
            allow("*", on=arn("demo-*")), allow("trireme:GetClusterStatus")
        )
        files = pathlib.Path(__file__).parent / "*.py"
        result = user.cli(
            "demo", "--shards", SHARDS, "--paced", "200ms", "--input", files
        )
        self.assertGreater(result["BulkRecords"], 1000)
        for check in ("Pushed", "Reread"):
            self.assertEqual(result[check]["Right"], result[check]["Expected"])


if __name__ == "__main__":
    unittest.main()
