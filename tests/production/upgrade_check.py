"""A cluster of a release is upgraded node by node, with all kinds of data.

tests/cluster/upgrade builds the newest release, and names its directory of programs
in TRIREME_RELEASED_BIN.
"""

import os
import pathlib
import unittest

import releases
from clients import CallError, Client, Key
from firehose_case import s3, source
from processes import wait_for
from production import ProductionTest, decoded, encoded, events, large_events

STREAM = "orders"
PLAIN_STREAM = "clicks-in-the-clear"
SIMILAR_STREAM = "similar"
OLD_STREAM = "written-before-the-upgrade"
SCHEMA = '{"type":"string"}'
TRUST = ("--issuer", "https://ci.test", "--audience", "trireme", "--subject", "job")
RELEASED_BIN = pathlib.Path(os.environ["TRIREME_RELEASED_BIN"])
RELEASED_LEVEL = max(releases.format_levels().values())


def put_role(client, name):
    client.text("role put", name, "--role", "view", *TRUST)


def create_delivery_stream(client, name, **request):
    client.aws(
        "firehose:CreateDeliveryStream",
        DeliveryStreamName=name,
        S3DestinationConfiguration=s3("clicks"),
        **request,
    )


def create_delivery_stream_with_source(client, name):
    create_delivery_stream(client, name, **source(STREAM))


def create_database(client, name):
    client.aws("glue:CreateDatabase", DatabaseInput={"Name": name})


def create_limited_stream(client, name):
    client.text("stream create", name, "--retention", "90m", "--max-size", "1GiB")


def create_trimmed_stream(client, name):
    client.text("stream create", name, "--wait")
    client.text("stream trim", name, "--before", "now")


def create_stream_and_release_producer(client, name):
    client.text("stream create", name, "--wait")
    client.rpc("Records/ReleaseProducer", stream_name=name, producer_id="job", epoch=1)


def create_encrypted_stream(client, name):
    client.rpc("Streams/CreateEncryptedStream", stream_name=name, shard_count=1)


def list_streams(client):
    return client.text("stream list")


def list_roles(client):
    return client.text("role list")


def list_delivery_streams(client):
    return str(client.aws("firehose:ListDeliveryStreams", Limit=100))


def list_databases(client):
    return str(client.aws("glue:GetDatabases"))


# Each row has a format level, a function that creates a resource of that level,
# one that lists such resources, and the error while an older node runs.
GATED_FEATURES = (
    (3, put_role, list_roles, None),
    (3, create_database, list_databases, None),
    (3, create_delivery_stream, list_delivery_streams, None),
    (3, create_delivery_stream_with_source, list_delivery_streams, None),
    (4, create_limited_stream, list_streams, None),
    (4, create_trimmed_stream, list_streams, None),
    (
        5,
        create_stream_and_release_producer,
        list_streams,
        "release producers.*upgrade that|UNIMPLEMENTED",
    ),
    (
        5,
        create_encrypted_stream,
        list_streams,
        "an encrypted stream.*upgrade that|UNIMPLEMENTED",
    ),
)


class UpgradeTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        level = releases.current_format_level()
        if level not in (row[0] for row in GATED_FEATURES):
            raise AssertionError(f"add the features of level {level} to GATED_FEATURES")
        cls.cluster = cls.new_cluster()
        for node in cls.cluster.nodes:
            node.program = RELEASED_BIN / "triremed"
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
        self.gated_resources = []
        self.new_stream(STREAM)
        self.root.text("stream create", PLAIN_STREAM, "--shards", 64, "--wait")
        self.root.text("stream create", OLD_STREAM, "--shards", 1, "--wait")
        self.old_lines = []
        for _ in range(30):
            lines = [os.urandom(5_000).hex() for _ in range(10)]
            self.old_lines += self.put(OLD_STREAM, lines)
        roles = [f"produce:{STREAM}", f"consume:{STREAM}", "receive:*"]
        self.application = self.user(roles=roles)
        # Applications keep their old client.
        self.application.program = RELEASED_BIN / "trireme"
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
        self.new_bucket("clicks")
        self.use_every_feature(0, self.cluster.nodes[0])
        self.use_gated_features(self.cluster.nodes[0], RELEASED_LEVEL)
        similar = self.store_with_a_dictionary() if RELEASED_LEVEL == 4 else []
        backup = self.cluster.directory / "backup"
        old_root = self.root.through(self.cluster.nodes[0])
        old_root.program = RELEASED_BIN / "trireme"
        old_root.text("backup create", backup)
        backed_up = list(self.lines)
        sharers = [self.user(roles=[f"consume:{STREAM}"]) for _ in range(2)]
        workers = {user: self.join_shared_group(user) for user in sharers}

        for node in self.cluster.nodes:
            node.stop()
            node.program = self.cluster.bin / "triremed"
            node.start()
            self.cluster.wait_until_healthy()
            self.use_every_feature(node.number, node)
            if node is self.cluster.nodes[0]:
                self.assert_old_and_new_workers_share_a_group(node)
            if node is not self.cluster.nodes[-1]:
                self.assert_access_suits_both_releases(node)
                self.assert_only_the_released_level_is_enabled(node)

        self.assertTrue(self.root.cli("cluster finalize-upgrade")["Finalized"])
        plain = 'trireme_access_secrets{state="plain"}'
        wait_for("wrapped secrets", lambda: self.root.metrics()[plain] == 0)
        self.assertEqual(self.put_compressible_records(), set())
        self.use_gated_features(self.cluster.nodes[0], releases.current_format_level())
        self.assert_running_workers_keep_their_group(workers)
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.assert_queues_have_everything()
        self.assertEqual(set(self.delivered(bucket, len(self.lines))), set(self.lines))
        for step in range(4):
            shown = self.root.cli("schema show", f"schema-{step}")
            self.assertEqual(shown["SchemaDefinition"], SCHEMA)
        self.assertEqual(self.on_disk(self.lines[:1]), set())
        self.root.text("backup restore", backup, STREAM, "--as", "copy")
        self.assertCountEqual(self.stored("copy"), backed_up)
        self.assert_a_size_limit_drops_only_the_oldest_records()
        if similar:
            self.assert_the_dictionary_goes_with_its_records(similar)

    def assert_old_and_new_workers_share_a_group(self, upgraded):
        """The new worker has to find the only node that has the Consume call."""
        stream = self.new_stream("shared-by-releases")
        user = self.user(roles=[f"consume:{stream}"])
        old_nodes = [node for node in self.cluster.nodes if node is not upgraded]
        old, new = user.through(upgraded), user.through(*old_nodes, upgraded)
        old.program = RELEASED_BIN / "trireme"
        words = "consume", stream, "--group", "g", "--ack", "read", "--", "cat"

        def owners():
            leases = self.leases(stream, "g")
            return {one["WorkerId"] for one in leases if one["State"] == "OWNED"}

        lines = self.put(stream, events(200))
        with old.background(*words) as first:
            printed = [first.stdout.readline() for _ in lines]
            with new.background(*words) as second:
                wait_for("both workers to own shards", lambda: len(owners()) == 2)
                lines += self.put(stream, events(100, first=200))
                wait_for(
                    "the checkpoints",
                    lambda: all(
                        one["MillisBehind"] == 0 for one in self.leases(stream, "g")
                    ),
                )
                for worker in first, second:
                    worker.terminate()
                    own = worker.stdout.readlines()
                    self.assertEqual((worker.wait(), bool(own)), (0, True))
                    printed += own
        self.assertCountEqual(self.data_of(printed), lines)

    def logged(self, text):
        logs = (node.log.read_bytes() for node in self.cluster.nodes)
        return any(text.encode() in log for log in logs)

    def store_with_a_dictionary(self):
        """Only release 0.4 trains one. Returns the records."""
        self.new_stream(SIMILAR_STREAM)
        shared, lines = os.urandom(400).hex(), []

        def compresses_well():
            counters = "compression_input_bytes", "compression_output_bytes"
            before = [self.total(name, SIMILAR_STREAM) for name in counters]
            more = [f"{len(lines) + number} {shared}" for number in range(100)]
            records = [{"PartitionKey": one[:9], "Data": encoded(one)} for one in more]
            put = self.root.aws(
                "kinesis:PutRecords", StreamName=SIMILAR_STREAM, Records=records
            )
            self.assertEqual(put["FailedRecordCount"], 0)
            lines.extend(more)
            given, made = (self.total(name, SIMILAR_STREAM) for name in counters)
            return made - before[1] < 0.1 * (given - before[0])

        wait_for("a dictionary", compresses_well, seconds=120)
        return lines

    def assert_the_dictionary_goes_with_its_records(self, lines):
        backup = self.cluster.directory / "backup"
        self.root.text("backup create", backup)
        self.root.text("backup restore", backup, SIMILAR_STREAM, "--as", "similar-copy")
        for stream in SIMILAR_STREAM, "similar-copy":
            self.assertCountEqual(self.stored(stream), lines)
        removal = f"removing a dictionary of stream '{SIMILAR_STREAM}'"
        self.assertFalse(self.logged(removal))
        self.root.text("stream trim", SIMILAR_STREAM, "--before", "now")
        wait_for("the removal of the dictionary", lambda: self.logged(removal))
        later = self.put(SIMILAR_STREAM, lines[:10])
        self.root.text("backup create", backup)
        self.root.text("backup restore", backup, SIMILAR_STREAM, "--as", "later-copy")
        self.assertCountEqual(self.stored("later-copy"), later)

    def join_shared_group(self, user):
        return user.rpc(
            "ConsumerGroups/JoinConsumerGroup",
            stream_name=STREAM,
            group_name="shared",
            worker_id=user.name,
            settings={"lease_duration_ms": 3_600_000},
        )["worker"]

    def assert_running_workers_keep_their_group(self, workers):
        for user, worker in workers.items():
            user.rpc("ConsumerGroups/Heartbeat", worker=worker)
        with self.assertRaisesRegex(CallError, "belongs to another user"):
            self.join_shared_group(self.application)
        for user in workers:
            self.join_shared_group(user)

    def assert_a_size_limit_drops_only_the_oldest_records(self):
        self.root.text("stream update-retention", OLD_STREAM, "--max-size", "1MiB")
        wait_for("a trim", lambda: len(self.stored(OLD_STREAM)) < 110, seconds=180)
        kept = self.stored(OLD_STREAM)
        self.assertGreater(len(kept), 80)
        self.assertEqual(kept, self.old_lines[-len(kept) :])

    def use_gated_features(self, node, enabled_level):
        """Features above the level are rejected, and all nodes serve the others."""
        root = self.root.through(node)
        for level, create, list_all, error in GATED_FEATURES:
            name = f"gated_{len(self.gated_resources):02}"
            if level <= enabled_level:
                create(root, name)
                self.gated_resources.append((name, list_all))
            else:
                with self.assertRaisesRegex(CallError, error):
                    create(root, f"{name}_{node.number}_{level}_{create.__name__}")
        for each in self.cluster.nodes:
            for name, list_all in self.gated_resources:
                self.assertIn(name, list_all(self.root.through(each)))

    def assert_only_the_released_level_is_enabled(self, upgraded):
        root = self.root.through(upgraded)
        if RELEASED_LEVEL < releases.current_format_level():
            with self.assertRaisesRegex(CallError, "upgrade that node first"):
                root.text("cluster finalize-upgrade")
        else:
            self.assertTrue(root.cli("cluster finalize-upgrade")["Finalized"])
        self.use_gated_features(upgraded, RELEASED_LEVEL)
        self.assertEqual(self.put_compressible_records(), set())

    def assert_access_suits_both_releases(self, upgraded):
        root = self.root.through(upgraded)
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


class NewMixedClusterTest(ProductionTest):
    """A new cluster begins at level 1, so a node of either release must raise it."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        for node in cls.cluster.nodes[1:]:
            node.program = RELEASED_BIN / "triremed"
        cls.cluster.start()

    def test_it_gets_the_level_of_the_older_release(self):
        upgraded = self.root.through(self.cluster.nodes[0])
        create_limited_stream(upgraded, "limited")
        self.new_stream(STREAM)
        lines = self.put(STREAM, events(30), upgraded)
        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(STREAM, self.root.through(node)), lines)
        with self.assertRaisesRegex(CallError, "upgrade that node first"):
            create_encrypted_stream(upgraded, "encrypted")
        self.assertTrue(self.root.cli("cluster verify")["Same"])


if __name__ == "__main__":
    unittest.main()
