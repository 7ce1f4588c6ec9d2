"""Size limits, short retention periods and trimming."""

import datetime
import json
import os
import unittest

from backup_case import BackupTestCase
from clients import CallError
from deployment import allow
from processes import wait_for
from production import KEY_ALIAS, SHARDS, arn, covers, decoded, encoded, events
from sample_readers import stopped_group

MIB = 2**20


def random_events(count, first=0):
    """Lines of about 10 KB."""
    return [
        json.dumps({"order": number, "noise": os.urandom(5_000).hex()})
        for number in range(first, first + count)
    ]


class RetentionTest(BackupTestCase):
    def manager(self, stream):
        actions = "UpdateStreamRetention", "TrimStream", "DescribeStreamSummary"
        return self.user(allow(*actions, on=arn(stream)))

    def usage(self, stream):
        described = self.root.cli("stream describe-stream-summary", stream)
        return described["StreamDescriptionSummary"]

    @covers("stream trim")
    def test_a_trim_holds_through_a_reshard_a_move_a_lost_disk_and_a_restore(self):
        stream = self.new_stream("trimmed")
        self.root.text("queue create", "work", "--stream", stream)
        self.put(stream, random_events(300))
        self.back_up()
        self.root.text("shard split", stream, 0, "--wait")
        self.move_shard(stream, 5)
        cut = datetime.datetime.now(datetime.UTC).isoformat()
        kept = self.put(stream, events(500))
        node = self.cluster.nodes[1]
        node.kill()
        node.wipe()
        self.manager(stream).text("stream trim", stream, "--before", cut)
        kept += self.put(stream, events(500, 500))
        node.start()
        self.cluster.wait_until_healthy()

        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(stream, self.root.through(node)), kept)
        self.assertEqual(set(self.drain_queue(self.root, "work", kept)), set(kept))
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.back_up()
        self.root.text("backup restore", self.place, stream, "--as", "copy")
        self.assertCountEqual(self.stored("copy"), kept)
        self.assertLess(self.usage(stream)["SizeBytes"], MIB / 2)

    def test_missed_records_are_reported_without_a_worker_and_after_a_restore(self):
        stream = self.new_stream("emptied")
        stopped_group(self.root, stream, "g")
        self.put_to(stream, "0", "read")
        self.assertEqual(self.consume(self.root, stream, "g", 1), ["read"])
        self.put_to(stream, "0", "missed")
        self.root.text("stream trim", stream, "--before", "now")
        self.back_up()
        self.cluster.stop()
        for node in self.cluster.nodes:
            node.wipe()
        self.cluster.start("--restore", self.place)

        warning = "group 'g' of stream 'emptied' has missed records"
        wait_for("the warning", lambda: warning in self.root.text("cluster status"))
        self.put_to(stream, "0", "new")
        self.assertEqual(self.consume(self.root, stream, "g", 1), ["new"])
        self.assertEqual(self.skips(stream), 1)

    @covers("Streams/TrimStream")
    def test_a_reader_is_told_that_its_position_was_trimmed(self):
        stream = self.new_stream("skipped")
        reader = self.root.through(self.cluster.nodes[0])

        def put(data):
            request = {"partition_key": "k", "data": encoded(data)}
            return reader.rpc("Records/PutRecord", stream_name=stream, **request)

        first = put("read")
        put("missed")
        self.move_shard(stream, int(first["shard_id"][-4:]))
        now = datetime.datetime.now(datetime.UTC).isoformat()
        self.manager(stream).rpc("Streams/TrimStream", stream_name=stream, before=now)
        put("kept")
        position = "--shard", first["shard_id"], "--from"
        done = reader.attempt(
            "get", stream, *position, f"after:{first['sequence_number']}"
        )
        self.assertEqual(self.data_of(done.stdout.splitlines()), ["kept"])
        self.assertIn("expired or were trimmed before they were read", done.stderr)
        metric = f'trireme_stream_expired_skips_total{{stream="{stream}"}}'
        self.assertEqual(reader.metrics()[metric], 1)

    def test_a_group_is_told_only_of_records_that_it_has_not_read(self):
        stream = self.new_stream("resumed")
        worker = self.user(roles=[f"consume:{stream}"])

        def trim_and_resume(first):
            self.root.text("stream trim", stream, "--before", "now")
            lines = self.put(stream, events(300, first))
            self.assertCountEqual(self.consume(worker, stream, "g", 300), lines)
            return self.skips(stream)

        self.assertEqual(trim_and_resume(0), 0)
        self.move_shard(stream, 5)
        self.assertEqual(trim_and_resume(300), 0)
        self.put(stream, events(300, 600))
        self.assertGreater(trim_and_resume(900), 0)

    @covers("stream update-retention")
    def test_a_stream_at_its_limit_drops_its_oldest_records(self):
        stream = self.new_stream("capped")
        self.manager(stream).text(
            "stream update-retention", stream, "--max-size", "2MiB"
        )
        lines = []
        for _ in range(30):
            lines += self.put(stream, random_events(20, len(lines)))
        wait_for("a trim", lambda: self.usage(stream)["SizeBytes"] <= 2 * MIB)
        stored = self.stored(stream)
        self.assertTrue(set(lines[-160:]) <= set(stored) <= set(lines[-240:]))

    @covers("Streams/UpdateStreamRetention")
    def test_a_full_stream_rejects_puts_and_the_aws_api_keeps_its_rules(self):
        stream = self.new_stream("full")
        # So that the bytes on disk can be compared with the limit.
        uncompressed = "--key-id", KEY_ALIAS, "--compression", "none", "--wait"
        self.root.text("stream start-stream-encryption", stream, *uncompressed)
        self.manager(stream).rpc(
            "Streams/UpdateStreamRetention",
            stream_name=stream,
            period_seconds=5_400,
            size_limit_bytes=MIB,
            when_full="REJECT_PUTS",
        )
        summary = self.settled(stream)
        self.assertEqual(summary["retention"]["period_seconds"], 5_400)
        described = self.root.aws("kinesis:DescribeStreamSummary", StreamName=stream)
        self.assertEqual(
            described["StreamDescriptionSummary"]["RetentionPeriodHours"], 2
        )
        with self.assertRaisesRegex(
            CallError, "Minimum allowed retention period is 24"
        ):
            self.root.aws(
                "kinesis:DecreaseStreamRetentionPeriod",
                StreamName=stream,
                RetentionPeriodHours=1,
            )

        writer = self.root.through(self.cluster.nodes[2])
        accepted = []
        with self.assertRaisesRegex(
            CallError, "LimitExceededException.*'full' is full"
        ):
            for line in random_events(2 * SHARDS):
                writer.aws(
                    "kinesis:PutRecord",
                    StreamName=stream,
                    PartitionKey=line[:15],
                    Data=encoded(line),
                )
                accepted.append(line)
        self.assertGreater(sum(map(len, accepted)), 0.95 * MIB)
        self.assertCountEqual(self.stored(stream), accepted)
        self.assertGreater(self.usage(stream)["DiskBytes"], 0.95 * MIB)

        self.root.text("stream trim", stream, "--before", "now")
        wait_for(
            "room",
            lambda: (
                not writer.attempt(
                    "put", stream, "--key", "k", "--data", "again"
                ).returncode
            ),
        )
        self.assertEqual(
            [decoded(one["Data"]) for one in self.root.lines("get", stream)], ["again"]
        )


if __name__ == "__main__":
    unittest.main()
