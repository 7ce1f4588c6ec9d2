"""Completion, the version, and connecting to the wrong port."""

import subprocess
import unittest

from deployment import allow
from production import ProductionTest, covers

COMPLETE_IN_BASH = """
source <("$0" completion bash)
COMP_LINE=$1 COMP_POINT=${#1}
_trireme "$0"
echo "${COMPREPLY[@]}"
"""


class CommandLineTest(ProductionTest):
    @covers("completion")
    def test_bash_completes_stream_names(self):
        for name in ("orders", "offers", "clicks"):
            self.root.text("stream create", name, "--wait")
        user = self.user(allow("ListStreams"))
        self.assertIn("complete ", user.local("completion", "bash"))
        flags = " ".join(map(str, user.connection_flags("30s")))
        completed = subprocess.check_output(
            ["bash", "-c", COMPLETE_IN_BASH, user.program, f"trireme {flags} tail o"],
            env=user.environment(),
            text=True,
        )
        self.assertEqual(completed, "offers orders\n")

    @covers("version")
    def test_version_lists_the_nodes(self):
        user = self.user(allow("trireme:GetClusterStatus"))
        own = user.local("--version").strip()
        nodes = [{"NodeId": number, "Version": own} for number in (1, 2, 3)]
        self.assertEqual(
            user.cli("version", "--nodes"), {"Version": own, "Nodes": nodes}
        )

    def test_the_http_ports_point_to_the_grpc_port(self):
        node = self.cluster.nodes[0]
        for address in (node.kinesis_address, node.operations_address):
            for command in ("stream list", "stream create wrong-port"):
                with (
                    self.subTest(address=address, command=command),
                    self.assertRaisesRegex(
                        AssertionError, "exit code 1 .*connect to the node's gRPC port"
                    ),
                ):
                    self.root.local(
                        command,
                        *("--endpoint", f"https://{address}"),
                        *("--tls-ca", self.cluster.authority),
                    )


if __name__ == "__main__":
    unittest.main()
