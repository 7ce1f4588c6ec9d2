"""Operating the cluster: status, nodes, groups and master keys."""

import concurrent.futures
import contextlib
import http.client
import signal
import ssl
import unittest

from clients import CallError
from deployment import allow, new_master_key
from processes import wait_for
from production import SHARDS, ProductionTest, covers, events, shard_id

ERRORS_OF_A_STOP = (
    CallError,
    http.client.HTTPException,
    BrokenPipeError,
    ConnectionResetError,
    ssl.SSLError,
)


class ClusterTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.lines = []

    def setUp(self):
        super().setUp()
        if not self.lines:
            self.new_stream("orders")
        self.put_more()

    def put_more(self):
        self.lines.extend(self.put("orders", events(300, len(self.lines))))

    def assert_nothing_is_lost(self, *nodes):
        self.put_more()
        for node in nodes or self.cluster.nodes[:1]:
            self.assertCountEqual(
                self.stored("orders", self.root.through(node)), self.lines
            )

    def operator(self, *actions):
        return self.user(
            allow(*(f"trireme:{one}" for one in ("GetClusterStatus", *actions)))
        )

    @covers("cluster status", "Cluster/GetClusterStatus", "debug")
    @covers("cluster finalize-upgrade", "Cluster/FinalizeUpgrade")
    def test_the_status_describes_the_cluster(self):
        viewer = self.user(roles=["view"])
        zones = ["zone-a", "zone-b", "zone-c"]
        status = viewer.cli("cluster status", "--wait")
        self.assertEqual([one["Zone"] for one in status["Nodes"]], zones)
        status = viewer.rpc("Cluster/GetClusterStatus")
        self.assertEqual([one["zone"] for one in status["nodes"]], zones)
        self.assertEqual(int(status["open_shard_count"]), SHARDS)
        (stream,) = viewer.cli("debug")["streams"]
        self.assertEqual(stream["summary"]["encryption_type"], "KMS")
        code, metrics = viewer.https(
            self.cluster.nodes[0].operations_address, "GET", "/metrics"
        )
        self.assertEqual(code, 200)
        self.assertIn("trireme_disk_free_bytes", metrics)
        # All nodes run this release. upgrade_check.py has nodes that do not.
        operator = self.operator("FinalizeUpgrade")
        self.assertEqual(operator.cli("cluster finalize-upgrade"), {"Finalized": True})
        self.assertEqual(operator.rpc("Cluster/FinalizeUpgrade"), {})

    @covers("cluster verify", "Cluster/VerifyGroups")
    def test_verification_counts_every_record(self):
        self.cluster.wait_until_healthy()
        operator = self.operator("VerifyGroups")
        groups = operator.cli("cluster verify")["Groups"]
        self.assertEqual(sum(one["RecordCount"] for one in groups), len(self.lines))
        news = operator.responses("Cluster/VerifyGroups")
        groups = [one["group"] for one in news if "group" in one]
        self.assertEqual({one["result"] for one in groups}, {"SAME"})
        self.assertEqual(
            sum(int(one["record_count"]) for one in groups), len(self.lines)
        )

    @covers("cluster drain", "Cluster/DrainNode")
    def test_a_drained_node_leads_nothing(self):
        operator = self.operator("DrainNode")

        def leaders():
            return {
                one["leader"]
                for one in operator.rpc("Cluster/GetClusterStatus")["groups"]
            }

        operator.text("cluster drain", 2)
        wait_for("node 2 to lead nothing", lambda: leaders() == {1, 3})
        self.assert_nothing_is_lost(self.cluster.nodes[1])
        operator.rpc("Cluster/DrainNode", node_id=2, undo=True)
        wait_for("node 2 to lead again", lambda: 2 in leaders())

    @covers("cluster add-groups", "cluster balance")
    @covers("Cluster/AddGroups", "Cluster/BalanceGroups")
    def test_shards_move_to_added_groups(self):
        self.cluster.wait_until_healthy()
        operator = self.operator("AddGroups", "BalanceGroups")
        self.assertEqual(operator.cli("cluster add-groups", 1)["GroupCount"], 9)
        self.cluster.wait_until_healthy()
        self.assertEqual(operator.rpc("Cluster/AddGroups", count=1)["group_count"], 10)
        self.cluster.wait_until_healthy()
        operator.text("cluster balance", "--move", "orders:0:9")
        placement = {"stream_name": "orders", "shard_id": shard_id(1), "group_id": 10}
        operator.rpc("Cluster/BalanceGroups", placements=[placement])
        self.assertEqual(
            [one["replication_group"] for one in self.shards("orders")[:2]], [9, 10]
        )
        self.assert_nothing_is_lost()

    @covers("cluster replace", "Cluster/ReplaceNode")
    def test_a_replaced_machine_serves_every_record(self):
        operator = self.operator("ReplaceNode")
        ways = [
            lambda new: operator.text("cluster replace", 3, "--address", new),
            lambda new: operator.rpc(
                "Cluster/ReplaceNode", node_id=3, peer_address=new
            ),
        ]
        node = self.cluster.nodes[2]
        for replace in ways:
            node.kill()
            node.wipe()
            node.move()
            node.joins = True
            self.cluster.wait_until_unreachable(node)
            replace(node.peer_address)
            node.start()
            self.cluster.wait_until_healthy()
            self.assert_nothing_is_lost(node)

    def test_a_node_stops_cleanly_while_its_json_api_is_called(self):
        node = self.cluster.nodes[0]
        client = self.root.through(node)

        def call_until_gone():
            with contextlib.suppress(ConnectionRefusedError):
                while True:
                    with contextlib.suppress(*ERRORS_OF_A_STOP):
                        client.api("Cluster/GetClusterStatus")

        with concurrent.futures.ThreadPoolExecutor() as threads:
            callers = [threads.submit(call_until_gone) for _ in range(4)]
            node.stop()
        for caller in callers:
            caller.result()
        node.start()
        self.cluster.wait_until_healthy()

    @covers("cluster rewrap-keys", "Cluster/RewrapDataKeys")
    def test_records_outlive_the_master_key_that_they_were_put_under(self):
        operator = self.operator("RewrapDataKeys")
        ways = [
            lambda: operator.cli("cluster rewrap-keys")["RewrappedCount"],
            lambda: int(operator.rpc("Cluster/RewrapDataKeys")["rewrapped_count"]),
        ]
        node = self.cluster.nodes[0]
        node.stop()  # This flushes keys that the first master key wraps.
        node.start()
        self.cluster.wait_until_healthy()
        keys = self.cluster.master_keys
        for rewrap in ways:
            new = new_master_key()
            self.reload_master_keys(new + keys.read_text())
            self.assertGreaterEqual(rewrap(), 1)  # A stream has one key a day.
            self.reload_master_keys(new)
        # A restarted node has no unwrapped key in memory. A killed one returns to
        # its last flush, where a full disk could keep it.
        known = node.log.stat().st_size
        node.kill()
        node.start()
        self.cluster.wait_until_healthy()
        self.assertNotIn(b"lacks the master key", node.log.read_bytes()[known:])
        self.assert_nothing_is_lost(node)

    def reload_master_keys(self, text):
        self.cluster.master_keys.write_text(text)
        for node in self.cluster.nodes:
            known = node.log.stat().st_size
            node.signal(signal.SIGHUP)
            wait_for(
                "the reload of the master keys",
                lambda log=node.log, known=known: (
                    b"master key" in log.read_bytes()[known:]
                ),
            )


if __name__ == "__main__":
    unittest.main()
