"""Two builds serve in one cluster, and each opens the data that the other wrote.

Usage: TRIREME_BIN=build/bin TRIREME_OTHER_BIN=build-pinned/bin two_builds_check.py
"""

import os
import pathlib
import unittest

from processes import wait_for
from production import ProductionTest, events, large_events

ENCRYPTED, COMPRESSED, LIMITED = "orders", "clicks", "limited"


class TwoBuildsTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        other = pathlib.Path(os.environ["TRIREME_OTHER_BIN"]).resolve()
        cls.builds = [cls.cluster.bin, other]
        cls.cluster.nodes[0].program = other / "triremed"
        cls.cluster.start()

    def client(self, build):
        client = self.application.through(self.cluster.nodes[build])
        client.program = self.builds[build] / "trireme"
        return client

    def write_and_check(self, step):
        for stream, make in ((ENCRYPTED, events), (COMPRESSED, large_events)):
            lines = self.lines[stream]
            lines += self.put(stream, make(200, len(lines)), self.client(step % 2))
            self.root.text("shard split", stream, step, "--wait")
            self.move_shard(stream, 20 + step)
            for build in (0, 1):
                self.assertCountEqual(self.stored(stream, self.client(build)), lines)
        # Trimming makes RocksDB rewrite files that the other build wrote.
        self.root.text("stream trim", LIMITED, "--before", "now")
        wait_for("the trim", lambda: not self.stored(LIMITED))
        kept = self.put(LIMITED, [os.urandom(20_000).hex() for _ in range(200)])
        self.assertEqual(self.stored(LIMITED), kept)

    def test_every_node_changes_its_build_twice(self):
        self.lines = {ENCRYPTED: [], COMPRESSED: []}
        self.new_stream(ENCRYPTED)
        self.root.text("stream create", COMPRESSED, "--shards", 64, "--wait")
        self.root.text("stream create", LIMITED, "--shards", 1, "--wait")
        self.application = self.user(roles=["produce:*", "consume:*"])
        for step, node in enumerate(self.cluster.nodes * 2):
            self.write_and_check(step)
            # A clean stop leaves the records in tables, and a crash in the log.
            node.stop() if step != 4 else node.kill()
            is_first = node.program == self.builds[0] / "triremed"
            node.program = self.builds[is_first] / "triremed"
            node.start()
            self.cluster.wait_until_healthy()
            self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.write_and_check(6)

        for build in (0, 1):
            writer, reader = (self.root.through(self.cluster.nodes[0]) for _ in "wr")
            writer.program = self.builds[build] / "trireme"
            reader.program = self.builds[1 - build] / "trireme"
            backup, copy = self.cluster.directory / f"backup-{build}", f"copy-{build}"
            writer.text("backup create", backup)
            reader.text("backup restore", backup, ENCRYPTED, "--as", copy)
            self.assertCountEqual(self.stored(copy), self.lines[ENCRYPTED])


if __name__ == "__main__":
    unittest.main()
