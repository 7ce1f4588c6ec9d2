"""The C++, Python and Go libraries run the same scenarios, at the same time."""

import contextlib
import hashlib
import json
import os
import shutil
import signal
import subprocess
import unittest
from unittest import mock

from backup_case import BackupTestCase
from clients import Client
from drivers import (
    DRIVERS,
    PYTHON_PATH,
    WORKER_ACTIONS,
    DriverTest,
    by_key,
    lines_in,
    pairs_in,
    rounds,
)
from processes import free_port, wait_for
from production import BINARIES, shard_id
from proxy_case import SHARDS, ProxyTestCase
from stored_release import shifted_clock


class NodeFaultsTest(DriverTest):
    """All drivers use the first node until it fails."""

    @contextlib.contextmanager
    def first_node_killed(self):
        node = self.cluster.nodes[0]
        node.kill()
        try:
            yield
        finally:
            node.start()
            self.cluster.wait_until_healthy()

    def test_a_killed_node_a_split_a_merge_and_a_move(self):
        stream = self.new_stream("orders")
        workers = self.start_workers(stream)
        producers = self.start_producers(stream)
        self.feed(producers, 1, 2)
        self.wait_for_pairs(rounds(1, 2))
        self.feed(producers, 3, 40)
        with self.first_node_killed():
            self.feed(producers, 41, 45)
            self.root.text("shard split", stream, 0)
            self.feed(producers, 46, 65)
            self.settled(stream)
            self.root.text("shard merge", stream, 65, 1)
            self.feed(producers, 66, 85)
            self.settled(stream)
        self.move_shard(stream, 5)
        self.feed(producers, 86, 90)
        self.finish(*producers.values())
        # A lease can lapse during an election.
        self.assert_all_have(stream, rounds(1, 90), may_repeat=True)
        self.stop(*workers.values())

        reader = self.allowed(stream, "ListShards", "SubscribeToShard")
        for name in ("python", "go"):
            positions, output = self.file("positions"), self.file(f"{name}-plain")
            positions.write_text("{}")
            for limit in (7, 20_000, len(rounds(1, 90)) - 20_007):
                words = "subscribe", stream, positions, limit
                self.finish(self.start(reader, name, *words, output=output))
            self.assertEqual(by_key(pairs_in(output)), by_key(rounds(1, 90)), name)
            finished = json.loads(positions.read_text())[shard_id(0)]
            self.assertRegex(finished, r"^end:\d{56}$")

    def test_busy_producers_with_outdated_shards_and_a_killed_node(self):
        stream = "busy"
        self.root.text("stream create", stream, "--shards", 3, "--wait")
        producers = self.start_producers(stream)
        self.feed_together(producers, 1, 300)
        self.root.text("shard split", stream, 0)
        self.feed_together(producers, 301, 600)
        self.settled(stream)
        self.root.text("shard merge", stream, 1, 2, "--wait")
        self.feed_together(producers, 601, 900)
        with self.first_node_killed():
            self.finish(*producers.values())
        self.assertEqual(by_key(self.stored_pairs(stream)), by_key(rounds(1, 900)))

    def test_closing_releases_a_producer_that_may_only_put(self):
        def releases():
            labels = 'api="grpc",operation="ReleaseProducer"'
            pages = [self.root.through(node).metrics() for node in self.cluster.nodes]
            return sum(
                page.get(f"trireme_call_seconds_count{{{labels}}}", 0)
                - sum(
                    n for name, n in page.items() if f"errors_total{{{labels}" in name
                )
                for page in pages
            )

        stream = self.new_stream("short")
        before = releases()
        producers = self.start_producers(stream, self.allowed(stream, "PutRecords"))
        self.feed(producers, 1, 2)
        self.finish(*producers.values())
        self.assertEqual(releases() - before, len(producers))

    def test_a_frozen_node(self):
        stream = self.new_stream("frozen")
        workers = self.start_workers(stream)
        producers = self.start_producers(stream, self.allowed(stream, "PutRecords"))
        self.feed(producers, 1, 2)
        self.wait_for_pairs(rounds(1, 2))
        node = self.cluster.nodes[0]
        self.feed(producers, 3, 20)
        node.signal(signal.SIGSTOP)
        try:
            self.feed(producers, 21, 40)
            self.wait_for_pairs(rounds(1, 40))
        finally:
            node.signal(signal.SIGCONT)  # It still has the first attempts.
        self.feed(producers, 41, 45)
        self.finish(*producers.values())
        self.cluster.wait_until_healthy()
        self.assert_all_have(stream, rounds(1, 45), may_repeat=True)
        self.stop(*workers.values())


class WrongClockTest(DriverTest):
    def test_a_node_starts_first_after_an_outage_with_its_clock_ahead(self):
        stream = self.new_stream("orders")
        first, *others = self.cluster.nodes
        self.addresses = [first.address]
        workers = self.start_workers(stream)
        producers = self.start_producers(stream)
        self.feed(producers, 1, 2)
        self.wait_for_pairs(rounds(1, 2))
        for node in self.cluster.nodes:
            node.stop()
        with mock.patch.dict(os.environ, self.enterContext(shifted_clock(3_600))):
            first.start()
        self.feed(producers, 3, 4)

        def first_error():
            """The drivers reach the node while this command retries."""
            tried = self.root.through(first).attempt("stream list", timeout="5s")
            return "NotConnected" not in tried.stderr and tried.stderr

        self.assertIn("NodeStarting", wait_for("the node's response", first_error))
        for node in others:
            node.start()
        self.finish(*producers.values())
        self.assert_all_have(stream, rounds(1, 4), may_repeat=True)
        self.stop(*workers.values())
        skewed = self.root.through(first)
        self.assertIn("ahead of", skewed.attempt("cluster status").stdout)
        self.assertEqual(skewed.api("Streams/ListStreams")["stream_names"], [stream])


class RestoreTest(DriverTest, BackupTestCase):
    def test_running_clients_continue_after_the_restore_of_an_older_backup(self):
        stream = self.new_stream("orders")
        workers = self.start_workers(stream)
        producers = self.start_producers(stream)
        reader = self.allowed(stream, "ListShards", "SubscribeToShard")
        self.feed(producers, 1, 3)
        self.wait_for_pairs(rounds(1, 3))
        run = self.back_up()
        self.feed(producers, 4, 10)
        for name in DRIVERS:
            self.wait_for_pairs(rounds(1, 10), self.file(name))
            self.wait_for_workers(stream, name, 1)

        def subscribe(name, limit):
            words = "subscribe", stream, self.file(f"{name}-positions"), limit
            output = self.file(f"{name}-plain")
            self.finish(self.start(reader, name, *words, output=output))
            return by_key(pairs_in(output))

        for name in ("python", "go"):
            self.file(f"{name}-positions").write_text("{}")
            subscribe(name, len(rounds(1, 10)))
        for node in self.cluster.nodes:
            node.kill()
            node.wipe()
        self.cluster.start("--restore", self.place, "--run", run)
        self.feed(producers, 11, 30)
        self.finish(*producers.values())
        kept = rounds(1, 3) + rounds(11, 30)
        self.assertEqual(by_key(self.stored_pairs(stream)), by_key(kept))
        self.wait_for_pairs(kept)
        self.stop(*workers.values())
        expected = by_key(rounds(1, 30))
        for name in DRIVERS:
            read = dict.fromkeys(pairs_in(self.file(name)))
            self.assertEqual(by_key(read), expected, name)
        for name in ("python", "go"):
            self.assertEqual(subscribe(name, len(rounds(11, 30))), expected, name)


class GroupsTest(DriverTest):
    def test_workers_in_all_languages_share_a_group_and_repeat_nothing(self):
        stream = self.new_stream("mixed")
        user, output = self.allowed(stream, *WORKER_ACTIONS), self.file("output")
        producers = self.start_producers(stream)
        words = "consume", stream, "billing", 10_000, 0
        workers = [self.start(user, name, *words, output=output) for name in DRIVERS]
        last = 0

        def all_have_leases():
            nonlocal last
            last += 1
            self.feed(producers, last, last)
            if self.root.attempt("group describe", stream, "billing").returncode:
                return False
            leases = self.leases(stream, "billing")
            owned = [one["WorkerId"] for one in leases if one["State"] == "OWNED"]
            return len(set(owned)) == len(workers) and len(owned) >= 64

        for shard in range(len(DRIVERS)):
            wait_for("the hand-offs", all_have_leases)
            self.root.text("shard split", stream, shard, "--wait")
            if len(workers) > 1:
                self.stop(workers.pop(0))
        self.finish(*producers.values())
        self.wait_for_pairs(rounds(1, last), output)
        self.stop(*workers)
        self.assertEqual(by_key(pairs_in(output)), by_key(rounds(1, last)))
        self.assertEqual(lines_in(output, "lost"), [])

    def test_a_frozen_worker_is_fenced_and_learns_of_it(self):
        stream = self.new_stream("fenced")
        frozen = self.start_workers(stream, lease_ms=4_000)
        self.put_rounds(stream, 1, 1)
        self.wait_for_pairs(rounds(1, 1))
        for name, process in frozen.items():
            self.wait_for_workers(stream, name, 1)
            process.send_signal(signal.SIGSTOP)

        # The second round waits in the sockets of the frozen workers.
        self.put_rounds(stream, 2, 2)
        for name, process in frozen.items():
            output = self.file(f"after-{name}")
            words = "consume", stream, name, 4_000, 0
            successor = self.start(self.root, "go", *words, output=output)
            self.wait_for_pairs(rounds(2, 2), output)
            self.stop(successor)
            self.assertEqual(set(pairs_in(output)), set(rounds(2, 2)))
            process.send_signal(signal.SIGCONT)
        self.put_rounds(stream, 3, 3)
        self.wait_for_pairs(rounds(3, 3))
        self.stop(*frozen.values())
        for name in DRIVERS:
            output = self.file(name)
            self.assertEqual(set(pairs_in(output)), {*rounds(1, 1), *rounds(3, 3)})
            self.assertEqual(len(set(lines_in(output, "lost"))), 64, name)

    def test_a_checkpoint_inside_a_compressed_aggregate_and_expired_records(self):
        stream = "packed"
        self.root.text("stream create", stream, "--shards", 1, "--wait")
        pairs = [("k", f"record-{number}") for number in range(1_000)]
        lines = "".join(f"{data}\n" for _, data in pairs)
        flags = "--key", "k", "--aggregate"
        self.root.text("put", stream, *flags, stdin=lines)
        self.assertLess(len(self.root.lines("get", stream)), 10)
        for limit in (300, 1, 699):
            self.finish(*self.start_workers(stream, limit=limit).values())

        self.root.text("put", stream, "--key", "k", "--data", "trimmed")
        self.root.text("stream trim", stream, "--before", "now")
        pairs.append(("k", "c" * 200))
        # As a producer of release 0.4 compressed it.
        frame = "KLUv/SDIAAAAQwYAYw=="
        self.root.aws(
            "kinesis:PutRecord", StreamName=stream, PartitionKey="k", Data=frame
        )
        self.finish(*self.start_workers(stream, limit=1).values())
        for name in DRIVERS:
            self.assertEqual(pairs_in(self.file(name)), pairs, name)
            self.assertEqual(lines_in(self.file(name), "expired"), [(shard_id(0),)])

    def test_a_lasting_error_ends_a_driver_with_its_reason(self):
        user = self.allowed("missing", "PutRecords")
        for name in DRIVERS:
            for reason, *words in (
                ("ResourceNotFoundException", "produce", "missing"),
                ("AccessDeniedException", "consume", "missing", "g", 10_000, 0),
            ):
                process = self.start(user, name, *words, errors=subprocess.PIPE)
                self.assertIn(reason, process.communicate("k v\n", 60)[1], name)
                self.assertEqual(process.returncode, 1)

    def test_an_auto_stream_is_read_but_rejects_the_producers(self):
        stream = "auto"
        self.root.text("stream create", stream, "--stream-mode", "ON_DEMAND", "--wait")
        strategy = "--record-distribution-strategy", "AUTO"
        self.root.text(
            "stream update-stream-record-distribution-strategy", stream, *strategy
        )
        self.settled(stream)
        for name in DRIVERS:
            words = "produce", stream
            process = self.start(self.root, name, *words, errors=subprocess.PIPE)
            self.assertIn("AUTO", process.communicate("k v\n", 60)[1], name)
        self.root.text("put", stream, "--no-key", "--data", "keyless")
        self.finish(*self.start_workers(stream, limit=1).values())
        for name in DRIVERS:
            self.assertEqual(pairs_in(self.file(name)), [("keyless",)], name)


class ClientCertificatesTest(DriverTest):
    def test_a_contexts_certificate_identifies_the_user(self):
        stream = self.new_stream("orders")
        user = self.allowed(stream, "PutRecords")
        flags = self.require_client_certificates(self.cluster.nodes[0], user)
        anonymous = Client(self.cluster, None)
        anonymous.local("context save", "certified", *flags)
        pairs = [("k", "python"), ("k", "go")]
        for key, name in pairs:
            subprocess.run(
                [*DRIVERS[name], "produce", stream],
                env={**anonymous.environment(), "PYTHONPATH": PYTHON_PATH},
                input=f"{key} {name}\n".encode(),
                check=True,
                timeout=120,
            )
        self.root = self.root.through(self.cluster.nodes[1])
        self.assertEqual(self.stored_pairs(stream), pairs)


class ThrottlingTest(DriverTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.settings["limits"] = "kinesis"
        cls.cluster.start()

    def test_throttled_records_keep_their_order(self):
        stream = "throttled"
        self.root.text("stream create", stream, "--shards", 2, "--wait")
        self.put_rounds(stream, 1, 40)
        self.assertGreater(self.total("write_throttled_records", stream), 0)
        self.start_workers(stream)
        self.assert_all_have(stream, rounds(1, 40))


class ReplacedClusterTest(DriverTest):
    def test_idle_producers_do_not_use_the_ranges_of_the_old_cluster(self):
        stream = "orders"
        self.root.text("stream create", stream, "--shards", 1, "--wait")
        producers = self.start_producers(stream, self.root)
        command = [f"{BINARIES}/trireme", *self.root.connection_flags("60s")]
        command += "put", stream, "--key-field", 1, "--aggregate"
        producers["aggregating"] = self.enterContext(self.root.spawn(command))

        def stored(*flags):
            words = stream, "--deaggregate", "--format", "%k %s\n", *flags
            lines = map(str.split, self.root.text("get", *words).splitlines())
            return [(words[0], words[-1]) for words in lines]

        self.feed_together(producers, 1, 100)
        count = len(rounds(1, 100, producers))
        wait_for("the records", lambda: len(stored()) == count)
        for node in self.cluster.nodes:
            node.stop()
            node.wipe()
        self.cluster.start()
        self.root.text("stream create", stream, "--shards", 2, "--wait")
        self.feed_together(producers, 101, 400)
        self.finish(*producers.values())

        # The last response of the old cluster may have been lost.
        written = rounds(101, 400, producers)
        for shard in range(2):
            own = [
                (key, data)
                for key, data in written
                if hashlib.md5(key.encode()).digest()[0] >> 7 == shard
            ]
            found = [pair for pair in stored("--shard", shard) if int(pair[1]) > 100]
            self.assertEqual(by_key(found), by_key(own))


class ProxyTest(DriverTest, ProxyTestCase):
    def test_200_shards_behind_nginx_with_its_defaults(self):
        stream, port = "proxied", free_port()
        self.addresses = [f"127.0.0.1:{port}"]
        self.root.text("stream create", stream, "--shards", SHARDS, "--wait")
        with self.nginx_with_defaults(port):
            # Each producer's records exceed nginx's limit for one call.
            self.put_rounds(stream, 1, 500)
            self.root.text("stream create", "headers", "--wait")
            for producer in self.start_producers("headers").values():
                producer.stdin.write("key data name=value\n")
                self.finish(producer)
            found = self.root.lines("get", "headers", "--header", "name=value")
            self.assertEqual(len(found), len(DRIVERS))
            # By default, nginx has too few connections for all workers together.
            for name in DRIVERS:
                worker = self.start(self.root, name, "consume", stream, name, 10_000, 0)
                self.wait_for_pairs(rounds(1, 500), self.file(name))
                self.stop(worker)
            self.assert_all_have(stream, rounds(1, 500), may_repeat=True)


class WrongClusterTest(DriverTest):
    @classmethod
    def setUpClass(cls):
        cluster, other = cls.cluster, cls.other = cls.new_cluster(), cls.new_cluster()
        # It would accept the connections and the key.
        shutil.copytree(cluster.certificates, other.certificates, dirs_exist_ok=True)
        shutil.copy(cluster.access_keys, other.access_keys)
        other.root = Client(other, cluster.root.key)
        other.start()
        cluster.settings["advertise"] = other.nodes[0].address
        cluster.start()

    def test_nothing_goes_to_another_cluster_at_an_advertised_address(self):
        stream = self.new_stream("orders")
        self.other.root.text("stream create", stream, "--wait")
        self.start_workers(stream)
        self.put_rounds(stream, 1, 50)
        self.assert_all_have(stream, rounds(1, 50))
        self.assertEqual(self.other.root.lines("get", stream), [])


if __name__ == "__main__":
    unittest.main()
