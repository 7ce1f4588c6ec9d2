"""The operations of the Firehose API, and the requests that it rejects."""

import concurrent.futures
import contextlib
import hashlib
import signal
import unittest

from clients import CallError
from firehose_case import (
    DESTINATION_ID,
    ROLE,
    FirehoseTestCase,
    backup_to,
    conversion,
    delivery_arn,
    entries,
    hints,
    numbered,
    processing,
    processor,
    s3,
    source,
    transform,
)
from processes import wait_for
from production import arn, covers

KMS_KEY = "arn:aws:kms:us-east-1:000000000000:key/1234abcd"
RECORD_BYTES_MAX = 1000 * 1024
# The zstd frame of "hello", with one raw block.
ZSTD_FRAME = bytes.fromhex("28b52ffd2005290000") + b"hello"
# A KPL aggregate with the key "k" and the records "one" and "two".
KPL_MESSAGE = b"\x0a\x01k\x1a\x07\x08\x00\x1a\x03one\x1a\x07\x08\x00\x1a\x03two"
KPL_AGGREGATE = b"\xf3\x89\x9a\xc2" + KPL_MESSAGE + hashlib.md5(KPL_MESSAGE).digest()
OTHER_DESTINATIONS = (
    "Redshift",
    "Elasticsearch",
    "Amazonopensearchservice",
    "AmazonOpenSearchServerless",
    "Splunk",
    "Snowflake",
    "Iceberg",
)


def parquet_with(deserializer=None, **serializer):
    return conversion(
        "shop",
        "orders",
        InputFormatConfiguration={
            "Deserializer": deserializer or {"OpenXJsonSerDe": {}}
        },
        OutputFormatConfiguration={"Serializer": serializer or {"ParquetSerDe": {}}},
    )


# Settings of an S3 destination, and what the error must name.
BAD_SETTINGS = [
    *(({"CompressionFormat": one}, one) for one in ("ZIP", "Snappy", "HADOOP_SNAPPY")),
    *(
        (processing(processor(one)), one)
        for one in ("MetadataExtraction", "RecordDeAggregation")
    ),
    (processing(processor("CloudWatchLogProcessing")), "CloudWatchLogProcessing"),
    ({"DynamicPartitioningConfiguration": {"Enabled": True}}, "DynamicPartitioning"),
    (
        {"EncryptionConfiguration": {"KMSEncryptionConfig": {"AWSKMSKeyARN": KMS_KEY}}},
        "KMSEncryptionConfig",
    ),
    ({"CustomTimeZone": "Mars/Olympus"}, "Mars/Olympus"),
    ({"Prefix": "a//b/"}, "Prefix"),
    ({"Prefix": "../other/"}, "Prefix"),
    ({"ErrorOutputPrefix": "a/../../"}, "ErrorOutputPrefix"),
    ({"Prefix": "!{timestamp:yyyy}/"}, "ErrorOutputPrefix"),
    ({"ErrorOutputPrefix": "!{timestamp:yyyy}/"}, "error-output-type"),
    *(
        ({"Prefix": prefix, "ErrorOutputPrefix": "errors/"}, named)
        for prefix, named in (
            ("!{partitionKeyFromQuery:id}/", "partitionKeyFromQuery"),
            ("!{firehose:error-output-type}/", "error-output-type"),
            ("!{timestamp:QQ}/", "Q"),
            ("!{timestamp:yyyy", "Prefix"),
        )
    ),
    (processing(processor("Lambda")), "LambdaArn"),
    (processing(transform("absent")), "absent"),
    (processing(transform("../transformers/upper")), "LambdaArn"),
    (processing(transform("upper"), transform("upper")), "Lambda"),
    (processing(transform("upper", NumberOfRetries="often")), "NumberOfRetries"),
    (processing(transform("upper", BufferSizeInMBs=4)), "BufferSizeInMBs"),
    (processing(transform("upper", SubRecordType="JSON")), "SubRecordType"),
    (processing(processor("Decompression", CompressionFormat="ZIP")), "ZIP"),
    (parquet_with(OrcSerDe={}), "OrcSerDe"),
    (parquet_with(ParquetSerDe={"PageSizeBytes": 70_000}), "PageSizeBytes"),
    (parquet_with({"HiveJsonSerDe": {"TimestampFormats": ["y"]}}), "TimestampFormats"),
    ({**parquet_with(), "CompressionFormat": "GZIP"}, "CompressionFormat"),
    ({**parquet_with(), **hints(0, megabytes=63)}, "SizeInMBs"),
    ({"S3BackupMode": "Enabled"}, "S3Backup"),
]


class FirehoseApiTest(FirehoseTestCase):
    @covers(*(f"firehose:{one}DeliveryStream" for one in ("Create", "Describe")))
    @covers("firehose:DeleteDeliveryStream", "firehose:PutRecord")
    def test_a_name_can_be_used_again_and_its_backlog_is_gone(self):
        settings = s3(self.new_bucket("reused"), **hints(900))
        made = self.create("reused", ExtendedS3DestinationConfiguration=settings)
        self.assertEqual(made, {"DeliveryStreamARN": delivery_arn("reused")})
        with self.rejects("ResourceInUse", "reused"):
            self.create("reused", ExtendedS3DestinationConfiguration=settings)
        (first,) = self.backing_streams("reused")
        with self.rejects("ResourceInUse"):
            self.root.aws("kinesis:DeleteStream", StreamName=first)
        self.send("reused", [b"never delivered"])
        self.remove("reused")
        for operation in ("DescribeDeliveryStream", "DeleteDeliveryStream"):
            with self.rejects("ResourceNotFound", "reused"):
                self.call(operation, "reused")

        # The older form of the destination works too.
        self.create("reused", S3DestinationConfiguration=s3("reused"))
        # Every node accepts a put as soon as the delivery stream is active.
        records = numbered(3)
        for node, entry in zip(self.cluster.nodes, entries(records), strict=True):
            put = self.call(
                "PutRecord", "reused", self.producer.through(node), Record=entry
            )
            self.assertTrue(put["RecordId"])
        self.assert_delivered("reused", records)
        wait_for("the old stream", lambda: first not in self.backing_streams("reused"))
        self.remove("reused")
        wait_for("the new stream", lambda: not self.backing_streams("reused"))

    def test_only_one_of_several_concurrent_creations_succeeds(self):
        settings = s3(self.new_bucket("raced"))

        def create(node):
            try:
                client = self.owner.through(node)
                self.create("raced", client, S3DestinationConfiguration=settings)
            except CallError as error:
                return str(error).partition(":")[0]
            return "created"

        with concurrent.futures.ThreadPoolExecutor() as threads:
            outcomes = list(threads.map(create, self.cluster.nodes))
        self.assertCountEqual(outcomes, ["created"] + ["ResourceInUseException"] * 2)
        wait_for("one stream", lambda: len(self.backing_streams("raced")) == 1)
        self.assert_delivered("raced", self.send("raced", numbered(2)))

    @covers("firehose:ListDeliveryStreams")
    def test_defaults_and_lists(self):
        stream = self.new_stream("listed")
        bare = {"RoleARN": ROLE, "BucketARN": "arn:aws:s3:::lake"}
        self.create("zz-1", ExtendedS3DestinationConfiguration=bare, **source(stream))
        self.create(
            "zz-2",
            ExtendedS3DestinationConfiguration=bare,
            DirectPutSourceConfiguration={"ThroughputHintInMBs": 11},
        )
        self.root.api(
            "Channels/CreateChannel",
            channel_name="zz-channel",
            stream_name=stream,
            settings={"bucket": "lake"},
        )
        described = self.describe("zz-1")
        self.assertEqual(
            [described[one] for one in ("DeliveryStreamType", "VersionId")],
            ["KinesisStreamAsSource", "1"],
        )
        origin = described["Source"]["KinesisStreamSourceDescription"]
        self.assertEqual(origin["KinesisStreamARN"], arn(stream))
        defaults = {**bare, **hints(300), "CompressionFormat": "UNCOMPRESSED"}
        settings = self.destination("zz-1")
        self.assertEqual({name: settings[name] for name in defaults}, defaults)
        self.assertEqual(len(self.shards(*self.backing_streams("zz-2"))), 3)

        after = {"ExclusiveStartDeliveryStreamName": "zz"}
        self.assertEqual(self.names(**after), ["zz-1", "zz-2"])
        self.assertEqual(self.names(DeliveryStreamType="DirectPut", **after), ["zz-2"])
        self.assertEqual(
            self.owner.aws("firehose:ListDeliveryStreams", Limit=1, **after),
            {"DeliveryStreamNames": ["zz-1"], "HasMoreDeliveryStreams": True},
        )
        with self.rejects("ResourceNotFound"):
            self.call("DeleteDeliveryStream", "zz-channel")
        with self.rejects("ResourceInUse", "zz-channel"):
            self.create("zz-channel", S3DestinationConfiguration=bare)
        with self.rejects("InvalidArgument", "KinesisStreamAsSource"):
            self.send("zz-1", [b"no"])
        with self.rejects("InvalidArgument"):
            self.call("StartDeliveryStreamEncryption", "zz-1")
        with self.assertRaisesRegex(CallError, "delivery stream"):
            self.root.text("channel update", "zz-1", "--freshness", 5)
        self.remove("zz-1")
        self.assertEqual(self.summary(stream)["stream_status"], "ACTIVE")

    def test_unsupported_requests_are_named_and_leave_nothing_behind(self):
        self.set_program("upper")
        valid = {"ExtendedS3DestinationConfiguration": s3("lake")}
        requests = [
            ({}, "[Dd]estination"),
            ({**valid, "S3DestinationConfiguration": s3("lake")}, "[Dd]estination"),
            *(
                ({**more, f"{one}DestinationConfiguration": {"RoleARN": ROLE}}, one)
                for one in OTHER_DESTINATIONS
                for more in ({}, valid)
            ),
            *(
                ({**valid, **request}, one)
                for one in ("MSK", "Database")
                for request in (
                    {"DeliveryStreamType": f"{one}AsSource"},
                    {f"{one}SourceConfiguration": {"Port": 1}},
                )
            ),
            (
                {**valid, "DeliveryStreamType": "KinesisStreamAsSource"},
                "KinesisStreamSourceConfiguration",
            ),
            (
                {**valid, **source("any"), "DeliveryStreamType": "DirectPut"},
                "KinesisStreamSourceConfiguration",
            ),
            *(
                ({"ExtendedS3DestinationConfiguration": s3("lake", **settings)}, named)
                for settings, named in (
                    *BAD_SETTINGS,
                    (backup_to("lake", CompressionFormat="ZIP"), "ZIP"),
                    (backup_to("lake", Prefix="../"), "Prefix"),
                )
            ),
        ]
        for request, named in requests:
            with self.subTest(request), self.rejects("InvalidArgument", named):
                self.call("CreateDeliveryStream", "rejected", self.root, **request)
        for settings, named in (
            (hints(901), "ntervalInSeconds"),
            (hints(0, megabytes=129), "izeInMBs"),
            ({"FileExtension": "/../x"}, "ileExtension"),
            ({"BucketARN": "arn:aws:s3:::a/../b"}, "ucketARN"),
        ):
            with (
                self.subTest(settings),
                self.rejects("(Validation|InvalidArgument)", named),
            ):
                destination = s3("lake", **settings)
                self.create("rejected", ExtendedS3DestinationConfiguration=destination)
        with self.rejects("(InvalidArgument|ResourceNotFound)", "absent"):
            self.create("rejected", **valid, **source("absent"))
        channels = self.root.api("Channels/ListChannels")["channels"]
        self.assertNotIn("rejected", [one["channel_name"] for one in channels])
        self.assertEqual(self.backing_streams("rejected"), [])

        before = self.describe(self.to_s3("unchanged"))
        for settings, named in BAD_SETTINGS:
            with self.subTest(settings), self.rejects("InvalidArgument", named):
                self.update("unchanged", client=self.root, **settings)
        for kind in OTHER_DESTINATIONS:
            with self.subTest(kind), self.rejects("InvalidArgument", kind):
                self.update("unchanged", kind, RoleARN=ROLE)
        self.assertEqual(self.describe("unchanged"), before)

    @covers("firehose:UpdateDestination")
    def test_an_update_merges_its_settings_and_applies_to_the_backlog(self):
        name = self.to_s3(
            "merged", Prefix="old/", CompressionFormat="GZIP", **hints(900)
        )
        records = self.send(name, numbered(10))
        expected = {**self.destination(name), "Prefix": "new/"}
        self.update(name, Prefix="new/")
        self.assertEqual(self.destination(name), expected)

        def update(node, **changes):
            request = {
                "CurrentDeliveryStreamVersionId": "2",
                "DestinationId": DESTINATION_ID,
                "ExtendedS3DestinationUpdate": hints(0, megabytes=node.number),
                **changes,
            }
            try:
                self.call(
                    "UpdateDestination", name, self.owner.through(node), **request
                )
            except CallError as error:
                return str(error).partition(":")[0]
            return "updated"

        nodes = self.cluster.nodes
        self.assertEqual(
            update(nodes[0], DestinationId="other"), "InvalidArgumentException"
        )
        with concurrent.futures.ThreadPoolExecutor() as threads:
            outcomes = list(threads.map(update, nodes))
        self.assertCountEqual(
            outcomes, ["updated"] + ["ConcurrentModificationException"] * 2
        )
        winner = hints(0, megabytes=outcomes.index("updated") + 1)
        self.assertEqual(self.destination(name), {**expected, **winner})
        self.assertEqual(self.describe(name)["VersionId"], "3")
        self.assert_content(name, b"".join(records), is_gzip=True)
        self.assertRegex(self.keys(name)[0], r"^new/.*/merged-3-")

    @covers("firehose:PutRecordBatch")
    def test_the_limits_of_puts(self):
        name = self.to_s3("limits")
        largest = b"x" * (RECORD_BYTES_MAX - 1) + b"\n"
        filler = b"y" * (4 * 2**20 - 4 * RECORD_BYTES_MAX - 1) + b"\n"
        for records, named in (
            ([], "ecords"),
            (numbered(501), "500"),
            ([b"small\n", largest + b"!"], str(RECORD_BYTES_MAX)),
            ([largest] * 4 + [filler, b"!"], "4 Mi?B|4194304"),
        ):
            with self.rejects("(Validation|InvalidArgument)", named):
                self.send(name, records)
        with self.rejects("Validation", str(RECORD_BYTES_MAX)):
            (entry,) = entries([largest + b"!"])
            self.call("PutRecord", name, self.producer, Record=entry)
        with self.rejects("ResourceNotFound", "absent"):
            self.send("absent", [b"x"])

        records = [*numbered(499), b""]
        put = self.call("PutRecordBatch", name, self.producer, Records=entries(records))
        ids = {one["RecordId"] for one in put["RequestResponses"]}
        self.assertEqual((put["FailedPutCount"], len(ids)), (0, 500))
        large = self.send(name, [largest] * 4 + [filler])
        size = sum(map(len, records + large))
        wait_for("all bytes", lambda: len(self.content(name)) >= size)
        self.assert_delivered_once(name, records[:-1] + large)

    def assert_delivered_once(self, bucket, records):
        found = self.content(bucket).splitlines(keepends=True)
        self.assertTrue(sorted(found) == sorted(records))

    def test_only_a_stream_source_is_deaggregated(self):
        stream = self.new_stream("aggregated")
        records = [KPL_AGGREGATE, ZSTD_FRAME, bytes(range(256))]
        self.new_bucket("direct-backup")
        self.send(self.to_s3("direct", **backup_to("direct-backup")), records)
        self.to_s3("sourced", stream)
        self.send_to_stream(stream, records, key="k")
        for bucket in ("direct", "direct-backup"):
            self.assert_content(bucket, b"".join(records))
        self.assert_content("sourced", b"onetwo" + b"".join(records[1:]))

    @covers(
        *(f"firehose:{one}DeliveryStream" for one in ("Tag", "Untag", "ListTagsFor"))
    )
    def test_tags(self):
        def tags(**pairs):
            return [{"Key": key, "Value": value} for key, value in pairs.items()]

        def listed(**request):
            found = self.call("ListTagsForDeliveryStream", "tagged", **request)
            return found["Tags"], found["HasMoreTags"]

        self.create(
            "tagged", S3DestinationConfiguration=s3("lake"), Tags=tags(a="1", b="2")
        )
        self.call("TagDeliveryStream", "tagged", Tags=tags(b="3", c="", d="4"))
        self.call("UntagDeliveryStream", "tagged", TagKeys=["d", "absent"])
        many = tags(**{f"key-{number}": "" for number in range(48)})
        with self.rejects("(LimitExceeded|InvalidArgument)", "50"):
            self.call("TagDeliveryStream", "tagged", Tags=many)
        self.assertEqual(listed(), (tags(a="1", b="3", c=""), False))
        self.assertEqual(listed(ExclusiveStartTagKey="a", Limit=1), (tags(b="3"), True))
        self.assertEqual(self.describe("tagged")["VersionId"], "1")

    @covers(*(f"firehose:{one}DeliveryStreamEncryption" for one in ("Start", "Stop")))
    def test_encryption_keeps_records_off_the_disks(self):
        name = "encrypted"
        owned = {
            "DeliveryStreamEncryptionConfigurationInput": {"KeyType": "AWS_OWNED_CMK"}
        }
        self.create(name, S3DestinationConfiguration=s3(self.new_bucket(name)), **owned)

        def put(text, status):
            def state():
                return self.describe(name)["DeliveryStreamEncryptionConfiguration"]

            wait_for(status, lambda: state()["Status"] == status)
            (entry,) = entries([text.encode() + b"\n"])
            response = self.call("PutRecord", name, self.producer, Record=entry)
            self.assertEqual(response["Encrypted"], status == "ENABLED")
            return text

        texts = [put("secret from the start", "ENABLED")]
        self.call("StopDeliveryStreamEncryption", name)
        texts.append(put("in the clear", "DISABLED"))
        self.call("StartDeliveryStreamEncryption", name, **owned)
        texts.append(put("secret once more", "ENABLED"))
        self.assertCountEqual(self.delivered(name, 3), texts)
        self.assertEqual(self.on_disk(texts), {"in the clear"})

    def test_a_lagging_node_puts_into_the_delivery_stream_that_has_the_name_now(self):
        self.to_s3("renewed")
        lagging = self.cluster.nodes[2]
        self.owner = self.owner.through(self.cluster.nodes[0])
        self.producer = self.producer.through(lagging)
        self.send("renewed", [b"old"])
        records = numbered(5)

        def is_sent():
            """An SDK would not retry ResourceNotFoundException."""
            try:
                put = self.call(
                    "PutRecordBatch", "renewed", self.producer, Records=entries(records)
                )
            except CallError as error:
                self.assertRegex(str(error), "^ServiceUnavailable")
                return False
            return put["FailedPutCount"] == 0

        with concurrent.futures.ThreadPoolExecutor() as threads:
            # It keeps serving, but receives nothing from its peers.
            lagging.proxy.send_signal(signal.SIGSTOP)
            try:
                wait_for("a new leader", self.has_meta_leader)
                self.remove("renewed")
                settings = s3(self.new_bucket("renewed-2"))
                self.create("renewed", S3DestinationConfiguration=settings)
                put = threads.submit(wait_for, "the put", is_sent)
                self.describe("renewed")
            finally:
                lagging.proxy.send_signal(signal.SIGCONT)
            put.result()
        self.assertEqual(set(self.lines_in("renewed-2", 5)), set(records))
        self.cluster.wait_until_healthy()

    def has_meta_leader(self):
        with contextlib.suppress(CallError):
            return self.names()
        return False


class ThrottledPutsTest(FirehoseTestCase):
    @classmethod
    def new_cluster(cls):
        cluster = super().new_cluster()
        cluster.settings["limits"] = "kinesis"
        return cluster

    def test_exactly_the_records_with_an_id_are_delivered(self):
        name = self.to_s3("throttled")
        (stream,) = self.backing_streams(name)
        self.assertEqual(len(self.shards(stream)), 5)
        # Even a slow machine exceeds the 1,000 records a second of one shard.
        for count in (3, 2, 1):
            self.root.api(
                "Streams/UpdateShardCount",
                stream_name=stream,
                target_shard_count=count,
                scaling_type="UNIFORM_SCALING",
            )
            self.settled(stream)
        accepted, codes = [], set()

        def is_throttled():
            records = numbered(500, len(accepted))
            put = self.call(
                "PutRecordBatch", name, self.producer, Records=entries(records)
            )
            responses = put["RequestResponses"]
            for record, response in zip(records, responses, strict=True):
                if "RecordId" in response:
                    accepted.append(record)
                else:
                    codes.add(response["ErrorCode"])
            failed = sum("ErrorCode" in one for one in responses)
            self.assertEqual(put["FailedPutCount"], failed)
            return failed

        # The pauses between polls refill the limit, so each poll sends a burst.
        wait_for("a throttled record", lambda: any(is_throttled() for _ in range(8)))
        self.assertEqual(codes, {"ServiceUnavailableException"})
        self.assert_delivered(name, accepted)


if __name__ == "__main__":
    unittest.main()
