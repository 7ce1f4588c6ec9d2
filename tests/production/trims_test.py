"""Readers learn of trimmed records, and nothing brings those records back."""

import unittest

from backup_case import BackupTestCase
from processes import wait_for
from production import decoded, events


class TrimsTest(BackupTestCase):
    def trim(self, stream):
        self.root.text("stream trim", stream, "--before", "now")

    def new_queue(self, name):
        self.new_stream(name)
        self.put(name, ["trimmed before the queue existed"])
        self.trim(name)
        self.root.text("queue create", name, "--stream", name, "--from", "trim-horizon")
        wait_for("the queue", lambda: self.missed(name) == 0)
        return name

    def missed(self, queue):
        (described,) = self.root.cli("queue describe", queue)["Queues"]
        return described.get("Backlog", {}).get("MissedRecords")

    def await_missed(self, queue, count):
        wait_for("the count", lambda: (self.missed(queue) or 0) >= count)
        self.assertEqual(self.missed(queue), count)

    def test_a_queue_without_receivers_counts_its_trimmed_records(self):
        queue = self.new_queue("unattended")
        self.put(queue, events(100))
        self.root.text("shard split", queue, 0, "--wait")
        self.move_shard(queue, 1)
        self.put(queue, events(400, 100))
        self.trim(queue)
        self.await_missed(queue, 500)
        wait_for(
            "a problem",
            lambda: "records_missed" in str(self.root.rpc("Cluster/GetClusterStatus")),
        )

        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()
        wait_for("a new owner", lambda: self.missed(queue))
        new = self.put(queue, events(20, 500))
        receiver = self.user(roles=[f"receive:{queue}"])
        self.assertCountEqual(self.drain_queue(receiver, queue, new), new)
        self.assertEqual(self.missed(queue), 500)
        self.root.text("queue delete", queue)

    def test_a_queue_counts_records_that_were_in_flight_or_read_ahead(self):
        queue = self.new_queue("attended")
        self.put(queue, events(300))
        done = wait_for(
            "records", lambda: self.root.lines("queue receive", queue, "--acknowledge")
        )
        self.assertTrue(self.root.lines("queue receive", queue))
        self.trim(queue)
        new = self.put(queue, events(500, 300))
        self.assertCountEqual(self.drain_queue(self.root, queue, new), new)
        self.await_missed(queue, 300 - len(done))
        self.root.text("queue delete", queue)

    def test_a_longer_retention_does_not_restore_trimmed_records(self):
        stream = self.new_stream("restored")
        self.put(stream, events(200))
        self.back_up()
        self.trim(stream)
        kept = self.put(stream, events(200, 200))
        self.back_up()
        flags = ("--as", "copy", "--hours", 48)
        self.root.text("backup restore", self.place, stream, *flags)
        self.assertEqual(self.summary("copy")["retention_period_hours"], 48)
        restored = [decoded(one["Data"]) for one in self.root.lines("get", "copy")]
        self.assertCountEqual(restored, kept)

    def test_a_backup_does_not_copy_trimmed_records(self):
        stream, place = "cards", self.cluster.directory / "after-the-trim"
        self.root.text("stream create", stream, "--shards", 2, "--wait")
        # They are more than a chunk of the backup, in each shard.
        self.put(stream, [f"forget {number:0>60000}" for number in range(200)])
        self.trim(stream)
        kept = self.put(stream, ["keep this"])
        self.root.text("backup create", place)
        stored = b"".join(path.read_bytes() for path in place.glob("*/group-*"))
        self.assertIn(b"keep this", stored)
        self.assertNotIn(b"forget", stored)
        self.root.text("backup verify", place)
        self.root.text("backup restore", place, stream, "--as", "cards-copy")
        restored = self.root.lines("get", "cards-copy")
        self.assertEqual([decoded(one["Data"]) for one in restored], kept)


if __name__ == "__main__":
    unittest.main()
