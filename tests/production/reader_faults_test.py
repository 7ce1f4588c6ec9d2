"""Queues, channels, consumer groups and registered consumers, while things die."""

import contextlib
import itertools
import json
import signal
import time
import unittest

from checked_load import count_of
from clients import CallError
from history import WORKER_PROGRAM, processed, seen
from load_case import LoadTestCase
from processes import wait_for
from production import decoded, shard_id


class OutletsTest(LoadTestCase):
    def receive(self, queue):
        """It abandons every tenth batch, as a receiver that crashes would."""
        load, asked_at = self.load, time.monotonic()
        client = load.client.through(None)
        client.calls = turn = next(self.turns)
        with contextlib.suppress(CallError):
            got = client.rpc(
                "Queues/ReceiveQueueRecords", queue=queue, wait_time_seconds=1
            )["records"]
            records = [
                seen(
                    r["sequence_number"],
                    r["partition_key"],
                    decoded(r["data"]).encode(),
                )
                for r in got
            ]
            load.add(
                "received", asked_at=asked_at, records=records, is_dead_letter=False
            )
            if not records or turn % 10 == 9:
                return
            settled = {"attempted": [record[0] for record in records], "confirmed": []}
            try:
                handles = [one["receipt_handle"] for one in got]
                if not client.rpc(
                    "Queues/AcknowledgeQueueRecords",
                    queue=queue,
                    receipt_handles=handles,
                )["failed"]:
                    settled["confirmed"] = settled["attempted"]
            finally:
                load.add("settled", **settled)
                self.settled_numbers.update(settled["attempted"])

    def read_objects(self):
        for path in set(self.objects("lake")) - self.paths:
            self.paths.add(path)
            lines = map(json.loads, path.read_text().splitlines())
            records = [
                seen(r["sequenceNumber"], r["partitionKey"], r["data"].encode())
                for r in lines
            ]
            self.load.add("delivered", records=records)
            self.delivered_numbers.update(record[0] for record in records)
        return len(self.delivered_numbers)

    def test_a_queue_and_a_channel_deliver_every_record_whichever_node_dies(self):
        load = self.new_load()
        self.turns, self.paths = itertools.count(), set()
        self.settled_numbers, self.delivered_numbers = set(), set()
        source = "--stream", self.stream, "--from", "trim-horizon"
        self.root.text(
            "queue create",
            "work",
            *source,
            "--visibility-timeout",
            3,
            "--max-receives",
            0,
        )
        self.root.text(
            "channel create",
            *("lake", *source, "--bucket", self.new_bucket("lake"), "--freshness", 1),
            *("--records", "text", "--with-metadata"),
        )
        receives = True

        def keep_receiving():
            while receives:
                self.receive("work")
                time.sleep(0.01)

        def expect(settled, delivered):
            wait_for("the queue", lambda: len(self.settled_numbers) >= settled, 120)
            wait_for("the channel", lambda: self.read_objects() >= delivered, 120)

        receivers = [self.threads.submit(keep_receiving) for _ in range(3)]
        try:
            load.start()
            expect(100, 100)
            for node in self.nodes:
                load.expect_progress(records=20)
                with self.killed(node):
                    expect(len(self.settled_numbers) + 100, self.read_objects() + 100)
            self.check()
            expect(count_of(load.stored), count_of(load.stored))
        finally:
            receives = False
        for receiver in receivers:
            receiver.result()
        checker = load.checker()
        self.assertEqual([*checker.check_queue(), *checker.check_channel()], [])


class ReadersTest(LoadTestCase):
    def start_worker(self, name, *options):
        words = (
            *("consume", self.stream, "--group", "group", "--worker-id", name),
            *("--lease-duration", "2s", "--hand-off-timeout", "5s", *options),
            *("--", "perl", "-e", WORKER_PROGRAM, self.notes),
        )
        return self.enterContext(self.root.through(*self.nodes).background(*words))

    def expect_processing(self, shards):
        """It processes records that are put from now on, in that many shards."""
        put_before = next(self.load.numbers)
        self.load.expect_progress(shards, records=20)
        wait_for(
            "the workers",
            lambda: (
                shards
                <= len(
                    {
                        shard
                        for _, shard, record in processed(self.notes)
                        if int(record[1]) > put_before
                    }
                )
            ),
        )

    def scale(self, count):
        def is_scaled():
            if self.settled(self.stream)["open_shard_count"] == count:
                return True
            self.root.attempt(
                "stream update-shard-count", self.stream, "--shards", count
            )

        self.load.hurry()
        wait_for(f"{count} shards", is_scaled)

    def test_a_group_skips_nothing_whatever_dies_while_shards_change(self):
        load = self.start_load(shards=4)
        self.notes = self.cluster.directory / "processed"
        paused, killed = self.start_worker("a"), self.start_worker("b")
        wait_for(
            "both workers to have leases",
            lambda: (
                self.notes.exists()
                and {"a", "b"}
                <= {one.get("WorkerId") for one in self.leases(self.stream, "group")}
            ),
        )
        killed.kill()
        self.expect_processing(4)
        killed, poller = self.start_worker("b"), self.start_worker("p", "--poll")
        self.expect_processing(4)
        paused.send_signal(signal.SIGSTOP)
        self.scale(8)
        self.expect_processing(8)
        killed.kill()
        workers = [paused, poller, self.start_worker("c")]
        self.scale(4)
        paused.send_signal(signal.SIGCONT)
        self.expect_processing(4)
        with self.killed(self.leader(0)):
            poller.send_signal(signal.SIGSTOP)
            load.expect_progress(4, records=20)
            self.scale(6)
            self.expect_processing(6)
        poller.send_signal(signal.SIGCONT)
        workers.append(self.start_worker("b"))
        self.scale(3)
        self.expect_processing(3)
        self.check()

        def has_caught_up(lease):
            return lease["State"] == "ENDED" or (
                lease["State"],
                lease.get("MillisBehind"),
            ) == ("OWNED", 0)

        wait_for(
            "the group",
            lambda: all(map(has_caught_up, self.leases(self.stream, "group"))),
        )
        for worker in workers:
            worker.terminate()
            self.assertEqual(worker.wait(), 0)
        for program, shard, record in processed(self.notes):
            load.add("processed", program=program, shard=shard, record=record)
        # The program of a paused worker still works through its input.
        found = [one for one in load.checker().check_group() if one[0] != "lease"]
        self.assertEqual(found, [])

    def register(self):
        self.new_load(shards=1)
        consumer = self.root.rpc(
            "Streams/RegisterStreamConsumer", stream_name=self.stream, consumer_name="c"
        )
        self.arn = consumer["consumer"]["consumer_arn"]

    def subscribe(self, node):
        """Returns the subscription, after its first event."""
        with contextlib.ExitStack() as stack:
            call = stack.enter_context(
                self.root.through(node).stream(
                    "Records/SubscribeToShard",
                    consumer_arn=self.arn,
                    shard_id=shard_id(0),
                    starting_position={"type": "LATEST"},
                )
            )
            call.end_requests()
            next(call)
            self.enterContext(stack.pop_all())
            return call

    def expect_end(self, call, reason):
        with self.assertRaises(CallError) as caught:
            for event in call:
                self.assertEqual(event["records"], [])
        self.assertEqual(caught.exception.reason, reason)

    def take_over(self, call, node, *other_reasons):
        def subscribe():
            try:
                return self.subscribe(node)
            except CallError as error:
                self.assertIn(error.reason, ("ResourceInUseException", *other_reasons))

        successor = wait_for("the takeover", subscribe)
        self.expect_end(call, "ResourceInUseException")
        return successor

    def expect_record(self, call):
        self.put(self.stream, ["new"])
        records = next(event["records"] for event in call if event["records"])
        self.assertEqual([decoded(one["data"]) for one in records], ["new"])

    # It adds a cell, so its name sorts last.
    def test_one_subscription_of_a_consumer_is_active_across_failures_and_cells(self):
        self.register()
        leader = self.leader(self.shards(self.stream)[0]["replication_group"])
        one, other = self.others(leader)
        began = time.monotonic()
        call = self.take_over(self.subscribe(one), other)
        self.assertGreaterEqual(time.monotonic() - began, 5)
        self.expect_record(call)
        with self.killed(leader):
            call = self.take_over(call, one, "NoLeader", "OutcomeUnknown")
        self.expect_record(self.take_over(call, leader))

        self.restart(*self.nodes)
        for node in self.nodes:
            listed = self.root.through(node).rpc(
                "Streams/ListStreamConsumers", stream_name=self.stream
            )
            self.assertEqual(
                [c["consumer_arn"] for c in listed["consumers"]], [self.arn]
            )
        far = self.add_cell()[0]
        self.move_shard(self.stream, 0, 9)
        call = self.take_over(self.take_over(self.subscribe(one), other), far)
        self.expect_record(call)
        self.root.rpc("Streams/DeregisterStreamConsumer", consumer_arn=self.arn)
        self.expect_end(call, "ResourceNotFoundException")
        with self.assertRaisesRegex(CallError, "^NOT_FOUND"):
            self.subscribe(other)

    def test_a_checkpoint_that_is_rejected_names_its_reason(self):
        self.new_load(shards=2)
        group = {"stream_name": self.stream, "group_name": "by-hand"}

        def call(method, **request):
            return self.root.rpc(f"ConsumerGroups/{method}", **request)

        def checkpoint(lease, number, counter=0):
            kind = "SEQUENCE_NUMBER" if number else "SHARD_END"
            one = {
                "shard_id": lease["shard_id"],
                "lease_counter": int(lease["lease_counter"]) + counter,
                "checkpoint": {"kind": kind, "sequence_number": number},
            }
            try:
                return call("Checkpoint", worker=worker, checkpoints=[one])["results"][
                    0
                ]["error_code"]
            except CallError as error:
                return error.reason

        joined = call("JoinConsumerGroup", worker_id="w", **group)
        worker, settings = joined["worker"], joined["settings"]
        self.assertEqual(
            (int(settings["lease_duration_ms"]), int(settings["hand_off_timeout_ms"])),
            (10_000, 30_000),
        )
        own, other = wait_for(
            "both leases",
            lambda: (
                len(leases := call("Heartbeat", worker=worker)["leases"]) == 2
                and leases
            ),
        )
        self.assertEqual(own["details"]["checkpoint"]["kind"], "TRIM_HORIZON")
        first, second = self.put_to(self.stream, "0", "1", "2")
        self.assertEqual(checkpoint(own, second), "")
        for lease, number in (own, first), (own, ""), (other, second):
            self.assertEqual(checkpoint(lease, number), "InvalidArgumentException")
        self.assertEqual(checkpoint(own, second, counter=1), "LeaseLostException")
        lease = call("DescribeConsumerGroup", **group)["leases"][0]
        self.assertEqual(
            (
                lease["checkpoint"]["sequence_number"],
                int(lease["millis_behind"]),
                lease["worker_id"],
            ),
            (second, 0, "w"),
        )
        call("JoinConsumerGroup", worker_id="w", **group)
        for reason, method, request in (
            ("ResourceInUseException", "DeleteConsumerGroup", group),
            ("WorkerReplacedException", "Heartbeat", {"worker": worker}),
        ):
            with self.assertRaises(CallError) as caught:
                call(method, **request)
            self.assertEqual(caught.exception.reason, reason)


if __name__ == "__main__":
    unittest.main()
