"""Every reader handles, filters or reports each record that it passes."""

import hashlib
import json
import signal
import subprocess
import sys
import unittest

from processes import wait_for
from production import ProductionTest, decoded, events, shard_id

# They belong to different ones of 64 shards.
NEAR_KEY, FAR_KEY = "k", "far"
# A Lambda runtime client that appends records to a file, and fails on poison.
FUNCTION = """
import base64, http.client, json, os, sys
api = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"])
while True:
    api.request("GET", "/2018-06-01/runtime/invocation/next")
    event = api.getresponse()
    lines = b"".join(
        base64.b64decode(one["kinesis"]["data"]) + b"\\n"
        for one in json.load(event)["Records"]
    )
    result = "error" if b"poison" in lines else "response"
    if result == "response":
        with open(sys.argv[1], "ab", buffering=0) as file:
            file.write(lines)
    call = event.headers["Lambda-Runtime-Aws-Request-Id"]
    api.request("POST", f"/2018-06-01/runtime/invocation/{call}/{result}", "{}")
    api.getresponse().read()
"""


def field(number, content):
    size, length = len(content), bytearray()
    while size >= 0x80:
        length.append(size & 0x7F | 0x80)
        size >>= 7
    return bytes([number << 3 | 2, *length, size]) + content


def aggregate(members):
    """An aggregated record of at most 128 pairs of a key and a text."""
    message = b"".join(field(1, key.encode()) for key, _ in members)
    for index, (_, text) in enumerate(members):
        message += field(3, bytes([1 << 3, index]) + field(3, text.encode()))
    return b"\xf3\x89\x9a\xc2" + message + hashlib.md5(message).digest()


class ReadersTest(ProductionTest):
    def put_aggregate(self, stream, key, members):
        path = self.cluster.directory / "aggregate"
        path.write_bytes(aggregate(members))
        first = int.from_bytes(hashlib.md5(members[0][0].encode()).digest())
        options = "--key", key, "--hash-key", first, "--data-file", path
        self.root.text("put", stream, *options)

    def put_mixed(self, stream, lines):
        """As aws-kinesis-agg: it mixes shards, and uses the first member's key."""
        members = [(f"key-{i}", line) for i, line in enumerate(lines)]
        for first in range(0, len(members), 100):
            self.put_aggregate(stream, members[first][0], members[first : first + 100])
        return lines

    def run_until(self, user, count, command, *arguments):
        """The data that a reader prints before it is stopped, and its messages."""
        with user.background(command, *arguments, stderr=subprocess.PIPE) as process:
            lines = [process.stdout.readline() for _ in range(count)]
            process.send_signal(signal.SIGINT)
            lines += process.stdout.readlines()
            return self.data_of(lines), process.stderr.read()

    def test_user_records_are_left_out_only_if_their_producer_resends_them(self):
        stream = self.new_stream("aggregates")
        mixed = self.put_mixed(stream, events(1_000))
        # After a reshard, the KPL resends the members of other shards.
        self.put_aggregate(stream, "a", [(NEAR_KEY, "near"), (FAR_KEY, "far")])
        self.root.text("put", stream, "--key", FAR_KEY, "--data", "far")
        expected = [*mixed, "near", "far"]
        user = self.user(roles=[f"consume:{stream}"])

        got = user.attempt("get", stream, "--deaggregate")
        self.assertCountEqual(self.data_of(got.stdout.splitlines()), expected)
        self.assertIn("left out 1 user record", got.stderr)
        options = "--deaggregate", "--from", "trim-horizon"
        lines, told = self.run_until(user, len(expected), "tail", stream, *options)
        self.assertCountEqual(lines, expected)
        self.assertIn("left out 1 user record", told)
        for group, mode in (("pushed", ()), ("polled", ("--poll",))):
            options = "--group", group, *mode, "--ack", "read", "--", "cat"
            lines, told = self.run_until(
                user, len(expected), "consume", stream, *options
            )
            self.assertCountEqual(lines, expected)
            summary = json.loads(told.splitlines()[-1])
            self.assertEqual(summary["AcknowledgedRecords"], len(expected))
            self.assertEqual((summary["ResentRecords"], summary["Skips"]), (1, 0))

    def test_queues_and_channels_deliver_every_user_record(self):
        stream = self.new_stream("outlets")
        self.root.text("queue create", "jobs", "--stream", stream)
        buckets = "--bucket", self.new_bucket("good")
        buckets += "--error-bucket", self.new_bucket("bad")
        options = "--stream", stream, "--freshness", 1, *buckets
        self.root.text("channel create", "archive", *options)
        lines = self.put_mixed(stream, ["not JSON", *events(499)])

        self.assertCountEqual(self.delivered("good", 499), lines[1:])
        (rejected,) = self.delivered("bad", 1)
        self.assertEqual(decoded(json.loads(rejected)["data"]), lines[0])
        jobs = []

        def has_all_jobs():
            options = "--deaggregate", "--acknowledge"
            jobs.extend(self.root.lines("queue receive", "jobs", *options))
            return len(jobs) >= len(lines)

        wait_for("the jobs", has_all_jobs)
        self.assertCountEqual([decoded(job["Data"]) for job in jobs], lines)

    def test_a_function_processes_filters_or_discards_every_user_record(self):
        stream = self.new_stream("function")
        # Each aggregate ends with a wanted record, which shows that it is done.
        kinds = ["poison", *["unwanted"] * 39, *["wanted"] * 60] * 5
        lines = [json.dumps({"kind": kind, "n": n}) for n, kind in enumerate(kinds)]
        wanted = [line for line in self.put_mixed(stream, lines) if '"wanted"' in line]
        handled = self.cluster.directory / "handled"
        handled.touch()
        options = "--group", "g", "--function", "--bisect-on-error"
        options += "--max-retry-attempts", 0, "--concurrency", 2
        options += "--filter", '{"data": {"kind": ["wanted", "poison"]}}'
        options += "--", sys.executable, "-Ic", FUNCTION, handled
        with self.user(roles=[f"consume:{stream}"]).background(
            "consume", stream, *options, stderr=subprocess.PIPE
        ) as process:
            wait_for("the records", lambda: handled.read_text().count("\n") >= 300)
            process.send_signal(signal.SIGINT)
            summary = json.loads(process.stderr.read().splitlines()[-1])
        self.assertCountEqual(handled.read_text().splitlines(), wanted)
        outcomes = "Processed", "Filtered", "Discarded"
        self.assertEqual([summary[f"{one}Records"] for one in outcomes], [300, 195, 5])

    def test_a_skip_shows_in_the_group_until_a_worker_has_reported_it(self):
        stream = self.new_stream("missed")
        user = self.user(roles=[f"consume:{stream}"])

        def missed():
            leases = self.leases(stream, "g")
            return [one["ShardId"] for one in leases if one["HasMissedRecords"]]

        self.put_to(stream, "0", "read")
        self.consume(user, stream, "g", 1)
        for skips, mode in ((2, ()), (4, ("--poll",))):
            # At first, only shard 0 has a checkpoint.
            self.put_to(stream, "0", "missed")
            self.put_to(stream, str(2**128 - 1), "missed")
            self.assertEqual(missed(), [])
            self.root.text("stream trim", stream, "--before", "now")
            self.assertEqual(missed(), [shard_id(0), shard_id(63)])
            options = "--group", "g", *mode, "--ack", "read", "--", "cat"
            with user.background("consume", stream, *options) as process:
                wait_for("checkpoints after the skips", lambda: not missed())
                process.send_signal(signal.SIGINT)
                self.assertEqual(process.stdout.read(), "")
            self.put_to(stream, "0", "next")
            self.assertEqual(self.consume(user, stream, "g", 1), ["next"])
            self.assertEqual(self.skips(stream), skips)

    def test_a_stuck_worker_reports_its_stall_and_the_records_that_it_missed(self):
        stream = self.new_stream("stuck")
        user = self.user(roles=[f"consume:{stream}"])
        gate = self.cluster.directory / "gate"
        program = f"until [ -e {gate} ]; do sleep 0.2; done; exec cat"
        options = "--group", "g", "--lease-duration", "6s", "--stall-warning", "2s"
        options += "--ack", "read", "--", "sh", "-c", program
        # More than the worker and the connection can hold.
        for _ in range(12):
            self.put_to(stream, "0", *["x" * 500_000] * 8)
        with user.background(
            "consume", stream, *options, stderr=subprocess.PIPE
        ) as process:
            self.assertIn("no record has been processed", process.stderr.readline())
            self.root.text("stream trim", stream, "--before", "now")
            self.put_to(stream, "0", "last")
            gate.touch()
            handled = 0
            while decoded(json.loads(process.stdout.readline())["Data"]) != "last":
                handled += 1
            process.send_signal(signal.SIGINT)
            told = process.stderr.read()
        self.assertLess(handled, 12 * 8)
        self.assertIn("expired or were trimmed before they were read", told)
        self.assertEqual(json.loads(told.splitlines()[-1])["Skips"], 1)
        self.assertEqual(self.skips(stream), 1)

    def test_the_shard_of_a_hung_program_goes_to_another_worker(self):
        stream = self.new_stream("hung")
        user = self.user(roles=[f"consume:{stream}"])
        lines = self.put(stream, events(500))
        options = "--group", "g", "--worker-id", "hung", "--stall-timeout", "2s"
        options += "--hand-off-timeout", "1h", "--", "sleep", "600"
        with user.background("consume", stream, *options, stderr=subprocess.PIPE):

            def has_shards():
                done = self.root.attempt("group describe", stream, "g")
                return done.returncode == 0 and '"hung"' in done.stdout

            wait_for("the first worker", has_shards)
            self.assertCountEqual(self.consume(user, stream, "g", len(lines)), lines)

    def test_a_long_lease_does_not_delay_the_report_of_a_stall(self):
        stream = self.new_stream("patient")
        self.put_to(stream, "0", "waiting")
        options = "--group", "g", "--lease-duration", "5m", "--stall-warning", "8s"
        options += "--", "sleep", "600"
        log = self.cluster.directory / "patient.log"
        with log.open("w") as told:
            with self.root.background("consume", stream, *options, stderr=told):
                wait_for("the warning", lambda: "no record has been" in log.read_text())


if __name__ == "__main__":
    unittest.main()
