"""What the exactly-once producer stores while things go wrong."""

import collections
import contextlib
import json
import signal
import threading
import unittest

from clients import CallError
from processes import wait_for
from production import SHARDS, ProductionTest, encoded, events

KEYS = 200


def numbered(number):
    return json.dumps({"key": f"k{number % KEYS}", "number": number})


class ProducerTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.settings["stream_limits"] = {"throttled": "kinesis"}
        cls.cluster.start()

    def producer_of(self, stream):
        return self.user(roles=[f"produce:{stream}"])

    @contextlib.contextmanager
    def producing(self, stream, *options, timeout="60s"):
        """Puts numbered lines meanwhile, and then checks each key's order."""
        user = self.producer_of(stream)
        endpoints = ",".join(f"https://{node.address}" for node in self.cluster.nodes)
        words = [
            *(user.program, "--endpoint", endpoints, "--timeout", timeout),
            *("--tls-ca", self.cluster.authority),
            *("put", stream, "--key-json", "key", *options),
        ]
        count, stops = 0, threading.Event()
        with user.spawn(words) as process:

            def write():
                nonlocal count
                while not stops.wait(0.01):
                    lines = map(numbered, range(count, count + 10))
                    print(*lines, sep="\n", file=process.stdin, flush=True)
                    count += 10

            def more():
                before = count
                wait_for("more records", lambda: count >= before + 1_000)

            writer = threading.Thread(target=write)
            writer.start()
            try:
                more()
                yield more
                more()
            finally:
                stops.set()
                writer.join()
            process.communicate()
            self.assertEqual(process.returncode, 0)
        self.check_order(stream, count)

    def check_order(self, stream, count):
        by_key = collections.defaultdict(list)
        records = self.root.lines("get", stream, "--deaggregate")
        # A child has a higher number than its parents.
        records.sort(key=lambda record: record["ShardId"])
        for line in self.data_of(map(json.dumps, records)):
            by_key[json.loads(line)["key"]].append(json.loads(line)["number"])
        for key in range(KEYS):
            self.assertEqual(by_key[f"k{key}"], list(range(key, count, KEYS)))

    def test_a_throttled_key_keeps_its_order_beyond_the_timeout(self):
        self.root.text("stream create", "throttled", "--wait")
        lines = [str(number) for number in range(9_000)]
        self.producer_of("throttled").text(
            "put", "throttled", "--key", "k", stdin="\n".join(lines), timeout="5s"
        )
        self.assertEqual(self.stored("throttled"), lines)

    def test_keys_keep_their_order_through_failures_reshards_and_moves(self):
        for stream, options in (("plain", ()), ("aggregated", ("--aggregate",))):
            self.new_stream(stream)
            with self.subTest(stream), self.producing(stream, *options) as more:
                self.move_shard(stream, 3)
                for node in self.cluster.nodes[:2]:
                    node.kill()
                    more()
                    node.start()
                    self.cluster.wait_until_healthy()
                scale = "stream update-shard-count"
                self.root.text(scale, stream, "--shards", SHARDS * 3 // 4, "--wait")

    def test_a_stopped_node_is_left_before_records_time_out(self):
        stream = self.new_stream("stopped")
        with self.producing(stream, timeout="20s") as more:
            for node in self.cluster.nodes:
                before = len(self.stored(stream))
                other = self.root.through(self.cluster.nodes[node.number % 3])
                node.signal(signal.SIGSTOP)
                try:
                    more()
                    self.cluster.wait_until_unreachable(node)
                    wait_for(
                        "records to be stored",
                        lambda other=other, before=before: (
                            len(self.stored(stream, other)) > before + 1_000
                        ),
                        seconds=20,
                    )
                finally:
                    node.signal(signal.SIGCONT)
                self.cluster.wait_until_healthy()

    def test_a_reused_number_is_rejected_unless_the_first_copy_is_kept(self):
        stream = self.new_stream("reused")
        user = self.producer_of(stream)

        def put(epoch, lines, **options):
            records = [
                {"partition_key": f"k{i}", "data": encoded(line), "number": i + 1}
                for i, line in enumerate(lines)
            ]
            producer = {"producer_id": "p", "epoch": epoch, "oldest_number": 1}
            return user.rpc(
                "Records/PutRecords",
                stream_name=stream,
                producer=producer | options,
                records=records,
            )["records"]

        first = events(100)
        put(1, first)
        self.move_shard(stream, 1)
        self.root.text("stream update-shard-count", stream, "--shards", 32, "--wait")
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()
        self.cluster.wait_until_healthy()
        mixed = first[:50] + events(50, 100)
        self.assertEqual(
            [
                (one["duplicate"], one["content_differs"])
                for one in put(2, mixed, keep_first_copy=True)
            ],
            [(True, False)] * 50 + [(True, True)] * 50,
        )
        self.assertEqual(
            [one["error_code"] for one in put(3, mixed)],
            [""] * 50 + ["ReusedProducerNumberException"] * 50,
        )
        self.assertCountEqual(self.stored(stream), first)
        self.assertEqual(self.total("reused_numbers", stream), 100)

        with self.assertRaisesRegex(CallError, "^ReusedProducerNumberException"):
            user.api(
                "Records/PutRecord",
                stream_name=stream,
                producer={"producer_id": "p", "epoch": 3, "oldest_number": 1},
                partition_key="k0",
                data=encoded("other"),
                number=1,
            )

        # Records that are gone cannot be compared, so those of other runs may differ.
        put(3, first + events(1, 100))
        self.root.text("stream trim", stream, "--before", "now")
        wait_for("the trim", lambda: not self.stored(stream))
        new = events(100, 200)
        self.assertTrue(put(3, first + events(1, 100))[-1]["duplicate"])
        kept = put(4, new, keep_first_copy=True)
        self.assertTrue(all(one["content_differs"] for one in kept))
        self.assertEqual(
            [one["error_code"] for one in put(5, new)],
            ["ReusedProducerNumberException"] * 100,
        )

    def test_a_record_waits_for_the_one_that_it_names(self):
        stream = self.new_stream("named")
        user = self.producer_of(stream)

        def put(number):
            user.rpc(
                "Records/PutRecord",
                stream_name=stream,
                producer={"producer_id": "p", "epoch": 1, "oldest_number": 1},
                partition_key="k",
                data=encoded(str(number)),
                number=number,
                after_number=number - 1,
            )

        with self.assertRaisesRegex(CallError, "number 1 .* must be stored first"):
            put(2)
        put(1)
        self.root.text("stream update-shard-count", stream, "--shards", 32, "--wait")
        put(2)
        self.assertEqual(sorted(self.stored(stream)), ["1", "2"])


class OtherClusterTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.other = cls.new_cluster()
        cls.cluster = cls.new_cluster()
        # Only the cluster's ID tells the two apart.
        cls.other.certificates = cls.cluster.certificates
        cls.other.authority = cls.cluster.authority
        cls.other.access_keys.write_text(cls.cluster.access_keys.read_text())
        cls.other.root.key = cls.cluster.root.key
        cls.cluster.settings["advertise"] = cls.other.nodes[0].address
        cls.other.start()
        cls.cluster.start()

    def test_an_advertised_address_of_another_cluster_is_not_used(self):
        stream = self.new_stream("orders")
        self.other.root.text("stream create", stream, "--shards", SHARDS, "--wait")
        lines = self.put(stream, events(500))
        self.assertCountEqual(self.stored(stream), lines)
        self.assertCountEqual(self.consume(self.root, stream, "g", 500), lines)
        self.assertEqual(self.stored(stream, self.other.root), [])


if __name__ == "__main__":
    unittest.main()
