"""Nodes with a network namespace each, on a bridge in this process's namespace."""

import subprocess

from deployment import Node

BRIDGE = "zones"
SUBNET = "10.77.0"
PEER_PORT = 7425


def system(*words):
    subprocess.run([str(word) for word in words], check=True)


def ip(command):
    system("ip", *command.split())


def create_network():
    ip("link set lo up")
    ip(f"link add {BRIDGE} type bridge")
    ip(f"address add {SUBNET}.254/24 dev {BRIDGE}")
    ip(f"link set {BRIDGE} up")


class NetworkNode(Node):
    def __init__(self, cluster, number, serial=None):
        serial = serial or number
        self.namespace = f"machine-{serial}"
        self.host = f"{SUBNET}.{serial}"
        self.launcher = ["nsenter", f"--net=/run/netns/{self.namespace}"]
        self.connect()
        super().__init__(cluster, number)
        self.address = f"{self.host}:7420"
        self.kinesis_address = f"{self.host}:7421"
        self.operations_address = f"{self.host}:7422"

    def connect(self):
        name = self.namespace
        ip(f"netns add {name}")
        ip(f"link add {name} type veth peer name eth0 netns {name}")
        ip(f"link set {name} master {BRIDGE} up")
        ip(f"-n {name} address add {self.host}/24 dev eth0")
        ip(f"-n {name} link set eth0 up")
        ip(f"-n {name} link set lo up")

    def move(self):
        self.peer_listen = self.peer_address = f"{self.host}:{PEER_PORT}"
