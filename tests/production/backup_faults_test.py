"""A backup that was made under load becomes a stream and a cluster that continue."""

import unittest

from load_case import LoadTestCase
from processes import wait_for


class LoadedBackupTest(LoadTestCase):
    def place(self):
        return self.cluster.directory / "backup"

    def expect_corruption_to_be_named(self, place):
        path = max(place.rglob("*"), key=lambda one: one.stat().st_size)
        whole = path.read_bytes()
        middle = len(whole) // 2
        path.write_bytes(whole[:middle] + b"!" * 16 + whole[middle + 16 :])
        self.expect(1, f"the backup is corrupt: {path}", "backup verify", place)
        self.expect(
            1,
            "the backup is corrupt",
            "backup restore",
            place,
            self.stream,
            "--as",
            "again",
        )
        path.unlink()
        self.expect(1, f"{path} is missing", "backup create", place)
        path.write_bytes(whole)

    def test_a_stream_and_a_cluster_are_restored_and_continue(self):
        load, place = self.start_load(), self.place()
        first = self.begin("backup create", place)
        load.expect_progress()
        self.assertEqual(first.result()[0], 0, first.result())
        # The first run lacks this group.
        self.root.text("cluster add-groups", 1)
        self.move({0: 9, 1: 8})
        load.expect_progress()
        self.check()
        self.expect(0, "(incremental)", "backup create", place)
        self.expect(0, "", "backup verify", place)
        self.expect(0, "removed 1 run", "backup prune", place, "--keep", "1ms")

        self.root.text("stream delete", self.stream)
        wait_for(
            "the deletion",
            lambda: self.run_command("stream describe", self.stream)[0] == 3,
        )
        self.expect(0, "", "backup restore", place, self.stream)
        self.check()
        self.expect(1, "already exists", "backup restore", place, self.stream)
        self.expect(3, self.stream, "backup restore", place, "nobody")
        self.expect_corruption_to_be_named(place)
        self.verify()

        self.cluster.stop()
        for node in self.nodes:
            node.wipe()
        self.cluster.settings["groups"] = 9
        self.cluster.start("--restore", place)
        self.check()
        load.start()
        load.expect_progress()
        # A container restarts with the same command line.
        self.nodes[1].kill()
        self.nodes[1].start("--restore", place)
        self.check()


if __name__ == "__main__":
    unittest.main()
