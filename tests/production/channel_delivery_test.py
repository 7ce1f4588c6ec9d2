"""Channels deliver every record unchanged, whatever happens around them."""

import base64
import datetime
import gzip
import json
import pathlib
import unittest
import uuid
import zlib

from clients import CallError
from deployment import DESTINATIONS, allow
from processes import wait_for
from production import ProductionTest, arn, covers, events

# The zstd frame of "hello", with one raw block.
ZSTD_FRAME = bytes.fromhex("28b52ffd2005290000") + b"hello"
ORDER_SCHEMA = {
    "type": "record",
    "name": "Order",
    "fields": [{"name": "id", "type": "long"}, {"name": "note", "type": "string"}],
}


class ChannelDeliveryTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.programs = cls.cluster.directory / "transformers"
        cls.programs.mkdir()
        cls.cluster.settings["transformers"] = str(cls.programs)
        cls.cluster.start()

    def start(self, stream):
        self.stream = self.new_stream(stream)
        self.owner = self.user(
            allow("CreateChannel", "GetRecords", on=arn(stream)),
            DESTINATIONS,
            allow(
                "DescribeChannel",
                "DeleteChannel",
                "RedeliverChannel",
                on="arn:aws:kinesis:*:*:channel/*",
            ),
        )

    def new_channel(self, name, *options):
        """Its buckets are NAME and NAME-errors."""
        self.owner.text(
            "channel create",
            *(name, "--stream", self.stream, "--freshness", 1),
            *("--bucket", self.new_bucket(name)),
            *("--error-bucket", self.new_bucket(f"{name}-errors")),
            *options,
        )

    def describe(self, name):
        return self.owner.cli("channel describe", name)["Channels"][0]

    def set_program(self, name, script):
        draft = self.programs / f".{name}"
        draft.write_text(f"#!/bin/sh\n{script}\n")
        draft.chmod(0o755)
        draft.replace(self.programs / name)

    def put_bytes(self, *records):
        entries = [
            {"partition_key": "k", "data": base64.b64encode(one).decode()}
            for one in records
        ]
        self.root.rpc("Records/PutRecords", stream_name=self.stream, records=entries)

    def rejected(self, name, count):
        lines = self.delivered(f"{name}-errors", count)
        return {
            base64.b64decode(line["data"]): line["errorMessage"]
            for line in map(json.loads, lines)
        }

    def metric(self, series):
        nodes = self.cluster.running()
        return sum(self.root.through(one).metrics().get(series, 0) for one in nodes)

    def test_busy_shards_through_a_reshard_a_move_and_a_crash(self):
        self.start("busy")
        self.new_channel("busy")
        lines = self.put(self.stream, events(1000))
        self.assertCountEqual(set(self.delivered("busy", len(lines))), lines)
        self.assertLess(len(self.objects("busy")), 32, "shards must share objects")

        lines += self.put(self.stream, events(500, len(lines)))
        self.move_shard(self.stream, 3)
        lines += self.put(self.stream, events(500, len(lines)))
        self.root.rpc(
            "Streams/SplitShard",
            stream_name=self.stream,
            shard_to_split="shardId-000000000000",
            new_starting_hash_key=str(2**121),
        )
        lines += self.put(self.stream, events(500, len(lines)))
        self.settled(self.stream)
        node = self.cluster.nodes[0]
        node.kill()
        lines += self.put(self.stream, events(500, len(lines)))
        node.start()
        self.cluster.wait_until_healthy()
        self.assertCountEqual(set(self.delivered("busy", len(lines))), lines)
        self.assertEqual(self.objects("busy-errors"), [])

    def test_hanging_transformers_hold_up_nobody_and_end_with_their_channels(self):
        self.start("hanging")
        pids = self.programs / "pids"
        pids.touch()
        self.set_program("hang", f"echo $$ >>{pids}; exec sleep 1000")
        names = [f"hangs-{number}" for number in range(5)]
        for name in names:
            self.new_channel(name, "--transformer", "hang")
        self.new_channel("beside")
        lines = self.put(self.stream, events(500))
        wait_for("the transformers", lambda: len(pids.read_text().split()) >= 5)
        lines += self.put(self.stream, events(500, 500))
        self.assertCountEqual(set(self.delivered("beside", 1000)), lines)
        for name in names:
            self.owner.text("channel delete", name)

        def have_ended():
            processes = pathlib.Path("/proc")
            return not any(
                (processes / pid).exists() for pid in pids.read_text().split()
            )

        wait_for("the end of the transformers", have_ended)

    def test_records_wait_for_a_failing_transformer(self):
        self.start("outage")
        self.set_program("lookup", "exit 1")
        self.new_channel("outage", "--transformer", "lookup")
        lines = self.put(self.stream, events(500))
        wait_for(
            "the reason in the status",
            lambda: "exit code 1" in self.describe("outage")["ChannelStatusReason"],
        )
        self.assertGreater(self.metric('trireme_channel_failing{channel="outage"}'), 0)
        wait_for(
            "the delay in the metrics",
            lambda: self.metric('trireme_channel_behind_seconds{channel="outage"}'),
        )
        self.set_program("lookup", "exec cat")
        self.assertCountEqual(set(self.delivered("outage", 500)), lines)
        self.assertEqual(self.objects("outage-errors"), [])
        wait_for(
            "a clean status", lambda: not self.describe("outage")["ChannelStatusReason"]
        )

    def test_records_arrive_as_they_were_put(self):
        self.start("formats")
        self.new_channel("bytes", "--records", "bytes")
        self.new_channel("text", "--records", "text")
        template = "!{stream-name}/!{yy}/a!{extension:.log}"
        self.new_channel("logs", "--decompress", "gzip", "--key-template", template)
        compressed = gzip.compress(b'{"a":1}{"a":2}')
        self.put_bytes(ZSTD_FRAME, compressed, b'{"a":3}')

        def content():
            return b"".join(path.read_bytes() for path in self.objects("bytes"))

        self.assertEqual(
            wait_for("bytes", content), ZSTD_FRAME + compressed + b'{"a":3}'
        )
        self.assertEqual(self.delivered("text", 2), ["hello", '{"a":3}'])
        self.assertIn("not UTF-8 text", self.rejected("text", 1)[compressed])
        self.assertEqual(self.delivered("logs", 3), ['{"a":1}', '{"a":2}', '{"a":3}'])
        (path,) = self.objects("logs")
        self.assertRegex(str(path), r"/logs/formats/\d\d/a-[-0-9a-f]+\.log$")

    def test_glue_headers_are_decoded(self):
        self.start("glue")
        self.new_channel("glue")

        def header(name, data_format, definition):
            made = self.root.cli(
                "schema create",
                name,
                "--format",
                data_format,
                "--definition",
                definition,
            )
            return uuid.UUID(made["SchemaVersionId"]).bytes

        avro = header("avro-orders", "AVRO", json.dumps(ORDER_SCHEMA))
        plain = header("json-orders", "JSON", '{"type": "object"}')
        unknown = b"\3\0" + bytes(16) + b"{}"
        self.put_bytes(
            b"\3\0" + avro + b"\x02\x02a",
            b"\3\5" + avro + zlib.compress(b"\x04\x02b"),
            b"\3\0" + plain + b'{"id":3}',
            unknown,
        )
        self.assertEqual(
            self.delivered("glue", 3),
            ['{"id":1,"note":"a"}', '{"id":2,"note":"b"}', '{"id":3}'],
        )
        self.assertIn("not in the schema registry", self.rejected("glue", 1)[unknown])

    def test_a_channel_starts_in_the_past(self):
        self.start("past")
        old = self.put(self.stream, events(300))
        # A put takes longer than the millisecond to which arrivals are rounded.
        self.put(self.stream, ['"between"'])
        middle = datetime.datetime.now(datetime.UTC).isoformat()
        new = self.put(self.stream, events(300, 300))
        self.new_channel("all", "--from", "trim-horizon")
        self.new_channel("half", "--from", middle)
        self.assertCountEqual(
            set(self.delivered("all", 601)), [*old, '"between"', *new]
        )
        wait_for(
            "the new records", lambda: set(self.delivered("half", 300)) >= set(new)
        )
        self.assertEqual(set(self.delivered("half", 300)) & set(old), set())
        with self.assertRaisesRegex(CallError, "is in the future"):
            self.new_channel("future", "--from", "2999-01-01T00:00:00Z")

    @covers("channel redeliver", "Channels/RedeliverChannel")
    def test_redelivery_keeps_what_is_rejected_again(self):
        self.start("again")
        self.new_channel("again")
        self.put_bytes(b"not JSON")
        self.rejected("again", 1)
        wait_for("the count", lambda: self.describe("again")["RejectedRecords"])
        # Somebody has corrected a copy of the record in its error object.
        (path,) = self.objects("again-errors")
        line = json.loads(path.read_text())
        fixed = {**line, "data": base64.b64encode(b'"fixed"').decode()}
        path.write_text(f"{json.dumps(line)}\r\n{json.dumps(fixed)}")

        done = self.owner.attempt("channel redeliver", "again")
        self.assertEqual(done.returncode, 5, done.stderr)
        result = json.loads(done.stdout)["Redelivery"]
        self.assertEqual(
            (result["DeliveredRecords"], result["RejectedRecords"]), (1, 1)
        )
        self.assertEqual(self.delivered("again", 1), ['"fixed"'])
        self.assertEqual(list(self.rejected("again", 1)), [b"not JSON"])

        started = self.owner.rpc("Channels/RedeliverChannel", channel="again")
        self.assertTrue(started["channel"]["redelivery"]["running"])
        wait_for("its end", lambda: not self.describe("again")["Redelivery"]["Running"])
        self.assertEqual(self.delivered("again", 1), ['"fixed"'])
        self.assertEqual(len(self.objects("again-errors")), 1)

        with self.assertRaisesRegex(CallError, "(?s)exit code 1.*1 record again"):
            self.owner.text("channel redeliver", "again")
        (path,) = self.objects("again-errors")
        path.write_text(json.dumps(fixed))
        self.owner.text("channel redeliver", "again")
        self.assertEqual(self.delivered("again", 1), ['"fixed"'] * 2)


if __name__ == "__main__":
    unittest.main()
