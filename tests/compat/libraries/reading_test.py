"""A reader ends normally only when it has got every record, as it was put."""

import asyncio
import base64
import concurrent.futures
import json
import os
import signal
import subprocess
import sys
import unittest
from unittest import mock

from backup_case import BackupTestCase
from drivers import DriverTest, environment_of, pairs_in
from lost_tier_test import LostTierTestCase
from production import LAST_HASH_KEY, shard_id
from toolchain import TOOLS, TOP

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))

import trireme
import trireme.aio

IDLE = 0.01
TAIL = "--from", "trim-horizon", "--idle-exit", "10ms", "--format", "%s\\n"
WORK = "--idle-exit", "10ms", "--", "cat"


def texts_of(reader):
    with reader:
        return [record.data.decode() for record in reader]


class ReaderTestCase(DriverTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, environment_of(self.root)))
        self.client = self.enterContext(trireme.Client())
        self.stream = self._testMethodName
        self.client.create_stream(self.stream)

    def split(self):
        self.root.text("shard split", self.stream, 0, "--wait")

    def put_texts(self, *texts):
        self.put_to(self.stream, LAST_HASH_KEY, *texts)

    def new_queue(self, name):
        words = "--stream", self.stream, "--from", "trim-horizon"
        self.root.text("queue create", name, *words)

    def read_async(self, **settings):
        async def read():
            async with (
                trireme.aio.Client(**settings) as client,
                client.subscriber(self.stream, idle_timeout=IDLE) as subscriber,
            ):
                return [record.data.decode() async for record in subscriber]

        return asyncio.run(read())


class TierDownTest(ReaderTestCase, LostTierTestCase):
    def test_idle_readers_fail_while_the_tier_is_down(self):
        self.put_and_tier(self.stream, "old")
        hasty = self.enterContext(trireme.Client(timeout=2))
        commands = (
            ("tail", self.stream, *TAIL),
            ("queue receive", self.stream, "--wait", 0),
            ("queue work", self.stream, *WORK),
        )
        with self.unmounted(), concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.new_queue(self.stream)
            readers = (
                hasty.subscriber(self.stream, idle_timeout=IDLE),
                hasty.consumer(self.stream, "g", idle_timeout=IDLE),
            )
            reads = [pool.submit(texts_of, reader) for reader in readers]
            reads.append(pool.submit(self.read_async, timeout=2))
            runs = [pool.submit(self.root.attempt, *w, timeout="3s") for w in commands]
            for read in reads:
                with self.subTest(reads.index(read)):
                    self.assertRaisesRegex(
                        trireme.UnavailableError, "unread records", read.result
                    )
            for done in (run.result() for run in runs):
                with self.subTest(done.args):
                    self.assertEqual(done.returncode, 4, done.stderr)
        self.assertEqual(self.root.text("tail", self.stream, *TAIL), "old\n")
        self.assertEqual(
            self.root.text("queue work", self.stream, *WORK).strip(), "old"
        )


class ReadersTest(ReaderTestCase, BackupTestCase):
    def test_idle_readers_end_after_the_children_of_a_reshard(self):
        self.put_texts("parent")
        self.split()
        self.put_texts("child")
        both = ["parent", "child"]
        for reader in (
            self.client.subscriber(self.stream, idle_timeout=0),
            self.client.consumer(self.stream, "g", idle_timeout=0),
        ):
            self.assertEqual(texts_of(reader), both)
        self.assertEqual(self.read_async(), both)
        self.assertEqual(self.root.text("tail", self.stream, *TAIL).split(), both)

    def test_a_subscriber_that_had_caught_up_is_not_idle_on_a_frozen_cluster(self):
        self.put_texts("first")
        hasty = self.enterContext(trireme.Client(timeout=2))
        subscriber = hasty.subscriber(self.stream, idle_timeout=IDLE)
        self.assertEqual([record.data for record in subscriber], [b"first"])
        self.addCleanup(self.cluster.wait_until_healthy)
        for node in self.cluster.nodes:
            node.signal(signal.SIGSTOP)
            self.addCleanup(node.signal, signal.SIGCONT)
        self.assertRaises(trireme.UnavailableError, list, subscriber)

    def test_an_idle_worker_waits_for_the_rest_of_a_crashed_workers_aggregate(self):
        words = "put", self.stream, "--lines", "-", "--key", "k", "--aggregate"
        self.root.text(*words, stdin="1\n2\n3\n")
        program = (
            "import os, sys, trireme\n"
            "consumer = trireme.Client().consumer(sys.argv[1], 'g', lease_duration=3)\n"
            "next(consumer), consumer.checkpoint(), os._exit(0)"
        )
        subprocess.run([sys.executable, "-c", program, self.stream], check=True)
        successor = self.client.consumer(self.stream, "g", idle_timeout=IDLE)
        self.assertEqual(texts_of(successor), ["2", "3"])

    def test_an_idle_worker_leaves_a_backlog_to_its_live_owner(self):
        self.put_texts("1", "2")
        with self.client.consumer(self.stream, "g", lease_duration=2) as owner:
            next(owner)
            spare = self.client.consumer(self.stream, "g", idle_timeout=IDLE)
            self.assertEqual(texts_of(spare), [])

    def test_an_idle_queue_worker_waits_for_a_crashed_receivers_record(self):
        self.put_texts("held")
        self.new_queue(self.stream)
        self.root.text("queue receive", self.stream, "--visibility-timeout", 3)
        self.assertEqual(
            self.root.text("queue work", self.stream, *WORK).strip(), "held"
        )

    def resume(self, positions, limit):
        """Returns what each library has printed, with the positions that it saved."""
        results = []
        for name in ("python", "go"):
            saved, output = self.file(f"{name}-positions"), self.file(name)
            saved.write_text(json.dumps(positions))
            output.write_text("")
            words = "subscribe", self.stream, saved, limit
            process = self.start(self.root, name, *words, errors=subprocess.PIPE)
            errors = process.communicate(timeout=30)[1]
            texts = [data for _, data in pairs_in(output)]
            results.append((errors if process.returncode else texts, saved.read_text()))
        return results

    def restore(self, *flags):
        self.delete(self.stream)
        self.root.text("backup restore", self.place, self.stream, *flags)

    def assert_resumes(self, positions, *texts):
        for read, _ in self.resume(positions, len(texts)):
            self.assertEqual(read, list(texts))

    def assert_rejected(self, positions, message="restored from a backup"):
        for errors, _ in self.resume(positions, 1):
            self.assertIn(message, errors)

    def test_positions_of_a_finished_shard_that_a_restore_has_opened_again(self):
        self.put_texts("kept")
        before_split = self.back_up()
        with self.client.subscriber(self.stream) as subscriber:
            last_of_parent = next(subscriber).position
            self.split()
            self.put_texts("lost")
            next(subscriber)
            seen_closing = subscriber.positions()
        self.put_texts("late")
        found_closed = [json.loads(saved) for _, saved in self.resume(seen_closing, 1)]
        for positions in found_closed:
            self.assertEqual(positions[shard_id(0)], seen_closing[shard_id(0)])
        of_release_0_4 = {**seen_closing, shard_id(0): "end"}
        self.assert_resumes(of_release_0_4, "late")
        self.back_up()
        self.restore()
        self.assert_resumes(seen_closing, "late")

        self.restore("--run", before_split)
        self.put_texts("new")
        self.assert_rejected(of_release_0_4)
        self.assert_rejected(seen_closing)
        unfinished = {**seen_closing, shard_id(0): last_of_parent}
        self.assert_resumes(unfinished, "new")
        skipped = []
        options = {"positions": unfinished, "on_records_expired": skipped.append}
        texts_of(self.client.subscriber(self.stream, idle_timeout=0, **options))
        self.assertIn(shard_id(2), skipped)
        self.split()
        self.assert_rejected(seen_closing)

        self.delete(self.stream)
        self.client.create_stream(self.stream)
        self.assert_rejected(unfinished, "did not come from this stream")

    def test_a_users_zstd_frame_arrives_as_it_was_put(self):
        frame = bytes.fromhex("28b52ffd2003190000636363")  # A raw block with "ccc".
        with self.client.producer(self.stream) as producer:
            producer.put(frame, "k")
        for name in ("cpp", "go"):  # The Python drivers print only text.
            words = "consume", self.stream, name, 10_000, 1
            self.finish(self.start(self.root, name, *words))
            self.assertEqual(self.file(name).read_bytes(), b"record k %s\n" % frame)
        for flags, data in (((), frame), (("--decompress",), b"ccc")):
            expected = base64.b64encode(data).decode()
            stream, queue = self.stream, f"q{len(flags)}"
            self.new_queue(queue)
            for words in (
                ("get", stream),
                ("tail", stream, *TAIL[:4]),
                ("queue receive", queue, "--visibility-timeout", 0),
            ):
                (record,) = self.root.lines(*words, "--deaggregate", *flags)
                self.assertEqual(record["Data"], expected, words)
            job = self.root.text("queue work", queue, *flags, *WORK[:-1], "base64")
            self.assertEqual(job.strip(), expected)
            words = stream, "--group", queue, "--ack", "read", *flags, "--", "cat"
            with self.root.background("consume", *words) as worker:
                self.assertEqual(json.loads(worker.stdout.readline())["Data"], expected)

    def test_options_that_would_mean_something_else_are_rejected(self):
        for name, values in (
            ("checkpoint_interval", (None, 0, -1, float("nan"), False)),
            ("lease_duration", (None, 0, float("nan"))),
            ("idle_timeout", (-1, float("nan"))),
            ("start", (None,)),
        ):
            for value in values:
                with self.assertRaisesRegex(trireme.InvalidArgumentError, name):
                    self.client.consumer(self.stream, "g", **{name: value})
        subscriber = self.client.subscriber(self.stream, idle_timeout=None)
        for value in (None, 0, -1):
            self.assertRaisesRegex(
                ValueError, "records_max", next, subscriber.batches(value)
            )


if __name__ == "__main__":
    unittest.main()
