"""Backups restore to a point in time, whatever ran while they were made."""

import concurrent.futures
import signal
import subprocess
import threading
import time
import unittest

from clients import CallError
from deployment import allow, new_master_key
from processes import wait_for
from production import SHARDS, ProductionTest, covers, decoded, events

BACKING_UP = allow("trireme:BackupGroup", "trireme:GetClusterStatus")
RESTORING = allow("trireme:RestoreStream", "trireme:GetClusterStatus")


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


class PointInTimeTest(BackupTestCase):
    @covers("backup list", "backup restore", "backup prune")
    def test_a_deleted_stream_returns_from_the_run_that_has_it(self):
        operator = self.user(BACKING_UP, RESTORING)
        stream = self.new_stream("orders")
        early = self.put(stream, events(500))
        first = self.back_up(operator)
        late = self.put(stream, events(500, 500))
        second = self.back_up(operator)
        self.delete(stream)
        self.back_up(operator)
        self.new_stream(stream)
        fourth = self.back_up(operator)

        runs = operator.cli("backup list", self.place, "--stream", stream)["Runs"]
        self.assertEqual([run["Run"] for run in runs], [first, second, fourth])
        for name, options, run, lines in (
            ("by-default", (), second, early + late),
            ("by-run", ("--run", first), first, early),
            ("by-time", ("--at", runs[0]["Started"]), first, early),
        ):
            restored = operator.cli(
                "backup restore", self.place, stream, "--as", name, *options
            )
            self.assertEqual(restored["Run"], run)
            self.assertCountEqual(self.stored(name), lines)
        with self.assertRaisesRegex(CallError, "no run at or before 2020"):
            operator.text("backup restore", self.place, stream, "--at", "2020-01-01")

        self.back_up(operator)
        pruned = operator.cli("backup prune", self.place, "--keep", "1ms")
        self.assertEqual(len(pruned["RemovedRuns"]), 4)
        self.assertEqual(operator.cli("backup verify", self.place)["Runs"], 1)
        operator.text("backup restore", self.place, "by-default", "--as", "pruned")
        self.assertCountEqual(self.stored("pruned"), early + late)

    def test_a_restored_stream_brings_its_queue_and_channel_back(self):
        stream = self.new_stream("tasks")
        bucket = self.new_bucket("lake")
        self.root.text("queue create", "work", "--stream", stream)
        channel = ("--stream", stream, "--bucket", bucket, "--freshness", 1)
        self.root.text("channel create", "lake", *channel)
        lines = self.put(stream, events(20))
        acknowledged = self.acknowledge_some("work")
        self.back_up()
        self.root.text("queue delete", "work")
        self.root.text("channel delete", "lake")
        wait_for(
            "the queue and the channel to be gone",
            lambda: not self.root.attempt("stream delete", stream).returncode,
        )
        wait_for(
            "the stream to be gone",
            lambda: self.root.attempt("stream describe", stream).returncode == 3,
        )

        # It says why it leaves them out.
        limited = self.user(RESTORING)
        for options, why in ((("--as", "copy"), "another name"), ((), "authorized")):
            restored = limited.cli("backup restore", self.place, stream, *options)
            for reader in restored["Queues"] + restored["Channels"]:
                self.assertFalse(reader["Restored"])
                self.assertIn(why, reader["Reason"])
        self.delete(stream)

        restored = self.root.cli("backup restore", self.place, stream)
        self.assertEqual(restored["Queues"], [{"Name": "work", "Restored": True}])
        self.assertEqual(restored["Channels"], [{"Name": "lake", "Restored": True}])
        lines += self.put(stream, events(20, 20))
        open_lines = set(lines) - set(acknowledged)
        self.assertCountEqual(
            self.drain_queue(self.root, "work", open_lines), open_lines
        )
        self.assertEqual(set(self.delivered(bucket, len(lines))), set(lines))

    @covers("Cluster/RecordBackup")
    def test_every_node_reports_the_last_backup(self):
        operator = self.user(BACKING_UP)
        operator.rpc("Cluster/RecordBackup", run_name="by-hand")

        def last_backup(node):
            status = self.root.through(node).rpc("Cluster/GetClusterStatus")
            return status.get("last_backup", {}).get("run_name")

        wait_for("the status", lambda: last_backup(self.cluster.nodes[0]) == "by-hand")
        began = time.time()
        run = self.back_up(operator)
        for node in self.cluster.nodes:
            wait_for("the status", lambda node=node: last_backup(node) == run)
            metrics = self.root.through(node).metrics()
            self.assertGreater(
                metrics["trireme_last_backup_timestamp_seconds"], began - 1
            )


class MasterKeyTest(BackupTestCase):
    def load(self, *keys):
        def ids(node):
            status = self.root.through(node).rpc("Cluster/GetClusterStatus")
            return status["master_keys"]["ids"]

        before = ids(self.cluster.nodes[0])
        self.cluster.master_keys.write_text("".join(keys))
        for node in self.cluster.nodes:
            node.signal(signal.SIGHUP)
            wait_for("the reload", lambda node=node: ids(node) != before)
        return before

    def test_verify_and_the_drill_find_a_master_key_that_is_gone(self):
        stream = self.new_stream("orders")
        lines = self.put(stream, events(500))
        first = self.back_up()
        self.assertRegex(self.drill().stdout, "passed.* 1 streams and 500 records")

        old, new = self.cluster.master_keys.read_text(), new_master_key()
        (old_id,) = self.load(new, old)
        self.root.text("cluster rewrap-keys")
        self.load(new)
        with self.assertRaisesRegex(CallError, f"needs the master key {old_id}"):
            self.root.text("backup verify", self.place)
        failed = self.drill()
        self.assertNotEqual(failed.returncode, 0)
        self.assertIn(old_id, failed.stdout)

        # A later run has the new wrappings, which serve the earlier run too.
        self.back_up()
        self.assertTrue(self.root.cli("backup verify", self.place)["MasterKeysChecked"])
        self.assertEqual(self.drill().returncode, 0)
        self.root.text(
            "backup restore", self.place, stream, "--run", first, "--as", "a"
        )
        self.assertCountEqual(self.stored("a"), lines)


class BusyClusterTest(BackupTestCase):
    def add_cell(self):
        for node in [self.cluster.add_node() for _ in range(3)]:
            node.start()
        wait_for(
            "a second cell",
            lambda: not self.root.attempt("cluster add-cell", "--groups", 2).returncode,
        )
        self.cluster.wait_until_healthy()

    def restore_cluster(self, *flags):
        for node in self.cluster.running():
            node.kill()
            node.wipe()
        del self.cluster.nodes[3:]
        self.cluster.settings["cluster"] = "another"
        self.cluster.start("--restore", self.place, *flags)

    def test_two_busy_cells_restore_to_three_nodes(self):
        stream = self.new_stream("orders")
        self.root.text("queue create", "work", "--stream", stream)
        self.add_cell()
        for shard in range(8):
            self.move_shard(stream, shard, 9 + shard % 2)
        lines = self.put(stream, events(500))
        acknowledged = self.acknowledge_some("work")
        is_done = threading.Event()

        def keep_changing():
            for shard in range(8, SHARDS):
                self.move_shard(stream, shard)
                self.root.text("shard split", stream, shard, "--wait")
                self.root.text(
                    "queue receive", "work", "--visibility-timeout", 0, "--limit", 1
                )
                if is_done.is_set():
                    return

        self.root.text("queue update", "work", "--max-receives", 0)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            changing = threads.submit(keep_changing)
            runs = [self.back_up() for _ in range(4)]
            is_done.set()
            changing.result()
        self.put(stream, ["later than the chosen run"])
        self.back_up()
        self.root.text("backup verify", self.place)

        # The groups of the second cell are gone by the time of this restore.
        self.root.text("cluster remove-cell", 2, "--move-data", timeout="2m")
        for node in self.cluster.nodes[3:]:
            node.stop()
        self.root.text(
            "backup restore", self.place, stream, "--run", runs[1], "--as", "a"
        )
        self.assertCountEqual(self.stored("a"), lines)

        self.restore_cluster("--run", runs[2])
        self.assertEqual(len(self.root.rpc("Cluster/GetClusterStatus")["nodes"]), 3)
        self.assertCountEqual(self.stored(stream), lines)
        lines += self.put(stream, events(1000, 500))
        self.assertCountEqual(self.stored(stream), lines)
        open_lines = set(lines) - set(acknowledged)
        self.assertCountEqual(
            self.drain_queue(self.root, "work", open_lines), open_lines
        )


if __name__ == "__main__":
    unittest.main()
