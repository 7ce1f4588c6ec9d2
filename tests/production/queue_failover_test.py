"""Queue backlogs and workers while shards change and nodes restart."""

import signal
import unittest
from concurrent.futures import ThreadPoolExecutor

from clients import CallError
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

    def test_a_node_that_stops_ends_its_forwarded_long_polls(self):
        self.new_queue("polled")
        owner, _ = self.owner("polled", 0)
        node = self.cluster.nodes[owner.number % 3]
        client = self.user(roles=["receive:polled"]).through(node)
        arn = self.root.cli("queue describe", "polled")["Queues"][0]["QueueARN"]

        def poll(seconds):
            return client.rpc(
                "Queues/ReceiveQueueRecords", queue="polled", wait_time_seconds=seconds
            )

        with ThreadPoolExecutor() as pool:
            polls = (
                pool.submit(poll, 20),
                pool.submit(
                    client.aws,
                    "kinesis:ReceiveQueueRecords",
                    QueueARN=arn,
                    WaitTimeSeconds=20,
                ),
            )
            self.assertEqual(poll(2)["records"], [])
            self.assertFalse(any(one.done() for one in polls))
            self.addCleanup(self.restart_stopped_nodes)
            node.stop()
        for one in polls:
            self.assertRaisesRegex(CallError, "node is shutting down", one.result)
        self.assertTrue(node.log.read_text().endswith(" stopped\n"))

    def test_a_node_stops_while_its_calls_wait_for_a_frozen_peer(self):
        self.new_queue("frozen")
        self.addCleanup(self.restart_stopped_nodes)
        # No call is blocked if the queue changes its owner before the freeze, or
        # if the poll arrives after the election that follows it.
        logs = (self.stop_nodes_that_poll_a_frozen_owner("frozen") for _ in range(4))
        self.assertTrue(any("calls that are still blocked" in log for log in logs))

    def stop_nodes_that_poll_a_frozen_owner(self, queue):
        """Returns the log of the node that was polled over gRPC."""
        self.restart_stopped_nodes()
        owner, _ = self.owner(queue, 0)
        first, second = (one for one in self.cluster.nodes if one is not owner)
        user = self.user(roles=[f"receive:{queue}"])
        arn = self.root.cli("queue describe", queue)["Queues"][0]["QueueARN"]
        poll = "Queues/ReceiveQueueRecords"
        with ThreadPoolExecutor() as pool:
            pool.submit(
                user.through(first).aws,
                "kinesis:ReceiveQueueRecords",
                QueueARN=arn,
                WaitTimeSeconds=20,
            )
            pool.submit(
                user.through(second).rpc, poll, queue=queue, wait_time_seconds=20
            )
            user.rpc(poll, queue=queue, wait_time_seconds=1)
            owner.signal(signal.SIGSTOP)
            try:
                list(pool.map(lambda node: node.stop(), (first, second)))
            finally:
                owner.kill()
        return second.log.read_text()

    def restart_stopped_nodes(self):
        for node in self.cluster.nodes:
            if not node.process:
                node.start()
        self.cluster.wait_until_healthy()


if __name__ == "__main__":
    unittest.main()
