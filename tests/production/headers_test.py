"""Headers reach every reader, from the tier and from a backup too."""

import base64
import json
import unittest

from backup_case import BackupTestCase
from processes import wait_for
from production import KEY_ALIAS, decoded, shard_id

TRACE = b"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
HTTP_HEADERS = [("sig", b"\xff\xfe"), ("traceparent", TRACE)]
# The data and the headers of each record, in the order of the puts.
RECORDS = [
    ("by command", [("Tag", "größe".encode()), ("Tag", b"")]),
    ("without headers", []),
    ("first by HTTP", HTTP_HEADERS),
    ("second by HTTP", HTTP_HEADERS),
]


def contents(records, style=str.lower, decode=decoded):
    """The same form as RECORDS. `style` spells the names of the fields."""

    def pair(header):
        value = header.get(style("value"), "")
        return header[style("name")], base64.b64decode(value)

    return [
        (decode(one[style("data")]), list(map(pair, one.get(style("headers"), []))))
        for one in records
    ]


class HeadersTest(BackupTestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.tier = cls.cluster.directory / "tier"
        cls.tier.mkdir()
        cls.cluster.settings = {"tier": str(cls.tier), "local_retention": "1s"}
        cls.cluster.start()
        cls.cluster.root.text("cluster finalize-upgrade")

    def put_records(self, stream):
        tags = "--header", "Tag=größe", "--header", "Tag="
        self.root.text("put", stream, *tags, stdin=RECORDS[0][0])
        self.put(stream, [RECORDS[1][0]])
        status, body = self.root.https(
            self.cluster.nodes[1].kinesis_address,
            "POST",
            f"/streams/{stream}/records",
            "\n".join(data for data, _ in RECORDS[2:]).encode(),
            {
                "Content-Type": "application/x-ndjson",
                "X-Record-Header-Sig": b"\xff\xfe",
                "Cookie": "not stored",
                "X-Record-Header-Traceparent": TRACE,
            },
        )
        self.assertEqual(status, 200, body)

    def check_get(self, stream):
        self.assertEqual(contents(self.root.lines("get", stream), str.title), RECORDS)

    def check_tier(self, stream):
        def downloads():
            nodes = map(self.root.through, self.cluster.nodes)
            return sum(one.metrics()["trireme_tier_downloads_total"] for one in nodes)

        def is_read_from_the_tier():
            self.check_get(stream)
            return downloads() > before

        before = downloads()
        wait_for("a read from the tier", is_read_from_the_tier)

    def check_queue(self, stream):
        self.root.text(
            "queue create", stream, "--stream", stream, "--from", "trim-horizon"
        )
        received = {}

        def has_all():
            lines = self.root.lines("queue receive", stream, "--acknowledge")
            received.update(contents(lines, str.title))
            return len(received) == len(RECORDS)

        wait_for("the queue's records", has_all)
        self.assertEqual(received, dict(RECORDS))

    def check_channel(self, stream):
        self.root.text(
            "channel create",
            *(stream, "--stream", stream, "--bucket", self.new_bucket(stream)),
            *("--records", "text", "--with-metadata"),
            *("--freshness", 1, "--from", "trim-horizon"),
        )
        lines = map(json.loads, self.delivered(stream, len(RECORDS)))
        self.assertEqual(dict(contents(lines, decode=str)), dict(RECORDS))

    def check_search(self, stream):
        found = self.root.rpc(
            "Inspection/SearchRecords",
            stream_name=stream,
            header_name="traceparent",
            header_value=base64.b64encode(TRACE).decode(),
        )
        self.assertEqual(contents(found["records"]), RECORDS[2:])

    def check_aws(self, stream):
        iterator = self.root.aws(
            "kinesis:GetShardIterator",
            StreamName=stream,
            ShardId=shard_id(0),
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        records = []
        while len(records) < len(RECORDS):
            page = self.root.aws("kinesis:GetRecords", ShardIterator=iterator)
            self.assertTrue(page["Records"])
            records += page["Records"]
            iterator = page["NextShardIterator"]
        unchanged = [(data, []) for data, _ in RECORDS]
        self.assertEqual(contents(records, str.title), unchanged)

    def test_an_http_put_has_the_limit_of_any_record(self):
        self.root.text("stream create", "many", "--shards", 1, "--wait")

        def put(count):
            headers = {f"X-Record-Header-{number}": "v" for number in range(count)}
            address = self.cluster.nodes[0].kinesis_address
            path = "/streams/many/records"
            return self.root.https(address, "POST", path, b"data", headers)

        status, body = put(101)
        self.assertEqual(status, 400)
        self.assertRegex(str(body), "101.*100")
        self.assertEqual(put(100)[0], 200)
        (record,) = self.root.lines("get", "many")
        self.assertEqual(len(record["Headers"]), 100)

    def test_every_reader_gets_them_from_plain_and_encrypted_streams(self):
        streams = "plain", "encrypted"
        for stream in streams:
            self.root.text("stream create", stream, "--shards", 1, "--wait")
        key = "--key-id", KEY_ALIAS
        self.root.text("stream start-stream-encryption", "encrypted", *key, "--wait")
        self.put_records("encrypted")
        self.assertEqual(self.on_disk([TRACE.decode()]), set())
        self.put_records("plain")

        for stream in streams:
            self.check_tier(stream)
        self.back_up()
        for stream in streams:
            with self.subTest(stream):
                self.check_queue(stream)
                self.check_channel(stream)
                self.check_search(stream)
                self.check_aws(stream)
                copy = f"{stream}-copy"
                self.root.text("backup restore", self.place, stream, "--as", copy)
                self.check_get(copy)


if __name__ == "__main__":
    unittest.main()
