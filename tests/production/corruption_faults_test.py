"""Bytes change on a stopped node's disk. They are repaired, and never served."""

import subprocess
import unittest

from load_case import LoadTestCase
from processes import wait_for
from production import shard_id

# Table files without records are smaller.
RECORD_FILE_BYTES = 100_000


def flip_in_the_middle(path):
    content = bytearray(path.read_bytes())
    # Zeros pad the pages of the log, and mean nothing.
    second_half = content[len(content.rstrip(b"\0")) // 2 :]
    content[-len(second_half.lstrip(b"\0"))] ^= 0x10
    path.write_bytes(content)


class CorruptionTest(LoadTestCase):
    shares_cluster = False

    def setUp(self):
        super().setUp()
        self.node, self.peer, _ = self.nodes
        self.start_load().expect_progress()

    def expect_recovery_from(self, damage):
        with self.killed(self.node):
            damage(sorted(self.node.data.glob("log/segment-*")))
            self.load.expect_progress()
        self.assertIn("recovering from the other nodes", self.node.output())
        with self.killed(self.peer):  # Every quorum needs the repaired node.
            self.load.expect_progress()
        self.check()

    def test_a_log_is_corrupt_in_the_middle(self):
        self.expect_recovery_from(lambda segments: flip_in_the_middle(segments[0]))

    def test_a_log_lacks_its_newest_segment(self):
        self.expect_recovery_from(lambda segments: segments[-1].unlink())

    def corrupt_tables(self, bytes_min):
        self.check()
        self.node.stop()  # This flushes.
        paths = self.node.data.glob("store/**/*.sst")
        paths = [path for path in paths if path.stat().st_size >= bytes_min]
        self.assertTrue(paths)
        for path in paths:
            flip_in_the_middle(path)

    def has_exited(self):
        return self.node.process.poll() is not None

    def start_and_read(self):
        """The node may fail to start or to read, but it returns nothing wrong."""
        self.node.start()
        client = self.root.through(self.node)
        wait_for(
            "the node to serve or to exit",
            lambda: (
                self.has_exited()
                or not client.attempt("stream list", timeout="5s").returncode
            ),
        )
        if self.has_exited():
            self.assertIn("/store", self.node.output())
            return
        for shard, right in self.load.stored.items():
            records, is_whole = self.load.read(client, "--shard", shard, timeout="2s")
            got = records.get(shard, [])
            self.assertEqual(got, right if is_whole else right[: len(got)])

    def expect_nothing_wrong(self, bytes_min):
        self.corrupt_tables(bytes_min)
        self.start_and_read()
        self.assertEqual(
            self.load.read(self.root.through(*self.nodes)), (self.load.stored, True)
        )
        self.node.kill()
        self.load.check()

    def test_corrupt_records_are_never_served(self):
        self.expect_nothing_wrong(RECORD_FILE_BYTES)

    def test_corrupt_tables_are_never_served(self):
        self.expect_nothing_wrong(0)

    def expect_repair(self):
        wait_for("the node to exit for its repair", self.has_exited)
        self.assertIn("store.damaged", self.node.output())
        self.restart(self.node)
        self.check()

    def test_a_corrupt_store_is_replaced_only_when_both_peers_are_up(self):
        self.corrupt_tables(RECORD_FILE_BYTES)
        self.peer.kill()
        self.start_and_read()
        self.node.wait_for_log("cannot be replaced yet")
        self.assertFalse(self.has_exited())
        self.peer.start()
        self.expect_repair()

    def test_verification_finds_a_changed_record_under_load(self):
        self.verify()
        self.load.expect_progress()
        self.node.stop()
        change = self.cluster.bin / "change_store", self.node.data / "store", "4"
        shard = shard_id(int(subprocess.check_output(change)))
        self.restart(self.node)
        news = self.root.through(self.peer).responses(
            "Cluster/VerifyGroups", repair=True
        )
        groups = [one["group"] for one in news if "group" in one]
        self.assertEqual(
            {one["group_id"]: (one["result"], one["differing_node"]) for one in groups},
            dict.fromkeys(range(9), ("SAME", 0)) | {4: ("ONE_DIFFERS", 1)},
        )
        (found,) = (found for one in groups for found in one["differences"])
        self.assertEqual(
            (found["part"], found["stream_name"], found["shard_id"]),
            ("records", self.stream, shard),
        )
        self.assertEqual(news[-1]["repair"]["node_id"], 1, news[-1])
        self.expect_repair()


if __name__ == "__main__":
    unittest.main()
