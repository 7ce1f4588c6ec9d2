"""Checks what the manifest promises, as far as possible without Kubernetes."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import yaml

SOURCE = pathlib.Path(__file__).resolve().parents[2]
BINARIES = pathlib.Path(os.environ.get("TRIREME_BIN", "build/bin")).resolve()
MANIFEST = (SOURCE / "deploy/kubernetes/trireme.yaml").read_text()
RESOURCES = {
    (one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(MANIFEST)
}
POD = RESOURCES["StatefulSet", "trireme"]["spec"]["template"]
CONFIGURATIONS = RESOURCES["ConfigMap", "trireme"]["data"].values()
ZONE = "topology.kubernetes.io/zone"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


class DeploymentTest(unittest.TestCase):
    def make_secrets(self, instructions):
        """Runs the commands of the instructions that create certificates and keys."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        lines = re.sub(r"\\\n#?", "", instructions)
        creates = r"^[# ]*((?:trireme (?:cert|key generate)|openssl rand).*)"
        commands = re.findall(creates, lines, re.M)
        subprocess.run(
            ["bash", "-euc", "\n".join(commands)],
            cwd=directory,
            env={"PATH": f"{BINARIES}:{os.defpath}"},
            executable="/bin/bash",
            stdout=subprocess.DEVNULL,
            check=True,
        )
        return directory

    def test_the_certificate_covers_the_names_of_all_namespaces(self):
        hosts = {
            "trireme-client",
            "trireme-client.trireme",
            "trireme-client.trireme.svc",
            "trireme-client.trireme.svc.cluster.local",
        }
        for config in map(yaml.safe_load, CONFIGURATIONS):
            self.assertRegex(config["advertise"], r"\.trireme\.trireme\.svc:")
            addresses = [config["advertise"], *(p["address"] for p in config["peers"])]
            hosts.update(address.partition(":")[0] for address in addresses)
        page = (SOURCE / "docs/operate/kubernetes.md").read_text()
        for instructions in (MANIFEST, page):
            certificate = self.make_secrets(instructions) / "certs/node.crt"
            names = subprocess.check_output(
                [
                    "openssl",
                    "x509",
                    "-in",
                    certificate,
                    "-noout",
                    "-ext",
                    "subjectAltName",
                ],
                text=True,
            )
            self.assertEqual(hosts - set(re.findall(r"DNS:([\w.-]+)", names)), set())

    def test_the_nodes_accept_their_configuration_and_secrets(self):
        directory = self.make_secrets(MANIFEST)
        for text in CONFIGURATIONS:
            for mount, local in (
                ("/etc/trireme/tls", directory / "certs"),
                ("/etc/trireme/keys", directory),
                ("/var/lib/trireme", directory),
            ):
                text = text.replace(mount, str(local))
            (directory / "node.yaml").write_text(text)
            subprocess.run(
                [
                    BINARIES / "triremed",
                    "--config",
                    directory / "node.yaml",
                    "--check-config",
                ],
                check=True,
            )

    def test_no_service_sends_clients_to_unready_pods(self):
        for port in (7420, 4567):
            services = [
                one["spec"].get("publishNotReadyAddresses", False)
                for (kind, _), one in RESOURCES.items()
                if kind == "Service"
                and port in [p["port"] for p in one["spec"]["ports"]]
            ]
            self.assertEqual(services, [False])

    def test_each_pod_needs_a_zone_of_its_own(self):
        affinity = POD["spec"]["affinity"]
        selector = {"matchLabels": POD["metadata"]["labels"]}
        self.assertEqual(
            affinity["podAntiAffinity"][REQUIRED],
            [{"topologyKey": ZONE, "labelSelector": selector}],
        )
        # Anti-affinity does not apply to machines without the label.
        self.assertEqual(
            affinity["nodeAffinity"][REQUIRED]["nodeSelectorTerms"],
            [{"matchExpressions": [{"key": ZONE, "operator": "Exists"}]}],
        )

    def test_memory_is_just_below_the_limit_of_the_pod(self):
        resources = POD["spec"]["containers"][0]["resources"]
        self.assertEqual(resources["requests"]["memory"], resources["limits"]["memory"])
        limit = int(resources["limits"]["memory"].removesuffix("Gi"))
        for config in map(yaml.safe_load, CONFIGURATIONS):
            self.assertEqual(config["memory"], f"{limit - 1}GiB")


if __name__ == "__main__":
    unittest.main()
