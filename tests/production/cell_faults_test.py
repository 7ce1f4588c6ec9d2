"""A second cell joins and leaves under load, while nodes of both cells die."""

import unittest

from clients import Client, Key
from load_case import LoadTestCase
from processes import wait_for
from production import events


class CellsTest(LoadTestCase):
    shares_cluster = False

    def test_shards_move_between_cells_unnoticed(self):
        load = self.start_load()
        load.subscribe(*self.nodes)
        self.add_cell()
        self.expect(
            1, "no new node in zone zone-a is waiting to join", "cluster add-cell"
        )
        self.move({0: 9, 2: 10, 4: 9, 6: 10})
        load.expect_progress()
        self.move({1: 9, 3: 10, 5: 9, 7: 10})
        self.move({0: 1, 4: 5})
        load.expect_progress()
        self.check()

        # The new nodes authenticate and authorize as the first ones do.
        user = self.user(roles=[f"produce:{self.stream}"])
        stranger = Client(self.cluster, Key("stranger", "any-secret"))
        for node in self.cluster.nodes:
            self.put(self.stream, events(20), user.through(node))
            denied = user.through(node).attempt("get", self.stream)
            self.assertIn("AccessDeniedException", denied.stderr)
            unknown = stranger.through(node).attempt("cluster status")
            self.assertIn("UnrecognizedClientException", unknown.stderr)
        self.cluster.stop()  # The subscriber's node waits for the other cell.

    def test_waiting_nodes_join_automatically_if_their_ids_are_their_own(self):
        node, *others = (self.cluster.add_node() for _ in range(3))
        for other in others:
            other.start()
            other.wait_for_log("is waiting to join the cluster")
        for settings, error in (
            ({"node": 2}, "cannot join yet: node 2 is still running at"),
            ({"node": 5}, "another machine is already waiting to join as node 5"),
            ({"zone": "zone-z"}, "the cluster has no zone zone-z"),
        ):
            node.settings = settings
            node.start()
            node.wait_for_log(error)
            node.kill()
            node.wipe()
        self.expect(0, "", "cluster status", "--check")
        node.settings = {}
        node.start()
        wait_for("the cell", lambda: len(self.status()["groups"]) == 17, seconds=120)
        self.cluster.wait_until_healthy()
        self.assertEqual(len(self.status()["nodes"]), 6)

    def test_nodes_of_both_cells_die_while_shards_move(self):
        self.new_load()
        new = self.add_cell()
        load = self.start_writers()
        for first in range(3):
            groups = {shard: 9 + shard % 2 for shard in range(first, 8, 3)}
            moving = self.begin(*self.moves(groups))
            with self.killed(self.nodes[first], new[(first + 1) % 3]):
                moving.result()  # The moves that have begun end, whatever it says.
                load.expect_progress()
        with self.killed(new[0]):
            new[0].wipe()
            new[0].move()
            self.retry("cluster replace", 4, "--address", new[0].peer_address)
        load.expect_progress()
        self.check()

    def test_a_drained_cell_is_removed_once_nothing_needs_it(self):
        load = self.start_load()
        new = self.add_cell()

        def new_shards():
            return self.status()["cells"][1]["open_shard_count"]

        def pass_through_queue(line):
            self.put("jobs", [line])
            self.assertEqual(self.drain_queue(self.root, "work", [line]), [line])

        # A new shard goes to the new cell, and so does the journal of its queue.
        self.root.text("stream create", "jobs", "--shards", 1, "--wait")
        self.root.text("queue create", "work", "--stream", "jobs")
        pass_through_queue("one")
        self.assertEqual(new_shards(), 1)
        self.expect(0, "", "cluster balance")
        self.assertGreater(new_shards(), 0)
        load.expect_progress()
        self.expect(1, "; drain the cell first", "cluster remove-cell", 2)
        self.expect(
            0, "but holds records until", "cluster drain", "--cell", 2, timeout="1m"
        )
        load.expect_progress()
        pass_through_queue("two")
        self.expect(
            1, "has records, which are retained until", "cluster remove-cell", 2
        )
        self.check()

        self.root.text("queue delete", "work")
        self.retry("stream delete", "jobs")
        self.root.through(new[1]).text("stream delete", self.stream)
        self.retry("cluster remove-cell", 2)
        for node in new:
            node.stop()
        self.retry("cluster status", "--check")
        self.put(self.new_stream("after"), ["one"])
        self.root.text("backup create", self.cluster.directory / "backup")

    def test_the_first_cell_takes_over_from_a_cell_with_a_broken_machine(self):
        self.new_load()
        *intact, broken = self.add_cell()
        load = self.start_writers()
        load.subscribe(*self.nodes)
        self.move({0: 9, 2: 10, 4: 9, 6: 10})
        load.expect_progress(records=300)
        broken.kill()
        removal = self.begin("cluster remove-cell", 2, "--move-data", timeout="1m")
        load.expect_progress(records=300)
        self.assertEqual(removal.result()[0], 0, removal.result())
        for node in intact:
            node.stop()
        load.expect_progress()
        with self.killed(self.nodes[0]):
            self.nodes[0].wipe()
        load.expect_progress()
        self.check()


if __name__ == "__main__":
    unittest.main()
