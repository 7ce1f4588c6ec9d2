"""The Compose file is closed to other hosts. Run it with tests/compat/isolated.

This process's network namespace is the host. It forwards everything to the
containers, as Docker before version 28 may, and a neighbor routes through it.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from processes import die_with_parent, wait_for
from production import BINARIES

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
HOST_SUBNET, CONTAINER_SUBNET = "192.0.2", "172.30.0"
CONTAINER = f"{CONTAINER_SUBNET}.2"
PORTS = (7420, 7425, 4567, 7480)
# Every port responds to the preface of HTTP/2 with its settings.
PROBE = r"""
import socket, sys
for port in sys.argv[2:]:
    try:
        with socket.create_connection((sys.argv[1], port), 30) as connection:
            connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4" + bytes(5))
            if connection.recv(1):
                print(port)
    except ConnectionError:
        pass
"""


def run(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


class ComposeNetworkTest(unittest.TestCase):
    def spawn(self, *words, **options):
        process = self.enterContext(
            subprocess.Popen(words, preexec_fn=die_with_parent, **options)
        )
        self.addCleanup(process.kill)
        return process

    def attach(self, name, subnet):
        """Returns the prefix of commands for a new namespace behind this one."""
        script = "echo; exec sleep infinity"
        holder = self.spawn("unshare", "-n", "sh", "-c", script, stdout=subprocess.PIPE)
        holder.stdout.readline()
        inside = ("nsenter", "-n", "-t", str(holder.pid))
        for prefix, command in (
            ((), f"link add {name} up type veth peer name eth0 netns {holder.pid}"),
            ((), f"address add {subnet}.1/24 dev {name}"),
            (inside, "link set lo up"),
            (inside, "link set eth0 up"),
            (inside, f"address add {subnet}.2/24 dev eth0"),
            (inside, f"route add default via {subnet}.1"),
        ):
            run(*prefix, "ip", *command.split())
        return inside

    def served_ports(self, prefix=()):
        output = run(*prefix, sys.executable, "-c", PROBE, CONTAINER, *map(str, PORTS))
        return tuple(map(int, output.split()))

    def start(self, container, text):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        text = text.replace("/var/lib/trireme", str(directory))
        text = re.sub(r"zone-[abc]:7425", "127.0.0.1:1", text)
        text = re.sub(r"master_keys: .*", "", text)
        (directory / "node.yaml").write_text(text)
        command = (f"{BINARIES}/triremed", "--config", directory / "node.yaml")
        node = self.spawn(*container, *command, stdout=subprocess.DEVNULL)
        wait_for("the ports", lambda: self.served_ports() == PORTS)
        return node

    def test_only_the_host_reaches_the_nodes(self):
        container = self.attach("container", CONTAINER_SUBNET)
        neighbor = self.attach("neighbor", HOST_SUBNET)
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        texts = [path.read_text() for path in DEPLOY.glob("config/compose/*.yaml")]
        self.assertEqual(len(texts), 3)
        # The first shows that the neighbor has a route.
        unprotected = texts[0].replace("local_network_only: true", "")
        for text, served in ((unprotected, PORTS), *((text, ()) for text in texts)):
            node = self.start(container, text)
            self.assertEqual(self.served_ports(neighbor), served)
            node.kill()
            node.wait()


if __name__ == "__main__":
    os.environ["PATH"] += ":/sbin"
    unittest.main()
