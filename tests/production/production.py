"""The base of the tests that run against the production profile."""

import base64
import functools
import json
import os
import signal
import subprocess
import unittest

from deployment import Cluster
from processes import wait_for

BINARIES = os.environ.get("TRIREME_BIN", "build/bin")
SHARDS = 64
LAST_HASH_KEY = str(2**128 - 1)
KEY_ALIAS = "alias/aws/kinesis"


def arn(stream):
    return f"arn:aws:kinesis:us-east-1:000000000000:stream/{stream}"


def group_arn(stream, group):
    return f"{arn(stream).replace(':stream/', ':group/')}/{group}"


def shard_id(index):
    return f"shardId-{index:012}"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def decoded(data):
    return base64.b64decode(data).decode()


def events(count, first=0):
    """Distinct lines of JSON. 500 of them reach each of 64 shards."""
    return [
        json.dumps({"order": number, "note": "card 4111, größe ✓"}, ensure_ascii=False)
        for number in range(first, first + count)
    ]


def large_events(count, first=0):
    """Distinct lines of JSON, each large enough for a leader to compress it."""
    return [
        json.dumps({"order": number, "items": [f"item {number}"] * 1_000})
        for number in range(first, first + count)
    ]


def covers(*names):
    """Declares the commands and RPCs whose results a test checks.

    The test fails unless each of them has succeeded for one of its own users.
    """

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            test(self)
            used = set().union(*(user.used for user in self.users))
            self.assertEqual(
                set(names) - used, set(), "it never succeeded for a user of self.user()"
            )

        run.covers = getattr(test, "covers", ()) + names
        return run

    return decorate


def known_failure(fault, symptom):
    """The test must fail with a message that matches `symptom`."""

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            advice = f"if this is fixed, remove @known_failure: {fault}"
            with self.assertRaisesRegex(AssertionError, symptom, msg=advice):
                test(self)
            print(f"known failure: {fault}", flush=True)

        return run

    return decorate


class ProductionTest(unittest.TestCase):
    """The tests of a class share a cluster, and each has streams of its own."""

    maxDiff = 2000

    @classmethod
    def new_cluster(cls, **options):
        cluster = Cluster(BINARIES, **options)
        cls.addClassCleanup(cluster.close)
        return cluster

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.start()

    def setUp(self):
        self.root = self.cluster.root
        self.users = []

    def run(self, result=None):
        def problems():
            return len(result.errors) + len(result.failures)

        before = problems()
        super().run(result)
        if problems() > before:
            self.cluster.print_logs()
        return result

    def user(self, *statements, roles=()):
        self.users.append(self.cluster.user(*statements, roles=roles))
        return self.users[-1]

    def audit_entries(self, node):
        path = self.cluster.directory / f"audit-{node.number}.log"
        return list(map(json.loads, path.read_text().splitlines()))

    def new_stream(self, name):
        """Creates an encrypted stream of 64 shards."""
        self.root.text("stream create", name, "--shards", SHARDS, "--wait")
        self.root.text(
            "stream start-stream-encryption", name, "--key-id", KEY_ALIAS, "--wait"
        )
        return name

    def put(self, stream, lines, client=None, flags=()):
        (client or self.root).text(
            "put", stream, *flags, "--lines", "-", stdin="\n".join(lines)
        )
        return lines

    def put_to(self, stream, hash_key, *texts):
        """Puts the records in one request, and returns their sequence numbers."""
        records = [
            {"partition_key": "k", "explicit_hash_key": hash_key, "data": encoded(text)}
            for text in texts
        ]
        put = self.root.rpc("Records/PutRecords", stream_name=stream, records=records)
        return [one["sequence_number"] for one in put["records"]]

    def stored(self, stream, client=None):
        return [
            decoded(one["Data"]) for one in (client or self.root).lines("get", stream)
        ]

    def summary(self, stream):
        described = self.root.rpc("Streams/DescribeStreamSummary", stream_name=stream)
        return described["stream_description_summary"]

    def settled(self, stream):
        """The stream's summary, once it is active."""

        def active():
            summary = self.summary(stream)
            return summary["stream_status"] == "ACTIVE" and summary

        return wait_for(f"{stream} to become active", active)

    def shards(self, stream):
        return self.root.rpc("Streams/ListShards", stream_name=stream)["shards"]

    def add_cell(self):
        """Adds three nodes with the groups 9 and 10, and returns the nodes."""
        return self.cluster.add_cell(groups=2)

    def move_shard(self, stream, index, group=None):
        """By default it moves to the next of the first eight groups."""
        group = group or self.shards(stream)[index]["replication_group"] % 8 + 1
        self.root.text("cluster balance", "--move", f"{stream}:{index}:{group}")
        self.settled(stream)

    def require_client_certificates(self, node, user):
        """Restarts the node, and returns the flags that connect to it as the user."""
        issued = self.cluster.directory / "issued"
        user.local("cert ca", "--dir", issued)
        user.local("cert node", "server", "127.0.0.1", "--dir", issued)
        user.local("cert client", user.name, "--dir", issued)
        self.cluster.settings["tls"] = {
            "certificate": f"{issued}/server.crt",
            "key": f"{issued}/server.key",
            "ca": f"{issued}/ca.crt",
        }
        node.stop()
        node.start()
        return (
            *("--endpoint", f"https://{node.address}"),
            *("--tls-ca", issued / "ca.crt"),
            *("--tls-cert", issued / f"{user.name}.crt"),
            *("--tls-key", issued / f"{user.name}.key"),
        )

    def probes(self, node):
        """The HTTP statuses of /health and /readyz."""
        paths = {node.kinesis_address: "/health", node.operations_address: "/readyz"}
        return [self.root.https(at, "GET", path)[0] for at, path in paths.items()]

    def on_disk(self, texts):
        """Those of `texts` that some node has stored in the clear."""
        directories = [node.data for node in self.cluster.running()]

        def is_stored(text):
            def search():
                # grep exits with 2 on an error, such as a file that has just gone.
                done = subprocess.run(["grep", "-rqF", text, *directories], check=False)
                return done if done.returncode in (0, 1) else None

            return wait_for("a complete search of the disks", search).returncode == 0

        return set(filter(is_stored, texts))

    @staticmethod
    def data_of(json_lines):
        return [decoded(json.loads(line)["Data"]) for line in json_lines]

    def consume(self, worker, stream, group, count):
        """Runs a worker of the group until it has processed `count` records."""
        options = ("--group", group, "--ack", "read", "--", "cat")
        with worker.background("consume", stream, *options) as process:
            lines = [process.stdout.readline() for _ in range(count)]
            process.send_signal(signal.SIGINT)
            lines += process.stdout.readlines()
            self.assertEqual(process.wait(), 0)
        return self.data_of(lines)

    def leases(self, stream, group):
        described = self.root.cli("group describe", stream, group)
        return described["ConsumerGroupDescription"]["Leases"]

    def total(self, counter, stream):
        """The sum of one of a stream's counters on all nodes."""
        metric = f'trireme_stream_{counter}_total{{stream="{stream}"}}'
        nodes = map(self.root.through, self.cluster.running())
        return sum(node.metrics().get(metric, 0) for node in nodes)

    def skips(self, stream):
        return self.total("expired_skips", stream)

    def drain_queue(self, receiver, queue, expected):
        """Receives and acknowledges until all of `expected` have come."""
        received = []

        def has_more():
            records = receiver.lines("queue receive", queue, "--acknowledge")
            received.extend(decoded(one["Data"]) for one in records)
            return records

        while not set(received) >= set(expected):
            wait_for(f"more records of the queue {queue}", has_more)
        return received

    def new_bucket(self, name):
        (self.cluster.buckets / name).mkdir()
        return name

    def objects(self, bucket):
        paths = (self.cluster.buckets / bucket).rglob("[!.]*")
        return sorted(path for path in paths if path.is_file())

    def delivered(self, bucket, count):
        """The lines of a bucket's objects, once `count` different ones are there."""

        def lines():
            found = [
                line
                for path in self.objects(bucket)
                for line in path.read_text().splitlines()
            ]
            return len(set(found)) >= count and found

        return wait_for(f"{count} records in the bucket {bucket}", lines)
