"""Backups and the tier work with Ceph's S3 gateway.

Run it with tests/compat/isolated, after install_ceph.
"""

import base64
import os
import unittest
from unittest import mock

from backup_case import BackupTestCase
from ceph import BUCKET, Ceph
from object_stores_test import ClientWithVariables
from processes import wait_for
from production import events


def random_lines(count):
    return [base64.b64encode(os.urandom(75_000)).decode() for _ in range(count)]


class CephTest(BackupTestCase):
    @classmethod
    def setUpClass(cls):
        cls.ceph = cls.enterClassContext(Ceph())
        cls.ceph.start()
        cls.enterClassContext(mock.patch.dict(os.environ, cls.ceph.environment()))
        cls.cluster = cls.new_cluster()
        cls.cluster.settings = {"tier": f"s3://{BUCKET}/tier", "local_retention": "1s"}
        cls.cluster.start()

    def setUp(self):
        super().setUp()
        self.place = f"s3://{BUCKET}/{self.id()}"
        self.operator = ClientWithVariables(
            self.cluster,
            {
                **self.ceph.environment(),
                "TRIREME_CONTEXTS": str(self.cluster.directory / f"{self.id()}.json"),
            },
        )
        self.operator.log_in(self.root.key)

    def tiered(self):
        return {key for key in self.ceph.etags("tier/") if "/stream-" in key}

    def wait_until_tiered(self, groups):
        def is_registered():
            objects = self.tiered()
            tiers = [node["Tier"] for node in self.root.cli("cluster status")["Nodes"]]
            return len({key.split("/")[2] for key in objects}) == groups and all(
                tier["ObjectCount"] == len(objects) for tier in tiers
            )

        wait_for("records of each group in the tier", is_registered)

    def test_the_tier_uploads_reads_and_deletes(self):
        stream = self.new_stream("orders")
        lines = self.put(stream, events(500))
        self.wait_until_tiered(groups=8)
        for node in self.cluster.nodes:
            client = self.root.through(node)
            self.assertCountEqual(self.stored(stream, client), lines)
            self.assertGreater(client.metrics()["trireme_tier_downloads_total"], 0)
        self.assertTrue(self.root.cli("cluster verify")["Same"])

        def claims():
            etags = self.ceph.etags("tier/")
            return {(key, etags[key]) for key in etags if ".node-" in key}

        # Only the first renewal of a claim needs no If-Match.
        first = wait_for("three claims", lambda: len(found := claims()) == 3 and found)
        wait_for("their renewal", lambda: not claims() & first)
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())

    def test_a_backup_has_several_runs_and_is_pruned_and_restored(self):
        self.root.text("stream create", "large", "--shards", 1, "--wait")
        self.addCleanup(self.delete, "large")
        lines = []
        for count in (240, 10, 10):
            lines += self.put("large", random_lines(count))
            self.back_up(self.operator)
        self.assertEqual(self.operator.cli("backup verify", self.place)["Runs"], 3)
        before = self.ceph.etags(self.id())
        # The ETag of an object with several parts ends with their number.
        self.assertRegex(" ".join(before.values()), "-2")

        self.operator.text("backup prune", self.place, "--keep", "1ms")
        self.assertLess(len(self.ceph.etags(self.id())), len(before) / 2)
        lines += self.put("large", random_lines(10))
        self.back_up(self.operator)
        self.assertEqual(self.operator.cli("backup verify", self.place)["Runs"], 2)
        self.operator.text("backup restore", self.place, "large", "--as", "copy")
        self.assertTrue(sorted(self.stored("copy")) == sorted(lines))
        self.delete("copy")

        for node in self.cluster.nodes:
            node.kill()
            node.wipe()
        for key in self.ceph.etags("tier/"):
            self.ceph.request("DELETE", key)
        self.cluster.start("--restore", self.place)
        self.assertTrue(sorted(self.stored("large")) == sorted(lines))


if __name__ == "__main__":
    unittest.main()
