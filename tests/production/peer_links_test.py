"""A cluster can turn its peer links off, one node at a time."""

import re
import unittest

from production import ProductionTest, events


def transports_of(node):
    """What the node's newest connection to each peer uses."""
    pattern = r"connected to node (\d) at \S+ over (.*)"
    return dict(re.findall(pattern, node.log.read_text()))


class PeerLinksTest(ProductionTest):
    def test_a_rolling_restart_moves_all_traffic_to_grpc(self):
        stream = self.new_stream("orders")
        lines = self.put(stream, events(500))
        first, second, third = self.cluster.nodes
        link = "a peer link with TLS"
        self.assertEqual(transports_of(third), {"1": link, "2": link})

        def restart(node):
            node.stop()
            lines.extend(self.put(stream, events(500, len(lines))))
            node.start()
            self.cluster.wait_until_healthy()
            self.assertCountEqual(self.stored(stream, self.root.through(node)), lines)

        self.cluster.settings["peer_links"] = False
        restart(first)
        self.assertEqual(transports_of(first), {"2": "gRPC", "3": "gRPC"})
        self.assertEqual(transports_of(third), {"1": "gRPC", "2": link})
        restart(second)
        restart(third)
        for node in self.cluster.nodes:
            self.assertEqual(set(transports_of(node).values()), {"gRPC"})


if __name__ == "__main__":
    unittest.main()
