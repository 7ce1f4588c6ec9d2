"""Cells join and leave, also from far away."""

import signal
import unittest

from deployment import allow
from processes import wait_for
from production import ProductionTest, covers, events

CELL_OPERATOR = allow(
    "trireme:*Cell", "trireme:GetClusterStatus", "trireme:BalanceGroups"
)


class CellTestCase(ProductionTest):
    def start_waiting_nodes(self):
        nodes = [self.cluster.add_node() for _ in range(3)]
        for node in nodes:
            node.start()

        def all_know():
            return all(
                len(
                    self.root.through(one).rpc("Cluster/GetClusterStatus")[
                        "waiting_nodes"
                    ]
                )
                == 3
                for one in self.cluster.nodes[:3]
            )

        wait_for("three nodes to ask to join", all_know)
        return nodes

    def retire(self, nodes):
        for node in nodes:
            node.stop()
        self.cluster.wait_until_healthy()


class CellsTest(CellTestCase):
    def use_new_cell(self, stream, group):
        self.cluster.wait_until_healthy()
        self.move_shard(stream, 0, group)
        return self.put(stream, events(500, 500))

    @covers("cluster add-cell", "cluster remove-cell")
    def test_commands_add_a_cell_and_move_its_data_back(self):
        stream = self.new_stream("orders")
        operator = self.user(CELL_OPERATOR)
        lines = self.put(stream, events(500))
        nodes = self.start_waiting_nodes()
        group = operator.cli("cluster add-cell", "--groups", 2)["GroupCount"]
        lines += self.use_new_cell(stream, group)
        self.assertCountEqual(self.stored(stream, self.root.through(nodes[0])), lines)
        cell = operator.cli("cluster status")["Cells"][-1]["Cell"]
        operator.text("cluster remove-cell", cell, "--move-data", timeout="2m")
        self.retire(nodes)
        self.assertCountEqual(self.stored(stream), lines)

    @covers("Cluster/AddCell", "Cluster/DrainCell", "Cluster/RemoveCell")
    def test_rpcs_add_drain_and_remove_a_cell(self):
        stream = self.new_stream("invoices")
        operator = self.user(CELL_OPERATOR)
        nodes = self.start_waiting_nodes()
        group = operator.rpc("Cluster/AddCell", group_count=2)["group_count"]
        lines = self.use_new_cell(stream, group)

        def newest_cell():
            return operator.rpc("Cluster/GetClusterStatus")["cells"][-1]

        cell = newest_cell()["cell"]
        operator.rpc("Cluster/DrainCell", cell=cell)
        operator.rpc("Cluster/BalanceGroups")
        wait_for("the cell to be empty", lambda: newest_cell()["open_shard_count"] == 0)
        wait_for(
            "the hand-over",
            lambda: (
                not operator.rpc("Cluster/RemoveCell", cell=cell, move_data=True)[
                    "groups_left"
                ]
            ),
        )
        self.retire(nodes)
        self.assertCountEqual(self.stored(stream), lines)

    def test_a_node_that_has_missed_a_cell_does_not_report_it_as_removed(self):
        first, _, stale = self.cluster.nodes[:3]
        nodes = self.start_waiting_nodes()
        self.root, client = self.root.through(first), self.root.through(stale)
        self.root.text("cluster drain", stale.number)
        stale.proxy.send_signal(signal.SIGSTOP)
        self.addCleanup(stale.proxy.send_signal, signal.SIGCONT)
        self.root.text("cluster add-cell", "--groups", 2)
        cell = self.root.cli("cluster status")["Cells"][-1]["Cell"]
        with client.stream("Cluster/RemoveCell", cell=cell, move_data=True) as call:
            call.end_requests()
            self.assertEqual(len(client.rpc("Cluster/GetClusterStatus")["nodes"]), 3)
            stale.proxy.send_signal(signal.SIGCONT)
            self.assertEqual(next(call)["groups_left"], 2)
        client.text("cluster remove-cell", cell, "--move-data", timeout="2m")
        self.root.text("cluster drain", stale.number, "--undo")
        self.retire(nodes)
        stale.stop()
        stale.start()
        self.cluster.wait_until_healthy()
        self.assertEqual(self.probes(stale), [200, 200])


class RemovalDuringShutdownTest(CellTestCase):
    def test_a_node_that_learns_of_its_removal_during_its_shutdown_exits(self):
        nodes = self.add_cell()
        self.root.text("stream create", "orders", "--shards", 1, "--wait")
        put = {"stream_name": "orders", "records": [{"partition_key": "k"}]}
        client = self.root.through(nodes[0])
        # The open call prolongs the shutdown.
        with client.stream("Records/PutRecordsStream", **put) as call:
            next(call)
            nodes[0].process.send_signal(signal.SIGSTOP)
            self.root.text("cluster remove-cell", 2, "--move-data", timeout="2m")
            self.retire(nodes)  # It raises unless each node exits with 0.


class QueueInCellTest(CellTestCase):
    def test_a_cell_is_not_removed_with_the_journal_of_a_queue(self):
        self.add_cell()
        self.root.text("stream create", "orders", "--shards", 1, "--wait")
        if self.shards("orders")[0]["replication_group"] < 9:
            self.move_shard("orders", 0, 9)
        self.root.text("queue create", "work", "--stream", "orders")
        self.root.rpc("Queues/ReceiveQueueRecords", queue="work")
        self.move_shard("orders", 0, 1)
        # A new leader of the meta group forgets the empty log without delay.
        self.root.text("cluster drain", 1)

        def remove():
            done = self.root.attempt("cluster remove-cell", 2)
            return "still deleting" not in done.stderr and done

        done = wait_for("the empty log to be forgotten", remove, seconds=120)
        self.assertIn("'work' keeps its progress there", done.stderr)


class DistantZonesTest(CellTestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster(round_trip_ms=100)
        cls.cluster.start()

    def test_a_cluster_forms_grows_and_fails_over_at_round_trips_of_100_ms(self):
        stream = self.new_stream("orders")
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}"])
        nodes = self.start_waiting_nodes()
        self.root.text("cluster add-cell", "--groups", 2)
        self.cluster.wait_until_healthy()
        self.move_shard(stream, 0, 9)
        lines = self.put(stream, events(500), user)
        self.cluster.nodes[0].kill()
        # This client is as far away as the other zones.
        node = nodes[1]
        node.address = self.cluster.delayed(int(node.address.split(":")[1]))
        lines += self.put(stream, events(500, 500), user.through(node))
        everything = ("--from", "trim-horizon", "--limit", len(lines))
        self.assertEqual(
            len(user.through(node).lines("tail", stream, *everything)), len(lines)
        )


if __name__ == "__main__":
    unittest.main()
