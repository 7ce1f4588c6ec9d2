"""Every kind of reader gets back the records that the cluster has compressed."""

import unittest

from backup_case import BackupTestCase
from production import KEY_ALIAS, SHARDS, large_events


class CompressionTest(BackupTestCase):
    def new_plain_stream(self, name):
        self.root.text("stream create", name, "--shards", SHARDS, "--wait")
        return name

    def put_uncompressed(self, stream, lines):
        return self.put(stream, lines, flags=["--no-compress"])

    def restart(self, node, **settings):
        node.stop()
        self.cluster.settings = settings
        node.start()
        self.cluster.settings = {}
        self.cluster.wait_until_healthy()

    def test_records_survive_reshards_moves_a_lost_disk_and_a_backup(self):
        stream = self.new_plain_stream("orders")
        self.root.text("queue create", "work", "--stream", stream)
        bucket = self.new_bucket("lake")
        delivery = "--stream", stream, "--bucket", bucket, "--freshness", 1
        self.root.text("channel create", "lake", *delivery)
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}", "receive:*"])
        lines = self.put(stream, large_events(150), user)
        self.assertEqual(self.on_disk(lines[:3]), set())

        first, second, _ = self.cluster.nodes
        self.restart(first, compression="none")
        self.root.text("shard split", stream, 0, "--wait")
        for shard in range(8, 12):
            self.move_shard(stream, shard)
        lines += self.put(stream, large_events(150, len(lines)), user)
        second.kill()
        second.wipe()
        lines += self.put(stream, large_events(150, len(lines)), user.through(first))
        second.start()
        self.cluster.wait_until_healthy()

        self.assertTrue(self.root.cli("cluster verify")["Same"])
        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(stream, user.through(node)), lines)
        self.assertCountEqual(self.consume(user, stream, "billing", len(lines)), lines)
        self.assertEqual(set(self.drain_queue(user, "work", lines)), set(lines))
        self.assertEqual(set(self.delivered(bucket, len(lines))), set(lines))
        self.back_up()
        self.root.text("backup restore", self.place, stream, "--as", "copy")
        self.assertCountEqual(self.stored("copy"), lines)

    def test_encrypted_records_survive_a_lost_disk_and_a_backup(self):
        stream = self.new_stream("payments")
        second = self.cluster.nodes[1]
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}"])
        lines = self.put(stream, large_events(50), user)
        given = self.total("compression_input_bytes", stream)
        self.assertLess(self.total("compression_output_bytes", stream), given / 2)
        self.back_up()

        self.root.text("shard split", stream, 0, "--wait")
        self.move_shard(stream, 8)
        second.kill()
        second.wipe()
        second.start()
        self.cluster.wait_until_healthy()
        lines += self.put(stream, large_events(50, len(lines)), user.through(second))
        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(stream, user.through(node)), lines)
        self.back_up()
        drill = self.drill()
        self.assertEqual(drill.returncode, 0, drill.stdout)
        self.delete(stream)
        self.root.text("backup restore", self.place, stream)
        self.assertCountEqual(self.stored(stream), lines)

    def test_an_encrypted_stream_can_be_left_uncompressed(self):
        stream = self.new_stream("secrets")
        start = "stream start-stream-encryption", stream, "--key-id", KEY_ALIAS
        self.assertTrue(self.summary(stream)["compresses_before_encryption"])
        self.root.text(*start, "--compression", "none", "--wait")
        for node in self.cluster.nodes:
            described = self.root.through(node).cli("stream describe", stream)
            self.assertEqual(described["StreamDescription"]["Compression"], "none")
        lines = self.put(stream, large_events(100))
        self.assertEqual(self.total("compression_input_bytes", stream), 0)
        self.assertCountEqual(self.stored(stream), lines)

    def test_compression_can_be_turned_off_and_on_again(self):
        stream = self.new_plain_stream("clicks")
        for node in self.cluster.nodes:
            self.restart(node, compression="none")
        plain = self.put_uncompressed(stream, large_events(3, 1_000))
        by_producer = self.put(stream, large_events(3, 3_000))
        self.assertEqual(self.on_disk(plain + by_producer), set(plain))
        for node in self.cluster.nodes:
            self.restart(node)
        by_leader = self.put_uncompressed(stream, large_events(3, 2_000))
        self.assertEqual(self.on_disk(by_leader), set())
        self.assertCountEqual(self.stored(stream), plain + by_producer + by_leader)


if __name__ == "__main__":
    unittest.main()
