"""All the background work that competes for one node's memory and threads."""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import threading
import time
import uuid
from unittest import mock

from clients import CallError
from mock_s3 import BUCKET, REGION, MockS3
from processes import wait_for

PARQUET_CHANNELS = 16
PLAIN_CHANNELS = 30
HANGING_CHANNELS = 10
RECORD_BYTES = 1000
RECORDS_PER_PUT = 500
SCHEMA_VERSIONS = 30
SCHEMA_CHECKS = 4
# Sanitizer builds need their options and their instrumented libraries.
INHERITED = "PATH", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS"


def children_of(pid):
    tasks = pathlib.Path(f"/proc/{pid}/task")
    found = []
    for path in tasks.glob("*/children"):
        with contextlib.suppress(OSError):
            found += path.read_text().split()
    return found


def resident_bytes(pid):
    """Of a node and its Parquet writers."""
    total = 0
    for each in (pid, *children_of(pid)):
        with contextlib.suppress(OSError):
            process = pathlib.Path(f"/proc/{each}")
            pages = int((process / "statm").read_text().split()[1])
            # Until its exec, a child shows the node's memory.
            if each == pid or (process / "comm").read_text() == "duckdb\n":
                total += pages * os.sysconf("SC_PAGE_SIZE")
    return total


def thread_count(pid):
    return len(os.listdir(f"/proc/{pid}/task"))


def alternatives(version):
    branches = [
        {
            "type": "object",
            "properties": {"kind": {"const": kind}},
            "required": ["kind"],
        }
        for kind in range(200)
    ]
    return json.dumps({"title": f"version {version}", "oneOf": branches})


class Crowd:
    """It starts `cluster`, whose channels write to an S3 on loopback."""

    def __init__(self, cluster):
        self.cluster, self.root = cluster, cluster.root
        certificate = cluster.certificates / "node-1.crt"
        self.s3 = MockS3(certificate, certificate.with_suffix(".key"))
        key = self.s3.new_key()
        programs = cluster.directory / "transformers"
        programs.mkdir()
        (programs / "hang").write_text("#!/bin/sh\nexec sleep 1000\n")
        (programs / "hang").chmod(0o755)
        cluster.settings |= {"channels": "s3", "transformers": str(programs)}
        variables = {
            **{name: os.environ[name] for name in INHERITED if name in os.environ},
            "HOME": str(cluster.directory),
            "AWS_CA_BUNDLE": str(cluster.authority),
            "AWS_ENDPOINT_URL": self.s3.url,
            "AWS_REGION": REGION,
            "AWS_ACCESS_KEY_ID": key["AccessKeyId"],
            "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"],
            "AWS_SESSION_TOKEN": key["SessionToken"],
        }
        with mock.patch.dict(os.environ, variables, clear=True):
            cluster.start()
        self.pids = [node.process.pid for node in cluster.nodes]
        self.peak_bytes = 0
        self.names = [f"parquet-{i}" for i in range(PARQUET_CHANNELS)]
        self.names += [f"plain-{i}" for i in range(PLAIN_CHANNELS)]

    def new_stream(self, name):
        self.root.text("stream create", name, "--shards", 64, "--wait")
        self.root.text(
            "stream start-stream-encryption",
            name,
            "--key-id",
            "alias/aws/kinesis",
            "--wait",
        )

    def put(self, stream, records):
        """They have one key, so one node delivers all of them."""
        entries = [
            {"PartitionKey": "k", "Data": base64.b64encode(one).decode()}
            for one in records
        ]
        response = self.root.aws(
            "kinesis:PutRecords", StreamName=stream, Records=entries
        )
        if response["FailedRecordCount"]:
            raise RuntimeError(f"a put failed: {response}")

    def new_channels(self, stream, names, **settings):
        def create(name):
            own = {"key_template": f"{name}/", "parquet": name.startswith("parquet")}
            self.root.api(
                "Channels/CreateChannel",
                channel_name=name,
                stream_name=stream,
                from_trim_horizon=True,
                settings={"bucket": BUCKET, "freshness_seconds": 1, **own, **settings},
            )

        for name in names:
            create(name)

    def add_idle_channels(self, count):
        self.new_stream("idle")
        self.new_channels("idle", [f"idle-{i}" for i in range(count)])

    def prepare(self, backlog_bytes):
        """Stores a backlog, a Protobuf record and the versions of a schema."""
        for stream in ("backlog", "wide"):
            self.new_stream(stream)
        self.records = [
            json.dumps({"id": i, "text": os.urandom(RECORD_BYTES // 2).hex()}).encode()
            for i in range(backlog_bytes // RECORD_BYTES)
        ]
        for first in range(0, len(self.records), RECORDS_PER_PUT):
            self.put("backlog", self.records[first : first + RECORDS_PER_PUT])

        fields = "".join(f"string f{i} = {i};" for i in range(1, 201))
        proto = 'syntax = "proto3"; message A { repeated B b = 1; }'
        proto += f" message B {{ {fields} }}"
        made = self.root.aws(
            "glue:CreateSchema",
            SchemaName="wide",
            DataFormat="PROTOBUF",
            SchemaDefinition=proto,
        )
        header = b"\3\0" + uuid.UUID(made["SchemaVersionId"]).bytes + b"\0"
        self.put("wide", [header + b"\x0a\0" * 500_000])

        self.schemas = [
            {"RegistryName": "default-registry", "SchemaName": f"choice-{i}"}
            for i in range(SCHEMA_CHECKS)
        ]
        for schema in self.schemas:
            self.root.aws(
                "glue:CreateSchema",
                SchemaName=schema["SchemaName"],
                DataFormat="JSON",
                Compatibility="NONE",
                SchemaDefinition=alternatives(0),
            )
            for version in range(1, SCHEMA_VERSIONS):
                self.root.aws(
                    "glue:RegisterSchemaVersion",
                    SchemaId=schema,
                    SchemaDefinition=alternatives(version),
                )
            self.root.aws(
                "glue:UpdateSchema",
                SchemaId=schema,
                Compatibility="BACKWARD_ALL",
                SchemaVersionNumber={"VersionNumber": 1},
            )

    def objects(self, channel):
        with self.s3.lock:
            return [
                data
                for key, data in sorted(self.s3.objects.items())
                if key.startswith(f"{channel}/")
            ]

    def is_delivered(self):
        def delivered(name):
            channel = self.root.api("Channels/DescribeChannel", channel=name)["channel"]
            return int(channel.get("delivered_records", 0))

        return all(delivered(name) >= len(self.records) for name in self.names)

    @contextlib.contextmanager
    def running(self):
        """Starts all of the work, and yields a future of the deliveries' end."""
        self.search_errors, self.checked_versions = set(), 0
        node = self.root.through(self.cluster.nodes[0])
        stop = threading.Event()

        def watch_memory():
            while not stop.wait(0.02):
                self.peak_bytes = max(self.peak_bytes, *map(resident_bytes, self.pids))

        def search():
            while not stop.wait(0.5):
                try:
                    page = self.root.api(
                        "Inspection/SearchRecords", stream_name="wide", preview_bytes=10
                    )
                    self.search_errors |= {
                        one["decode_error"] for one in page.get("records", ())
                    }
                except CallError as error:
                    if "raise `memory`" not in str(error):
                        raise

        def check(schema):
            node.aws(
                "glue:RegisterSchemaVersion",
                SchemaId=schema,
                SchemaDefinition=alternatives(time.time()),
            )
            self.checked_versions += 1

        def deliver():
            hanging = [f"hanging-{i}" for i in range(HANGING_CHANNELS)]
            self.new_channels("backlog", hanging, transformer="hang")
            self.new_channels("backlog", self.names)
            wait_for(
                "all deliveries", lambda: stop.is_set() or self.is_delivered(), 280
            )

        with concurrent.futures.ThreadPoolExecutor(SCHEMA_CHECKS + 3) as threads:
            jobs = [threads.submit(job) for job in (deliver, watch_memory, search)]
            jobs += [threads.submit(check, schema) for schema in self.schemas]
            try:
                yield jobs[0]
            finally:
                stop.set()
        for job in jobs:
            job.result()
