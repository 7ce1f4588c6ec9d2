"""Loading files, printing records, and the size and retention of streams."""

import csv
import io
import json
import os
import pty
import subprocess
import unittest

from clients import COMMAND_SECONDS, CallError
from deployment import allow
from processes import wait_for
from production import SHARDS, ProductionTest, arn, covers, decoded, events

USAGE = {"SizeBytes", "WriteBytesPerSecond", "WriteRecordsPerSecond"}
PEOPLE = [
    {"id": "007", "name": "Bond, James", "note": 'says "hi"'},
    {"id": "8", "name": "José; ✓", "note": "two\r\nlines"},
    {"id": "9", "name": "tab\there", "note": ""},
]


def as_csv(delimiter):
    text = io.StringIO()
    writer = csv.DictWriter(text, list(PEOPLE[0]), delimiter=delimiter)
    writer.writeheader()
    writer.writerows(PEOPLE)
    return text.getvalue()


class CliRecordsTest(ProductionTest):
    def producer(self, stream):
        return self.user(roles=[f"produce:{stream}"])

    def keyed(self, stream):
        return [
            (one["PartitionKey"], decoded(one["Data"]))
            for one in self.root.lines("get", stream)
        ]

    @staticmethod
    def listed(client, stream):
        streams = client.cli("stream list")["StreamSummaries"]
        return next(one for one in streams if one["StreamName"] == stream)

    @covers("put")
    def test_piped_lines_are_spread_over_the_shards(self):
        stream = self.new_stream("piped")
        self.producer(stream).text("put", stream, stdin="same\n" * 200)
        records = self.root.lines("get", stream, "--format", "json")
        self.assertEqual([one["Data"] for one in records], ["same"] * 200)
        self.assertGreater(len({one["ShardId"] for one in records}), SHARDS // 2)

    def test_piped_lines_have_no_key_on_an_auto_stream(self):
        mode = ("--stream-mode", "ON_DEMAND", "--record-distribution-strategy", "AUTO")
        self.root.text("stream create", "auto", *mode, "--wait")
        self.root.text("put", "auto", stdin="x\n")
        self.assertEqual(self.root.text("get", "auto", "--format", "<%k>%s"), "<>x")

    def test_a_terminal_is_told_how_to_finish(self):
        stream = self.new_stream("typed")
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"typed\n\x04")
        done = subprocess.run(
            [self.root.program, *self.root.connection_flags("30s"), "put", stream],
            stdin=terminal,
            env=self.root.environment(),
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            check=True,
        )
        self.assertIn("Ctrl-D", done.stderr)
        self.assertEqual(self.stored(stream), ["typed"])

    def test_a_read_error_is_not_the_end_of_standard_input(self):
        stream = self.new_stream("unreadable")
        # Once this pipe is empty, reading it fails.
        source, sink = os.pipe2(os.O_NONBLOCK)
        self.addCleanup(os.close, source)
        self.addCleanup(os.close, sink)
        os.write(sink, b"whole\nfragm")
        done = subprocess.run(
            [self.root.program, *self.root.connection_flags("30s"), "put", stream],
            stdin=source,
            env=self.root.environment(),
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )
        self.assertEqual(done.returncode, 5, done.stderr)
        self.assertIn("line 2: cannot read the rest of the input", done.stderr)
        self.assertEqual(self.stored(stream), ["whole"])

    def test_json_keeps_its_numbers_in_keys_and_in_the_output(self):
        stream = self.new_stream("numbers")
        line = '{"customer": {"id": 9007199254740993}, "price": 1.10}'
        done = self.producer(stream).attempt(
            "put", stream, "--key-json", "customer.id", stdin=f"not JSON\n{line}\n"
        )
        self.assertEqual(done.returncode, 5)
        self.assertIn("line 1: invalid JSON", done.stderr)
        self.assertEqual(self.keyed(stream), [("9007199254740993", line)])
        for command in ("get", "tail"):
            first = (command, stream, "--from", "trim-horizon", "--limit", 1)
            printed = self.root.text(*first, "--format", "json")
            self.assertIn(f'"Data":{line}', printed)
            self.assertEqual(json.loads(printed)["DataFormat"], "json")
            self.assertEqual(self.root.text(*first, "--format", "raw"), line + "\n")

    def test_tail_from_a_time_skips_older_records_of_child_shards(self):
        stream = "split"
        self.root.text("stream create", stream, "--wait")
        self.root.text("shard split", stream, 0, "--wait")

        def put(data):
            self.root.text("put", stream, "--key", "k", "--data", data)
            return self.root.lines("get", stream)[-1]["ApproximateArrivalTimestamp"]

        self.assertLess(put("old"), since := put("new"))
        first = ("--from", since, "--limit", 1, "--format", "raw")
        self.assertEqual(self.root.text("tail", stream, *first), "new\n")

    def test_csv_files_load_as_rows_and_as_objects(self):
        path = self.cluster.directory / "people.csv"
        files = ((",", "utf-8"), (";", "utf-8-sig"), ("\t", "utf-16"))
        for delimiter, encoding in files:
            with self.subTest(encoding):
                path.write_bytes(as_csv(delimiter).encode(encoding))
                stream = self.new_stream(encoding)
                load = ("put", stream, "--csv", path, "--key-column", "name")
                self.root.text(*load)
                rows = self.keyed(stream)
                self.assertCountEqual(
                    [
                        (key, *csv.reader([data], delimiter=delimiter))
                        for key, data in rows
                    ],
                    [(one["name"], list(one.values())) for one in PEOPLE],
                )
                self.root.text(*load, "--as-json")
                objects = set(self.keyed(stream)) - set(rows)
                self.assertCountEqual(
                    [(key, json.loads(data)) for key, data in objects],
                    [(one["name"], one) for one in PEOPLE],
                )

    @covers("stream create", "stream update-retention")
    def test_retention_is_set_at_creation_and_changed_in_both_directions(self):
        actions = ("CreateStream", "DescribeStreamSummary", "*RetentionPeriod")
        user = self.user(allow(*actions, on=arn("kept")))
        user.text("stream create", "kept", "--retention", "7d", "--wait")
        self.assertEqual(self.summary("kept")["retention_period_hours"], 168)
        for period, hours in (("48h", 48), ("2d", 48), ("30d", 720)):
            user.text(
                "stream update-retention", "kept", "--retention", period, "--wait"
            )
            self.assertEqual(self.summary("kept")["retention_period_hours"], hours)

    def test_a_denied_retention_period_is_reported(self):
        user = self.user(allow("CreateStream", "DescribeStreamSummary"))
        with self.assertRaisesRegex(CallError, "'denied' was created.*--retention 48h"):
            user.text("stream create", "denied", "--retention", "2d")

    @covers("stream list")
    def test_usage_needs_the_permission_for_metrics(self):
        stream = self.new_stream("measured")
        watcher = self.user(allow("ListStreams", "trireme:GetMetrics"))
        self.assertEqual(self.listed(watcher, stream)["SizeBytes"], 0)

        def is_written():
            self.put(stream, events(100))
            return self.listed(watcher, stream).get("WriteRecordsPerSecond")

        wait_for("a write rate", is_written)
        lister = self.user(allow("ListStreams"))
        self.assertEqual(USAGE & set(self.listed(lister, stream)), set())

    def test_usage_sums_all_cells_on_every_node(self):
        stream = "spread"
        self.root.text("stream create", stream, "--shards", 2, "--wait")
        self.add_cell()
        self.move_shard(stream, 1, 9)
        # The two shards are in different cells. Each record takes 20 bytes for
        # its block, 8 for its header and 1 for its key.
        for hash_key, size in ((0, 1000), (2**128 - 1, 30_000)):
            record = ("--key", "k", "--hash-key", hash_key, "--data", "x" * size)
            self.root.text("put", stream, *record)
        for node in self.cluster.running():
            client = self.root.through(node)
            wait_for(
                f"node {node.number} to report both cells",
                lambda client=client: (
                    self.listed(client, stream).get("SizeBytes") == 31_000 + 2 * 29
                ),
            )


if __name__ == "__main__":
    unittest.main()
