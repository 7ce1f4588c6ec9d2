"""A backup restores, whatever ran while it was made."""

import concurrent.futures
import threading
import unittest

from backup_case import BackupTestCase
from production import SHARDS, events


class BusyClusterTest(BackupTestCase):
    def restore_cluster(self, *flags):
        for node in self.cluster.running():
            node.kill()
            node.wipe()
        del self.cluster.nodes[3:]
        self.cluster.settings["cluster"] = "another"
        self.cluster.start("--restore", self.place, *flags)

    def test_two_busy_cells_restore_to_three_nodes(self):
        stream = self.new_stream("orders")
        self.root.text("queue create", "work", "--stream", stream)
        self.add_cell()
        for shard in range(4):
            self.move_shard(stream, shard, 9 + shard % 2)
        lines = self.put(stream, events(100))
        acknowledged = self.acknowledge_some("work")
        is_done = threading.Event()

        def keep_changing():
            for shard in range(8, SHARDS):
                self.move_shard(stream, shard)
                self.root.text("shard split", stream, shard, "--wait")
                self.root.text(
                    "queue receive", "work", "--visibility-timeout", 0, "--limit", 1
                )
                if is_done.is_set():
                    return

        self.root.text("queue update", "work", "--max-receives", 0)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            changing = threads.submit(keep_changing)
            runs = [self.back_up() for _ in range(4)]
            is_done.set()
            changing.result()
        self.put(stream, ["later than the chosen run"])
        self.back_up()
        self.root.text("backup verify", self.place)

        # The groups of the second cell are gone by the time of this restore.
        self.root.text("cluster remove-cell", 2, "--move-data", timeout="2m")
        for node in self.cluster.nodes[3:]:
            node.stop()
        self.root.text(
            "backup restore", self.place, stream, "--run", runs[1], "--as", "a"
        )
        self.assertCountEqual(self.stored("a"), lines)

        self.restore_cluster("--run", runs[2])
        self.assertEqual(len(self.root.rpc("Cluster/GetClusterStatus")["nodes"]), 3)
        self.assertCountEqual(self.stored(stream), lines)
        lines += self.put(stream, events(500, 500))
        self.assertCountEqual(self.stored(stream), lines)
        open_lines = set(lines) - set(acknowledged)
        self.assertCountEqual(
            self.drain_queue(self.root, "work", open_lines), open_lines
        )


if __name__ == "__main__":
    unittest.main()
