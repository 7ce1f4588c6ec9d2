"""Sizes and size limits of streams whose records are in the tier."""

import datetime
import json
import os
import re
import unittest

from clients import CallError
from processes import wait_for
from production import LAST_HASH_KEY, ProductionTest

MIB = 2**20
# What a line of `noise` adds to the size of an encrypted stream, at least.
LINE_BYTES = 10_000


def noise(count, first=0):
    return [
        json.dumps({"order": number, "noise": os.urandom(LINE_BYTES // 2).hex()})
        for number in range(first, first + count)
    ]


class TieredSizesTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        """Each test has a cluster of its own, whose objects are all its own."""

    def setUp(self):
        cluster = self.cluster = self.new_cluster()
        self.tier = cluster.directory / "tier"
        self.tier.mkdir()
        # A quiet stream's object then has the records of three seconds.
        cluster.settings = {"tier": str(self.tier), "local_retention": "6s"}
        cluster.start()
        super().setUp()

    def size_of(self, stream, node):
        def size():
            described = self.root.through(node).cli(
                "stream describe-stream-summary", stream
            )
            return described["StreamDescriptionSummary"].get("SizeBytes")

        return wait_for(f"the size of {stream}", size)

    def wait_until_tiered(self):
        def is_registered():
            count = len(list(self.tier.glob("*/group-*/stream-*/[0-9]*")))
            nodes = self.root.cli("cluster status")["Nodes"]
            return count and all(one["Tier"]["ObjectCount"] == count for one in nodes)

        wait_for("the stream's object", is_registered)

    def test_a_trim_inside_an_object_frees_its_part_of_the_limit(self):
        stream = self.new_stream("rejecting")
        limit = "--max-size", "1MiB", "--when-full", "reject"
        self.root.text("stream update-retention", stream, *limit)
        self.put_to(stream, LAST_HASH_KEY, *noise(80))
        cut = datetime.datetime.now(datetime.UTC).isoformat()
        kept = noise(1, 80)
        self.put_to(stream, LAST_HASH_KEY, *kept)
        self.wait_until_tiered()
        self.root.text("stream trim", stream, "--before", cut)
        for node in self.cluster.nodes:
            self.assertAlmostEqual(self.size_of(stream, node), LINE_BYTES, delta=500)
        for first in range(100, 200, 10):
            lines = noise(10, first)
            self.put_to(stream, "0", *lines)
            kept += lines
        self.assertCountEqual(self.stored(stream), kept)

        def is_rejected():
            try:
                self.root.aws(
                    "kinesis:PutRecord",
                    StreamName=stream,
                    PartitionKey="k",
                    Data="eHh4" * 4_000,
                )
            except CallError as error:
                return re.search("is full", str(error))
            return None

        wait_for("a rejected put", is_rejected)
        self.assertLess(self.size_of(stream, self.cluster.nodes[0]), 1.1 * MIB)

    def test_a_burst_in_an_object_is_dropped_only_down_to_nine_tenths(self):
        stream = self.new_stream("dropping")
        burst = [noise(10, first) for first in range(0, 80, 10)]
        trickle = [[str(number)] for number in range(30)]
        lines = []
        for batch in [*burst, *trickle, noise(30, 80)]:
            self.put_to(stream, LAST_HASH_KEY, *batch)
            lines += batch
        self.wait_until_tiered()
        self.root.text("stream update-retention", stream, "--max-size", "1MiB")
        node = self.cluster.nodes[0]
        wait_for("a trim", lambda: self.size_of(stream, node) <= MIB)
        self.assertEqual(self.stored(stream), lines[10:])


if __name__ == "__main__":
    unittest.main()
