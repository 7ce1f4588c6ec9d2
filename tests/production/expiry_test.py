"""A cluster that nobody writes to, while its clocks move past the retention."""

import os
import time
import unittest

import stored_release
from clients import CallError
from processes import wait_for
from production import ProductionTest, events

MIB = 2**20


class ExpiryTest(ProductionTest):
    def pass_hours(self, hours):
        stored_release.advance_clock(hours * 3_600)
        self.cluster.wait_until_healthy()

    def listed(self, stream, node):
        try:
            streams = self.root.through(node).cli("stream list")["StreamSummaries"]
        except CallError:  # The node has not heard of the new time yet.
            return {}
        return next(one for one in streams if one["StreamName"] == stream)

    def leases(self, stream, group):
        described = self.root.cli("group describe", stream, group)
        return described["ConsumerGroupDescription"]["Leases"]

    def test_space_returns_and_a_stopped_group_learns_what_it_missed(self):
        stream = self.new_stream("idle")
        read = self.put(stream, events(200))
        self.assertCountEqual(self.consume(self.root, stream, "g", len(read)), read)
        self.put(stream, [os.urandom(5_000).hex() for _ in range(300)])
        self.root.text("stream update-shard-count", stream, "--shards", 32, "--wait")
        self.put(stream, [os.urandom(5_000).hex() for _ in range(300)])
        for node in self.cluster.nodes:
            wait_for(
                f"{node.name} to store the records",
                lambda node=node: self.listed(stream, node).get("DiskBytes", 0) > MIB,
            )

        self.pass_hours(30)
        for node in self.cluster.nodes:
            wait_for(
                f"{node.name} to free their space",
                lambda node=node: self.listed(stream, node).get("DiskBytes") == 0,
            )
        wait_for(
            "the closed shards to leave the group",
            lambda: len(self.leases(stream, "g")) == 32,
        )

        new = self.put(stream, events(200, 200))
        self.assertCountEqual(self.consume(self.root, stream, "g", len(new)), new)
        metric = f'trireme_stream_expired_skips_total{{stream="{stream}"}}'
        nodes = map(self.root.through, self.cluster.nodes)
        self.assertGreater(sum(node.metrics().get(metric, 0) for node in nodes), 0)


if __name__ == "__main__":
    stored_release.restart_at(time.time() - 60)
    unittest.main()
