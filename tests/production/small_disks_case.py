"""The base of the tests in which each node has a small ext4 file system.

They need root and a mount namespace of their own.
"""

import base64
import os
import time

import disks
from backup_case import BackupTestCase
from processes import wait_for
from production import KEY_ALIAS

FILE_SYSTEM_BYTES = 2**30


def random_text(size):
    """Compression saves at most a quarter of it."""
    return base64.b64encode(os.urandom(size // 4 * 3)).decode()


class SmallDisksTestCase(BackupTestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.cluster.settings = {"disk": None}
        for node in cls.cluster.nodes:
            disks.mount(cls, node.data, FILE_SYSTEM_BYTES)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.cluster.root.text("stream create", "probe")

    def fill_disks(self, stream, retention):
        """Returns when the cluster rejects puts."""
        options = "--shards", 8, "--retention", retention, "--wait"
        self.root.text("stream create", stream, *options)
        key = "--key-id", KEY_ALIAS, "--wait"
        self.root.text("stream start-stream-encryption", stream, *key)
        lines = "\n".join(random_text(500_000) for _ in range(40))
        for _ in range(2 * FILE_SYSTEM_BYTES // len(lines)):
            done = self.root.attempt(
                "put", stream, "--lines", "-", stdin=lines, timeout="10s"
            )
            if done.returncode != 0:
                break
        self.assertIn("free disk space", done.stderr)
        self.assertNotIn("busy", done.stderr)

    def await_space(self, cause):
        began = time.monotonic()
        put = "put", "probe", "--key", "k", "--data", "x"
        wait_for(
            f"puts to resume after {cause}",
            lambda: self.root.attempt(*put, timeout="2s").returncode == 0,
            seconds=120,
        )
        print(
            f"puts resumed {time.monotonic() - began:.0f} s after {cause}", flush=True
        )
        self.cluster.wait_until_healthy()
