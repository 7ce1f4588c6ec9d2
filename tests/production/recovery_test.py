"""Every kind of reader gets every record, across faults, backups and restores."""

import signal
import unittest

from deployment import allow
from production import ProductionTest, covers, decoded, encoded, events


class ReadersTest(ProductionTest):
    def test_no_reader_misses_a_record_while_shards_and_nodes_change(self):
        stream = self.new_stream("orders")
        producer = self.user(roles=[f"produce:{stream}"])
        reader = self.user(roles=[f"consume:{stream}", "receive:*"])
        bucket = self.new_bucket("lake")
        self.root.text("queue create", "work", "--stream", stream)
        self.root.text(
            "channel create",
            "lake",
            "--stream",
            stream,
            "--bucket",
            bucket,
            "--freshness",
            1,
        )
        first, second, third = self.cluster.nodes
        lines = []

        def put_more(node):
            lines.extend(
                self.put(stream, events(60, len(lines)), producer.through(node))
            )

        options = ("--from", "trim-horizon", "--limit", 5 * 60)
        with reader.through(third).background("tail", stream, *options) as tail:
            put_more(first)
            self.root.text("shard split", stream, 0, "--wait")
            put_more(second)
            # The subscriber's node misses the moves and the records around them.
            third.signal(signal.SIGSTOP)
            self.root = self.root.through(first)
            self.cluster.wait_until_unreachable(third)
            put_more(first)
            for shard in range(1, 9):
                self.move_shard(stream, shard)
            put_more(first)
            third.signal(signal.SIGCONT)
            self.cluster.wait_until_healthy()
            first.kill()
            put_more(second)
            first.start()
            pushed = self.data_of(tail.communicate(timeout=60)[0].splitlines())
        self.assertCountEqual(pushed, lines)
        self.cluster.wait_until_healthy()
        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(stream, reader.through(node)), lines)
        self.assertCountEqual(
            self.consume(reader, stream, "billing", len(lines)), lines
        )
        self.assertCountEqual(self.drain_queue(reader, "work", lines), lines)
        self.assertEqual(set(self.delivered(bucket, len(lines))), set(lines))


class BackupTest(ProductionTest):
    def resharded_stream(self, name):
        stream = self.new_stream(name)
        lines = self.put(stream, events(500))
        self.root.text("shard merge", stream, 0, 1, "--wait")
        self.move_shard(stream, 2)
        return stream, lines + self.put(stream, events(500, 500))

    @covers("backup create", "backup verify", "backup restore")
    def test_a_stream_and_a_whole_cluster_are_restored(self):
        stream, lines = self.resharded_stream("orders")
        operator = self.user(
            allow(
                "trireme:BackupGroup",
                "trireme:RestoreStream",
                "trireme:GetClusterStatus",
            )
        )
        reader = self.user(roles=["consume:orders*"])
        place = self.cluster.directory / "backup"
        operator.text("backup create", place)
        lines += self.put(stream, events(500, 1000))
        self.assertTrue(operator.cli("backup create", place)["IsIncremental"])
        self.assertEqual(operator.cli("backup verify", place)["Runs"], 2)
        records = reader.lines("get", stream)
        self.assertCountEqual([decoded(one["Data"]) for one in records], lines)

        operator.text("backup restore", place, stream, "--as", "orders-copy")
        self.assertEqual(reader.lines("get", "orders-copy"), records)

        for node in self.cluster.nodes:
            node.kill()
            node.wipe()
        self.cluster.start("--restore", place)
        self.assertEqual(reader.lines("get", stream), records)
        lines += self.put(stream, events(500, 1500))
        self.assertCountEqual(self.stored(stream, reader), lines)

    @covers("Cluster/BackupGroup", "Cluster/RestoreStream")
    def test_the_rpcs_copy_a_stream(self):
        stream, lines = self.resharded_stream("invoices")
        operator = self.user(allow("trireme:BackupGroup", "trireme:RestoreStream"))
        with operator.stream(
            "Cluster/RestoreStream",
            stream_name="invoices-copy",
            backup_stream_name=stream,
        ) as restore:
            while "restored" not in (response := next(restore)):
                group = response["wanted_group_id"]
                for part in operator.responses("Cluster/BackupGroup", group_id=group):
                    if part["chunk"]:
                        restore.send(chunk=part["chunk"])
                restore.send(chunk=encoded(""))
        self.assertEqual(int(response["restored"]["record_count"]), len(lines))
        self.assertCountEqual(self.stored("invoices-copy"), lines)


if __name__ == "__main__":
    unittest.main()
