"""A queue's start time, the order of lists, and a schema given as a file."""

import tempfile
import unittest

from clients import CallError
from production import decoded, events
from queue_case import QueueCase


class OutletCommandsTest(QueueCase):
    def test_a_queue_delivers_every_record_from_its_start_time_on(self):
        stream = "replayed"
        self.root.text("stream create", stream, "--shards", 4, "--wait")
        lines = []

        def put():
            lines.extend(self.put(stream, events(60, first=len(lines))))

        # Shards split and move both before and after the start time.
        put()
        self.root.text("shard split", stream, 0, "--wait")
        self.move_shard(stream, 1)
        put()
        put()
        marker = lines[-1]
        self.move_shard(stream, 1)
        self.root.text("shard split", stream, 2, "--wait")
        put()
        arrivals = {
            decoded(one["Data"]): one["ApproximateArrivalTimestamp"]
            for one in self.root.lines("get", stream)
        }
        start = arrivals[marker]
        # The times have one format and are in UTC, so they compare as text.
        early = {line for line in lines if arrivals[line] < start}
        self.assertGreaterEqual(len(early), 60)

        self.root.text("queue create", "replay", "--stream", stream, "--from", start)
        self.root.text("shard split", stream, 3, "--wait")
        self.move_shard(stream, 1)
        put()
        expected = set(lines) - early
        self.assertEqual(self.counts("replay"), (len(expected), 0, 0))
        receiver = self.user(roles=["receive:replay"])
        self.assertCountEqual(self.drain_queue(receiver, "replay", expected), expected)
        self.assertEqual(self.counts("replay"), (0, 0, 0))

    def test_received_json_prints_as_json(self):
        self.root.text("stream create", "formatted", "--wait")
        self.root.text("queue create", "formatted", "--stream", "formatted")
        self.put("formatted", ['{"id":9007199254740993}'])
        self.assertEqual(self.counts("formatted"), (1, 0, 0))
        job = self.root.cli("queue receive", "formatted", "--format", "json")
        self.assertEqual(job["Data"], {"id": 9007199254740993})
        self.root.text("queue acknowledge", "formatted", job["ReceiptHandle"])
        self.assertEqual(self.counts("formatted"), (0, 0, 0))

    def test_queues_and_channels_are_listed_by_name(self):
        self.root.text("stream create", "listed", "--shards", 1, "--wait")
        stream = ("--stream", "listed")
        bucket = ("--bucket", self.new_bucket("listed"))
        # The server lists them by their random IDs.
        names = list("fbdaec")
        for name in names:
            self.root.text("queue create", name, *stream)
            self.root.text("channel create", name, *stream, *bucket)
        queues = self.root.cli("queue list", *stream)["Queues"]
        self.assertEqual([one["QueueName"] for one in queues], sorted(names))
        channels = self.root.cli("channel list", *stream)["Channels"]
        self.assertEqual([one["ChannelName"] for one in channels], sorted(names))

    def test_a_path_as_a_schema_definition_gets_a_hint(self):
        with tempfile.NamedTemporaryFile("w", suffix=".avsc") as file:
            file.write('"string"')
            file.flush()
            url = f"file://{file.name}"
            for command in ("schema create", "schema register"):
                with self.assertRaisesRegex(CallError, f"--definition {url}"):
                    self.root.text(command, "hinted", "--definition", file.name)
                self.root.text(command, "hinted", "--definition", url)


if __name__ == "__main__":
    unittest.main()
