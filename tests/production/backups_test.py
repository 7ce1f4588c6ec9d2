"""Backups restore to a point in time, and say which master keys they need."""

import json
import signal
import time
import unittest

from backup_case import BackupTestCase
from clients import CallError
from deployment import allow, new_master_key
from processes import wait_for
from production import KEY_ALIAS, covers, decoded, events, shard_id

BACKING_UP = allow("trireme:BackupGroup", "trireme:GetClusterStatus")
RESTORING = allow("trireme:RestoreStream", "trireme:GetClusterStatus")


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

        self.put(stream, ["the new stream is in use"])
        self.back_up(operator)
        done = operator.attempt("backup restore", self.place, stream, "--as", "newest")
        self.assertRegex(done.stderr, f"an older stream.*--run {second}")
        for command, why in (
            (("backup prune", self.place, "--keep", 30), "needs a unit"),
            (("backup create", ""), "the location is empty"),
        ):
            with self.assertRaisesRegex(CallError, why):
                operator.text(*command)
        pruned = operator.cli("backup prune", self.place, "--keep", "1ms")
        self.assertEqual(len(pruned["RemovedRuns"]), 4)
        self.assertEqual(operator.cli("backup verify", self.place)["Runs"], 1)
        operator.text("backup restore", self.place, "by-default", "--as", "pruned")
        self.assertCountEqual(self.stored("pruned"), early + late)

    def test_restored_records_stay_encrypted_after_encryption_was_stopped(self):
        stream = self.new_stream("mixed")
        secret, plain = "put while it was encrypted", "put after that"
        self.root.text("put", stream, "--key", "k", "--data", secret)
        self.root.text(
            "stream stop-stream-encryption", stream, "--key-id", KEY_ALIAS, "--wait"
        )
        self.root.text("put", stream, "--key", "k", "--data", plain)
        self.back_up()
        self.root.text("backup restore", self.place, stream, "--as", "mixed-copy")
        self.assertEqual(self.stored("mixed-copy"), [secret, plain])
        # A backup has the records as they are stored, but uncompressed.
        self.back_up()
        files = [path for path in self.place.rglob("*") if path.is_file()]
        content = b"".join(path.read_bytes() for path in files)
        self.assertEqual(content.count(plain.encode()), 2)
        self.assertEqual(content.count(secret.encode()), 0)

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

        # It says why it leaves them out. That is expected of a copy, but otherwise
        # the restore is partial.
        limited = self.user(RESTORING)
        for options, why, exit_code in (
            (("--as", "copy"), "keeps its name", 0),
            ((), "authorized", 5),
        ):
            done = limited.attempt("backup restore", self.place, stream, *options)
            self.assertEqual(done.returncode, exit_code, done.stderr)
            restored = json.loads(done.stdout)
            for reader in restored["Queues"] + restored["Channels"]:
                self.assertFalse(reader["Restored"])
                self.assertIn(why, reader["Reason"])
        self.assertRegex(done.stderr, "partly restored: queue 'work'.*channel 'lake'")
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


class RepeatedRestoreTest(BackupTestCase):
    def restore_stream(self, run):
        self.delete("orders")
        self.root.text("backup restore", self.place, "orders", "--run", run)

    def restore_cluster(self, run):
        for node in self.cluster.nodes:
            node.kill()
            node.wipe()
        self.cluster.start("--restore", self.place, "--run", run)

    def read_after(self, checkpoint, node):
        client = self.root.through(node)
        iterator = client.aws(
            "kinesis:GetShardIterator",
            StreamName="orders",
            ShardId=shard_id(0),
            ShardIteratorType="AFTER_SEQUENCE_NUMBER",
            StartingSequenceNumber=checkpoint,
        )
        records = client.aws("kinesis:GetRecords", **iterator)["Records"]
        return [(one["SequenceNumber"], decoded(one["Data"])) for one in records]

    def check(self, *restores):
        for step, (restore, run) in enumerate(restores):
            checkpoint = [self.put_to("orders", "0", "lost") for _ in range(9)][-1][0]
            restore(run)
            (number,) = self.put_to("orders", "0", "new")
            with self.subTest(step=step, restore=restore.__name__):
                for node in self.cluster.nodes:
                    self.assertEqual(
                        self.read_after(checkpoint, node), [(number, "new")]
                    )

    def test_a_checkpoint_from_an_earlier_restore_skips_nothing(self):
        stream, cluster = self.restore_stream, self.restore_cluster
        self.root.text("stream create", "orders", "--shards", 1, "--wait")
        old = self.back_up()
        self.put_to("orders", "0", "kept")
        new = self.back_up()
        self.check((stream, new), (stream, new), (stream, old))
        # This run has a stream that was itself restored.
        again = self.back_up()
        self.check(
            (stream, again),
            (stream, again),
            (cluster, again),
            (cluster, again),
            (stream, again),
        )

        # An earlier run continues at lower numbers than this one.
        for restore in cluster, stream:
            cluster(again)
            (checkpoint,) = self.put_to("orders", "0", "lost")
            restore(old)
            for node in self.cluster.nodes:
                with self.assertRaisesRegex(CallError, "InvalidArg.*was restored"):
                    self.read_after(checkpoint, node)
        self.root.text("stream update-shard-count", "orders", "--shards", 2, "--wait")
        with self.assertRaisesRegex(CallError, "InvalidArg.*was restored"):
            self.read_after(checkpoint, self.cluster.nodes[0])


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
        self.assertRegex(self.drill().stdout, "passed.* 500 records in 1 stream")

        old, new = self.cluster.master_keys.read_text(), new_master_key()
        (old_id,) = self.load(new, old)
        self.root.text("cluster rewrap-keys")
        verified = self.root.attempt("backup verify", self.place)
        self.assertIn(f"still needs the master key {old_id}", verified.stderr)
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


if __name__ == "__main__":
    unittest.main()
