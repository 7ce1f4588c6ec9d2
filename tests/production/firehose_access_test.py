"""The permissions that delivery streams need."""

import unittest

from deployment import DESTINATIONS, allow, deny
from firehose_case import (
    PUTS,
    FirehoseTestCase,
    conversion,
    delivery_arn,
    entries,
    numbered,
    s3,
    source,
)
from production import arn

CHANGING = allow(
    "firehose:CreateDeliveryStream", "firehose:UpdateDestination", on=delivery_arn("*")
)
EVERYTHING = allow("*:*")


class FirehoseAccessTest(FirehoseTestCase):
    def denied(self, action):
        return self.rejects("AccessDenied", action)

    def test_a_producer_can_only_put_into_its_delivery_stream(self):
        for name in ("mine", "theirs"):
            self.to_s3(name)
        self.producer = self.user(allow(*PUTS, on=delivery_arn("mine")))
        first, second = numbered(2)
        self.send("mine", [first])
        self.call("PutRecord", "mine", self.producer, Record=entries([second])[0])
        for name in ("theirs", "absent"):
            with self.denied("firehose:PutRecordBatch"):
                self.send(name, [b"intruder"])
        with self.denied("firehose:DescribeDeliveryStream"):
            self.call("DescribeDeliveryStream", "mine", self.producer)
        (stream,) = self.backing_streams("mine")
        with self.denied("kinesis:ListShards"):
            self.producer.aws("kinesis:ListShards", StreamName=stream)
        self.assert_delivered("mine", [first, second])
        self.assert_delivered(
            "theirs", self.send_to_stream(*self.backing_streams("theirs"), [first])
        )

    def test_reading_a_stream_needs_get_records(self):
        stream = self.new_stream("private")
        for bucket in ("private", "stolen"):
            self.new_bucket(bucket)
        reader = self.user(CHANGING, DESTINATIONS, allow("GetRecords", on=arn(stream)))
        others = [
            self.user(CHANGING, DESTINATIONS, allow("GetRecords", on=arn("other"))),
            self.user(EVERYTHING, deny("GetRecords", on=arn(stream))),
            self.user(EVERYTHING, deny("*:*", on=arn(stream))),
        ]
        request = {
            "ExtendedS3DestinationConfiguration": s3("private"),
            **source(stream),
        }
        for user in others:
            with self.denied("stream/private"):
                self.create("private", user, **request)
        self.assertNotIn("private", self.names())
        self.create("private", reader, **request)
        for user in others:
            with self.denied("stream/private"):
                self.update("private", client=user, BucketARN="arn:aws:s3:::stolen")
        self.update("private", client=reader, Prefix="new/")
        records = self.send_to_stream(stream, numbered(100))
        self.assert_delivered("private", records, "new/")
        self.assertEqual(self.keys("stolen"), [])
        with self.denied("stream/private"):
            self.call("DeleteDeliveryStream", "private", others[2])

    def test_a_condition_sees_the_tags_of_the_source(self):
        stream = self.new_stream("labeled")
        self.root.api(
            "Streams/AddTagsToStream", stream_name=stream, tags={"pii": "yes"}
        )
        personal = {"StringEquals": {"aws:ResourceTag/pii": "yes"}}
        user = self.user(EVERYTHING, deny("GetRecords", Condition=personal))
        with self.denied("stream/labeled"):
            self.create(
                "labeled", user, S3DestinationConfiguration=s3("lake"), **source(stream)
            )

    def test_a_conversion_needs_get_table(self):
        glue = "arn:aws:glue:us-east-1:000000000000"
        parts = ("catalog", "database/shop", "table/shop/orders")
        user = self.user(
            CHANGING,
            DESTINATIONS,
            allow("glue:GetTable", on=[f"{glue}:{one}" for one in parts]),
        )
        cautious = self.user(
            EVERYTHING, deny("glue:GetTable", on=f"{glue}:table/shop/salaries")
        )
        # Glue's names are case-insensitive.
        for client, table in ((user, "salaries"), (cautious, "SALARIES")):
            settings = s3("lake", **conversion("shop", table))
            with self.denied("glue:GetTable"):
                self.create(
                    "converted", client, ExtendedS3DestinationConfiguration=settings
                )

        # The stored settings name the table, and the update does not.
        name = self.to_s3("converted", **conversion("shop", "orders", Enabled=False))
        enabling = {"DataFormatConversionConfiguration": {"Enabled": True}}
        with self.denied("glue:GetTable"):
            self.update(name, **enabling)
        # Only an authorized user learns that the table is missing.
        with self.rejects("InvalidArgument", "SchemaConfiguration.*shop"):
            self.update(name, client=user, **enabling)

    def test_conditions_on_tags(self):
        def if_team(key):
            return {"Condition": {"StringEquals": {f"aws:{key}/team": "red"}}}

        user = self.user(
            {
                **allow("firehose:CreateDeliveryStream", "firehose:TagDeliveryStream"),
                **if_team("RequestTag"),
            },
            {**allow(*PUTS), **if_team("ResourceTag")},
            DESTINATIONS,
        )
        untagging = self.user(EVERYTHING, deny("firehose:TagDeliveryStream"))

        def create(client, team):
            tags = [{"Key": "team", "Value": team}]
            self.create(
                "teams", client, S3DestinationConfiguration=s3("teams"), Tags=tags
            )

        self.new_bucket("teams")
        with self.denied("firehose:CreateDeliveryStream"):
            create(user, "blue")
        with self.denied("firehose:TagDeliveryStream"):
            create(untagging, "red")
        create(user, "red")
        self.producer = user.through(self.cluster.nodes[0])
        records = self.send("teams", numbered(3))
        owner = self.owner.through(self.cluster.nodes[0])
        self.call("UntagDeliveryStream", "teams", owner, TagKeys=["team"])
        with self.denied("firehose:PutRecordBatch"):
            self.send("teams", [b"too late\n"])
        self.assert_delivered("teams", records)

    def test_a_simulation_agrees_with_the_request(self):
        self.create(
            "simulated",
            S3DestinationConfiguration=s3("lake"),
            Tags=[{"Key": "frozen", "Value": "yes"}],
        )
        frozen = {"StringEquals": {"aws:ResourceTag/frozen": "yes"}}
        user = self.user(
            allow(*PUTS, on=delivery_arn("simulated")),
            deny("firehose:PutRecordBatch", Condition=frozen),
        )
        admin = self.user(allow("trireme:SimulateAccess"))
        for operation, expected in (
            ("PutRecord", "ALLOW"),
            ("PutRecordBatch", "EXPLICIT_DENY"),
            ("DeleteDeliveryStream", "IMPLICIT_DENY"),
        ):
            for resource in ("simulated", delivery_arn("simulated")):
                decided = admin.cli(
                    "auth simulate", user.name, f"firehose:{operation}", resource
                )
                self.assertEqual(decided["Decision"], expected, (operation, resource))
        (entry,) = entries([b"x"])
        self.call("PutRecord", "simulated", user, Record=entry)
        with self.denied("firehose:PutRecordBatch"):
            self.call("PutRecordBatch", "simulated", user, Records=[entry])


if __name__ == "__main__":
    unittest.main()
