"""Nodes are killed, paused, stopped and wiped, also while shards change."""

import itertools
import json
import signal
import subprocess
import unittest

from load_case import LoadTestCase
from processes import free_port


class CrashTest(LoadTestCase):
    @classmethod
    def prepare(cls, cluster):
        cluster.nodes[2].settings["shards_together"] = None

    def kill_each_node_in_turn(self, load):
        for node in self.nodes:
            load.subscribe(node)
        for node in self.nodes:
            load.expect_progress()
            with self.killed(node):
                load.expect_progress()
        self.check()

    def test_each_node_is_killed_in_turn(self):
        self.kill_each_node_in_turn(self.start_load())

    def test_each_node_is_killed_while_one_group_has_all_shards(self):
        load = self.start_load(through=self.nodes[2])
        groups = {one["replication_group"] for one in self.shards(self.stream)}
        self.assertEqual(len(groups), 1)
        self.kill_each_node_in_turn(load)

    def test_all_nodes_are_killed_at_once(self):
        load = self.start_load()
        load.expect_progress()
        self.restart(*self.nodes)
        load.expect_progress()
        self.check()

    def test_a_wiped_node_catches_up_and_completes_the_quorum(self):
        load = self.start_load()
        first, second, _ = self.nodes
        with self.killed(first):
            first.wipe()
            load.expect_progress()
        with self.killed(second):
            load.expect_progress()
            load.stop()
            load.check()
        self.check()

    def test_a_paused_leader_returns_without_a_stale_acknowledgement(self):
        load = self.start_load()
        leader = self.leader(1)
        leader.signal(signal.SIGSTOP)
        self.addCleanup(leader.signal, signal.SIGCONT)
        self.cluster.wait_until_unreachable(leader)
        load.expect_progress()
        leader.signal(signal.SIGCONT)
        self.cluster.wait_until_healthy()
        load.expect_progress()
        self.check()

    def test_each_node_stops_cleanly_in_turn(self):
        load = self.start_load()
        for node in self.nodes:
            load.expect_progress()
            node.stop()
            load.expect_progress()
            self.restart(node)
        self.check()

    def test_all_nodes_stop_without_waiting_for_a_successor(self):
        self.restart(*self.nodes)
        self.nodes[0].wait_for_log("] [info] group 0: node ")
        self.cluster.stop()
        logs = "".join(node.output() for node in self.nodes)
        self.cluster.start()
        self.assertNotRegex(logs, "was refused|leaderships timed out")

    def test_a_second_process_on_the_same_data_exits(self):
        load, node = self.start_load(), self.nodes[0]
        ports = {key: f"127.0.0.1:{free_port()}" for key in ("listen", "peer_listen")}
        elsewhere = {**node.configuration(), **ports}
        del elsewhere["kinesis"], elsewhere["operations"]
        path = self.cluster.directory / "second.yaml"
        for configuration in node.configuration(), elsewhere:
            path.write_text(json.dumps(configuration))
            second = subprocess.run([node.program, "--config", path], timeout=60)
            self.assertEqual(second.returncode, 1)
            load.expect_progress()
        self.restart(node)
        self.check()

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
