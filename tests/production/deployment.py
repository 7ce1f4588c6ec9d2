"""The production profile: a cluster configured as people deploy it.

Three processes with TLS on every port and between them, authentication, a
master key, limits for memory and disk, and a delay between the zones
(docs/internals/testing.md#the-production-profile).
"""

import base64
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from clients import Client, Key
from connections import Connections
from processes import SLOWDOWN, die_with_parent, free_port, wait_for

ROUND_TRIP_MS = 4
FOUNDERS = 3
STOP_SECONDS = 30 * SLOWDOWN
IDLE_SECONDS = 60
LOG_TAIL_BYTES = 6000


def allow(*actions, on="*"):
    """A statement of a policy. Actions without a service are those of Kinesis."""
    return {
        "Effect": "Allow",
        "Action": [one if ":" in one else f"kinesis:{one}" for one in actions],
        "Resource": on,
    }


def deny(*actions, on="*", **more):
    return {**allow(*actions, on=on), "Effect": "Deny", **more}


DESTINATIONS = allow("s3:PutObject", "lambda:InvokeFunction", "http:Post")


def policy_of(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


def new_master_key():
    return base64.b64encode(os.urandom(32)).decode() + "\n"


class Node:
    host = "127.0.0.1"  # For clients.
    launcher = ()  # A command that runs the program.

    def __init__(self, cluster, number):
        self.cluster = cluster
        self.number = number
        self.name = f"node-{number}"
        self.zone = "zone-" + "abc"[(number - 1) % 3]
        self.program = cluster.bin / "triremed"
        self.data = cluster.directory / f"node-{number}"
        self.log = cluster.directory / f"node-{number}.log"
        self.address = f"127.0.0.1:{free_port()}"
        self.kinesis_address = f"127.0.0.1:{free_port()}"
        self.operations_address = f"127.0.0.1:{free_port()}"
        self.joins = number > FOUNDERS
        self.settings = {}  # They replace the cluster's.
        self.process = None
        self.move()

    def move(self):
        """Takes a new address for peers, from the next start on."""
        port = free_port()
        # Each certificate names another host, as on real machines.
        host = f"127.0.1.{self.number}"
        if self.cluster.round_trip_ms:
            self.peer_listen = f"127.0.0.1:{port}"
            self.peer_address, self.proxy = self.cluster.start_proxy(port, host)
        else:
            self.peer_listen = self.peer_address = f"{host}:{port}"

    def configuration(self):
        cluster = self.cluster
        tls = {
            "certificate": str(cluster.certificates / f"{self.name}.crt"),
            "key": str(cluster.certificates / f"{self.name}.key"),
        }
        peers = [
            node for node in cluster.nodes[:FOUNDERS] if node.number != self.number
        ]
        configuration = {
            "cluster": "production",
            "node": self.number,
            "zone": self.zone,
            "data_dir": str(self.data),
            "listen": self.address,
            "peer_listen": self.peer_listen,
            "peer_advertise": self.peer_address,
            "tls": tls,
            "peer_tls": {**tls, "ca": str(cluster.authority)},
            "kinesis": {"listen": self.kinesis_address, "tls": tls},
            "operations": {"listen": self.operations_address, "tls": tls},
            "access_keys": str(cluster.access_keys),
            "master_keys": str(cluster.master_keys),
            "audit_log": str(cluster.directory / f"audit-{self.number}.log"),
            "iterator_secret": "the same on all nodes",
            "channels": str(cluster.buckets),
            "memory": "512MiB",
            "disk": "2GiB",
            **cluster.settings,
        }
        if self.joins:
            configuration["join"] = peers[0].peer_address
        else:
            configuration["peers"] = [
                {"id": peer.number, "zone": peer.zone, "address": peer.peer_address}
                for peer in peers
            ]
        configuration |= self.settings
        return {key: value for key, value in configuration.items() if value is not None}

    def start(self, *flags):
        self.cluster.connections.close()
        path = self.data.with_suffix(".yaml")
        path.write_text(json.dumps(self.configuration()))  # JSON is YAML, too.
        with self.log.open("ab") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(
                [*self.launcher, self.program, "--config", path, *flags],
                env=os.environ | self.cluster.variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=die_with_parent,
            )

    def signal(self, number):
        # The signal may end the node, or make it load another certificate.
        self.cluster.connections.close()
        self.process.send_signal(number)

    def kill(self):
        self.signal(signal.SIGKILL)
        self.process.wait()
        self.process = None

    def stop(self):
        """Stops the node with SIGTERM, and raises unless it exits with 0."""
        self.signal(signal.SIGTERM)
        process, self.process = self.process, None
        process.send_signal(signal.SIGCONT)
        try:
            code = process.wait(STOP_SECONDS)
        finally:
            process.kill()
            process.wait()
        if code != 0:
            raise RuntimeError(f"node {self.number} exited with {code}")

    def wipe(self):
        shutil.rmtree(self.data)

    def output(self):
        """What its newest process has logged."""
        return self.log.read_bytes()[self.log_start :].decode(errors="replace")

    def wait_for_log(self, text):
        wait_for(f"{self.name} to log '{text}'", lambda: text in self.output())

    def peak_memory_bytes(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) << 10


class Cluster:
    idle_seconds = IDLE_SECONDS
    node_type = Node

    def __init__(self, binaries, round_trip_ms=ROUND_TRIP_MS):
        self.bin = pathlib.Path(binaries).resolve()
        self.round_trip_ms = round_trip_ms
        # They replace keys of the configuration; None removes one.
        self.settings = {}
        self.variables = {}  # For the environment of nodes and commands.
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="trireme-production-"))
        self.certificates = self.directory / "certificates"
        self.authority = self.certificates / "ca.crt"
        self.access_keys = self.directory / "access-keys"
        self.master_keys = self.directory / "master-keys"
        self.buckets = self.directory / "buckets"
        self.nodes = []
        self.proxies = []
        self.users = 0
        self.connections = Connections(self.idle_seconds)

        offline = Client(self, None)
        offline.local("cert authority", "--dir", self.certificates)
        line = offline.local("key generate")
        self.access_keys.write_text(line)
        self.master_keys.write_text(new_master_key())
        self.buckets.mkdir()
        # It sets tests up and inspects their results. It runs nothing under test.
        self.root = Client(self, Key(*line.split())).reusing_connections()
        for _ in range(FOUNDERS):
            self.add_node()

    def add_node(self):
        node = self.node_type(self, len(self.nodes) + 1)
        self.certify(node)
        self.nodes.append(node)
        return node

    def certify(self, node):
        hosts = {node.host, node.peer_address.split(":")[0]}
        self.root.local("cert node", node.name, *hosts, "--dir", self.certificates)

    def delayed(self, port):
        """An address that leads to `port` with the delay between zones."""
        return self.start_proxy(port, "127.0.0.1")[0]

    def start_proxy(self, port, host, front=None, launcher=()):
        """Returns an address as `delayed` does, and the process that serves it."""
        front = f"{host}:{front or free_port()}"
        proxy = subprocess.Popen(
            [
                *launcher,
                self.bin / "delay_proxy",
                str(self.round_trip_ms),
                f"{front}:{port}",
            ],
            stdout=subprocess.PIPE,
            # The signal would come when the calling thread ends.
            preexec_fn=None if launcher else die_with_parent,
        )
        self.proxies.append(proxy)
        with proxy.stdout:
            if not proxy.stdout.readline():
                raise RuntimeError("the delay proxy did not start")
        return front, proxy

    def running(self):
        return [node for node in self.nodes if node.process]

    def start(self, *flags):
        for node in self.nodes:
            node.start(*flags)
        self.wait_until_healthy()

    def add_cell(self, groups):
        """Returns its three nodes."""
        nodes = [self.add_node() for _ in range(3)]
        for node in nodes:
            node.start()
        add = "cluster add-cell", "--groups", groups
        client = self.root.through(self.running()[0])
        wait_for("a second cell", lambda: not client.attempt(*add).returncode)
        self.wait_until_healthy()
        return nodes

    def wait_until_healthy(self):
        for node in self.running():
            client = self.root.through(node)

            def is_healthy(client=client):
                for each in self.running():
                    if each.process.poll() is not None:
                        raise RuntimeError(f"node {each.number} has exited")
                # Only --check responds immediately, and only --wait polls by itself.
                return any(
                    client.attempt("cluster status", flag, timeout="2s").returncode == 0
                    for flag in ("--check", "--wait")
                )

            try:
                wait_for(f"node {node.number} to report a healthy cluster", is_healthy)
            except TimeoutError as error:
                status = client.attempt("cluster status", timeout="2s")
                why = status.stderr or json.loads(status.stdout)["Troubles"]
                raise TimeoutError(f"{error}: {why}") from None

    def wait_until_unreachable(self, gone):
        for node in self.running():
            if node is gone:
                continue

            def has_noticed(node=node):
                nodes = self.root.through(node).rpc("Cluster/GetClusterStatus")["nodes"]
                return nodes[gone.number - 1]["health"] == "UNREACHABLE"

            wait_for(f"node {node.number} to miss node {gone.number}", has_noticed)

    def user(self, *statements, roles=()):
        """A new user who has these IAM statements, or these roles, and no more."""
        self.users += 1
        name = f"user-{self.users}"
        if roles:
            options = [word for role in roles for word in ("--role", role)]
        else:
            options = ["--policy", policy_of(*statements)]
        made = self.root.cli("key create", name, *options)["AccessKey"]
        client = Client(self, Key(made["AccessKeyId"], made["SecretAccessKey"]), name)
        # A node accepts a key once it has applied it, and this read waits for that.
        for node in self.running():
            self.root.through(node).rpc("Access/ListUsers")
        return client

    def print_logs(self):
        for log in sorted(self.directory.glob("node-*.log")):
            tail = log.read_bytes()[-LOG_TAIL_BYTES:].decode(errors="replace")
            print(f"--- the end of {log.name}:\n{tail}", flush=True)

    def stop(self):
        """Raises if a node has crashed or does not stop cleanly."""
        for node in self.running():
            node.signal(signal.SIGTERM)
        for node in self.running():
            node.stop()

    def close(self):
        try:
            self.stop()
        except BaseException:
            self.print_logs()
            raise
        finally:
            for node in self.running():
                node.kill()
            self.connections.close()
            for proxy in self.proxies:
                proxy.kill()
                proxy.wait()
            shutil.rmtree(self.directory)
