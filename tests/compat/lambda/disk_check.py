"""Functions and delivery streams give exact results when disks stall or fill up.

It needs root, and a mount namespace of its own (see tests/release).
"""

import collections
import os
import tempfile
import time
import unittest
from unittest import mock

import disks
from chaos_test import WINDOW_SECONDS, Load, ResultTest, lines
from firehose_case import FirehoseTestCase, numbered, processing, transform
from function_case import python_runtime
from processes import wait_for
from production import decoded
from runtime_checks import seconds

MIB = 2**20
STALL_SECONDS = 1.8


class OwnDisks:
    """Gives a file system to each node, to the buckets and to the handlers."""

    @classmethod
    def new_cluster(cls):
        cluster = super().new_cluster()
        cluster.settings["disk"] = None
        cls.node_disks = [node.data for node in cluster.nodes]
        for directory in cls.node_disks:
            disks.mount(cls, directory, 1024 * MIB)
        cls.temporary = cluster.directory / "temporary"
        for directory in (cluster.buckets, cls.temporary):
            disks.mount(cls, directory, 16 * MIB)
        cls.addClassCleanup(cluster.stop)
        cls.enterClassContext(mock.patch.dict(os.environ, TMPDIR=str(cls.temporary)))
        return cluster


class StalledDiskTest(OwnDisks, ResultTest):
    def test_a_window_that_ends_during_a_stall_has_one_final_call(self):
        load = Load(self.user(roles=[f"produce:{self.stream}"]), self.stream)
        self.addCleanup(load.stop)
        worker = self.start_worker(
            {"TumblingWindowInSeconds": WINDOW_SECONDS},
            python_runtime("chaos_handlers.sum_windows"),
            *("--concurrency", 3),
            RESULT_LOG=self.log,
        )
        worker.wait_for_metric("shards", 64)
        for seconds_before_end in (0.05, 0.2, 0.5, 1.0):
            goal = worker.metric("records_total") + 500
            worker.wait_for(
                "progress", lambda g=goal: worker.metric("records_total") > g
            )
            time.sleep(-(time.time() + seconds_before_end) % WINDOW_SECONDS)
            with disks.frozen(*self.node_disks):
                time.sleep(STALL_SECONDS)
        self.assertEqual(load.stop(), 0)
        self.wait_until_checkpointed()
        worker.stop()

        expected = collections.defaultdict(collections.Counter)
        for record in self.stored_in_order(lines(0, load.count)):
            arrival = seconds(record["ApproximateArrivalTimestamp"])
            start = arrival // WINDOW_SECONDS * WINDOW_SECONDS
            key, amount = decoded(record["Data"]).split()
            expected[record["ShardId"], start][key] += int(amount)
        for shard, start, sums in self.results():
            self.assertEqual(sums, expected.pop((shard, seconds(start)), "repeated"))
        self.assertEqual(expected, {})


class FullDiskTest(OwnDisks, FirehoseTestCase):
    def new_delivery(self, name, script=None):
        handler = transform(self.set_program(name, script), NumberOfRetries=0)
        return self.to_s3(name, self.new_stream(name), **processing(handler))

    def await_failure(self, name, cause):
        wait_for(f"'{cause}' in the status", lambda: cause in self.failure(name))
        self.assertGreater(self.metric("failing", name), 0)

    def assert_recovered(self, name, records):
        self.assert_delivered(name, [one.upper() for one in records])
        wait_for("a clean status", lambda: not self.failure(name))

    def test_records_wait_for_space_in_the_bucket(self):
        name = self.new_delivery("bucket")
        with disks.full(self.cluster.buckets):
            records = self.send_to_stream(name, numbered(500))
            self.await_failure(name, "No space left")
        self.assert_recovered(name, records)

    def test_records_wait_for_the_temporary_directory_of_a_handler(self):
        with disks.full(self.temporary):
            name = self.new_delivery("temporary")
            records = self.send_to_stream(name, numbered(500))
            self.await_failure(name, "No space left")
        self.assert_recovered(name, records)

    def test_a_backlog_is_delivered_from_nodes_whose_disks_are_full(self):
        name = self.new_delivery("nodes", "exit 1")
        records = self.send_to_stream(name, numbered(500))
        self.await_failure(name, name)
        put = "put", self.new_stream("probe"), "--key", "k", "--data", "x"
        with disks.full(*self.node_disks):
            wait_for(
                "puts to be rejected",
                lambda: "disk" in self.root.attempt(*put, timeout="2s").stderr,
            )
            # Full disks can move leaders. A former leader keeps retrying its batch,
            # and would repeat records if the old program began to work.
            mended = transform(self.set_program("mended"), NumberOfRetries=0)
            self.update(name, **processing(mended))
            self.assert_recovered(name, records)
        self.root.text(*put)
        records += self.send_to_stream(name, numbered(500, 500))
        self.assert_recovered(name, records)


if __name__ == "__main__":
    # Handlers do not use a TMPDIR that is in /tmp.
    tempfile.tempdir = "/var/tmp"
    unittest.main()
