"""File systems are full to the last byte."""

import itertools
import shutil
import unittest

import disks
from load_case import LoadTestCase
from processes import enter_own_namespaces, wait_for

FILE_SYSTEM_BYTES = 2 << 30
WAITING = "store: waiting for disk space"


class FullDiskTest(LoadTestCase):
    settings = {"disk": None, "peer_tls": None}
    fillers = itertools.count()

    @classmethod
    def prepare(cls, cluster):
        for node in cluster.nodes:
            disks.mount(cls, node.data, FILE_SYSTEM_BYTES)
        cls.addClassCleanup(cluster.stop)

    def fill(self, *nodes):
        for node in nodes:
            disks.fill(node.data / f".filler-{next(self.fillers)}")

    def free(self):
        for path in self.cluster.directory.glob("node-*/.filler-*"):
            path.unlink()

    def test_one_full_disk_stops_nobody(self):
        load = self.start_load()
        node, peer, _ = self.nodes
        self.root = self.root.through(peer)
        # The log's remaining space must last until the next flush. It includes the
        # next segment, which a busy log does not prepare.
        load.flood(10)
        self.check()
        wait_for("a spare segment", lambda: any(node.data.glob("log/spare-*")))
        load.start()
        self.fill(node)
        load.expect_progress()
        load.wait_for("a flush", lambda: load.flood(5) or WAITING in node.output())
        wait_for(
            "the node to lead nothing",
            lambda: {one["leader"] for one in self.status()["groups"]} <= {2, 3},
        )
        self.fill(node)  # It has deleted files meanwhile.
        load.expect_progress()
        self.free()
        node.wait_for_log("store: disk space is available again")
        self.cluster.wait_until_healthy()
        with self.killed(peer):
            load.expect_progress()
        self.root = self.cluster.root
        self.check()

    def test_a_node_that_waits_for_space_at_its_start_stops_cleanly(self):
        node = self.nodes[0]
        node.stop()
        (node.data / "store/reserve").unlink()
        self.fill(node)
        node.start()
        node.wait_for_log(WAITING)
        node.stop()
        self.free()
        self.restart(node)

    def read_after_start(self, *nodes):
        self.start_serving(*nodes)
        self.load.check()

    def test_full_disks_reject_puts_serve_reads_and_recover(self):
        load = self.start_load()
        first, second, _ = self.nodes
        self.fill(*self.nodes)
        load.wait_for("rejections", lambda: load.rejections.total() > 100)
        load.stop(kills_producer=True)
        for node in self.nodes:
            error = load.put(node)
            self.assertRegex(str(error), "^RESOURCE_EXHAUSTED")
            self.assertEqual((error.reason, error.has_retry_delay), ("DiskFull", True))
        load.check()

        # A start needs no space, whether one node has crashed, one has stopped, or
        # all have crashed.
        self.fill(*self.nodes)
        first.kill()
        self.read_after_start(first)
        second.stop()
        self.fill(second)  # It has deleted the table that it could not finish.
        self.assertEqual(shutil.disk_usage(second.data).free, 0)
        self.read_after_start(second)
        for node in self.nodes:
            node.kill()
        self.read_after_start(*self.nodes)
        self.assertEqual(load.put(first).reason, "DiskFull")
        self.free()
        wait_for("a put", lambda: not load.put(first))
        self.cluster.wait_until_healthy()
        load.check()
        self.verify()


if __name__ == "__main__":
    enter_own_namespaces()
    unittest.main()
