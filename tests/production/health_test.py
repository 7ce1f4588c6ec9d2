"""Problems, probes and lag while disks hang, readers stop and stores are corrupt."""

import os
import pathlib
import random
import signal
import struct
import unittest
from unittest import mock

from clients import CallError
from deployment import allow
from processes import wait_for
from production import BINARIES, ProductionTest, arn, decoded, events, shard_id
from sample_readers import kcl_application, stopped_group


def problems(client):
    listed = client.rpc("Cluster/GetClusterStatus")["problems"]
    return listed.get("items", [])


def kinds(client):
    return {(one["kind"], one.get("node_id")) for one in problems(client)}


class DiskTest(ProductionTest):
    def restart_with_shim(self, node):
        """Returns a function that delays each of the node's syncs."""
        path = self.cluster.directory / "controls"
        path.write_bytes(bytes(32))
        shim = pathlib.Path(BINARIES, "libfault_shim.so").resolve(strict=True)
        asan = os.environ.get("ASAN_OPTIONS", "") + " verify_asan_link_order=0"
        node.stop()
        with mock.patch.dict(
            os.environ,
            LD_PRELOAD=str(shim),
            FAULT_CONTROLS=str(path),
            ASAN_OPTIONS=asan,
        ):
            node.start()
        self.cluster.wait_until_healthy()

        def delay(seconds):
            # The layout is that of Controls in tests/torture/fault_shim.cc.
            with path.open("r+b") as controls:
                controls.write(struct.pack("16xq", seconds * 10**9))

        return delay

    def test_a_node_whose_disk_hangs_sends_its_clients_away(self):
        good, other, bad = self.cluster.nodes
        stream = self.new_stream("orders")
        delay_syncs = self.restart_with_shim(bad)
        self.root.text("cluster drain", bad.number)
        self.root = self.root.through(good)
        reader = self.user(allow("SubscribeToShard", on=arn(stream))).through(bad)
        self.put_to(stream, "0", "old")

        def subscribe():
            return reader.stream(
                "Records/SubscribeToShard",
                stream_name=stream,
                shard_id=shard_id(0),
                starting_position={"type": "TRIM_HORIZON"},
            )

        def read(subscription):
            event = next(subscription)
            data = [decoded(one["data"]) for one in event["records"]]
            return data, int(event.get("millis_behind_latest", 0)) > 0

        with subscribe() as subscription:
            self.assertEqual(read(subscription), (["old"], False))
            delay_syncs(3600)
            self.put_to(stream, "0", "new")
            with self.assertRaisesRegex(CallError, "subscribe on another node"):
                list(subscription)
        with subscribe() as subscription:
            self.assertEqual(read(subscription), (["old"], True))
            self.assertRaisesRegex(CallError, "^UNAVAILABLE", next, subscription)
        expected = {("disk_stalled", 3), ("node_behind", 3)}
        wait_for("the problems", lambda: kinds(self.root) == expected)
        self.assertEqual(self.probes(bad), [503, 503])
        self.assertEqual(self.probes(other), [200, 200])
        self.assertEqual(self.root.attempt("cluster status", "--check").returncode, 1)
        metrics = self.root.metrics()
        self.assertEqual(metrics["trireme_cluster_healthy"], 0)
        self.assertEqual(metrics['trireme_problems{kind="disk_stalled",node="3"}'], 1)

        bad.kill()
        bad.start()
        self.cluster.wait_until_healthy()
        self.assertEqual(self.probes(bad), [200, 200])
        with subscribe() as subscription:
            self.assertEqual(read(subscription), (["old", "new"], False))


class CutOffTest(ProductionTest):
    def test_a_node_that_is_cut_off_has_no_metric_with_a_lag_of_zero(self):
        good, _, stale = self.cluster.nodes
        self.cluster.settings["read"] = "nearest"
        stale.stop()
        stale.start()
        self.cluster.wait_until_healthy()
        self.root, client = self.root.through(good), self.root.through(stale)
        stream = self.new_stream("orders")
        stopped_group(self.root, stream, "billing")
        bucket = ("--bucket", self.new_bucket("lake"))
        self.root.text("channel create", "lake", "--stream", stream, *bucket)
        iterator = client.aws(
            "kinesis:GetShardIterator",
            StreamName=stream,
            ShardId=shard_id(0),
            ShardIteratorType="TRIM_HORIZON",
        )

        def lags():
            prefixes = ("trireme_lag_seconds", "trireme_channel_behind_seconds")
            page = client.metrics()
            return [page[name] for name in page if name.startswith(prefixes)]

        def poll():
            records = client.aws("kinesis:GetRecords", **iterator)["Records"]
            age = f'trireme_stream_iterator_age_seconds{{stream="{stream}"}}'
            return [decoded(one["Data"]) for one in records], client.metrics()[age] > 0

        def is_serving():
            return client.rpc("Health/Check") == {"status": "SERVING"}

        wait_for("the lags", lambda: lags() == [0, 0, 0])
        self.assertEqual(poll(), ([], False))
        self.root.text("cluster drain", stale.number)
        stale.proxy.send_signal(signal.SIGSTOP)
        self.addCleanup(stale.proxy.send_signal, signal.SIGCONT)
        self.put_to(stream, "0", "new")
        wait_for("the gRPC probe to fail", lambda: not is_serving())
        wait_for("the lags to be unknown", lambda: not lags())
        self.assertEqual(poll(), ([], True))
        # A reader still comes to an end, with the records that the node has.
        self.assertEqual(client.lines("get", stream, "--shard", 0), [])
        self.assertEqual(self.probes(stale), [503, 503])

        stale.proxy.send_signal(signal.SIGCONT)
        wait_for("the gRPC probe to pass", is_serving)
        wait_for("the reader to catch up", lambda: poll()[0] == ["new"])


class CorruptionTestCase(ProductionTest):
    def corrupt(self, nodes):
        """Flips a bit in another record on each node, and starts only the first two."""
        stream = self.new_stream("orders")
        lines = [random.randbytes(2000).hex() for _ in range(1000)]
        self.put(stream, lines)
        for node in nodes:
            self.assertCountEqual(self.stored(stream, self.root.through(node)), lines)
        self.cluster.stop()
        for node in nodes:
            path = max(node.data.rglob("*.sst"), key=lambda one: one.stat().st_size)
            content = bytearray(path.read_bytes())
            content[len(content) * (2 * node.number - 1) // (2 * len(nodes))] ^= 1
            path.write_bytes(content)
        for node in nodes[:2]:
            node.start()
        for node in nodes[:2]:
            self.expect_records(node, stream, lines)
        corrupt = {("store_corrupt", 1), ("store_corrupt", 2)}
        wait_for("the problems", lambda: kinds(self.root) >= corrupt)
        return stream, lines

    def expect_records(self, node, stream, lines):
        client = self.root.through(node)
        wait_for("the node", lambda: not client.attempt("stream list").returncode)
        self.assertCountEqual(self.stored(stream, client), lines)

    def expect_repairs(self, waiting, stream, lines):
        while waiting:
            (node,) = wait_for(
                "a repair", lambda: [n for n in waiting if n.process.poll() is not None]
            )
            waiting.remove(node)
            node.kill()
            self.assertTrue((node.data / "store.damaged").exists())
            lines += self.put(stream, events(100, len(lines)))
            self.assertCountEqual(self.stored(stream), lines)
            node.start()
        self.cluster.wait_until_healthy()
        self.root.text("cluster verify")


class TwoCorruptStoresTest(CorruptionTestCase):
    def test_they_serve_all_records_and_are_repaired_in_turn(self):
        first, second, intact = self.cluster.nodes
        stream, lines = self.corrupt([first, second])
        intact.start()
        self.expect_repairs([first, second], stream, lines)


class ThreeCorruptStoresTest(CorruptionTestCase):
    def test_a_repair_copies_around_the_corruption_of_both_peers(self):
        first, second, third = self.cluster.nodes
        stream, lines = self.corrupt(self.cluster.nodes)
        # It does not know of its corruption yet, so it lets the first node repair.
        third.start()
        wait_for("a repair", lambda: first.process.poll() is not None)
        self.expect_records(third, stream, lines)
        self.expect_repairs([first, second, third], stream, lines)


class ReadersTest(ProductionTest):
    def test_stopped_readers_have_a_lag_and_are_warnings(self):
        stream = self.new_stream("orders")
        self.add_cell()
        self.move_shard(stream, 0, 9)
        stopped_group(self.root, stream, "billing")
        checkpoint = self.put_to(stream, "0", "0")[0]
        kcl_application(self.root, "archiver", {shard_id(0): checkpoint})
        source = ("--stream", stream, "--from", "trim-horizon")
        self.root.text("queue create", "jobs", *source)
        bucket = ("--bucket", "missing", "--freshness", 1)
        self.root.text("channel create", "lake", *source, *bucket)
        client = self.root.through(self.cluster.nodes[1])
        readers = {
            "consumer_group": "billing",
            "kcl_application": "archiver",
            "queue": "jobs",
            "channel": "lake",
        }

        def lags(metric):
            page = client.metrics()
            return [
                page.get(f'{metric}{{stream="{stream}",kind="{kind}",name="{name}"}}')
                for kind, name in readers.items()
            ]

        def wait_for_records(*counts):
            wait_for(counts, lambda: lags("trireme_lag_records") == list(counts))
            self.assertEqual(lags("trireme_lag_exact"), [1] * 4)
            ages = lags("trireme_lag_seconds")
            self.assertEqual(list(map(bool, ages)), list(map(bool, counts)))

        wait_for_records(1, 0, 1, 1)
        self.put_to(stream, "0", "1", "2")
        self.move_shard(stream, 0, 10)
        self.root.rpc(
            "Streams/SplitShard",
            stream_name=stream,
            shard_to_split=shard_id(0),
            new_starting_hash_key="1000",
        )
        self.settled(stream)
        self.put_to(stream, "0", "3", "4")
        wait_for_records(5, 4, 5, 5)

        wait_for("the warnings", lambda: len(problems(client)) == 3)
        listed = client.cli("cluster status", "--wait")["Problems"]
        warnings = "\n".join(one["Message"] for one in listed if one["Warning"])
        for text in (
            "consumer group 'billing' of stream 'orders' has no workers",
            "queue 'jobs' of stream 'orders' has no workers",
            "channel 'lake' of stream 'orders' is failing",
        ):
            self.assertIn(text, warnings)
        for node in self.cluster.nodes:
            self.assertEqual(self.probes(node), [200, 200])
        outsider = self.user(allow("trireme:GetClusterStatus"))
        outsider.text("cluster status")
        self.assertCountEqual(
            [one["message"] for one in problems(outsider.through(client.next_node()))],
            [
                "the cluster has 1 reader with delivery errors",
                "the cluster has 2 readers without workers",
            ],
        )

        self.new_bucket("missing")
        self.assertEqual(self.consume(self.root, stream, "billing", 5), list("01234"))
        self.drain_queue(self.root, "jobs", list("01234"))
        wait_for_records(0, 4, 0, 0)
        wait_for("the warnings to end", lambda: not problems(client))


if __name__ == "__main__":
    unittest.main()
