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
    def test_bash_completes_the_names_in_the_cluster(self):
        for name in ("orders", "offers", "clicks"):
            self.root.text("stream create", name, "--wait")
        self.root.text("queue create", "jobs", "--stream", "clicks")
        self.consume(self.root, "orders", "billing", len(self.put("orders", ["x"])))
        user = self.user(roles=["view"])
        self.assertIn("complete ", user.local("completion", "bash"))
        flags = " ".join(map(str, user.connection_flags("30s")))
        for typed, expected in {
            "tail o": "offers orders",
            "group reset orders ": "billing",
            "consume orders --group b": "billing",
            "queue describe ": "jobs",
            "queue create ": "",
        }.items():
            line = f"trireme {flags} {typed}"
            completed = subprocess.check_output(
                ["bash", "-c", COMPLETE_IN_BASH, user.program, line],
                env=user.environment(),
                text=True,
            )
            self.assertEqual(completed.strip(), expected, typed)

    def test_a_hint_explains_why_the_saved_key_was_not_used(self):
        environment = self.root.environment()
        key = f"{self.root.key.id}\n{self.root.key.secret}\n"
        address = f"https://{self.cluster.nodes[0].address}"
        node = ("--endpoint", address, "--tls-ca", self.cluster.authority)

        def run(*words, key_id="", stdin=""):
            return subprocess.run(
                [self.root.program, *words],
                env={**environment, "AWS_ACCESS_KEY_ID": key_id},
                input=stdin,
                capture_output=True,
                text=True,
                check=False,
            )

        self.addCleanup(run, "context", "delete", "prod")
        run("context", "save", "prod", *node).check_returncode()
        run("login", stdin=key).check_returncode()
        self.assertIn("AWS_ACCESS_KEY_ID overrides", run("whoami", key_id="any").stderr)
        self.assertIn("add --context prod", run("stream", "list", *node).stderr)
        run("stream", "list", *node, "--context", "prod").check_returncode()

    def test_the_ca_comes_from_the_option_the_context_or_the_variable(self):
        directory = self.cluster.directory / "other-ca"
        self.root.local("cert ca", "--dir", directory)
        right, wrong = self.cluster.authority, directory / "ca.crt"
        environment = self.root.environment()
        environment["TRIREME_CONTEXTS"] = str(directory / "contexts.json")
        # The variable alone enables TLS.
        nodes = "--endpoint", ", ".join(one.address for one in self.cluster.nodes)

        def run(ca, *words, stdin="", code=0):
            done = subprocess.run(
                [self.root.program, *words],
                env={**environment, "TRIREME_TLS_CA": str(ca)},
                input=stdin,
                capture_output=True,
                text=True,
                check=False,
            )
            self.assertEqual(done.returncode, code, done.stderr)
            return done.stderr

        run(right, "whoami", *nodes)
        run(wrong, "whoami", *nodes, code=4)
        run(wrong, "whoami", *nodes, "--tls-ca", right)
        missing = directory / "missing"
        self.assertIn("TRIREME_TLS_CA", run(missing, "whoami", *nodes, code=2))

        run(right, "context", "save", "saved", *nodes)
        run(wrong, "whoami")
        run(right, "whoami", "--tls-ca", wrong, code=4)
        # A client certificate does not displace the saved CA.
        self.root.local("cert client", "ann", "--dir", directory)
        own = "--tls-cert", directory / "ann.crt", "--tls-key", directory / "ann.key"
        run("", "whoami", *own)

        run(right, "login", *nodes, stdin=f"{self.root.key.id} {self.root.key.secret}")
        run("", "whoami", "--context", "default")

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
