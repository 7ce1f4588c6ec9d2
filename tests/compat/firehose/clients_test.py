"""boto3 and the AWS CLI deliver through Firehose to a real S3 server."""

import base64
import datetime
import decimal
import gzip
import io
import json
import random
import re
import subprocess
import zoneinfo

import pyarrow.parquet
from clients_case import (
    ROLE,
    MinioCase,
    delivery_stream_arn,
    duckdb,
    function_arn,
    main,
)
from deployment import DESTINATIONS, allow
from processes import wait_for
from production import arn, events

HOUR = r"\d{4}/\d\d/\d\d/\d\d/"
TIME = r"(?P<time>\d{4}(?:-\d\d){5})"
UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
NO_BUFFERING = {"BufferingHints": {"SizeInMBs": 1, "IntervalInSeconds": 0}}
DELIMITER = {"Type": "AppendDelimiterToRecord"}
COLUMNS = {
    "id": "bigint",
    "tiny": "tinyint",
    "small": "smallint",
    "whole": "int",
    "flag": "boolean",
    "single": "float",
    "ratio": "double",
    "price": "decimal(12,3)",
    "note": "string",
    "bytes": "binary",
    "born": "date",
    "seen": "timestamp",
    "user_name": "varchar(20)",
    "sizes": "array<int>",
    "counts": "map<string,bigint>",
    "place": "struct<city:string,zip_code:string>",
}


def bucket_settings(bucket, size_mib=1, **more):
    return {
        "RoleARN": ROLE,
        "BucketARN": f"arn:aws:s3:::{bucket}",
        "BufferingHints": {"SizeInMBs": size_mib, "IntervalInSeconds": 0},
        **more,
    }


def processing(*processors):
    return {"Enabled": True, "Processors": list(processors)}


def function(name, **parameters):
    return {
        "Type": "Lambda",
        "Parameters": [
            {"ParameterName": key, "ParameterValue": value}
            for key, value in {"LambdaArn": function_arn(name), **parameters}.items()
        ],
    }


def conversion(table, **serializer):
    mappings = {"user_name": "user-name", "zip_code": "zip code"}
    return {
        "SchemaConfiguration": {
            "RoleARN": ROLE,
            "DatabaseName": table,
            "TableName": table,
        },
        "InputFormatConfiguration": {
            "Deserializer": {"OpenXJsonSerDe": {"ColumnToJsonKeyMappings": mappings}}
        },
        "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": serializer}},
    }


def typed_record(number):
    """A record with a field for each of COLUMNS, and the row that it becomes."""
    same = {
        "id": 2**63 - 1 - number,
        "tiny": number % 256 - 128,
        "small": -number,
        "whole": 2**31 - 1 - number,
        "flag": number % 2 == 0,
        "single": number + 0.5,
        "ratio": number / 7,
        "note": f'größe ✓ 𝄞 "{number}"\n\\' if number % 5 else None,
        "sizes": list(range(number % 4)),
    }
    born = datetime.date(1969, 12, 1) + datetime.timedelta(days=number)
    seen = datetime.datetime(2026, 3, 1) + datetime.timedelta(0, number, number)
    record = {
        **same,
        "price": f"{number}.125",
        "bytes": base64.b64encode(bytes([number % 256, 0])).decode(),
        "Born": born.isoformat(),
        "seen": seen.isoformat() + "Z",
        "user-name": f"user {number}",
        "counts": {"a": number},
        "place": {"city": "Köln", "zip code": f"{number:05}"},
        "no column": [1],
    }
    row = {
        **same,
        "price": decimal.Decimal(record["price"]),
        "bytes": bytes([number % 256, 0]),
        "born": born,
        "seen": seen,
        "user_name": f"user {number}",
        "counts": [("a", number)],
        "place": {"city": "Köln", "zip_code": f"{number:05}"},
    }
    return json.dumps(record), row


class ClientsTest(MinioCase):
    def prepare(self, name):
        """The delivery stream, its source, its table and its bucket share a name."""
        self.name = self.new_bucket(name)
        self.owner = self.user(
            allow("firehose:*", on=delivery_stream_arn(name)),
            allow("firehose:ListDeliveryStreams"),
            DESTINATIONS,
            allow("GetRecords", "PutRecords", on=arn(name)),
            allow("glue:CreateDatabase", "glue:CreateTable", "glue:GetTable"),
        )
        self.firehose = self.boto3("firehose", self.owner)

    def create(self, from_stream=False, **settings):
        source = {
            "DeliveryStreamType": "KinesisStreamAsSource",
            "KinesisStreamSourceConfiguration": {
                "KinesisStreamARN": arn(self.name),
                "RoleARN": ROLE,
            },
        }
        self.firehose.create_delivery_stream(
            DeliveryStreamName=self.name,
            ExtendedS3DestinationConfiguration=bucket_settings(self.name, **settings),
            **(source if from_stream else {}),
        )
        self.wait_until_active()

    def describe(self):
        described = self.firehose.describe_delivery_stream(DeliveryStreamName=self.name)
        return described["DeliveryStreamDescription"]

    def wait_until_active(self):
        wait_for("ACTIVE", lambda: self.describe()["DeliveryStreamStatus"] == "ACTIVE")

    def put_batch(self, records):
        response = self.firehose.put_record_batch(
            DeliveryStreamName=self.name, Records=[{"Data": one} for one in records]
        )
        self.assertEqual(response["FailedPutCount"], 0)
        ids = {result["RecordId"] for result in response["RequestResponses"]}
        self.assertEqual(len(ids), len(records))

    def cli(self, command, *arguments):
        # This version of the CLI rejects an interval of less than 60 seconds.
        config = self.cluster.directory / "aws-config"
        config.write_text("[default]\nparameter_validation = false\n")
        printed = subprocess.check_output(
            ["/usr/bin/aws", "--endpoint-url", self.endpoint(self.owner), "firehose"]
            + [command, "--delivery-stream-name", self.name]
            + [one if isinstance(one, str) else json.dumps(one) for one in arguments],
            env={**self.environment(self.owner), "AWS_CONFIG_FILE": str(config)},
        )
        return json.loads(printed or "{}")

    def assert_keys_match(self, prefix, pattern):
        """Returns the matches. The pattern is for what follows the prefix."""
        matches = []
        for key in self.contents(self.name, prefix):
            matches.append(re.fullmatch(re.escape(prefix) + pattern, key))
            self.assertTrue(matches[-1], f"{key} does not match {pattern}")
        self.assertTrue(matches, f"no key starts with {prefix}")
        return matches

    def test_direct_put_delivers_the_bytes_of_the_records_in_order(self):
        self.prepare("direct")
        self.create()
        generator = random.Random(1)
        batch = [b"", bytes(range(256)), *(generator.randbytes(99) for _ in range(498))]
        largest = generator.randbytes(1000 * 1024)
        self.put_batch(batch)
        self.firehose.put_record(DeliveryStreamName=self.name, Record={"Data": largest})
        expected = b"".join(batch) + largest

        def parts():
            found = set(self.contents(self.name).values())
            return sum(map(len, found)) >= len(expected) and found

        delivered = sorted(wait_for("all bytes", parts), key=expected.find)
        self.assertTrue(b"".join(delivered) == expected)
        self.assert_keys_match("", f"{HOUR}direct-1-{TIME}-{UUID}")

    def test_the_kms_key_of_a_bucket_is_passed_on_to_s3(self):
        self.prepare("kms")
        # MinIO takes what follows this prefix as the name of its key.
        key = f"arn:aws:kms:{self.minio.KMS_KEY}"
        encryption = {"KMSEncryptionConfig": {"AWSKMSKeyARN": key}}
        self.create(EncryptionConfiguration=encryption)

        def described():
            (destination,) = self.describe()["Destinations"]
            settings = destination["ExtendedS3DestinationDescription"]
            return settings["EncryptionConfiguration"]

        def update(**settings):
            self.firehose.update_destination(
                DeliveryStreamName=self.name,
                CurrentDeliveryStreamVersionId=self.describe()["VersionId"],
                DestinationId="destinationId-000000000001",
                ExtendedS3DestinationUpdate=settings,
            )

        def key_of(prefix):
            (name,) = wait_for("an object", lambda: self.contents(self.name, prefix))
            head = self.minio.s3.head_object(Bucket=self.name, Key=name)
            return head.get("SSEKMSKeyId")

        self.put_batch([b"small"])
        self.assertEqual((key_of(""), described()), (key, encryption))
        # This object needs a multipart upload.
        update(
            Prefix="large/", BufferingHints={"SizeInMBs": 9, "IntervalInSeconds": 900}
        )
        for count in (4, 4, 2):
            self.put_batch([bytes(1_000_000)] * count)
        self.assertEqual(key_of("large/"), key)

        plain = {"NoEncryptionConfig": "NoEncryption"}
        update(Prefix="plain/", EncryptionConfiguration=plain, **NO_BUFFERING)
        self.put_batch([b"plain"])
        self.assertEqual((key_of("plain/"), described()), (None, plain))

    def test_boto3_raises_the_exceptions_of_its_model(self):
        self.prepare("typed")
        errors = self.firehose.exceptions
        with self.assertRaisesRegex(errors.ResourceNotFoundException, "typed"):
            self.put_batch([b"early"])
        with self.assertRaisesRegex(errors.InvalidArgumentException, "ZIP"):
            self.create(CompressionFormat="ZIP")
        self.create()
        with self.assertRaisesRegex(errors.ResourceInUseException, "typed"):
            self.create()
        with self.assertRaises(errors.InvalidArgumentException):
            self.put_batch([b"x" * 1000 * 1024] * 5)
        with self.assertRaises(errors.ConcurrentModificationException):
            self.firehose.update_destination(
                DeliveryStreamName=self.name,
                CurrentDeliveryStreamVersionId="2",
                DestinationId=self.describe()["Destinations"][0]["DestinationId"],
                ExtendedS3DestinationUpdate={"Prefix": "never/"},
            )
        self.put_batch([b"only this"])
        self.assertEqual(self.lines(self.name, "", 1), {"only this"})

    def test_the_cli_delivers_a_stream_with_gzip(self):
        self.prepare(self.new_stream("cli-stream"))
        self.put(self.name, ["before the delivery stream"])
        settings = bucket_settings(
            self.name,
            Prefix="gzip/",
            CompressionFormat="GZIP",
            ProcessingConfiguration=processing(DELIMITER),
        )
        created = self.cli(
            "create-delivery-stream",
            *("--delivery-stream-type", "KinesisStreamAsSource"),
            "--kinesis-stream-source-configuration",
            f"KinesisStreamARN={arn(self.name)},RoleARN={ROLE}",
            *("--extended-s3-destination-configuration", settings),
        )
        self.assertEqual(created["DeliveryStreamARN"], delivery_stream_arn(self.name))
        self.wait_until_active()
        records = self.put(self.name, events(500))
        self.assertEqual(self.lines(self.name, "", 500), set(records))
        self.assert_keys_match("gzip/", rf"{HOUR}cli-stream-1-{TIME}-{UUID}\.gz")

    def test_the_cli_puts_updates_and_deletes(self):
        self.prepare("cli-direct")
        settings = bucket_settings(self.name, Prefix="first/")
        self.cli("create-delivery-stream", "--s3-destination-configuration", settings)
        self.wait_until_active()
        self.cli("put-record", "--record", "Data=b25lCg==")
        self.assertEqual(self.lines(self.name, "first/", 1), {"one"})

        described = self.cli("describe-delivery-stream")["DeliveryStreamDescription"]
        self.cli(
            "update-destination",
            *("--current-delivery-stream-version-id", described["VersionId"]),
            *("--destination-id", described["Destinations"][0]["DestinationId"]),
            *("--extended-s3-destination-update", "Prefix=second/"),
        )
        records = [{"Data": "dHdvCg=="}, {"Data": "Mwo="}]
        put = self.cli("put-record-batch", "--records", records)
        self.assertEqual(put["FailedPutCount"], 0)
        self.assertEqual(self.lines(self.name, "second/", 2), {"two", "3"})
        self.assert_keys_match("second/", f"{HOUR}cli-direct-2-{TIME}-{UUID}")

        self.cli("delete-delivery-stream")
        listed = self.firehose.list_delivery_streams
        wait_for(
            "the deletion",
            lambda: self.name not in listed(Limit=100)["DeliveryStreamNames"],
        )
        self.assertEqual(self.lines(self.name, "", 3), {"one", "two", "3"})

    def test_powertools_event_classes_transform_a_stream_with_a_backup(self):
        self.prepare(self.new_stream("labeled"))
        self.create(
            from_stream=True,
            Prefix="good/",
            ErrorOutputPrefix="bad/",
            ProcessingConfiguration=processing(function("label")),
            S3BackupMode="Enabled",
            S3BackupConfiguration=bucket_settings(
                self.name, Prefix="source/", CompressionFormat="GZIP"
            ),
        )
        results = ("Ok", "Dropped", "ProcessingFailed")
        records = [{"number": n, "result": results[n % 3]} for n in range(300)]
        texts = [json.dumps(record) + "\n" for record in records]
        entries = [{"PartitionKey": f"ключ {n}", "Data": texts[n]} for n in range(300)]
        kinesis = self.boto3("kinesis", self.owner)
        put = kinesis.put_records(StreamName=self.name, Records=entries)["Records"]

        labels = self.json_lines(self.name, "good/", 100)
        labels.sort(key=lambda one: one["record"]["number"])
        arrivals = {
            (one["ShardId"], one["SequenceNumber"]): datetime.datetime.fromisoformat(
                one["ApproximateArrivalTimestamp"]
            )
            for one in self.root.lines("get", self.name)
        }
        places = [(one["ShardId"], one["SequenceNumber"]) for one in put]
        expected = [
            {
                "record": records[n],
                "function": "label",
                "function_arn": function_arn("label"),
                "region": "us-east-1",
                "delivery_stream": delivery_stream_arn(self.name),
                "stream": arn(self.name),
                "shard": places[n][0],
                "key": f"ключ {n}",
                "sequence_number": places[n][1],
                "subsequence_number": 0,
                "arrival": round(arrivals[places[n]].timestamp() * 1000),
            }
            for n in range(0, 300, 3)
        ]
        self.assertEqual(labels, expected)
        failures = self.json_lines(self.name, "bad/processing-failed/", 100)
        self.assertEqual(
            {base64.b64decode(one["rawData"]).decode() for one in failures},
            set(texts[2::3]),
        )
        backup = self.lines(self.name, "source/", 300)
        self.assertEqual(backup, {text.strip() for text in texts})

    def test_powertools_parser_accepts_the_event_of_a_direct_put(self):
        self.prepare("parsed")
        self.create(
            Prefix="good/",
            ErrorOutputPrefix="bad/",
            CompressionFormat="GZIP",
            ProcessingConfiguration=processing(function("parsed", NumberOfRetries="1")),
        )
        self.put_batch(["größe"])
        self.assertEqual(self.json_lines(self.name, "", 1), [["größe", None, None]])

        self.put_batch(["raise"])
        (failure,) = self.json_lines(self.name, "bad/processing-failed/", 1)
        self.assertEqual(base64.b64decode(failure["rawData"]), b"raise")
        self.assertEqual(failure["attemptsMade"], 2)
        self.assertEqual(failure["errorCode"], "Lambda.FunctionError")
        self.assertIn("the record says so", failure["errorMessage"])
        self.assertIn(function_arn("parsed"), failure["lambdaArn"])

    def test_keys_keep_unusual_characters(self):
        self.prepare("unusual")
        odd = "a b/c=d+e/größe ✓ 𝄞/100%25 & ?#'\"<*>~:@,;$(x)\\/"
        zone = "Asia/Kolkata"
        self.create(
            Prefix=odd + "!{timestamp:'at 'yyyy-MM-dd'T'HH}/",
            ErrorOutputPrefix="bad " + odd + "!{firehose:error-output-type}/",
            CustomTimeZone=zone,
            FileExtension=".it's(1)*!.gz",
            CompressionFormat="GZIP",
            ProcessingConfiguration=processing(function("upper"), DELIMITER),
            S3BackupMode="Enabled",
            S3BackupConfiguration=bucket_settings(self.name, Prefix="+" + odd),
        )
        before = datetime.datetime.now(zoneinfo.ZoneInfo(zone)).replace(microsecond=0)
        self.put_batch(["good", "fail\n"])
        after = datetime.datetime.now(zoneinfo.ZoneInfo(zone))
        self.assertEqual(self.lines(self.name, odd, 1), {"GOOD"})
        self.assertEqual(self.lines(self.name, "+" + odd, 1), {"goodfail"})
        (key, *_) = self.assert_keys_match(
            odd, rf"at (?P<hour>[\dT-]+)/unusual-1-{TIME}-{UUID}\.it's\(1\)\*!\.gz"
        )
        time = datetime.datetime.strptime(key["time"], "%Y-%m-%d-%H-%M-%S")
        self.assertTrue(before <= time.replace(tzinfo=before.tzinfo) <= after, time)
        self.assertEqual(key["hour"], f"{time:%Y-%m-%dT%H}")

        prefix = f"bad {odd}processing-failed/"
        errors = wait_for("the failure", lambda: self.contents(self.name, prefix))
        self.assertEqual(
            {json.loads(gzip.decompress(one))["rawData"] for one in errors.values()},
            {base64.b64encode(b"fail\n").decode()},
        )

    def parquet_files(self, count):
        def files():
            found = self.contents(self.name, "rows/").values()
            ids = {
                row["id"]
                for data in found
                for row in pyarrow.parquet.read_table(io.BytesIO(data)).to_pylist()
            }
            return len(ids) >= count and list(found)

        return wait_for(f"{count} rows", files)

    def test_pyarrow_and_duckdb_read_the_converted_records(self):
        self.prepare("tables")
        glue = self.boto3("glue", self.owner)
        glue.create_database(DatabaseInput={"Name": self.name})
        columns = [{"Name": name, "Type": kind} for name, kind in COLUMNS.items()]
        glue.create_table(
            DatabaseName=self.name,
            TableInput={"Name": self.name, "StorageDescriptor": {"Columns": columns}},
        )
        self.create(
            size_mib=64,
            Prefix="rows/",
            ErrorOutputPrefix="bad/",
            DataFormatConversionConfiguration=conversion(self.name, Compression="GZIP"),
        )
        records, rows = zip(*map(typed_record, range(400)), strict=True)
        misfits = {'{"id": "many"}', '{"id": 1, "tiny": 128}', "not JSON"}
        self.put_batch([*records[:200], *misfits, *records[200:]])

        read = {}
        directory = self.cluster.directory / "tables"
        directory.mkdir()
        for number, data in enumerate(self.parquet_files(400)):
            (directory / f"{number}.parquet").write_bytes(data)
            file = pyarrow.parquet.ParquetFile(io.BytesIO(data))
            self.assertEqual(file.schema_arrow.names, list(COLUMNS))
            self.assertEqual(file.metadata.row_group(0).column(0).compression, "GZIP")
            read |= {row["id"]: row for row in file.read().to_pylist()}
        self.assertEqual(read, {row["id"]: row for row in rows})
        self.assert_keys_match("rows/", rf"{HOUR}tables-1-{TIME}-{UUID}\.parquet")

        query = """SELECT DISTINCT id, note, price::VARCHAR AS price, place.zip_code,
            strftime(seen, '%Y-%m-%dT%H:%M:%S.%f') AS seen, counts['a'] AS a
            FROM '*.parquet' ORDER BY id DESC"""
        expected = [
            {
                "id": row["id"],
                "note": row["note"],
                "price": f"{number}.125",
                "zip_code": f"{number:05}",
                "seen": row["seen"].isoformat(timespec="microseconds"),
                "a": number,
            }
            for number, row in enumerate(rows)
        ]
        printed = duckdb("-json", "-c", query, directory=directory)
        self.assertEqual(json.loads(printed), expected)
        failures = self.json_lines(self.name, "bad/format-conversion-failed/", 3)
        self.assertEqual(
            {base64.b64decode(one["rawData"]).decode() for one in failures}, misfits
        )


if __name__ == "__main__":
    main()
