"""Queues in daily use: the backlog, failing output, poison jobs and workers."""

import json
import pathlib
import re
import signal
import subprocess
import unittest

from processes import die_with_parent
from production import covers, decoded, events
from queue_case import QueueCase

ALERTS = pathlib.Path(__file__).resolve().parents[2] / "deploy/monitoring/alerts.yml"


class QueueWorkTest(QueueCase):
    def redirected(self, redirection, *words):
        """Runs a command whose standard output a shell has redirected."""
        flags = self.root.connection_flags("30s")
        command = [str(word) for word in (self.root.program, *flags, *words)]
        return subprocess.run(
            ["sh", "-c", f'exec "$@" {redirection}', "sh", *command],
            env=self.root.environment(),
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
            preexec_fn=die_with_parent,
        )

    def work(self, worker, queue, script, *options):
        """Runs a worker until it is idle. Returns its output and its summary."""
        done = worker.attempt(
            "queue work", queue, "--idle-exit", "1s", *options, "--", "sh", "-c", script
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.splitlines(), json.loads(done.stderr.splitlines()[-1])

    def test_a_command_fails_and_keeps_its_records_when_its_output_fails(self):
        self.new_queue("full")
        lines = self.put("full", events(5))
        for words in (
            ("--help",),
            ("--version",),
            ("stream", "list"),
            ("cluster", "status"),
            ("get", "full"),
            ("tail", "full", "--from", "trim-horizon"),
            ("consume", "full", "--group", "g", "--ack", "read", "--", "cat"),
            ("group", "describe", "full", "g", "--watch"),
            ("queue", "receive", "full", "--acknowledge", "--visibility-timeout", 0),
            ("queue", "work", "full", "--retry-delay", 0, "--", "cat"),
        ):
            with self.subTest(words[:2]):
                done = self.redirected(">/dev/full", *words)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn("No space left on device", done.stderr)
        closed = self.redirected(">&-", "get", "full")
        self.assertEqual(closed.returncode, 1)
        self.assertIn("Bad file descriptor", closed.stderr)
        self.assertEqual(self.counts("full"), (5, 0, 0))
        self.assertEqual(self.consume(self.root, "full", "g", 5), lines)

    def test_describe_prints_the_backlog_and_the_alerts_find_their_series(self):
        receiver = self.new_queue("watched", "--max-receives", 1)
        self.put("watched", events(3))
        receiver.lines(
            "queue receive", "watched", "--limit", 1, "--visibility-timeout", 0
        )
        flags = self.root.connection_flags("30s")[:-2]  # Without --output json.
        self.assertRegex(
            self.root.local("queue describe", "watched", *flags),
            r"Waiting: +2\nIn flight: +0\nDead letters: +1\nOldest record: .+ old\n",
        )
        _, metrics = self.owner("watched", 2)
        for alert in ("TriremeQueueBehind", "TriremeQueueDeadLetters"):
            rule = rf"alert: {alert}\n +expr: max by \(queue\) \((\w+)(?:{{(.*)}})?\)"
            name, label = re.search(rule, ALERTS.read_text()).groups()
            labels = ",".join(filter(None, ('queue="watched"', label)))
            self.assertGreater(metrics[f"{name}{{{labels}}}"], 0)

    def test_receive_unpacks_aggregated_jobs(self):
        receiver = self.new_queue("packed")
        lines = self.put_aggregated("packed", events(100))
        self.assertLess(self.counts("packed")[0], 100)
        jobs = []
        while self.counts("packed") != (0, 0, 0):
            options = ("--deaggregate", "--acknowledge")
            jobs += receiver.lines("queue receive", "packed", *options)
        self.assertCountEqual([decoded(job["Data"]) for job in jobs], lines)

    def test_only_the_poison_job_becomes_a_dead_letter(self):
        receiver = self.new_queue("poison", "--visibility-timeout", 0)
        good = events(9)
        self.put("poison", [*good[:4], "poison", *good[4:]])
        done = []
        while self.counts("poison")[0]:
            batch = receiver.lines("queue receive", "poison")
            data = [decoded(job["Data"]) for job in batch]
            if "poison" not in data:
                handles = [job["ReceiptHandle"] for job in batch]
                receiver.text("queue acknowledge", "poison", *handles)
                done += data
        self.assertCountEqual(done, good)
        self.assertEqual(self.counts("poison"), (0, 0, 1))

    def test_a_late_acknowledgement_removes_the_dead_letter(self):
        receiver = self.new_queue("late", "--max-receives", 1)
        self.put("late", ["slow"])
        (job,) = receiver.lines("queue receive", "late", "--visibility-timeout", 0)
        self.assertEqual(self.counts("late"), (0, 0, 1))
        receiver.text("queue acknowledge", "late", job["ReceiptHandle"])
        self.assertEqual(self.counts("late"), (0, 0, 0))

    @covers("queue work")
    def test_work_acknowledges_successes_and_retries_failures(self):
        worker = self.new_queue("jobs", "--max-receives", 2)
        lines = self.put_aggregated("jobs", events(100))
        self.put("jobs", ["flaky", "poison"])
        script = """job=$(cat)
            case $job$TRIREME_RECEIVE_COUNT in flaky1 | poison?) exit 3 ;; esac
            echo "$job" """
        options = ("--concurrency", 4, "--retry-delay", 0)
        output, summary = self.work(worker, "jobs", script, *options)
        self.assertCountEqual(output, [*lines, "flaky"])
        self.assertEqual((summary["SucceededJobs"], summary["FailedJobs"]), (101, 3))
        self.assertEqual(self.counts("jobs"), (0, 0, 1))

    def test_work_passes_a_stored_record_with_raw(self):
        worker = self.new_queue("raw")
        self.put_aggregated("raw", events(100))
        stored = self.root.lines("get", "raw")
        output, _ = self.work(worker, "raw", "base64 -w0; echo", "--raw")
        self.assertCountEqual(output, [record["Data"] for record in stored])

    def test_work_rejects_bad_arguments_before_it_takes_a_job(self):
        worker = self.new_queue("usage")
        self.put("usage", ["job"])
        for words, code, message in (
            (("usage",), 2, "no program was given"),
            (("usage", "--", "no-such-program"), 2, "'no-such-program' in PATH"),
            (("usage", "--concurrency", 0, "--", "cat"), 2, "must be 1 to 256"),
            (("absent", "--", "cat"), 3, "absent"),
        ):
            with self.subTest(words):
                done = self.root.attempt("queue work", *words)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(message, done.stderr)
        output, _ = self.work(worker, "usage", "echo $TRIREME_RECEIVE_COUNT")
        self.assertEqual(output, ["1"])

    def test_work_stops_a_job_at_its_timeout(self):
        worker = self.new_queue("hangs", "--max-receives", 1)
        self.put("hangs", ["x" * 500_000])  # More than a pipe holds.
        options = ("--job-timeout", "100ms", "--retry-delay", 0)
        self.work(worker, "hangs", "exec tail -f /dev/null", *options)
        self.assertEqual(self.counts("hangs"), (0, 0, 1))

    def test_running_jobs_stay_invisible_and_finish_after_an_interrupt(self):
        worker = self.new_queue("long", "--visibility-timeout", 3)
        self.put("long", ["a", "b", "c"])
        gate = self.cluster.directory / "gate"
        script = f"cat; echo; until [ -e {gate} ]; do sleep 0.05; done"
        options = ("--concurrency", 3, "--", "sh", "-c", script)
        with worker.background("queue work", "long", *options) as process:
            started = [process.stdout.readline().strip() for _ in range(3)]
            self.assertCountEqual(started, "abc")
            process.send_signal(signal.SIGINT)
            self.assertEqual(worker.lines("queue receive", "long", "--wait", 5), [])
            gate.touch()
            self.assertEqual(process.wait(), 0)
        self.assertEqual(self.counts("long"), (0, 0, 0))


if __name__ == "__main__":
    unittest.main()
