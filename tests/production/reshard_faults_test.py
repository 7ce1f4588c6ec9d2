"""Shards are moved, split and merged under load, also while nodes are killed."""

import itertools
import signal
import unittest

from load_case import LoadTestCase


class ReshardTest(LoadTestCase):
    def test_shards_move_unnoticed(self):
        load = self.start_load()
        load.subscribe(*self.nodes)
        for _ in range(5):
            self.assertIn("8 shards moved", self.move(self.next_groups()))
            load.expect_progress()
        error = "cannot move a shard to replication group 9"
        self.expect(2, error, *self.moves({0: 9}))
        self.check()

    def next_groups(self):
        groups = (one["replication_group"] % 8 + 1 for one in self.shards(self.stream))
        return dict(enumerate(groups))

    def test_shards_move_while_the_leader_of_the_meta_group_is_killed(self):
        load = self.start_load()
        for _ in range(3):
            leader = self.leader(0)
            moving = self.begin(*self.moves(self.next_groups()))
            with self.killed(leader):
                moving.result()  # The moves that have begun end, whatever it says.
                load.expect_progress()
        self.check()

    def open_shards(self):
        """Their IDs, in the order of their hash keys."""
        starts = {
            one["shard_id"]: int(one["hash_key_range"]["starting_hash_key"])
            for one in self.shards(self.stream)
            if not one["sequence_number_range"]["ending_sequence_number"]
        }
        return sorted(starts, key=starts.get)

    def reshard(self, command, *arguments, count):
        self.load.hurry(1)
        self.root.text(command, self.stream, *arguments, "--wait")
        self.assertEqual(len(self.open_shards()), count)
        self.load.expect_progress(count, records=20)

    def test_keys_keep_their_order_through_splits_and_merges(self):
        self.start_load(shards=4)
        for _ in range(3):
            self.reshard("shard split", self.open_shards()[0], count=5)
            self.reshard("shard split", self.open_shards()[-1], count=6)
            for count in 10, 5:
                self.reshard(
                    "stream update-shard-count", "--shards", count, count=count
                )
            self.reshard("shard merge", *self.open_shards()[1::-1], count=4)
        self.check()

    def test_a_reshard_ends_after_the_death_of_the_leader_that_began_it(self):
        load = self.start_load(shards=4)
        for count in 8, 4, 8:
            leader = self.leader(0)
            load.hurry(1)
            scale = {"stream_name": self.stream, "target_shard_count": count}
            self.root.rpc(
                "Streams/UpdateShardCount", **scale, scaling_type="UNIFORM_SCALING"
            )
            with self.killed(leader):
                load.expect_progress(count)
                self.settled(self.stream)
                self.assertEqual(len(self.open_shards()), count)
        self.check()


class BacklogTest(LoadTestCase):
    """It has its own cluster, because each later restart and check would reread it."""

    def test_a_producer_orders_its_backlog_by_shard_and_keeps_each_keys_order(self):
        load = self.new_load(shards=200, record_bytes=600)
        # Larger requests in flight could take a whole burst, and leave no backlog.
        load.start_producer(request_bytes=128 << 10)

        def put_burst():
            load.produce(16_000, keys=1_999)

        def put_backlog():
            for node in self.nodes:
                node.signal(signal.SIGSTOP)
            put_burst()
            for node in self.nodes:
                node.signal(signal.SIGCONT)

        def has_ordered():
            load.flush()
            runs = itertools.groupby(map(load.shard_of.get, load.sends))
            return max(len(list(run)) for _, run in runs) >= 15

        put_burst()
        load.flush()
        put_backlog()
        self.root.text("stream update-shard-count", self.stream, "--shards", 300)
        put_burst()
        self.settled(self.stream)
        # It depends on timing. Records that are routed again are not ordered.
        for _ in range(5):
            if not has_ordered():
                put_backlog()
        put_backlog()
        with self.killed(self.nodes[0]):
            put_burst()
            self.assertTrue(has_ordered(), "the producer never ordered its backlog")
        self.check()


if __name__ == "__main__":
    unittest.main()
