"""Queue backlogs and workers while shards change and nodes restart."""

import signal
import unittest

from processes import wait_for
from production import events
from queue_case import QueueCase

AGE = 'trireme_queue_oldest_record_age_seconds{queue="%s"}'
DEAD = 'trireme_queue_records{queue="%s",state="dead"}'


class QueueFailoverTest(QueueCase):
    def test_the_backlog_is_reported_without_a_worker_and_by_the_next_owner(self):
        receiver = self.new_queue("idle", "--max-receives", 1, shards=8)
        self.assertEqual(self.backlog("idle")["OldestRecordAgeMillis"], 0)
        self.put("idle", events(400))
        self.move_shard("idle", 3)
        self.put("idle", events(377, first=400))
        self.assertEqual(self.counts("idle"), (777, 0, 0))
        age = self.backlog("idle")["OldestRecordAgeMillis"]
        self.assertGreater(age, 0)
        self.assertGreater(self.owner("idle", 777)[1][AGE % "idle"], 0)

        one = ("queue receive", "idle", "--limit", 1)
        receiver.lines(*one, "--acknowledge")
        receiver.lines(*one, "--visibility-timeout", 3600)
        receiver.lines(*one, "--visibility-timeout", 0)
        self.assertEqual(self.counts("idle"), (774, 1, 1))
        node, _ = self.owner("idle", 774)
        node.kill()
        _, metrics = self.owner("idle", 774)
        self.assertEqual(metrics[DEAD % "idle"], 1)
        self.assertEqual(self.counts("idle"), (774, 1, 1))

        for other in self.cluster.running():
            other.stop()
        self.cluster.start()
        self.assertEqual(self.counts("idle"), (774, 1, 1))
        self.assertGreater(self.backlog("idle")["OldestRecordAgeMillis"], age)

    def test_a_worker_runs_every_job_through_a_reshard_a_move_and_a_restart(self):
        self.new_queue("busy", "--visibility-timeout", 3, shards=4)
        lines = []

        def put():
            lines.extend(self.put("busy", events(60, first=len(lines))))

        def reshard():
            self.root.text("shard split", "busy", 0, "--wait")
            put()
            self.root.text("shard merge", "busy", 2, 3, "--wait")
            put()

        # A second queue has no worker, so its backlog must equal what was put.
        self.root.text("queue create", "unread", "--stream", "busy")
        put()
        node, _ = self.owner("busy", len(lines))
        # The worker knows only the node that owns the queue and will be killed.
        worker = self.root.through(node)
        options = ("--concurrency", 4, "--", "cat")
        done = set()

        def await_jobs():
            while not done >= set(lines):
                line = process.stdout.readline()
                self.assertTrue(line, "the worker has exited")
                done.add(line.rstrip("\n"))

        with worker.background("queue work", "busy", *options) as process:
            reshard()
            self.move_shard("busy", 1)
            put()
            node.kill()
            put()
            node.start()
            self.cluster.wait_until_healthy()
            put()
            await_jobs()
            wait_for("acknowledgements", lambda: self.counts("busy") == (0, 0, 0))
            process.send_signal(signal.SIGTERM)
            self.assertEqual(process.wait(), 0)
        self.assertEqual(done, set(lines))
        self.assertEqual(self.counts("unread"), (len(lines), 0, 0))
        self.root.text("queue delete", "busy")
        drained = self.root.text(
            "queue work", "unread", "--idle-exit", "2s", *options
        ).splitlines()
        self.assertCountEqual(drained, lines)


if __name__ == "__main__":
    unittest.main()
