"""Nodes are replaced and drained, and groups are added, under load."""

import unittest

from load_case import LoadTestCase
from processes import wait_for


class NodesTest(LoadTestCase):
    def move_second_node(self, wipes):
        """The configurations of the others keep its old address."""
        node = self.nodes[1]
        for other in self.others(node):
            other.settings["peers"] = other.configuration()["peers"]
        node.kill()
        if wipes:
            node.wipe()
        node.move()
        node.start()
        self.expect(2, "nowhere", "cluster replace", 2, "--address", "nowhere")
        self.retry("cluster replace", 2, "--address", node.peer_address)
        self.cluster.wait_until_healthy()

    def test_the_others_find_a_replacement_without_a_restart(self):
        load = self.start_load()
        for code, error, number, address in (
            (1, "cannot replace node 2: it is still running", 2, "127.0.0.1:1"),
            (
                3,
                "node 7 does not exist; the cluster has the nodes 1, 2, 3",
                7,
                "127.0.0.1:1",
            ),
            (1, "is already the peer address of node 3", 2, self.nodes[2].peer_address),
        ):
            self.expect(code, error, "cluster replace", number, "--address", address)
        self.move_second_node(wipes=True)
        load.expect_progress()
        for node in self.others(self.nodes[1]):
            self.restart(node)
        self.check()

    def test_a_wiped_node_learns_a_new_address_from_its_peers(self):
        self.start_load()
        self.move_second_node(wipes=False)
        # Only the moved node can send the meta group to the node with the new disk.
        for number in 1, 3:
            self.root.text("cluster drain", number)
            self.addCleanup(self.root.text, "cluster drain", number, "--undo")
        with self.killed(self.nodes[0]):
            self.nodes[0].wipe()
        self.check()

    def test_a_machine_needs_the_address_of_only_one_node(self):
        load = self.start_load()
        contact, node, _ = self.nodes
        node.joins = True
        self.addCleanup(setattr, node, "joins", False)
        self.addCleanup(setattr, node, "settings", {})
        for settings, text in (
            ({"node": 4}, "is waiting to join the cluster"),
            ({"node": 4, "zone": None}, "to join as a new node, set `zone`"),
            ({"zone": None}, ""),  # The cluster knows the zone of its own node.
        ):
            node.kill()
            node.wipe()
            node.settings = settings
            node.start()
            node.wait_for_log(text)
        self.cluster.wait_until_healthy()
        load.expect_progress()
        with self.killed(contact):
            node.kill()
            node.start()
            load.expect_progress()
        self.check()

    def test_a_node_stays_drained_until_that_is_undone(self):
        load = self.start_load()

        def leads():
            return any(one["leader"] == 1 for one in self.status()["groups"])

        self.root = self.root.through(self.nodes[1])
        self.expect(0, "is drained and safe to stop", "cluster drain", 1)
        wait_for("the status", lambda: not leads())
        self.restart(self.nodes[0])
        self.assertTrue(self.status()["nodes"][0]["drained"])
        self.expect(0, "safe to stop", "cluster drain", 1)
        load.expect_progress()
        with self.killed(self.nodes[2]):
            self.expect(1, "is not safe to stop yet", "cluster drain", 2, timeout="3s")
        for number in 1, 2:
            self.root.text("cluster drain", number, "--undo")
        wait_for("node 1 to lead again", leads)
        self.check()

    def test_the_status_reports_a_killed_node_immediately(self):
        self.retry("cluster status", "--check")
        self.nodes[2].kill()
        code, output = self.run_command("cluster status", "--check")
        self.retry("cluster status", "--check", "--self")
        self.nodes[2].start()
        self.expect(0, "", "cluster status", "--wait")
        self.assertEqual(code, 1, output)
        self.assertIn("problem: node 3 in ", output)
        self.assertIn("UNREACHABLE", output)


class GrowthTest(LoadTestCase):
    def test_added_groups_survive_crashes_and_a_lost_disk(self):
        load = self.start_load()
        first, second, _ = self.nodes
        self.expect(2, "", "cluster add-groups", 300)
        grown = "the cluster now has 12 replication groups"
        self.expect(0, grown, "cluster add-groups", 4)
        self.cluster.wait_until_healthy()
        self.move({shard: 9 + shard for shard in range(4)})
        load.expect_progress()
        self.restart(*self.nodes)
        load.expect_progress()
        with self.killed(second):
            second.wipe()
            self.cluster.wait_until_unreachable(second)
            self.expect(1, "node 2 is unreachable", "cluster add-groups", 1)
        load.expect_progress()
        with self.killed(first):
            load.expect_progress()
        self.check()


if __name__ == "__main__":
    unittest.main()
