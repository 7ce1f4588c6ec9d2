"""What the status and the logs say when a node is replaced, or fails to be."""

import signal
import unittest

from processes import wait_for
from production import ProductionTest, events


class ReplacementTest(ProductionTest):
    def setUp(self):
        super().setUp()
        self.first, self.second, self.node = self.cluster.nodes
        self.root = self.root.through(self.first)

    def replace(self, address):
        return self.root.attempt("cluster replace", 3, "--address", address)

    def stop_node(self):
        self.node.stop()
        self.cluster.wait_until_unreachable(self.node)

    def start_node(self):
        self.root.text("cluster replace", 3, "--address", self.node.peer_address)
        self.node.start()
        self.cluster.wait_until_healthy()

    def test_a_client_address_is_rejected(self):
        self.stop_node()
        self.addCleanup(self.start_node)
        for owner in self.cluster.nodes:
            done = self.replace(owner.address)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"is the client address of node {owner.number}", done.stderr)

    def test_a_wrong_port_is_logged_and_reported(self):
        self.stop_node()
        self.addCleanup(self.start_node)
        client_port = int(self.second.address.split(":")[1])
        for address, cause in (
            (self.cluster.delayed(client_port), "the port does not serve peers"),
            (self.second.kinesis_address, "no response within 5s"),
        ):
            self.assertEqual(self.replace(address).returncode, 0)
            line = f"cannot connect to node 3 at {address}: {cause}"
            wait_for(line, lambda line=line: line in self.first.log.read_text(), 30)
            self.assertIn(
                f"cannot connect to {address}: {cause}",
                self.root.text("cluster status"),
            )

    def test_an_empty_disk_logs_its_copy_once(self):
        self.put(self.new_stream("orders"), events(500))
        self.stop_node()
        self.node.wipe()
        self.node.log.unlink()
        self.start_node()
        log = self.node.log.read_text()
        self.assertEqual(log.count("node 3 is copying data from the other nodes"), 1)
        self.assertEqual(log.count("node 3 has caught up"), 1)
        self.assertNotIn("unknown zone", log)
        self.assertNotIn("is copying data", self.first.log.read_text())

    def test_wait_does_not_trust_a_report_from_before_it_started(self):
        self.addCleanup(self.cluster.wait_until_healthy)
        self.addCleanup(self.node.signal, signal.SIGCONT)
        self.node.signal(signal.SIGSTOP)
        done = self.root.attempt("cluster status", "--wait", timeout="5s")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("node 3 in zone-c is UNREACHABLE", done.stdout)


if __name__ == "__main__":
    unittest.main()
