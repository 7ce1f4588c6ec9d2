"""A cluster that nobody writes to, while its clocks move past the retention."""

import os
import time
import unittest

import stored_release
from clients import CallError
from processes import wait_for
from production import LAST_HASH_KEY, SHARDS, ProductionTest, events, shard_id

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
        self.assertGreater(self.skips(stream), 0)

    def test_a_group_learns_of_records_that_expired_before_any_checkpoint(self):
        quiet, split = self.new_stream("quiet"), self.new_stream("split")
        worker = self.user(roles=["consume:quiet", "consume:split"])
        for stream in (quiet, split):
            self.put_to(stream, "0", "read")
            self.assertEqual(self.consume(worker, stream, "g", 1), ["read"])
            self.put_to(stream, LAST_HASH_KEY, "missed")
        self.move_shard(quiet, SHARDS - 1)
        self.root.text("shard split", split, SHARDS - 1, "--wait")
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()

        self.pass_hours(30)
        wait_for(
            "the closed shard to leave the group",
            lambda: (
                shard_id(SHARDS - 1)
                not in (lease["ShardId"] for lease in self.leases(split, "g"))
            ),
        )
        for stream in (quiet, split):
            self.put_to(stream, LAST_HASH_KEY, "new")
            self.assertEqual(self.consume(worker, stream, "late", 1), ["new"])
            self.assertEqual(self.skips(stream), 0)
            self.assertEqual(self.consume(worker, stream, "g", 1), ["new"])
            self.assertGreater(self.skips(stream), 0)


if __name__ == "__main__":
    stored_release.restart_at(time.time() - 60)
    unittest.main()
