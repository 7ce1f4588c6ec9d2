"""What the tests of backups share."""

import subprocess

from processes import wait_for
from production import ProductionTest, decoded


class BackupTestCase(ProductionTest):
    def setUp(self):
        super().setUp()
        self.place = self.cluster.directory / self.id()

    def back_up(self, client=None):
        return (client or self.root).cli("backup create", self.place)["Backup"]

    def delete(self, stream):
        self.root.text("stream delete", stream)
        for node in self.cluster.running():
            describe = self.root.through(node).attempt
            wait_for(
                f"{stream} to be gone",
                lambda call=describe: call("stream describe", stream).returncode == 3,
            )

    def acknowledge_some(self, queue):
        records = self.root.lines("queue receive", queue, "--acknowledge")
        self.assertTrue(records)
        return [decoded(one["Data"]) for one in records]

    def drill(self):
        node = self.cluster.nodes[0]
        scratch = self.cluster.directory / "scratch"
        scratch.mkdir(exist_ok=True)
        done = subprocess.run(
            [node.program, "--config", node.data.with_suffix(".yaml")]
            + ["--restore", self.place, "--drill", scratch],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.assertEqual(list(scratch.iterdir()), [])
        return done
