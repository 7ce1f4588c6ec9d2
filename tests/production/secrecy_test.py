"""The contents of encrypted records appear only in reads and at destinations."""

import base64
import functools
import gzip
import itertools
import json
import unittest
from unittest import mock

from firehose_case import (
    FirehoseTestCase,
    concurrently,
    conversion,
    hints,
    processing,
    processor,
    s3,
    source,
    transform,
)
from mock_endpoint import MockEndpoint, reply
from processes import wait_for

MARKER = "Xq7-card-4111"
# Every stage that reads it fails, and most quote it.
RECORDS = [
    f"quote {MARKER}".encode(),
    json.dumps({"id": MARKER}).encode(),
    gzip.compress(MARKER.encode())[:-4],
]
# It passes the check of the version, and then fails as DuckDB might.
PARQUET_WRITER = """#!/bin/sh
[ "$1" != --version ] || exec echo v2.0.1
cat >&2
exit 1
"""


class SecrecyTest(FirehoseTestCase):
    @classmethod
    def firehose_settings(cls):
        cls.endpoint = MockEndpoint(cls.cluster.root, cls.cluster.directory / "ca")
        cls.addClassCleanup(cls.endpoint.close)
        writer = cls.cluster.directory / "duckdb"
        writer.write_text(PARQUET_WRITER)
        writer.chmod(0o755)
        path = f"{cls.cluster.directory}:/usr/bin:/bin"
        cls.enterClassContext(mock.patch.dict("os.environ", PATH=path))
        return {
            "http_endpoints": [
                {"url": cls.endpoint.url, "ca": str(cls.endpoint.authority)}
            ]
        }

    def start_delivery_streams(self, stream):
        self.root.aws("glue:CreateDatabase", DatabaseInput={"Name": "shop"})
        columns = {"Columns": [{"Name": "id", "Type": "bigint"}]}
        self.root.aws(
            "glue:CreateTable",
            DatabaseName="shop",
            TableInput={"Name": "orders", "StorageDescriptor": columns},
        )
        quoting = functools.partial(reply, status=500, errorMessage=MARKER)
        self.endpoint.faults["/in"] = itertools.repeat(quoting)
        handler = transform(self.set_program("handler"), NumberOfRetries=2)
        destinations = {
            "converted": conversion("shop", "orders"),
            "transformed": processing(handler),
            "inflated": processing(processor("Decompression")),
        }
        with concurrently() as start:
            for name, settings in destinations.items():
                start(
                    self.create,
                    name,
                    self.root,
                    **source(stream),
                    ExtendedS3DestinationConfiguration=s3(
                        self.new_bucket(name), **settings
                    ),
                )
            http = {
                "EndpointConfiguration": {"Url": f"{self.endpoint.url}/in"},
                "RetryOptions": {"DurationInSeconds": 3},
                "S3Configuration": s3(self.new_bucket("posted")),
                **hints(0),
            }
            start(
                self.create,
                "posted",
                HttpEndpointDestinationConfiguration=http,
                **source(stream),
            )
        return [*destinations, "posted"]

    def start_channels(self, stream):
        self.set_program("noisy", "cat >&2; exit 1")
        channels = {
            "noisy": ("--records", "bytes", "--transformer", "noisy"),
            "columns": ("--parquet", "--schema", "id bigint"),
            "writer": ("--parquet", "--schema", "id string"),
        }
        for name, options in channels.items():
            self.root.text(
                "channel create",
                name,
                "--stream",
                stream,
                "--freshness",
                1,
                "--bucket",
                self.new_bucket(name),
                *options,
            )

    def test_no_failure_shows_a_record_to_those_who_may_not_read_it(self):
        stream = self.new_stream("cards")
        delivery_streams = self.start_delivery_streams(stream)
        self.start_channels(stream)
        self.send_to_stream(stream, RECORDS, key="k")
        viewer = self.user(roles=["view"])
        shown = []

        def have_failed():
            channels = {
                one["channel_name"]: one
                for one in viewer.api("Channels/ListChannels")["channels"]
            }
            failures = [self.failure(name) for name in delivery_streams]
            shown.extend([json.dumps(channels), *failures])
            return (
                all("error prefix" in one for one in failures)
                and all(
                    "exit code 1" in channels[name].get("channel_status_reason", "")
                    for name in ("noisy", "writer")
                )
                and int(channels["columns"].get("rejected_records", 0)) == len(RECORDS)
            )

        wait_for("every delivery to fail", have_failed)
        redelivered = self.root.attempt("channel redeliver", "columns")
        self.assertIn("records again", redelivered.stderr)
        shown += [redelivered.stdout, redelivered.stderr]
        have_failed()
        shown += [viewer.attempt("cluster status").stdout, self.logs()]
        shown += [str(viewer.through(node).metrics()) for node in self.cluster.nodes]
        shown += [one.read_text() for one in self.cluster.directory.glob("audit-*")]
        backup = self.cluster.directory / "backup"
        self.root.text("backup create", backup)
        shown += [str(one.read_bytes()) for one in backup.rglob("*") if one.is_file()]
        encodings = [base64.b64encode(one).decode() for one in RECORDS]
        for text in (MARKER, *encodings):
            self.assertEqual([one for one in shown if text in one], [])
        self.assertEqual(self.on_disk([MARKER]), set())
        self.assertIn("not logged, because the stream is encrypted", self.logs())

        # The reasons are not lost: the error objects have them.
        for bucket in ("converted", "transformed", "posted", "columns"):
            self.assertIn(MARKER.encode(), self.content(bucket), bucket)


if __name__ == "__main__":
    unittest.main()
