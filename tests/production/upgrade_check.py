"""A cluster of the last release is upgraded node by node, with all kinds of data.

tests/cluster/upgrade builds the release and names its directory of programs in
TRIREME_RELEASED_BIN.
"""

import os
import pathlib
import unittest

from clients import CallError, Client, Key
from firehose_case import s3, source
from processes import wait_for
from production import ProductionTest, decoded, events, large_events

STREAM = "orders"
PLAIN_STREAM = "clicks-in-the-clear"
SCHEMA = '{"type":"string"}'
TRUST = ("--issuer", "https://ci.test", "--audience", "trireme", "--subject", "job")
PUT_ROLE = ("role put", "job", "--role", "view", *TRUST)


class UpgradeTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.released = pathlib.Path(os.environ["TRIREME_RELEASED_BIN"])
        cls.cluster = cls.new_cluster()
        for node in cls.cluster.nodes:
            node.program = cls.released / "triremed"
        cls.cluster.start()

    def put_through_each_node(self):
        for node in self.cluster.nodes:
            more = events(30, len(self.lines))
            self.lines += self.put(STREAM, more, self.application.through(node))

    def change_shards(self, step):
        self.root.text("shard split", STREAM, step, "--wait")
        for shard in range(10 + 8 * step, 14 + 8 * step):
            self.move_shard(STREAM, shard)

    def put_compressible_records(self):
        """Returns those that some node has stored uncompressed."""
        more = self.put(PLAIN_STREAM, large_events(24, len(self.large_lines)))
        self.large_lines += more
        for node in self.cluster.nodes:
            stored = self.stored(PLAIN_STREAM, self.root.through(node))
            self.assertCountEqual(stored, self.large_lines)
        return self.on_disk(more)

    def use_every_feature(self, step, node):
        """What this creates through `node` is served by either release."""
        root = self.root.through(node)
        root.text("queue create", f"queue-{step}", "--stream", STREAM)
        self.queue_starts[f"queue-{step}"] = len(self.lines)
        root.text("schema create", f"schema-{step}", "--definition", SCHEMA)
        self.put_through_each_node()
        self.change_shards(step)
        self.put_through_each_node()
        for each in self.cluster.nodes:
            stored = self.stored(STREAM, self.application.through(each))
            self.assertCountEqual(stored, self.lines)
        missing = len(self.lines) - len(self.consumed)
        self.consumed += self.consume(self.application, STREAM, "billing", missing)
        self.assertCountEqual(self.consumed, self.lines)
        # Some records are acknowledged, and some stay in flight.
        receive = ("queue receive", "queue-0")
        records = self.application.lines(*receive, "--acknowledge")
        self.acknowledged += [decoded(one["Data"]) for one in records]
        self.application.lines(*receive, "--visibility-timeout", 5)

    def test_nothing_is_lost_and_both_releases_serve_together(self):
        self.lines, self.consumed, self.acknowledged = [], [], []
        self.queue_starts = {}
        self.large_lines = []
        self.new_stream(STREAM)
        self.root.text("stream create", PLAIN_STREAM, "--shards", 64, "--wait")
        roles = [f"produce:{STREAM}", f"consume:{STREAM}", "receive:*"]
        self.application = self.user(roles=roles)
        # Applications keep their old client.
        self.application.program = self.released / "trireme"
        bucket = self.new_bucket("lake")
        self.root.text(
            "channel create",
            "lake",
            "--stream",
            STREAM,
            "--bucket",
            bucket,
            "--freshness",
            1,
        )
        self.use_every_feature(0, self.cluster.nodes[0])
        backup = self.cluster.directory / "backup"
        old_root = self.root.through(self.cluster.nodes[0])
        old_root.program = self.released / "trireme"
        old_root.text("backup create", backup)
        backed_up = list(self.lines)

        for node in self.cluster.nodes:
            node.stop()
            node.program = self.cluster.bin / "triremed"
            node.start()
            self.cluster.wait_until_healthy()
            self.use_every_feature(node.number, node)
            if node is not self.cluster.nodes[-1]:
                self.assert_access_suits_both_releases(node)
                self.assertEqual(len(self.put_compressible_records()), 24)

        self.assertTrue(self.root.cli("cluster finalize-upgrade")["Finalized"])
        plain = 'trireme_access_secrets{state="plain"}'
        wait_for("wrapped secrets", lambda: self.root.metrics()[plain] == 0)
        self.assertEqual(self.put_compressible_records(), set())
        self.root.text(*PUT_ROLE)
        self.create_delivery_stream(self.root, **source(STREAM))
        self.root.aws("glue:CreateDatabase", DatabaseInput={"Name": "sales"})
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.assert_queues_have_everything()
        self.assertEqual(set(self.delivered(bucket, len(self.lines))), set(self.lines))
        for step in range(4):
            shown = self.root.cli("schema show", f"schema-{step}")
            self.assertEqual(shown["SchemaDefinition"], SCHEMA)
        self.assertEqual(self.on_disk(self.lines[:1]), set())
        self.root.text("backup restore", backup, STREAM, "--as", "copy")
        self.assertCountEqual(self.stored("copy"), backed_up)

    @staticmethod
    def create_delivery_stream(client, **request):
        client.aws(
            "firehose:CreateDeliveryStream",
            DeliveryStreamName="clicks",
            S3DestinationConfiguration=s3("clicks"),
            **request,
        )

    def assert_access_suits_both_releases(self, upgraded):
        root = self.root.through(upgraded)
        for request in ({}, source(STREAM)):
            with self.assertRaisesRegex(CallError, "delivery streams.*upgrade that"):
                self.create_delivery_stream(root, **request)
        with self.assertRaisesRegex(CallError, "upgrade that node first"):
            root.text(*PUT_ROLE)
        with self.assertRaisesRegex(CallError, "^InvalidInput.*upgrade that node"):
            root.aws("glue:CreateDatabase", DatabaseInput={"Name": "sales"})
        made = root.cli("key create", f"new-{upgraded.number}", "--role", "view")
        key = Key(*(made["AccessKey"][n] for n in ("AccessKeyId", "SecretAccessKey")))
        for node in self.cluster.nodes:
            self.root.through(node).cli("key list")
            user = Client(self.cluster, key).through(node)
            self.assertIn("ShardLimit", user.aws("kinesis:DescribeLimits"))

    def assert_queues_have_everything(self):
        for queue, start in self.queue_starts.items():
            due = set(self.lines[start:])
            if start == 0:
                due -= set(self.acknowledged)
            received = self.drain_queue(self.application, queue, due)
            if start == 0:
                self.assertEqual(set(received) & set(self.acknowledged), set())


if __name__ == "__main__":
    unittest.main()
