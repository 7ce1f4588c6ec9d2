"""Nodes are killed, paused, stopped and wiped."""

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


if __name__ == "__main__":
    unittest.main()
