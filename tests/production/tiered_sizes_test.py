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
        cluster = cls.cluster = cls.new_cluster()
        cls.tier = cluster.directory / "tier"
        cls.tier.mkdir()
        # A quiet stream's object then has the records of three seconds.
        cluster.settings = {"tier": str(cls.tier), "local_retention": "6s"}
        cluster.start()

    def size_of(self, stream, node):
        def size():
            described = self.root.through(node).cli(
                "stream describe-stream-summary", stream
            )
            return described["StreamDescriptionSummary"].get("SizeBytes")

        return wait_for(f"the size of {stream}", size)

    def fill_and_trim(self, stream):
        """Leaves one line, which shares its object with most of a MiB."""
        earlier = set(self.tier.glob("*/group-*/stream-*"))
        self.put_to(stream, LAST_HASH_KEY, *noise(80))
        cut = datetime.datetime.now(datetime.UTC).isoformat()
        kept = noise(1, 80)
        self.put_to(stream, LAST_HASH_KEY, *kept)

        def is_registered():
            places = set(self.tier.glob("*/group-*/stream-*")) - earlier
            count = len(list(self.tier.glob("*/group-*/stream-*/[0-9]*")))
            nodes = self.root.cli("cluster status")["Nodes"]
            return any(list(place.glob("[0-9]*")) for place in places) and all(
                node["Tier"]["ObjectCount"] == count for node in nodes
            )

        wait_for("the stream's object", is_registered)
        self.root.text("stream trim", stream, "--before", cut)
        return kept

    def test_a_trim_inside_an_object_frees_its_part_of_the_limit(self):
        stream = self.new_stream("rejecting")
        limit = "--max-size", "1MiB", "--when-full", "reject"
        self.root.text("stream update-retention", stream, *limit)
        kept = self.fill_and_trim(stream)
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

    def test_trimmed_records_in_an_object_do_not_push_out_newer_ones(self):
        stream = self.new_stream("dropping")
        self.root.text("stream update-retention", stream, "--max-size", "1MiB")
        lines = self.fill_and_trim(stream)
        for first in range(100, 210, 2):
            lines += noise(2, first)
            self.put_to(stream, "0", *lines[-2:])
        node = self.cluster.nodes[0]
        wait_for("a trim", lambda: self.size_of(stream, node) <= MIB)
        stored = self.stored(stream)
        self.assertGreaterEqual(len(stored), 92)
        self.assertCountEqual(stored, lines[-len(stored) :])


if __name__ == "__main__":
    unittest.main()
