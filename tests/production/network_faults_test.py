"""Zones are cut off from each other, and nodes change their addresses."""

import contextlib
import itertools
import os
import re
import unittest
from unittest import mock

from deployment import Cluster
from load_case import LoadTestCase
from networks import NetworkNode, create_network, ip, system
from processes import enter_own_namespaces, wait_for


class PartitionTest(LoadTestCase):
    """Clients reach every node, whatever is cut."""

    @classmethod
    def setUpClass(cls):
        os.makedirs("/run/netns", exist_ok=True)
        system("mount", "-t", "tmpfs", "namespaces", "/run/netns")
        create_network()
        cls.enterClassContext(mock.patch.object(Cluster, "node_type", NetworkNode))
        super().setUpClass()

    @contextlib.contextmanager
    def cut(self, senders, receivers, both_ways=True):
        pairs = set(itertools.product(senders, receivers))
        pairs |= {pair[::-1] for pair in pairs if both_ways}
        with contextlib.ExitStack() as stack:
            for sender, receiver in pairs:
                if sender is not receiver:
                    route = f"-n {sender.namespace} route %s blackhole {receiver.host}"
                    ip(route % "add")
                    stack.callback(ip, route % "delete")
            yield

    def isolated(self, node):
        """It cuts off the node's whole zone."""
        zone = {one for one in self.cluster.running() if one.zone == node.zone}
        return self.cut(zone, set(self.cluster.running()) - zone)

    def test_a_leader_that_is_cut_off_acknowledges_and_serves_nothing(self):
        load, leader = self.start_load(), self.leader(1)
        with self.isolated(leader):
            load.expect_progress()
            put = self.threads.submit(load.put, leader)
            get = self.root.through(leader).attempt(
                "get", self.stream, "--shard", 0, timeout="3s"
            )
            self.assertNotEqual(get.returncode, 0)
            self.assertIsNotNone(put.result())
            load.expect_progress()
        self.cluster.wait_until_healthy()
        load.expect_progress()
        self.check()

    def test_a_producer_leaves_a_node_that_is_cut_off(self):
        load = self.new_load()
        load.start_producer()
        load.produce(1)
        load.flush()
        with self.isolated(self.nodes[0]):
            load.produce(50)
            load.flush()
        self.check()

    def test_a_leader_that_only_sends_or_only_receives_is_replaced(self):
        load = self.start_load()
        for direction in 1, -1:
            ends = self.nodes, [self.leader(1)]
            load.hurry()
            with self.cut(*ends[::direction], both_ways=False):
                load.expect_progress()
            self.cluster.wait_until_healthy()
        self.check()

    def test_two_zones_reach_only_the_third(self):
        load = self.start_load()
        for one, other in itertools.combinations(self.nodes, 2):
            with self.cut([one], [other]):
                load.expect_progress()
            load.expect_progress(records=10)
        self.check()

    def test_nothing_is_acknowledged_while_all_nodes_are_alone(self):
        load = self.start_load()
        with self.cut(self.nodes, self.nodes):
            self.assertNotIn(None, self.threads.map(load.put, self.nodes))
        self.cluster.wait_until_healthy()
        load.expect_progress()
        self.check()

    def test_zones_are_cut_off_while_a_cell_joins_and_leaves(self):
        load = self.start_load()
        new = [self.cluster.add_node() for _ in range(3)]
        for node in new:
            node.start()
        self.retry("cluster add-cell", "--groups", 2)
        with self.isolated(self.nodes[2]):
            load.expect_progress()
        move = self.moves({0: 9, 2: 10, 4: 9, 6: 10})
        for node, change in zip(
            self.nodes[:2],
            (move, ("cluster remove-cell", 2, "--move-data")),
            strict=True,
        ):
            self.cluster.wait_until_healthy()
            changing = self.begin(*change)
            with self.isolated(node):
                load.expect_progress()
            changing.result()

            def is_done(change=change):
                code, output = self.run_command(*change)
                return code == 0 or re.search("already|has been removed", output)

            wait_for(change, is_done)
        for node in new:
            node.stop()
        load.expect_progress()
        self.check()


class NewAddressesTest(LoadTestCase):
    """The nodes know each other by name, as containers do."""

    @classmethod
    def prepare(cls, cluster):
        for node in cluster.nodes:
            node.peer_address = f"{node.name}.test:{node.peer_listen.split(':')[1]}"
            cluster.certify(node)
        cls.hosts = cluster.directory / "hosts"
        cls.write_hosts()
        system("mount", "--bind", cls.hosts, "/etc/hosts")
        cls.addClassCleanup(system, "umount", "/etc/hosts")

    @classmethod
    def write_hosts(cls):
        lines = (
            f"{n.peer_listen.split(':')[0]} {n.name}.test\n" for n in cls.cluster.nodes
        )
        cls.hosts.write_text("127.0.0.1 localhost\n" + "".join(lines))

    def test_each_node_returns_with_another_address(self):
        load = self.start_load()
        for node in self.nodes:
            with self.killed(node):
                node.peer_listen = node.peer_listen.replace("127.0.1.", "127.0.2.")
                self.write_hosts()
            load.expect_progress()
        self.check()


if __name__ == "__main__":
    enter_own_namespaces()
    unittest.main()
