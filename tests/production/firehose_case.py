"""What the tests of the Firehose API share."""

import base64
import concurrent.futures
import contextlib
import gzip
import json
import pathlib
import sys

from clients import CallError
from deployment import DESTINATIONS, allow
from processes import wait_for
from production import ProductionTest, arn

ROLE = "arn:aws:iam::000000000000:role/delivery"
DESTINATION_ID = "destinationId-000000000001"
HANDLER = pathlib.Path(__file__).with_name("firehose_handler.py")
PUTS = ("firehose:PutRecord", "firehose:PutRecordBatch")
HOUR = r"\d{4}/\d\d/\d\d/\d\d/"
TIME_AND_UUID = r"\d{4}(-\d\d){5}-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"


def delivery_arn(name):
    return f"arn:aws:firehose:us-east-1:000000000000:deliverystream/{name}"


def function_arn(name):
    return f"arn:aws:lambda:us-east-1:000000000000:function:{name}"


def numbered(count, first=0):
    """Distinct records that end with a line break."""
    return [b"record %d\n" % number for number in range(first, first + count)]


def entries(records):
    return [{"Data": base64.b64encode(one).decode()} for one in records]


def hints(seconds, megabytes=5):
    return {"BufferingHints": {"SizeInMBs": megabytes, "IntervalInSeconds": seconds}}


def s3(bucket, **settings):
    """The settings of a bucket. By default, records are delivered immediately."""
    return {
        "RoleARN": ROLE,
        "BucketARN": f"arn:aws:s3:::{bucket}",
        **hints(0),
        **settings,
    }


def source(stream):
    return {
        "DeliveryStreamType": "KinesisStreamAsSource",
        "KinesisStreamSourceConfiguration": {
            "KinesisStreamARN": arn(stream),
            "RoleARN": ROLE,
        },
    }


def processor(kind, **parameters):
    return {
        "Type": kind,
        "Parameters": [
            {"ParameterName": name, "ParameterValue": str(value)}
            for name, value in parameters.items()
        ],
    }


def processing(*processors):
    return {"ProcessingConfiguration": {"Enabled": True, "Processors": processors}}


def transform(function, **parameters):
    return processor("Lambda", LambdaArn=function_arn(function), **parameters)


def conversion(database, table, **changes):
    """The settings that convert records to Parquet."""
    names = {"DatabaseName": database, "TableName": table, "RoleARN": ROLE}
    return {
        **hints(0, megabytes=64),
        "DataFormatConversionConfiguration": {
            "SchemaConfiguration": names,
            "InputFormatConfiguration": {"Deserializer": {"OpenXJsonSerDe": {}}},
            "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": {}}},
            **changes,
        },
    }


def backup_to(bucket, **settings):
    return {"S3BackupMode": "Enabled", "S3BackupConfiguration": s3(bucket, **settings)}


@contextlib.contextmanager
def concurrently():
    """Yields a function that starts a call. Each creation takes about a second."""
    calls = []
    with concurrent.futures.ThreadPoolExecutor(max_workers=5) as threads:
        yield lambda *call, **named: calls.append(threads.submit(*call, **named))
    for call in calls:
        call.result()


class FirehoseTestCase(ProductionTest):
    """`owner` manages all delivery streams, and `producer` can only put."""

    @classmethod
    def firehose_settings(cls):
        return None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.programs = cls.cluster.directory / "transformers"
        cls.programs.mkdir()
        cls.cluster.settings["transformers"] = str(cls.programs)
        cls.cluster.settings["firehose"] = cls.firehose_settings()
        cls.cluster.start()
        cls.owner = cls.cluster.user(
            allow(
                "firehose:*DeliveryStream*",
                "firehose:UpdateDestination",
                on=delivery_arn("*"),
            ),
            allow("firehose:ListDeliveryStreams"),
            allow("GetRecords", on=arn("*")),
            DESTINATIONS,
        )
        cls.producer = cls.cluster.user(allow(*PUTS, on=delivery_arn("*")))

    def setUp(self):
        super().setUp()
        self.users += [self.owner, self.producer]
        for user in self.users:
            user.used.clear()

    def call(self, operation, name, client=None, **request):
        return (client or self.owner).aws(
            f"firehose:{operation}", DeliveryStreamName=name, **request
        )

    def create(self, name, client=None, **request):
        made = self.call("CreateDeliveryStream", name, client, **request)
        wait_for(
            f"{name} to become active",
            lambda: self.describe(name)["DeliveryStreamStatus"] == "ACTIVE",
        )
        return made

    def to_s3(self, name, stream=None, **settings):
        """Creates a delivery stream, and a bucket with the same name."""
        self.create(
            name,
            ExtendedS3DestinationConfiguration=s3(self.new_bucket(name), **settings),
            **(source(stream) if stream else {}),
        )
        return name

    def describe(self, name):
        return self.call("DescribeDeliveryStream", name)["DeliveryStreamDescription"]

    def destination(self, name, kind="ExtendedS3"):
        (destination,) = self.describe(name)["Destinations"]
        return destination[f"{kind}DestinationDescription"]

    def update(self, name, kind="ExtendedS3", client=None, **settings):
        self.call(
            "UpdateDestination",
            name,
            client,
            CurrentDeliveryStreamVersionId=self.describe(name)["VersionId"],
            DestinationId=DESTINATION_ID,
            **{f"{kind}DestinationUpdate": settings},
        )

    def names(self, **request):
        listed = self.owner.aws("firehose:ListDeliveryStreams", Limit=1000, **request)
        return listed["DeliveryStreamNames"]

    def backing_streams(self, name):
        listed = self.root.aws("kinesis:ListStreams")["StreamNames"]
        return [one for one in listed if one.startswith(f"firehose.{name}.")]

    def remove(self, name):
        self.call("DeleteDeliveryStream", name)
        wait_for(f"the removal of {name}", lambda: name not in self.names())

    def failure(self, name):
        return self.describe(name).get("FailureDescription", {}).get("Details", "")

    def send(self, name, records):
        response = self.call(
            "PutRecordBatch", name, self.producer, Records=entries(records)
        )
        self.assertEqual(response["FailedPutCount"], 0, response)
        return records

    def send_to_stream(self, stream, records, key=None):
        """Without a key, the records are spread over the shards."""
        keyed = [
            {**entry, "PartitionKey": key or entry["Data"][:200]}
            for entry in entries(records)
        ]
        response = self.root.aws("kinesis:PutRecords", StreamName=stream, Records=keyed)
        self.assertEqual(response["FailedRecordCount"], 0, response)
        return records

    def rejects(self, error, text=""):
        return self.assertRaisesRegex(CallError, f"^{error}Exception: .*({text})")

    def keys(self, bucket, prefix=""):
        root = self.cluster.buckets / bucket
        keys = (str(path.relative_to(root)) for path in self.objects(bucket))
        return [key for key in keys if key.startswith(prefix)]

    def content(self, bucket, prefix="", is_gzip=False):
        """The bytes of the objects, in the order of their keys."""
        root = self.cluster.buckets / bucket
        objects = [(root / key).read_bytes() for key in self.keys(bucket, prefix)]
        return b"".join(map(gzip.decompress, objects) if is_gzip else objects)

    def assert_content(self, bucket, expected, prefix="", is_gzip=False):
        def content():
            return self.content(bucket, prefix, is_gzip)

        wait_for(f"the objects of {bucket}", lambda: len(content()) >= len(expected))
        self.assertEqual(content(), expected)

    def lines_in(self, bucket, count, prefix="", is_gzip=False):
        """The lines of the objects, once `count` different ones are there."""

        def lines():
            found = self.content(bucket, prefix, is_gzip).splitlines(keepends=True)
            return len(set(found)) >= count and found

        return wait_for(f"{count} lines in {bucket}/{prefix}", lines)

    def assert_delivered(self, bucket, records, prefix="", is_gzip=False):
        """Each record is there exactly once."""
        found = self.lines_in(bucket, len(records), prefix, is_gzip)
        self.assertCountEqual(found, records)

    def failed(self, bucket, count, prefix="processing-failed/", is_gzip=False):
        """The lines of the error objects, by their records."""
        lines = map(json.loads, self.lines_in(bucket, count, prefix, is_gzip))
        return {base64.b64decode(line["rawData"]): line for line in lines}

    def set_program(self, name, script=None):
        """By default, the program runs firehose_handler.py."""
        log = self.programs / f"{name}.events"
        script = script or f"exec {sys.executable} -BIS {HANDLER} {log}"
        draft = self.programs / f".{name}"
        draft.write_text(f"#!/bin/sh\n{script}\n")
        draft.chmod(0o755)
        draft.replace(self.programs / name)
        return name

    def invocations(self, name):
        log = self.programs / f"{name}.events"
        lines = log.read_text().split("\n")[:-1] if log.exists() else []
        return [json.loads(line) for line in lines]

    def metric(self, name, channel, **labels):
        """The sum over all nodes."""
        pairs = {"channel": channel, **labels}.items()
        inside = ",".join(f'{key}="{value}"' for key, value in pairs)
        series = f"trireme_channel_{name}{{{inside}}}"
        nodes = self.cluster.running()
        return sum(self.root.through(one).metrics().get(series, 0) for one in nodes)

    def logs(self):
        return "".join(
            one.log.read_text(errors="replace") for one in self.cluster.nodes
        )
