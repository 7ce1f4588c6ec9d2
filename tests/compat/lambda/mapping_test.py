"""The settings of an event source mapping that shape batches and windows."""

import base64
import collections
import json
import os
import time
import unittest

from function_case import json_lines, on_failure, python_runtime, text_of
from production import KEY_ALIAS, arn, events, shard_id
from remote_case import REPORTS, RemoteTest, report
from runtime_checks import seconds

EVENT_BYTES_MAX = 6 * 2**20
AGGREGATE_MAGIC = b"\xf3\x89\x9a\xc2"


class BatchTest(RemoteTest):
    def test_a_whole_mapping_is_accepted_and_names_the_function(self):
        function = "arn:aws:lambda:us-east-1:000000000000:function:invoices"
        self.put_records(*"abc")
        mapping = {
            "FunctionName": function,
            "EventSourceArn": arn(self.stream),
            "Enabled": True,
            "StartingPosition": "TRIM_HORIZON",
            "BatchSize": 2,
            "MaximumBatchingWindowInSeconds": 0,
            "ParallelizationFactor": 1,
            "BisectBatchOnFunctionError": False,
            "MaximumRetryAttempts": -1,
            "MaximumRecordAgeInSeconds": -1,
            "TumblingWindowInSeconds": 0,
            "FunctionResponseTypes": [],
            "DestinationConfig": {"OnFailure": {}},
            "FilterCriteria": {"Filters": []},
        }
        self.start(mapping, "--memory-size", 512)
        call = self.expect("ab")
        self.assertEqual(list(call.event), ["Records"])
        self.assertEqual(call.context["functionName"], "invoices")
        self.assertEqual(call.context["functionArn"], function)
        self.assertEqual(call.context["memory"], "512")
        call.respond()
        self.expect("c").respond()
        self.expect_no_more()

    def test_a_bad_mapping_is_rejected_by_name_before_the_group_exists(self):
        user = self.user(roles=self.roles)
        queue = "arn:aws:sqs:us-east-1:000000000000:failures"
        for mapping, named in (
            ({"KMSKeyArn": "key"}, "KMSKeyArn"),
            ({"ScalingConfig": {"MaximumConcurrency": 2}}, "ScalingConfig"),
            ({"BatchSize": 10001}, "BatchSize"),
            ({"ParallelizationFactor": 11}, "ParallelizationFactor"),
            ({"MaximumRecordAgeInSeconds": 59}, "MaximumRecordAgeInSeconds"),
            ({"StartingPosition": "AT_TIMESTAMP"}, "StartingPositionTimestamp"),
            ({"EventSourceArn": arn("another")}, "EventSourceArn"),
            ({"DestinationConfig": {"OnSuccess": {"Destination": queue}}}, "OnSuccess"),
            ({"DestinationConfig": {"OnFailure": {"Destination": queue}}}, "SQS"),
        ):
            with self.subTest(mapping):
                worker = self.start(mapping, user=user)
                self.assertEqual(worker.process.wait(60), 2)
                self.assertIn(named, worker.output())
        self.assertEqual(self.start({"Enabled": False}).process.wait(60), 0)
        self.assertEqual(self.root.cli("group list", self.stream)["ConsumerGroups"], [])

    def test_latest_skips_old_records_but_none_that_a_killed_worker_had_seen(self):
        self.put_records("old")
        mapping = {"StartingPosition": "LATEST", "BatchSize": 1}
        flags = ("--worker-id", "only")
        self.start(mapping, *flags)
        numbers = []

        def call_for_a_new_record():
            numbers.extend(self.put_records("new"))
            return self.maybe_call()

        (first,) = self.worker.wait_for("an invocation", call_for_a_new_record).records
        self.assertIn(first["sequenceNumber"], numbers)
        self.worker.kill()
        self.put_records("after the crash")
        self.start(mapping, *flags)
        self.assertEqual(self.call().records, [first])

    def test_at_timestamp_starts_with_the_first_record_of_that_time(self):
        for text in "abc":
            self.put_records(text)
        stored = self.root.lines("get", self.stream, "--shard", 0)
        first, second, _ = (seconds(r["ApproximateArrivalTimestamp"]) for r in stored)
        self.assertLess(first, second)
        self.start(
            {
                "StartingPosition": "AT_TIMESTAMP",
                "StartingPositionTimestamp": (first + second) / 2,
            }
        )
        self.expect("bc").respond()
        self.expect_no_more()

    def test_a_batching_window_waits_for_a_full_batch_or_for_its_end(self):
        self.start({"BatchSize": 3, "MaximumBatchingWindowInSeconds": 300})
        self.worker.wait_for_metric("shards", 64)
        for text in "abcdefg":
            self.put_records(text)
        self.expect("abc").respond()
        self.expect("def").respond()
        self.worker.wait_for_metric("records_total", 6)
        self.worker.stop()

        self.start({"BatchSize": 3, "MaximumBatchingWindowInSeconds": 1})
        self.expect("g").respond()

    def test_parallel_batches_of_one_shard_never_share_a_key(self):
        texts = [f"{key} {number}" for number in range(10) for key in range(30)]
        self.put_records(*texts, key=lambda text: text.split()[0])
        self.start({"ParallelizationFactor": 3, "BatchSize": 20})
        calls = [self.call() for _ in range(3)]
        handled = collections.defaultdict(list)
        while sum(map(len, handled.values())) < len(texts):
            if call := self.maybe_call() if calls else self.call():
                calls.append(call)
            self.assertLessEqual(len(calls), 3)
            keys = [{one["partitionKey"] for one in call.records} for call in calls]
            self.assertEqual(sum(map(len, keys)), len(set().union(*keys)))
            call = calls.pop()  # The oldest invocations stay in flight.
            for key, number in map(str.split, call.texts):
                handled[key].append(int(number))
            call.respond()
        self.assertEqual(handled, {str(key): list(range(10)) for key in range(30)})

    def test_filtered_records_are_checkpointed_without_an_invocation(self):
        wanted = ['{"type": "order", "total": 150}', "from the boss"]
        self.put_records(
            '{"type": "order", "total": 5}', wanted[0], '{"type": "offer"}', "not JSON"
        )
        self.put_records(wanted[1], key="boss")
        self.put(self.stream, events(500))
        patterns = (
            {"data": {"type": ["order"], "total": [{"numeric": [">", 100]}]}},
            {"partitionKey": ["boss"]},
        )
        filters = [{"Pattern": json.dumps(pattern)} for pattern in patterns]
        self.start({"FilterCriteria": {"Filters": filters}})
        self.expect(wanted).respond()
        self.wait_until_checkpointed()
        self.worker.wait_for_metric("filtered_records_total", 503)
        self.assertEqual(self.worker.stop()["Invocations"], 1)

    def test_an_event_stays_within_six_megabytes(self):
        # Their keys and data have 4 MB, and their event would have about 10.
        texts = [f"{number:400}" for number in range(10000)]
        for first in range(0, len(texts), 500):
            self.put_records(*texts[first : first + 500])
        self.start({"BatchSize": 10000, "MaximumBatchingWindowInSeconds": 300})
        call = self.call()
        size = len(json.dumps(call.event, separators=(",", ":")))
        self.assertTrue(0.9 * EVENT_BYTES_MAX < size <= EVENT_BYTES_MAX, size)
        self.assertEqual(call.texts, texts[: len(call.records)])

    def test_aggregated_records_stay_whole_unless_the_worker_deaggregates(self):
        texts = [f"order {number}" for number in range(20)]
        options = ("--key", "ann", "--aggregate", "--lines", "-")
        self.root.text("put", self.stream, *options, stdin="\n".join(texts))
        stored = [one["Data"] for one in self.root.lines("get", self.stream)]
        self.assertIn(AGGREGATE_MAGIC, [base64.b64decode(one)[:4] for one in stored])
        self.start({}, "--worker-id", "only")
        self.assertEqual([one["data"] for one in self.call().records], stored)
        self.worker.kill()

        self.start({}, "--worker-id", "only", "--deaggregate")
        self.expect(texts).respond()
        self.expect_no_more()

    def test_compressed_records_are_decompressed(self):
        # 200 times "c", as a producer of release 0.4 compressed it.
        frame = base64.b64encode(bytes.fromhex("28b52ffd20c800000043060063")).decode()
        self.root.aws(
            "kinesis:PutRecord", StreamName=self.stream, PartitionKey="k", Data=frame
        )
        self.start({})
        self.expect(["c" * 200]).respond()

    def test_a_zstd_frame_of_the_user_stays_unless_the_worker_decompresses(self):
        # One raw block with the byte "c".
        frame = base64.b64encode(bytes.fromhex("28b52ffd200109000063")).decode()
        self.root.aws(
            "kinesis:PutRecord", StreamName=self.stream, PartitionKey="k", Data=frame
        )
        for flags in ((), ("--deaggregate",)):
            self.start({}, "--worker-id", "only", *flags)
            self.assertEqual([one["data"] for one in self.call().records], [frame])
            self.worker.kill()
        self.start({}, "--worker-id", "only", "--decompress")
        self.expect("c").respond()

    def test_a_flag_replaces_the_sqs_destination_of_a_mapping_with_tags(self):
        stream = self.failure_stream()["OnFailure"]["Destination"]
        mapping = {
            "MaximumRetryAttempts": 0,
            "DestinationConfig": on_failure("arn:aws:sqs:eu-west-1:123456789012:dlq"),
            "Tags": {"team": "billing"},
        }
        (number,) = self.put_records("a")
        self.start(mapping, "--on-failure", stream)
        self.expect("a").throw()
        (failure,) = self.failures(1)
        self.assertEqual(failure["KinesisBatchInfo"]["endSequenceNumber"], number)

    def test_trimmed_records_are_reported_to_the_failure_destination(self):
        mapping = {"DestinationConfig": self.failure_stream()}
        (read,) = self.put_records("a")
        self.start(mapping)
        self.expect("a").respond()
        self.wait_until_checkpointed()
        self.worker.stop()
        self.put_records("trimmed")
        self.root.text("stream trim", self.stream, "--before", "now")
        (kept,) = self.put_records("b")
        self.start(mapping)
        self.expect("b").respond()
        (failure,) = self.failures(1)
        self.assertEqual(failure["requestContext"]["condition"], "RecordsSkipped")
        batch = failure["KinesisBatchInfo"]
        self.assertEqual(
            [batch["afterSequenceNumber"], batch["beforeSequenceNumber"]], [read, kept]
        )

    def test_concurrent_handlers_can_use_the_same_file_name_in_tmp(self):
        log = self.cluster.directory / f"{self.stream}.log"
        self.worker = self.start_worker(
            {"FunctionName": self.stream},
            python_runtime("handlers.staging"),
            TEST_SOCKET=self.listener.getsockname(),
            INVOCATION_LOG=log,
        )
        calls = []
        for shard in range(4):
            self.root.aws(
                "kinesis:PutRecord",
                StreamName=self.stream,
                PartitionKey="k",
                ExplicitHashKey=str(shard << 126),
                Data=base64.b64encode(b"%d" % shard).decode(),
            )
            calls.append(self.call())
        for call in calls:
            call.respond()
        self.worker.wait_for_metric("records_total", 4)
        staged = [text_of(one["event"]["Records"][0]) for one in json_lines(log)]
        self.assertCountEqual(staged, "0123")
        self.assertFalse(os.path.exists(f"/tmp/staged-{self.stream}"))
        self.assertNotIn("warning", self.worker.output())


class WindowTest(RemoteTest):
    def put_into_one_window(self, *texts):
        """Puts them, and returns the start and end of their 2-second window."""
        self.put_records(*texts)
        stored = self.root.lines("get", self.stream, "--shard", 0)
        (start,) = {seconds(one["ApproximateArrivalTimestamp"]) // 2 for one in stored}
        return {
            edge: time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(2 * number))
            for edge, number in (("start", start), ("end", start + 1))
        }

    def expect_state(self, texts, state, is_final=False, is_early=False):
        call = self.expect(texts)
        self.assertEqual(
            {name: value for name, value in call.event.items() if name != "Records"},
            {
                "window": self.window,
                "state": state,
                "shardId": shard_id(0),
                "eventSourceARN": arn(self.stream),
                "isFinalInvokeForWindow": is_final,
                "isWindowTerminatedEarly": is_early,
            },
        )
        return call

    def test_a_response_needs_a_state_except_at_the_end(self):
        self.window = self.put_into_one_window(*"abc")
        self.start({"TumblingWindowInSeconds": 2, "BatchSize": 2})
        for response in (None, {}, {"seen": "ab"}):
            self.expect_state("ab", {}).respond(response)
        state = {"seen": "ab", "big": 2**63 + 1, "text": "größe ✓", "list": [0.1, None]}
        self.expect_state("ab", {}).respond({"state": state})
        self.expect_state("c", state).throw()
        self.expect_state("c", state).respond({"state": {"seen": "abc"}})
        self.expect_state("", {"seen": "abc"}, is_final=True).throw()
        self.expect_state("", {"seen": "abc"}, is_final=True).respond(None)
        self.wait_until_checkpointed()
        self.assertEqual(self.worker.stop()["Invocations"], 8)

    def test_the_state_counts_no_record_twice_after_a_partial_failure(self):
        self.window = self.put_into_one_window(*"abc")
        self.start({"TumblingWindowInSeconds": 2, **REPORTS})
        call = self.expect_state("abc", {})
        failed = report(call.records[1]["sequenceNumber"])
        call.respond({"state": {"seen": "ac"}, **failed})
        self.expect_state("a", {}).respond({"state": {"seen": "a"}})
        self.expect_state("bc", {"seen": "a"}).respond({"state": {"seen": "abc"}})
        self.expect_state("", {"seen": "abc"}, is_final=True).respond()

    def test_a_state_above_one_megabyte_ends_the_window_early(self):
        self.window = self.put_into_one_window(*"ab")
        self.start({"TumblingWindowInSeconds": 2, "BatchSize": 1})
        large = {"seen": "a" * 2**20}
        self.expect_state("a", {}).respond({"state": large})
        self.expect_state("", large, is_final=True, is_early=True).respond()
        self.expect_state("b", {}).respond({"state": {"seen": "b"}})
        self.expect_state("", {"seen": "b"}, is_final=True).respond()

    def test_the_next_worker_continues_a_window_of_an_unencrypted_stream(self):
        key = ("--key-id", KEY_ALIAS)
        self.root.text("stream stop-stream-encryption", self.stream, *key, "--wait")
        self.put_records(*"ab")
        # The window must not end during the test.
        length = max(range(600, 901), key=lambda one: one - (time.time() - 60) % one)
        mapping = {"TumblingWindowInSeconds": length, "BatchSize": 2}
        self.start(mapping)
        first = self.expect("ab")
        first.respond({"state": {"seen": "ab"}})
        self.worker.wait_for_metric("records_total", 2)
        self.worker.stop()
        self.put_records("c")
        self.start(mapping)
        event = self.expect("c").event
        self.assertEqual(event["window"], first.event["window"])
        self.assertEqual(event["state"], {"seen": "ab"})

    def test_the_next_worker_replays_a_window_of_an_encrypted_stream(self):
        self.window = self.put_into_one_window(*"ab")
        mapping = {"TumblingWindowInSeconds": 2, "BatchSize": 1}
        for _ in range(2):
            self.start(mapping, "--worker-id", "only")
            self.expect_state("a", {}).respond({"state": {"seen": "a"}})
            self.expect_state("b", {"seen": "a"}).respond({"state": {"seen": "ab"}})
            self.expect_state("", {"seen": "ab"}, is_final=True)
            self.assertGreater(self.lags()[shard_id(0)], 0)
            self.worker.kill()


if __name__ == "__main__":
    unittest.main()
