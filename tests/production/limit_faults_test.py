"""Nodes stay within their limits of disk space and open files."""

import contextlib
import os
import resource
import socket
import unittest

from load_case import LoadTestCase
from processes import wait_for

MIB = 1 << 20


def bytes_on_disk(directory):
    total = 0
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


class DiskLimitTest(LoadTestCase):
    settings = {"disk": "1GiB"}
    # Other files count too, so the test has less to put.
    OTHER_BYTES = 560 * MIB

    @classmethod
    def prepare(cls, cluster):
        for node in cluster.nodes:
            node.data.mkdir()
            with (node.data / "other").open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, cls.OTHER_BYTES)

    def test_a_flood_is_rejected_below_the_limit_and_resumes_with_a_higher_one(self):
        load = self.start_load()
        load.repeat(lambda: load.produce(50, 20_000))

        def check_sizes():
            for node in self.nodes:
                # docs/operate/sizing.md allows this margin for small files.
                self.assertLessEqual(bytes_on_disk(node.data), (1024 + 64) * MIB)

        def is_full(node):
            check_sizes()
            return (error := load.put(node)) and error.reason == "DiskFull"

        for node in self.nodes:
            load.wait_for("a full disk", lambda node=node: is_full(node))
        load.stop(kills_producer=True)
        load.check()
        check_sizes()
        for node in self.status()["nodes"]:
            used, free = int(node["disk_used_bytes"]), int(node["disk_free_bytes"])
            self.assertGreater(used, self.OTHER_BYTES)
            self.assertLessEqual(used + free, 1024 * MIB)

        self.cluster.stop()
        self.cluster.settings["disk"] = "2GiB"
        self.cluster.start()
        wait_for("a put", lambda: not load.put(self.nodes[0]))
        load.check()
        self.verify()


class FewFilesTest(LoadTestCase):
    @classmethod
    def prepare(cls, cluster):
        for node in cluster.nodes:
            node.launcher = "prlimit", "--nofile=1024:1024"
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))

    def test_idle_connections_leave_storage_the_files_that_it_needs(self):
        load = self.start_load()
        load.flood(1)  # The producer connects to every leader.
        with contextlib.ExitStack() as stack:
            for node in self.nodes:
                for address in [node.address] * 1000 + [node.peer_address] * 300:
                    host, port = address.split(":")
                    stack.enter_context(socket.socket()).connect_ex((host, int(port)))
            load.flood(80)  # The logs need new segments.
            load.expect_progress()
            for node in self.nodes:
                node.wait_for_log("are refused")
        self.check()


if __name__ == "__main__":
    unittest.main()
