"""Queues, channels and schemas."""

import json
import unittest

from clients import CallError
from deployment import DESTINATIONS, allow
from processes import wait_for
from production import (
    ProductionTest,
    arn,
    covers,
    decoded,
    events,
)

QUEUES = "arn:aws:kinesis:*:*:queue/*"
CHANNELS = "arn:aws:kinesis:*:*:channel/*"


def avro(*fields):
    typed = [{"name": name, "type": "long", "default": 0} for name in fields]
    return json.dumps({"type": "record", "name": "Order", "fields": typed})


class QueuesTest(ProductionTest):
    def owner(self, stream):
        return self.user(
            allow(
                "CreateQueue", "UpdateQueue", "DeleteQueue", "DescribeQueue", on=QUEUES
            ),
            allow("AssociateStreamsWithQueue", on=arn(stream)),
            allow("ListQueues"),
        )

    def receiver(self, queue_arn):
        return self.user(roles=["receive:" + queue_arn.split("/")[-1]])

    def assert_is_settled(self, queue, handle, kind=""):
        """A record that is still in flight would come again after this."""
        self.root.rpc(
            f"Queues/Update{kind}QueueRecordsVisibility",
            queue=queue,
            receipt_handles=[handle],
        )
        for each in ("", "DeadLetter"):
            response = self.root.rpc(f"Queues/Receive{each}QueueRecords", queue=queue)
            self.assertEqual(response["records"], [])

    @covers(
        *(f"queue {one}" for one in ("create", "list", "describe", "update", "delete"))
    )
    @covers("queue receive", "queue acknowledge", "queue restore")
    def test_commands(self):
        stream = self.new_stream("tasks")
        owner = self.owner(stream)
        made = owner.cli("queue create", "work", "--stream", stream)
        receiver = self.receiver(made["QueueARN"])
        lines = self.put(stream, events(100))
        self.assertCountEqual(self.drain_queue(receiver, "work", lines), lines)

        def listed(*options):
            return [
                one["QueueARN"] for one in owner.cli("queue list", *options)["Queues"]
            ]

        self.assertIn(made["QueueARN"], listed())
        self.assertEqual(listed("--stream", stream), [made["QueueARN"]])
        owner.text("queue update", "work", "--max-receives", 1)

        def is_updated():
            (queue,) = owner.cli("queue describe", "work")["Queues"]
            return (queue["QueueStatus"], queue["MaxReceiveCount"]) == ("ACTIVE", 1)

        wait_for("the update", is_updated)
        self.put(stream, ["poison"])
        receiver.lines("queue receive", "work", "--visibility-timeout", 0)
        (dead,) = receiver.lines("queue receive", "work", "--dead-letters")
        receiver.text("queue restore", "work", dead["ReceiptHandle"])
        (again,) = receiver.lines("queue receive", "work")
        self.assertEqual(decoded(again["Data"]), "poison")
        receiver.text("queue acknowledge", "work", again["ReceiptHandle"])
        self.assert_is_settled("work", again["ReceiptHandle"])
        owner.text("queue delete", "work")
        wait_for("the queue's removal", lambda: made["QueueARN"] not in listed())

    @covers(
        *(f"Queues/{one}Queue" for one in ("Create", "Update", "Delete", "Describe"))
    )
    @covers("Queues/ListQueues", "Queues/RestoreDeadLetterQueueRecords")
    @covers(
        *(
            f"Queues/{verb}{kind}QueueRecords{suffix}"
            for kind in ("", "DeadLetter")
            for verb, suffix in (
                ("Receive", ""),
                ("Acknowledge", ""),
                ("Update", "Visibility"),
            )
        )
    )
    def test_rpcs(self):
        stream = self.new_stream("jobs")
        owner = self.owner(stream)
        made = owner.rpc("Queues/CreateQueue", queue_name="jobs", stream_name=stream)[
            "queue"
        ]
        queue = {"queue": made["queue_arn"]}
        receiver = self.receiver(made["queue_arn"])

        def describe():
            return owner.rpc("Queues/DescribeQueue", **queue)["queue"]

        def receive(kind="", **options):
            request = {"wait_time_seconds": 20, "limit": 1, **queue, **options}
            return receiver.rpc(f"Queues/Receive{kind}QueueRecords", **request)[
                "records"
            ]

        def settle(method, record):
            handles = [record["receipt_handle"]]
            response = receiver.rpc(
                f"Queues/{method}", receipt_handles=handles, **queue
            )
            self.assertEqual(response["failed"], [])

        owner.rpc("Queues/UpdateQueue", max_receive_count=1, **queue)
        wait_for("the update", lambda: describe()["queue_status"] == "ACTIVE")
        self.assertEqual(describe()["max_receive_count"], 1)
        self.assertIn(describe(), owner.rpc("Queues/ListQueues")["queues"])
        self.put(stream, ["good"])
        (good,) = receive()
        settle("AcknowledgeQueueRecords", good)
        self.assert_is_settled("jobs", good["receipt_handle"])
        self.put(stream, ["bad"])
        settle("UpdateQueueRecordsVisibility", *receive())
        settle("UpdateDeadLetterQueueRecordsVisibility", *receive("DeadLetter"))
        settle("RestoreDeadLetterQueueRecords", *receive("DeadLetter"))
        settle("UpdateQueueRecordsVisibility", *receive())
        (bad,) = receive("DeadLetter")
        settle("AcknowledgeDeadLetterQueueRecords", bad)
        self.assertEqual([decoded(one["data"]) for one in (good, bad)], ["good", "bad"])
        self.assert_is_settled("jobs", bad["receipt_handle"], "DeadLetter")
        owner.rpc("Queues/DeleteQueue", **queue)
        with self.assertRaisesRegex(CallError, "^NOT_FOUND"):
            receive()


class ChannelsTest(ProductionTest):
    def owner(self, stream):
        return self.user(
            allow("CreateChannel", "GetRecords", on=arn(stream)),
            allow("UpdateChannel", "DeleteChannel", "DescribeChannel", on=CHANNELS),
            allow("ListChannels"),
            DESTINATIONS,
        )

    def put_to_one_shard(self, stream):
        lines = events(200)
        self.root.text(
            "put", stream, "--lines", "-", "--key", "k", stdin="\n".join(lines)
        )
        return lines

    @covers(
        *(
            f"channel {one}"
            for one in ("create", "list", "describe", "update", "delete")
        )
    )
    def test_commands(self):
        stream = self.new_stream("clicks")
        owner = self.owner(stream)
        bucket = self.new_bucket("clicks")
        made = owner.cli(
            "channel create", "lake", "--stream", stream, "--bucket", bucket
        )
        lines = self.put_to_one_shard(stream)
        owner.text("channel update", "lake", "--freshness", 1)
        self.assertEqual(self.delivered(bucket, len(lines)), lines)

        def listed(*options):
            return [
                one["ChannelARN"]
                for one in owner.cli("channel list", *options)["Channels"]
            ]

        self.assertIn(made["ChannelARN"], listed())
        self.assertEqual(listed("--stream", stream), [made["ChannelARN"]])
        (described,) = owner.cli("channel describe", "lake")["Channels"]
        self.assertEqual(described["StreamName"], stream)
        owner.text("channel delete", "lake")
        wait_for("the channel's removal", lambda: made["ChannelARN"] not in listed())

    @covers(
        *(
            f"Channels/{one}Channel"
            for one in ("Create", "Update", "Delete", "Describe")
        )
    )
    @covers("Channels/ListChannels")
    def test_rpcs(self):
        stream = self.new_stream("views")
        owner = self.owner(stream)
        bucket = self.new_bucket("views")
        made = owner.rpc(
            "Channels/CreateChannel",
            channel_name="archive",
            stream_name=stream,
            settings={"bucket": bucket},
        )["channel"]
        channel = {"channel": made["channel_arn"]}
        lines = self.put_to_one_shard(stream)
        owner.rpc("Channels/UpdateChannel", freshness_seconds=1, **channel)
        self.assertEqual(self.delivered(bucket, len(lines)), lines)
        described = owner.rpc("Channels/DescribeChannel", **channel)["channel"]
        self.assertEqual(described["settings"]["freshness_seconds"], 1)

        def names():
            return [
                one["channel_name"]
                for one in owner.rpc("Channels/ListChannels")["channels"]
            ]

        self.assertIn("archive", names())
        owner.rpc("Channels/DeleteChannel", **channel)
        wait_for("the channel's removal", lambda: "archive" not in names())


class SchemasTest(ProductionTest):
    def owner(self):
        return self.user(allow("trireme:*Schema*"))

    @covers(*(f"schema {one}" for one in ("create", "register", "show", "list")))
    @covers("schema update", "schema delete")
    def test_commands(self):
        owner = self.owner()
        schema = ("orders", "--registry", "commands")
        owner.text("schema create", *schema, "--definition", avro("id"))
        added = owner.cli(
            "schema register", *schema, "--definition", avro("id", "total")
        )
        self.assertEqual(added["VersionNumber"], 2)
        shown = owner.cli("schema show", *schema, "--version", 1)
        self.assertEqual(shown["SchemaDefinition"], avro("id"))
        incompatible = ("--definition", '"string"')
        with self.assertRaisesRegex(CallError, "InvalidArgument"):
            owner.text("schema register", *schema, *incompatible)
        owner.text("schema update", *schema, "--compatibility", "NONE")
        owner.text("schema register", *schema, *incompatible)
        (listed,) = owner.cli("schema list", *schema[1:])["Schemas"]
        self.assertEqual(listed["LatestSchemaVersion"], 3)
        owner.text("schema delete", *schema)
        self.assertEqual(owner.cli("schema list", *schema[1:])["Schemas"], [])

    @covers(*(f"Schemas/{one}Schema" for one in ("Create", "Update", "Delete")))
    @covers(
        "Schemas/RegisterSchemaVersion",
        "Schemas/GetSchemaVersion",
        "Schemas/ListSchemas",
    )
    def test_rpcs(self):
        owner = self.owner()
        schema = {"registry_name": "rpcs", "schema_name": "orders"}
        first = owner.rpc(
            "Schemas/CreateSchema",
            data_format="AVRO",
            schema_definition=avro("id"),
            **schema,
        )["version"]
        by_id = {"schema_version_id": first["schema_version_id"]}
        owner.rpc(
            "Schemas/RegisterSchemaVersion",
            schema_definition=avro("id", "total"),
            **schema,
        )
        found = owner.rpc("Schemas/GetSchemaVersion", **by_id)["version"]
        self.assertEqual(found["schema_definition"], avro("id"))
        owner.rpc("Schemas/UpdateSchema", description="An order.", **schema)
        (listed,) = owner.rpc("Schemas/ListSchemas", registry_name="rpcs")["schemas"]
        self.assertEqual(
            (listed["latest_version"], listed["description"]), (2, "An order.")
        )
        owner.rpc("Schemas/DeleteSchema", **schema)
        with self.assertRaisesRegex(CallError, "^NOT_FOUND"):
            owner.rpc("Schemas/GetSchemaVersion", **by_id)

    def test_a_deny_of_glue_holds_for_the_command(self):
        self.root.text("schema create", "kept", "--definition", avro("id"))
        user = self.user(allow("*:*"), {**allow("glue:DeleteSchema"), "Effect": "Deny"})
        with self.assertRaises(CallError):
            user.text("schema delete", "kept")


if __name__ == "__main__":
    unittest.main()
