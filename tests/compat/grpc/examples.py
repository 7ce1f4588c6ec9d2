"""The programs in client/examples/python and client/examples/go.

PYTHONPATH=tests/production examples.py PythonTest|GoTest
"""

import signal
import subprocess
import sys
import tempfile
import unittest

from processes import wait_for
from production import shard_id
from programs import (
    WORKER_ACTIONS,
    ProgramTest,
    by_key,
    lines_of,
    pairs_in,
    records_in,
    rounds,
)
from toolchain import TOOLS, TOP, generate_python, python_path


class Examples:
    def test_an_error_that_is_not_transient_ends_a_program_with_its_reason(self):
        user = self.allowed("missing", "ListShards")
        for reason, *words in (
            ("ResourceNotFoundException", "read", "missing"),
            ("AccessDeniedException", "subscribe", "missing", shard_id(0)),
        ):
            output = self.file("output")
            process = self.start(user, *words, output=output, errors=subprocess.PIPE)
            self.assertIn(reason, process.communicate(timeout=30)[1])
            self.assertEqual(process.returncode, 1)

    def test_records_keep_their_order_through_reshards_and_the_loss_of_a_node(self):
        stream = self.new_stream("orders")
        producer = self.allowed(stream, "PutRecords")
        reader = self.allowed(stream, "ListShards", "GetShardIterator", "GetRecords")
        subscriber = self.allowed(stream, "SubscribeToShard")
        member = self.allowed(stream, *WORKER_ACTIONS)
        read, pushed, resumed, worked = map(self.file, "abcd")
        first = shard_id(0)

        subscribe = self.start(subscriber, "subscribe", stream, first, output=pushed)
        worker = self.start(member, "worker", stream, "billing", output=worked)
        put = self.start(producer, "put", stream, output=self.file("put"))
        print(lines_of(rounds(1, 2)), end="", file=put.stdin, flush=True)
        self.wait_for_pairs(rounds(1, 1), worked)
        wait_for("the first pushed record", lambda: records_in(pushed))
        print(lines_of(rounds(3, 12)), end="", file=put.stdin, flush=True)
        with self.first_node_killed():
            self.wait_for_pairs(rounds(1, 11), worked)
            self.root.text("shard split", stream, 0, "--wait")
            self.finish(put, lines_of(rounds(13, 14)))
            self.root.text("shard merge", stream, 65, 1, "--wait")
            self.put_pairs(producer, stream, rounds(15, 16))
            self.finish(self.start(reader, "read", stream, output=read))
        expected = by_key(rounds(1, 16))
        self.assertEqual(by_key(pairs_in(read)), expected)
        self.assertIn(shard_id(66), {one["shard"] for one in records_in(read)})

        self.finish(subscribe)
        stored = [one for one in records_in(read) if one["shard"] == first]
        self.assertEqual(records_in(pushed), stored)
        words = ("subscribe", "--after", stored[2]["sequence_number"], stream, first)
        self.finish(self.start(subscriber, *words, output=resumed))
        self.assertEqual(records_in(resumed), stored[3:])

        # A lease can lapse during an election, so the worker may repeat records.
        self.wait_for_pairs(rounds(1, 16), worked)
        self.assertEqual(by_key(dict.fromkeys(pairs_in(worked))), expected)
        worker.terminate()
        self.finish(worker)

    def test_workers_that_join_and_leave_process_each_record_once(self):
        stream = self.new_stream("hand-offs")
        producer = self.allowed(stream, "PutRecords")
        member = self.allowed(stream, *WORKER_ACTIONS)
        output = self.file("output")
        first = self.start(member, "worker", stream, "billing", output=output)
        self.put_pairs(producer, stream, rounds(1, 1))
        self.wait_for_pairs(rounds(1, 1), output)

        # The producer writes during the hand-offs, until both workers have shards.
        second = self.start(member, "worker", stream, "billing", output=output)
        put = self.start(producer, "put", stream, output=self.file("put"))
        last = 1

        def is_shared():
            nonlocal last
            last += 1
            print(lines_of(rounds(last, last)), end="", file=put.stdin, flush=True)
            workers = self.group(stream)["Workers"]
            return sum(one["LeaseCount"] >= 20 for one in workers) == 2

        wait_for("the hand-offs", is_shared)
        first.terminate()
        self.finish(put, lines_of(rounds(last + 1, last + 2)))
        self.finish(first)
        self.wait_for_pairs(rounds(1, last + 2), output)
        second.terminate()
        self.finish(second)
        self.assertEqual(by_key(pairs_in(output)), by_key(rounds(1, last + 2)))
        self.assertEqual(self.group(stream)["Workers"], [])

    def test_a_frozen_worker_is_fenced_and_a_killed_worker_is_replaced(self):
        stream = self.new_stream("failures")
        producer = self.allowed(stream, "PutRecords")
        member = self.allowed(stream, *WORKER_ACTIONS)
        words = ("worker", "--lease-ms", "3000", stream, "billing")
        of_frozen, of_killed = self.file("frozen"), self.file("killed")
        frozen = self.start(member, *words, output=of_frozen)
        self.put_pairs(producer, stream, rounds(1, 1))
        self.wait_for_pairs(rounds(1, 1), of_frozen)
        self.wait_for_workers(stream, 1)

        # The second round waits in the frozen worker's socket, and it must not
        # process those records when it wakes up.
        frozen.send_signal(signal.SIGSTOP)
        killed = self.start(member, *words, output=of_killed)
        self.put_pairs(producer, stream, rounds(2, 2))
        self.wait_for_pairs(rounds(2, 2), of_killed)
        self.wait_for_workers(stream, 1)
        frozen.send_signal(signal.SIGCONT)
        self.wait_for_workers(stream, 2)
        self.assertEqual(set(pairs_in(of_frozen)), set(rounds(1, 1)))
        self.assertEqual(set(pairs_in(of_killed)), set(rounds(2, 2)))

        killed.kill()
        self.put_pairs(producer, stream, rounds(3, 3))
        self.wait_for_pairs(rounds(3, 3), of_frozen)
        self.assertEqual(set(pairs_in(of_frozen)), {*rounds(1, 1), *rounds(3, 3)})

    def test_a_group_that_is_reset_to_latest_gets_what_is_put_afterwards(self):
        stream = self.new_stream("latest")
        producer = self.allowed(stream, "PutRecords")
        member = self.allowed(stream, *WORKER_ACTIONS)
        output = self.file("output")

        def work_until(condition):
            worker = self.start(member, "worker", stream, "billing", output=output)
            wait_for("the worker", condition)
            worker.terminate()
            self.finish(worker)

        work_until(lambda: self.root.cli("group list", stream)["ConsumerGroups"])
        self.put_pairs(producer, stream, rounds(1, 1))
        self.root.text("group reset", stream, "billing", "--from", "latest")
        self.put_pairs(producer, stream, rounds(2, 2))
        work_until(lambda: set(pairs_in(output)) >= set(rounds(2, 2)))
        self.assertCountEqual(pairs_in(output), rounds(2, 2))


class PythonTest(Examples, ProgramTest):
    @classmethod
    def setUpClass(cls):
        stubs = cls.enterClassContext(tempfile.TemporaryDirectory())
        generate_python(stubs)
        cls.variables = {"PYTHONPATH": python_path(stubs)}
        super().setUpClass()

    def command(self, program):
        return [sys.executable, "-B", TOP / f"client/examples/python/{program}.py"]


class GoTest(Examples, ProgramTest):
    def command(self, program):
        return [TOOLS / "bin" / program]


if __name__ == "__main__":
    unittest.main()
