"""Searches, metrics and lag, with reshards, moves, other cells and restarts."""

import json
import signal
import unittest

from clients import CallError
from deployment import allow, deny
from processes import wait_for
from production import ProductionTest, arn, covers, decoded, events, shard_id
from sample_readers import (
    AVRO_ORDER,
    ORDER_AVRO,
    glue_header,
    kcl_application,
    put_bytes,
    stopped_group,
)


def search(client, stream, **request):
    """All matching records and the last cursor. Each page is from another node."""
    records = []
    request = {"stream_name": stream, "limit": 170, **request}
    while True:
        page = client.api("Inspection/SearchRecords", **request)
        records += page["records"]
        request["cursor"] = page["cursor"]
        if page["complete"]:
            return records, page["cursor"]


def data_of(records):
    return [decoded(one["data"]) for one in records]


class InspectionTest(ProductionTest):
    @covers("Inspection/SearchRecords")
    def test_a_search_and_a_tail_miss_nothing_while_shards_change(self):
        stream = self.new_stream("orders")
        reader = self.user(allow("GetRecords", on=arn(stream)))
        old = self.put(stream, events(400))
        tail = reader.rpc("Inspection/SearchRecords", stream_name=stream, now=True)
        self.add_cell()
        new = events(400, 400)
        self.root.text("put", stream, "--aggregate", stdin="\n".join(new))
        self.move_shard(stream, 0, 9)
        self.root.rpc(
            "Streams/UpdateShardCount", stream_name=stream, target_shard_count=80
        )
        self.settled(stream)
        new += self.put(stream, events(400, 800))
        self.cluster.nodes[1].kill()
        new += self.put(stream, events(400, 1200))
        self.cluster.nodes[1].start()
        self.cluster.wait_until_healthy()

        forward, _ = search(reader, stream)
        self.assertCountEqual(data_of(forward), old + new)
        self.assertEqual(search(reader, stream, newest_first=True)[0], forward[::-1])
        tailed, cursor = search(reader, stream, now=True, cursor=tail["cursor"])
        self.assertCountEqual(data_of(tailed), new)
        self.assertEqual(search(reader, stream, now=True, cursor=cursor)[0], [])
        found, _ = search(reader, stream, json_field="order", json_value="555")
        self.assertEqual(data_of(found), events(1, 555))

    def test_records_and_schemas_need_their_own_permissions(self):
        stream = self.new_stream("payments")
        header = glue_header(self.root, "payment", "AVRO", ORDER_AVRO)
        put_bytes(self.root, stream, "k", header + AVRO_ORDER)
        for user in (self.user(roles=["view"]), self.user(allow("trireme:*"))):
            for method in ("SearchRecords", "SampleHotKeys"):
                with self.assertRaisesRegex(CallError, "AccessDenied"):
                    user.api(f"Inspection/{method}", stream_name=stream)
        (record,), _ = search(self.user(roles=[f"consume:{stream}"]), stream)
        self.assertEqual(
            json.loads(decoded(record["decoded"])), {"id": 2**53 + 1, "sku": "oar"}
        )
        blind = self.user(allow("GetRecords"), deny("glue:GetSchemaVersion"))
        (record,), _ = search(blind, stream)
        self.assertNotIn("decoded", record)
        self.assertIn("glue:GetSchemaVersion", record["decode_error"])

    @covers(
        "Inspection/ListAccessibleResources",
        "Inspection/GetStreamMetrics",
        "Inspection/GetReaderLag",
        "Inspection/SampleHotKeys",
    )
    def test_a_team_sees_its_own_stream_with_its_lag_and_hot_keys(self):
        stream = self.new_stream("clicks")
        self.root.text("stream create", "other", "--shards", 1, "--wait")
        stopped_group(self.root, "other", "theirs")
        team = self.user(roles=[f"consume:{stream}"]).through(self.cluster.nodes[0])
        first = put_bytes(self.root, stream, "hot", b"first")
        for _ in range(5):
            put_bytes(self.root, stream, "hot", b"x" * 100)
        put_bytes(self.root, stream, "cold", b"x")
        kcl_application(self.root, "app", {first["shard_id"]: first["sequence_number"]})

        def lag():
            return team.rpc(
                "Inspection/GetReaderLag",
                stream_name=stream,
                name="app",
                kind="KCL_APPLICATION",
                include_leases=True,
                shard_ids=[first["shard_id"]],
            )

        (lease,) = wait_for("the application's lag", lambda: lag().get("leases"))
        self.assertGreater(int(lease["millis_behind"]), 0)
        self.assertGreater(lag()["shards"][first["shard_id"]]["values"][-1], 0)
        metrics = team.rpc(
            "Inspection/GetStreamMetrics",
            stream_name=stream,
            include_history=True,
            include_load=True,
            shard_ids=[shard_id(3)],
        )
        self.assertGreater(metrics["millis_behind"]["values"][-1], 0)
        self.assertEqual(len(metrics["ranges"]), 64)
        listed = team.rpc(
            "Inspection/ListAccessibleResources",
            include_streams=True,
            include_readers=True,
        )
        self.assertEqual([one["stream_name"] for one in listed["streams"]], [stream])
        self.assertEqual([one["name"] for one in listed["readers"]], ["app"])
        hot = team.rpc("Inspection/SampleHotKeys", stream_name=stream)["keys"]
        self.assertEqual(
            [(one["partition_key"], one["records"]) for one in hot],
            [("hot", "6"), ("cold", "1")],
        )

    @covers("Inspection/GetChannelLag", "Inspection/ReadRejectedRecords")
    def test_a_channel_reports_its_lag_and_pages_its_rejected_records(self):
        stream = self.new_stream("logs")
        lines = self.put(stream, [f"line {number}" for number in range(130)])
        for name, freshness in (("prompt", 1), ("patient", 900)):
            self.root.text(
                "channel create",
                *(name, "--stream", stream, "--bucket", self.new_bucket(name)),
                *("--from", "trim-horizon", "--freshness", freshness),
            )
        viewer = self.user(allow("DescribeChannel"))
        owner = self.user(allow("DescribeChannel", "GetRecords"))

        def lag(channel):
            found = owner.rpc("Inspection/GetChannelLag", channel=channel)
            return int(found.get("millis_behind", -1))

        wait_for("the records to be rejected", lambda: lag("prompt") == 0)
        wait_for("the other channel to lag", lambda: lag("patient") > 0)
        rejected, cursor = [], ""
        while not rejected or cursor:
            page = owner.rpc(
                "Inspection/ReadRejectedRecords", channel="prompt", cursor=cursor
            )
            rejected += page["records"]
            cursor = page.get("cursor", "")
        self.assertCountEqual(data_of(rejected), lines)
        self.assertIn("not JSON", rejected[0]["reason"])
        with self.assertRaisesRegex(CallError, "kinesis:GetRecords"):
            viewer.api("Inspection/ReadRejectedRecords", channel="prompt")


class LostCellTest(ProductionTest):
    def test_a_lag_that_leaves_out_shards_says_so(self):
        stream = self.new_stream("orders")
        cell = self.add_cell()
        moves = [f"--move={stream}:{shard}:{9 + shard % 2}" for shard in range(16)]
        self.root.text("cluster balance", *moves)
        self.settled(stream)
        self.put(stream, events(1000))
        stopped_group(self.root, stream, "billing")
        client = self.root.through(self.cluster.nodes[0])

        def unmeasured():
            (reader,) = client.rpc(
                "Inspection/ListAccessibleResources", include_readers=True
            )["readers"]
            if int(reader.get("millis_behind", 0)) == 0:
                return None
            return reader.get("unmeasured_shard_count", 0)

        wait_for("the lag of all shards", lambda: unmeasured() == 0)
        # Calls to frozen nodes time out, which must not stall the measurement.
        for node in cell:
            node.signal(signal.SIGSTOP)
            self.addCleanup(node.kill)
        wait_for("the lag of the other shards", lambda: unmeasured() == 16)
        lag = client.rpc(
            "Inspection/GetReaderLag",
            stream_name=stream,
            name="billing",
            kind="CONSUMER_GROUP",
        )
        self.assertEqual(lag["unmeasured_shard_count"], 16)
        self.assertTrue(lag["lag"]["is_lower_bound"])
        for node in self.cluster.nodes[:3]:
            self.assertEqual(self.probes(node), [200, 200])


if __name__ == "__main__":
    unittest.main()
