"""Terraform creates, changes and destroys delivery streams, and records flow.

delivery_streams.py TERRAFORM PLUGINS
"""

import base64
import io
import json
import pathlib
import re
import sys

import pyarrow.parquet
from clients_case import MinioCase, main
from deployment import DESTINATIONS, allow
from mock_endpoint import MockEndpoint
from processes import wait_for
from terraform import Terraform, changed, page_blocks

PROGRAM, PLUGINS = sys.argv.pop(1), sys.argv.pop(1)
RESOURCES = pathlib.Path(__file__).with_suffix(".tf").read_text()
LAST_COLUMN = '      type = "timestamp"\n    }\n'


def without_blocks(configuration, *names):
    for name in names:
        pattern = rf"^( +){name} {{\n.*?^\1}}\n"
        configuration, count = re.subn(pattern, "", configuration, flags=re.M | re.S)
        assert count, name
    return configuration


class DeliveryStreamsTest(MinioCase):
    @classmethod
    def configure(cls):
        super().configure()
        cls.http = MockEndpoint(cls.cluster.root, cls.cluster.directory / "endpoint")
        cls.addClassCleanup(cls.http.close)
        endpoint = {"url": cls.http.url, "ca": str(cls.http.authority)}
        cls.cluster.settings["firehose"] = {"http_endpoints": [endpoint]}

    def put(self, name, data):
        """Returns whether the record is stored encrypted."""
        record = {"Data": f"{data}\n"}
        response = self.firehose.put_record(DeliveryStreamName=name, Record=record)
        return response["Encrypted"]

    def check_stream_source(self, version):
        for data in (f"good {version}\n", f"fail {version}\n"):
            self.kinesis.put_record(StreamName="source", PartitionKey=data, Data=data)
        self.assertEqual(
            self.lines("full", f"source-v{version}/", 2),
            {f"good {version}", f"fail {version}"},
        )
        self.assertEqual(
            self.lines("full", f"good-v{version}/", 1), {f"GOOD {version}"}
        )
        (failure,) = self.json_lines("full", f"bad-v{version}/processing-failed/", 1)
        self.assertEqual(base64.b64decode(failure["rawData"]), b"fail %d\n" % version)

    def check_http(self, version):
        self.put("http", f"line {version}")
        path = f"/logs-v{version}"
        records = wait_for(path, lambda: self.http.accepted(path))
        self.assertEqual(set(records), {b"line %d\n" % version})
        headers = self.http.received(path)[0].headers
        self.assertEqual(headers["x-amz-firehose-access-key"], f"key-v{version}")
        self.assertEqual(
            json.loads(headers["x-amz-firehose-common-attributes"]),
            {"commonAttributes": {"site": f"site-v{version}"}},
        )
        backup = self.lines("http", f"source-v{version}/", 1)
        self.assertEqual(backup, {f"line {version}"})

    def parquet_row(self, visitor):
        record = {"visitor-id": visitor, "seen": "2026-01-02T03:04:05Z", "page": "/"}
        self.put("visits", json.dumps(record))

        def row():
            for data in self.contents("lake", "visits/").values():
                for one in pyarrow.parquet.read_table(io.BytesIO(data)).to_pylist():
                    if one["visitor"] == visitor:
                        return {**one, "seen": one["seen"].isoformat()}
            return None

        return wait_for(f"the row of visitor {visitor}", row)

    def tags(self):
        tags = self.firehose.list_tags_for_delivery_stream(DeliveryStreamName="full")
        return {tag["Key"]: tag["Value"] for tag in tags["Tags"]}

    def create(self, configuration):
        self.assertIn("8 added, 0 changed", self.terraform.apply(configuration))
        self.assertFalse(self.put("minimal", "waits"))
        self.check_stream_source(1)
        self.check_http(1)
        self.assertEqual(self.tags(), {"team": "shop", "stage": "test"})
        self.assertEqual(
            self.parquet_row(1), {"visitor": 1, "seen": "2026-01-02T03:04:05"}
        )
        self.assertTrue(self.put("encrypted", "secret"))
        self.assertEqual(self.lines("encrypted", "", 1), {"secret"})
        self.assertEqual(self.contents("minimal"), {})

    def update(self, configuration):
        column = '    columns {\n      name = "page"\n      type = "string"\n    }\n'
        configuration = changed(
            configuration,
            {
                "-v1": "-v2",
                'team = "shop", stage = "test"': 'team = "sales"',
                "# more settings of minimal": "buffering_interval = 0",
                "encryption {\n    enabled = true": "encryption {\n    enabled = false",
                LAST_COLUMN: LAST_COLUMN + column,
            },
        )
        output = self.terraform.apply(configuration)
        self.assertIn("0 added, 5 changed, 0 destroyed", output)
        self.assertEqual(self.lines("minimal", "", 1), {"waits"})
        self.check_stream_source(2)
        self.check_http(2)
        self.assertEqual(self.tags(), {"team": "sales"})
        self.assertEqual(self.parquet_row(2)["page"], "/")
        self.assertFalse(self.put("encrypted", "open"))
        self.assertEqual(self.lines("encrypted", "", 2), {"secret", "open"})
        return configuration

    def remove_settings(self, configuration):
        """The API merges updates, so a removed block could stay on the server."""
        configuration = without_blocks(
            configuration,
            "data_format_conversion_configuration",
            "processing_configuration",
            "common_attributes",
        )
        configuration = changed(
            configuration,
            {
                '"visits/"': '"json/"',
                '"good-v2/year=!{timestamp:yyyy}/"': '"plain/"',
                'error_output_prefix = "bad-v2/!{firehose:error-output-type}/"': "",
                'custom_time_zone    = "Europe/Berlin"': "",
                'file_extension      = ".txt.gz"': "",
            },
        )
        output = self.terraform.apply(configuration)
        self.assertIn("0 added, 3 changed, 0 destroyed", output)
        self.put("visits", "text")
        self.assertEqual(self.lines("lake", "json/", 1), {"text"})
        self.kinesis.put_record(StreamName="source", PartitionKey="a", Data="as it is")
        self.assertEqual(self.lines("full", "plain/", 1), {"as it is"})

    def test_plans_are_empty_after_each_change(self):
        owner = self.user(allow("firehose:*", "glue:*", "kinesis:*"), DESTINATIONS)
        self.firehose, self.kinesis, glue = (
            self.boto3(service, owner) for service in ("firehose", "kinesis", "glue")
        )
        for bucket in ("lake", "minimal", "full", "http", "encrypted"):
            self.new_bucket(bucket)
        directory = self.cluster.directory / "terraform"
        self.terraform = Terraform(PROGRAM, PLUGINS, directory, self.environment(owner))
        provider, _, parquet = page_blocks(
            self.endpoint(owner), owner.key.id, owner.key.secret
        )
        parquet = changed(parquet, {"interval = 60": "interval = 0"})
        resources = changed(RESOURCES, {"ENDPOINT": self.http.url})
        configuration = provider + parquet + resources

        self.create(configuration)
        self.remove_settings(self.update(configuration))
        self.terraform.destroy()
        self.assertEqual(
            self.firehose.list_delivery_streams()["DeliveryStreamNames"], []
        )
        self.assertEqual(glue.get_databases()["DatabaseList"], [])
        wait_for(
            "the deletion of all streams",
            lambda: not self.kinesis.list_streams()["StreamNames"],
        )


if __name__ == "__main__":
    main()
