#!/usr/bin/python3 -B
"""Makes a release write its data directories and a backup, and archives them.

Usage: tests/production/store_release.py RELEASE

See docs/internals/testing.md#stored-releases.
"""

import hashlib
import json
import lzma
import pathlib
import socket
import subprocess
import sys
from typing import Any

import releases
from deployment import Cluster, allow, policy_of
from firehose_case import concurrently, processing, processor, s3, source
from processes import wait_for
from production import BINARIES, KEY_ALIAS, ProductionTest, arn, decoded, events
from stored_release import (
    ARCHIVES,
    WRITTEN_AT,
    as_written,
    query,
    read,
    restart_at,
    tier_settings,
    write,
)

UNKNOWN_TO_FIRST_RELEASE = (
    *("peer_advertise", "operations", "access_keys", "master_keys", "audit_log"),
    *("channels", "memory", "disk"),
)
# These fields depend on the time or the node of the call.
VOLATILE = {"MillisBehind", "Backlog"}


def stable(value: Any) -> Any:
    if isinstance(value, dict):
        return {k: stable(v) for k, v in value.items() if k not in VOLATILE}
    return list(map(stable, value)) if isinstance(value, list) else value


def awkward_data(seed: str) -> list[bytes]:
    """Empty, binary, incompressible and highly compressible data, and some text."""
    return [
        b"",
        bytes(range(256)),
        hashlib.shake_128(seed.encode()).digest(700),
        f"{seed} ".encode() * 1000,
        *(f"{seed} {line}".encode() for line in events(6)),
    ]


class Generator(ProductionTest):
    """It writes everything twice: before a flush, and before a crash."""

    def __init__(self, release: str, programs: pathlib.Path) -> None:
        super().__init__()
        self.level = releases.format_levels()[release]
        self.cluster = Cluster(BINARIES)
        self.root = self.cluster.root
        self.cluster.settings["auto_balance"] = False if self.level > 1 else None
        for node in self.cluster.nodes:
            node.program = programs / "triremed"
        if self.level == 1:
            self.cluster.settings |= dict.fromkeys(UNKNOWN_TO_FIRST_RELEASE)
        else:
            self.root.program = programs / "trireme"
        self.acknowledged: dict[str, list[dict]] = {}
        self.queries: list[tuple[str, Any]] = []
        self.expected: dict[str, Any] = {
            kind: []
            for kind in ("aggregated", "producers", "groups", "queues", "keys", "lakes")
        } | {"skips": []}
        if self.level >= 4:
            self.cluster.settings |= tier_settings(self.cluster, "1s")

    def kinesis(self, operation: str, stream: str, **request: Any) -> None:
        self.root.aws(f"kinesis:{operation}", StreamName=stream, **request)
        self.settled(stream)

    def create(self, stream: str, **request: Any) -> str:
        self.kinesis("CreateStream", stream, **request)
        self.acknowledged[stream] = []
        for operation in ("DescribeStream", "DescribeStreamSummary"):
            self.queries.append((f"kinesis:{operation}", {"StreamName": stream}))
        return stream

    def write(self, stream: str, data: list[bytes] | None = None) -> None:
        data = data or awkward_data(f"{stream} {len(self.acknowledged[stream])}")
        self.acknowledged[stream] += write(self.root, stream, data)

    def write_lines(self, stream: str) -> list[str]:
        lines = events(14, len(self.acknowledged[stream]))
        self.write(stream, [line.encode() for line in lines])
        return lines

    def store_resharded_stream(self, prefix: str) -> None:
        stream = self.create(f"{prefix}-orders", ShardCount=3)
        self.write(stream)
        self.root.text("shard split", stream, 0, "--wait")
        self.write(stream)
        self.root.text("shard merge", stream, 1, 2, "--wait")
        self.kinesis("IncreaseStreamRetentionPeriod", stream, RetentionPeriodHours=168)
        self.write(stream)
        if self.level >= 2:
            self.root.text("cluster add-groups", 1)
            self.cluster.wait_until_healthy()
            self.move_shard(stream, 5, 9)
            self.write(stream)
        self.kinesis("AddTagsToStream", stream, Tags={"team": "größe", "empty": ""})
        self.kinesis("EnableEnhancedMonitoring", stream, ShardLevelMetrics=["ALL"])
        self.root.text("consumer register", stream, "audit")
        statement = allow("GetRecords", on=arn(stream))
        statement["Principal"] = {"AWS": "arn:aws:iam::000000000000:user/auditor"}
        resource = {"ResourceARN": arn(stream)}
        policy = policy_of(statement)
        self.root.aws("kinesis:PutResourcePolicy", Policy=policy, **resource)
        self.queries += [
            ("kinesis:ListTagsForStream", {"StreamName": stream}),
            ("kinesis:ListStreamConsumers", {"StreamARN": arn(stream)}),
            ("kinesis:GetResourcePolicy", resource),
        ]

    def store_encrypted_stream(self, prefix: str) -> None:
        """Release 0.1 stores only the setting."""
        mode = {"StreamMode": "ON_DEMAND"}
        stream = self.create(f"{prefix}-secrets", StreamModeDetails=mode)
        self.kinesis("IncreaseStreamRetentionPeriod", stream, RetentionPeriodHours=8760)
        self.write(stream)
        key = {"EncryptionType": "KMS", "KeyId": KEY_ALIAS}
        self.kinesis("StartStreamEncryption", stream, **key)
        self.write(stream)

    def store_deleted_stream(self, prefix: str) -> None:
        stream = f"{prefix}-deleted"
        self.kinesis("CreateStream", stream, ShardCount=1)
        self.put(stream, events(3))
        self.root.text("stream delete", stream, "--wait")

    def store_producers(self, prefix: str) -> None:
        stream = self.create(f"{prefix}-produced", ShardCount=1)
        lines = events(40)
        flags = ("--lines", "-", "--aggregate", "--compress")
        self.root.text("put", stream, *flags, stdin="\n".join(lines))
        request = {
            "stream_name": stream,
            "producer": {"producer_id": "till-7", "epoch": 3, "oldest_number": 1},
            "records": [
                {"partition_key": "k", "data": "b25jZQ==", "number": number}
                for number in (1, 2, 3)
            ],
        }
        results = self.root.rpc("Records/PutRecords", **request)["records"]
        numbers = [result["sequence_number"] for result in results]
        self.expected["producers"].append([request, numbers])
        self.expected["aggregated"].append([stream, lines + ["once"] * 3])

    def store_readers(self, prefix: str) -> None:
        """A consumer group and a queue have a backlog, and the channels have none."""
        stream = self.create(f"{prefix}-jobs", ShardCount=2)
        name = ("--stream", stream, "--from", "trim-horizon")
        done = self.write_lines(stream)
        self.assertCountEqual(self.consume(self.root, stream, "billing", 14), done)
        backlog = self.write_lines(stream)
        self.expected["groups"].append([stream, "billing", backlog])
        self.queries.append(("group describe", [stream, "billing"]))
        if self.level < 2:
            return
        self.root.text("queue create", stream, *name, "--max-receives", 9)
        receive = ("queue receive", stream, "--limit", 5)
        gone = [decoded(r["Data"]) for r in self.root.lines(*receive, "--acknowledge")]
        self.assertTrue(gone and self.root.lines(*receive))  # These stay in flight.
        due = [line for line in done + backlog if line not in gone]
        self.expected["queues"].append([stream, due])
        self.queries.append(("queue describe", [stream]))

        stream = self.create(f"{prefix}-lake", ShardCount=2)
        bucket = ("--bucket", self.new_bucket(stream), "--freshness", 1)
        self.root.text("channel create", stream, "--stream", stream, *bucket)
        channels = [stream]
        if self.level >= 3:
            channels.append(self.new_bucket(f"{prefix}-firehose"))
            named = {"DeliveryStreamName": channels[1]}
            delimiter = processor("AppendDelimiterToRecord")
            self.root.aws(
                "firehose:CreateDeliveryStream",
                ExtendedS3DestinationConfiguration=s3(
                    channels[1], **processing(delimiter)
                ),
                **named,
                **source(stream),
            )
            self.queries.append(("firehose:DescribeDeliveryStream", named))
        self.write_lines(stream)
        for channel in channels:
            self.delivered(channel, 14)
        self.expected["lakes"].append([stream, channels])
        self.queries.append(("channel describe", [stream]))

    def store_table(self, prefix: str) -> None:
        table = {"TableName": f"{prefix}-leases"}
        self.root.aws(
            "dynamodb:CreateTable",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
            **table,
        )
        values = (
            *({"S": "größe"}, {"N": "-12.5"}, {"B": "AP8="}, {"BOOL": True}),
            *({"SS": ["a", "b"]}, {"M": {"list": {"L": [{"NULL": True}]}}}),
        )
        for number, value in enumerate(values):
            item = {"id": {"S": str(number)}, "value": value}
            self.root.aws("dynamodb:PutItem", Item=item, **table)
        self.root.aws("dynamodb:DeleteItem", Key={"id": {"S": "0"}}, **table)
        self.queries += [("dynamodb:DescribeTable", table), ("dynamodb:Scan", table)]
        if self.level >= 3:
            self.root.aws(
                "dynamodb:UpdateTimeToLive",
                TimeToLiveSpecification={"AttributeName": "until", "Enabled": True},
                **table,
            )
            self.queries.append(("dynamodb:DescribeTimeToLive", table))

    def store_users_and_schemas(self, prefix: str) -> None:
        for is_enabled in (True, False):
            key = self.cluster.user(roles=[f"consume:{prefix}-orders"]).key
            if not is_enabled:
                self.root.text("key disable", key.id)
            row = [key.id, key.secret, is_enabled, f"{prefix}-orders"]
            self.expected["keys"].append(row)
        for number, command in enumerate(("schema create", "schema register"), 1):
            fields = [{"name": n, "type": "int", "default": 0} for n in "ab"[:number]]
            schema = json.dumps({"type": "record", "name": "Order", "fields": fields})
            self.root.text(command, prefix, "--definition", schema)
            version = {
                "SchemaId": {"RegistryName": "default-registry", "SchemaName": prefix},
                "SchemaVersionNumber": {"VersionNumber": number},
            }
            self.queries.append(("glue:GetSchemaVersion", version))

    def store_role_and_glue_table(self, prefix: str) -> None:
        trust = ("--issuer", "https://ci.test", "--audience", "a", "--subject", "s")
        self.root.text("role put", prefix, "--role", "view", *trust)
        self.root.aws("glue:CreateDatabase", DatabaseInput={"Name": prefix})
        columns = {"Columns": [{"Name": "order", "Type": "bigint"}]}
        table = {"Name": "orders", "StorageDescriptor": columns}
        self.root.aws("glue:CreateTable", DatabaseName=prefix, TableInput=table)
        self.queries.append(("glue:GetTables", {"DatabaseName": prefix}))

    def store_limited_stream(self, prefix: str) -> None:
        """It is trimmed, and has a size limit and a retention of no whole hours."""
        stream = self.create(f"{prefix}-limited", ShardCount=1)
        limits = ("--retention", "150m", "--max-size", "1MiB")
        self.root.text("stream update-retention", stream, *limits)
        self.settled(stream)
        self.write(stream)
        read = self.acknowledged[stream][0]
        self.root.text("stream trim", stream, "--before", "now")
        self.acknowledged[stream] = []
        self.write(stream)
        self.expected["skips"].append([stream, read["ShardId"], read["SequenceNumber"]])

    def await_tier(self) -> None:
        """Only the records of the first half move to the tier."""

        def is_uploaded() -> bool:
            paths = (self.cluster.directory / "tier").glob("*/group-*/stream-*")
            lags = [
                self.root.through(node).metrics().get("trireme_tier_upload_lag_seconds")
                for node in self.cluster.nodes
            ]
            return len({path.name for path in paths}) >= 6 and lags == [0] * 3

        wait_for("the records of six streams to be in the tier", is_uploaded)

    def store_everything(self, prefix: str) -> None:
        # A node flushes after a minute, and the second half must end before that.
        with concurrently() as start:
            start(self.store_readers, prefix)
            start(self.store_resharded_stream, prefix)
            start(self.store_encrypted_stream, prefix)
            start(self.store_deleted_stream, prefix)
            start(self.store_producers, prefix)
            start(self.store_table, prefix)
            if self.level >= 2:
                start(self.store_users_and_schemas, prefix)
            if self.level >= 3:
                start(self.store_role_and_glue_table, prefix)
            if self.level >= 4:
                start(self.store_limited_stream, prefix)
        if self.level >= 2:
            self.root.text("backup create", self.cluster.directory / "backup")

    def record_expectations(self) -> None:
        """Records what the release returns, after comparing it with what was put."""
        records = {stream: read(self.root, stream) for stream in self.acknowledged}
        for stream, written in self.acknowledged.items():
            if stream not in dict(self.expected["aggregated"]):
                self.assertCountEqual(as_written(records[stream]), written)
        self.queries.append(("kinesis:ListStreams", {}))
        for level, command in ((2, "key list"), (2, "schema list"), (3, "role list")):
            if self.level >= level:
                self.queries.append((command, []))
        self.expected["records"] = records
        self.expected["queries"] = [
            [name, arguments, stable(query(self.root, name, arguments))]
            for name, arguments in self.queries
        ]

    def generate(self) -> bytes:
        """Returns the archive, without compression."""
        cluster = self.cluster
        cluster.start()
        self.store_everything("flushed")
        if self.level >= 4:
            self.await_tier()
            cluster.settings |= tier_settings(cluster, "2h")
        for node in cluster.nodes:
            node.stop()
        cluster.start()
        for stream in ("flushed-orders", "flushed-secrets"):
            self.write(stream)
        self.store_everything("logged")
        self.record_expectations()
        cluster.wait_until_healthy()
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            store = b"".join(map(pathlib.Path.read_bytes, node.data.rglob("*.sst")))
            self.assertTrue(b"flushed-orders" in store, "the first half is not flushed")
            self.assertFalse(b"logged-orders" in store, "the second half is flushed")
        (cluster.directory / "expected.json").write_text(json.dumps(self.expected))
        members = [*(node.name for node in cluster.nodes), "expected.json"]
        members += ["access-keys", "master-keys", "backup"] if self.level >= 2 else []
        members += ["tier"] if self.level >= 4 else []
        # The log's files are mostly zeros, which tar omits only if they are holes.
        sparse = cluster.directory / "sparse"
        sparse.mkdir()
        copy = ["cp", "--archive", "--sparse=always", *members, sparse]
        subprocess.run(copy, cwd=cluster.directory, check=True)
        options = "--create --sparse --sort=name --owner=0 --group=0 --numeric-owner"
        tar = ["tar", *options.split(), f"--mtime=@{WRITTEN_AT}", *members]
        return subprocess.check_output(tar, cwd=sparse)


def main(release: str) -> None:
    # RocksDB writes the host name into its files.
    restart_at(WRITTEN_AT, "unshare", "--user", "--map-root-user", "--uts")
    socket.sethostname("stored-release")
    build = [releases.TOP / "tests/cluster/build_release", release]
    programs = pathlib.Path(subprocess.check_output(build, text=True).strip())
    generator = Generator(release, programs)
    try:
        archive = generator.generate()
    except BaseException:
        generator.cluster.print_logs()
        raise
    finally:
        generator.cluster.close()
    for path in (releases.TOP, pathlib.Path.home(), generator.cluster.directory):
        generator.assertFalse(bytes(path) + b"/" in archive, f"it contains {path}")
    compressed = lzma.compress(archive, preset=9)
    (ARCHIVES / f"{release}.tar.xz").write_bytes(compressed)
    print(f"Wrote {len(compressed)} bytes to {ARCHIVES}/{release}.tar.xz")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
