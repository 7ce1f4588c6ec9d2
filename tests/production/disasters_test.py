"""Two zones are lost, and machines that no longer belong to the cluster return."""

import base64
import os
import subprocess
import unittest

from clients import CallError
from processes import wait_for
from production import LAST_HASH_KEY, ProductionTest, decoded, events


def counter_of(record):
    """The part of a sequence number that counts (docs/reference/contract.md)."""
    return int(record["SequenceNumber"]) >> 80 & (2**64 - 1)


class RetirementTestCase(ProductionTest):
    def assert_is_retired(self, node, why):
        """Every port rejects calls with the reason, instead of timing out."""
        client = self.root.through(node)

        def has_retired():
            done = client.attempt("stream list", timeout="2s")
            return "NodeRetired" in done.stderr

        wait_for(f"node {node.number} to retire", has_retired)
        calls = (
            lambda: client.text("put", "orders", "--key", "k", "--data", "x"),
            lambda: client.rpc("Streams/ListStreams"),
            lambda: client.aws("kinesis:ListStreams"),
        )
        for call in calls:
            with self.assertRaisesRegex(CallError, f"retired, because .*{why}"):
                call()

    def twin_of(self, node):
        """Another machine with the same node id, and an empty disk."""
        twin = self.cluster.add_node()
        self.cluster.nodes.pop()
        twin.number, twin.zone = node.number, node.zone
        twin.data = twin.data.with_name(f"twin-of-{node.name}")
        self.cluster.nodes[node.number - 1] = twin
        return twin


class SalvageTestCase(RetirementTestCase):
    def salvage(self, node, answer, place="salvage"):
        return subprocess.run(
            [node.program, "--config", node.data.with_suffix(".yaml")]
            + ["--salvage", self.cluster.directory / place],
            input=answer,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )


class TwoZonesTest(SalvageTestCase):
    def test_the_survivor_becomes_a_new_cluster_that_fences_the_old_nodes(self):
        stream = self.new_stream("orders")
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}"])
        survivor, second, third = self.cluster.nodes
        third.kill()
        lines = self.put(stream, events(500), user)
        survivor.kill()
        self.assertIn(
            "node 2 still responds", self.salvage(survivor, "production").stdout
        )
        # These puts are acknowledged by the two nodes that will be lost.
        third.start()
        self.put(stream, events(500, 500), user)
        newest_counter = max(map(counter_of, user.lines("get", stream)))
        newer = self.cluster.directory / "newer"
        run = self.root.cli("backup create", newer)["Backup"]
        second.kill()
        third.kill()

        stale = self.salvage(survivor, "production", place=newer)
        self.assertNotEqual(stale.returncode, 0, stale.stdout)
        self.assertIn(f"{run} is newer than this node", stale.stdout)
        declined = self.salvage(survivor, "yes")
        self.assertNotEqual(declined.returncode, 0)
        self.assertIn("Every later write is lost", declined.stdout)
        self.assertFalse((self.cluster.directory / "salvage/backup.json").exists())
        mistaken = self.salvage(survivor, "production", place="master-keys")
        self.assertIn("The node is unchanged", mistaken.stdout)
        done = self.salvage(survivor, "production")
        self.assertNotIn("already retired", done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout)

        # The survivor's machine keeps its addresses, and gets an empty disk.
        survivor.data = survivor.data.with_name("after-the-salvage")
        old_settings = {node: node.configuration() for node in (second, third)}
        for node in (second, third):
            self.twin_of(node).joins = False
        self.cluster.start("--restore", self.cluster.directory / "salvage")
        self.assertCountEqual(self.stored(stream, user), lines)
        more = self.put(stream, events(500, 1000), user)
        new = [one for one in user.lines("get", stream) if decoded(one["Data"]) in more]
        self.assertGreater(min(map(counter_of, new)), newest_counter)

        for node, settings in old_settings.items():
            node.configuration = settings.copy
            node.start()
            self.addCleanup(node.stop)
        for node in (second, third):
            self.assert_is_retired(node, "salvaged")
        self.assertCountEqual(self.stored(stream, user), lines + more)


class CorruptSurvivorTest(SalvageTestCase):
    def put_random(self, hash_key="0", size=40_000):
        """The record is stored uncompressed. By default it ends a block of its file."""
        data = base64.b64encode(os.urandom(size)).decode()
        record = {"partition_key": "k", "explicit_hash_key": hash_key, "data": data}
        self.root.rpc("Records/PutRecords", stream_name="orders", records=[record])
        return data

    def read(self, client):
        return [one["Data"] for one in client.lines("get", "orders")]

    def flush(self, node):
        self.read(self.root.through(node))
        node.stop()
        node.start()
        self.cluster.wait_until_healthy()

    def flip_bit(self, node, record, in_footer=False):
        needle = base64.b64decode(record)[:32]
        files = (node.data / "store").glob("*.sst")
        (path,) = (one for one in files if needle in one.read_bytes())
        content = bytearray(path.read_bytes())
        content[-1 if in_footer else content.index(needle)] ^= 1
        path.write_bytes(content)

    def test_a_salvage_saves_the_intact_records_and_lists_the_gaps(self):
        survivor, place = self.cluster.nodes[2], self.cluster.directory / "salvage"
        self.root.text("stream create", "orders", "--shards", 2, "--wait")
        self.root.text("queue create", "work", "--stream", "orders")
        backed_up = self.put_random()
        self.root.text("backup create", place)
        first, middle, third = (self.put_random() for _ in range(3))
        # It shares a block with the second shard's head, and every later position
        # of the first shard falls into that block.
        self.put_random(size=100)
        head, body, tail = (self.put_random(LAST_HASH_KEY) for _ in range(3))
        self.flush(survivor)
        in_second_file = self.put_random()
        self.flush(survivor)
        in_third_file = self.put_random()
        self.flush(survivor)
        unflushed = self.put_random()
        self.assertTrue(
            self.root.lines("queue receive", "work", "--visibility-timeout", 0)
        )
        self.read(self.root.through(survivor))
        for node in self.cluster.nodes:
            node.kill()
        for record in (backed_up, middle, head, tail):
            self.flip_bit(survivor, record)
        self.flip_bit(survivor, in_third_file, in_footer=True)

        done = self.salvage(survivor, "production")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(done.stdout.count("corrupt records that"), 5, done.stdout)
        for node in self.cluster.nodes:
            node.wipe()
        self.cluster.start("--restore", place)
        intact = [backed_up, first, third, in_second_file, unflushed, body]
        self.assertCountEqual(self.read(self.root), intact)
        received = set()

        def has_all():
            records = self.root.lines("queue receive", "work", "--acknowledge")
            received.update(one["Data"] for one in records)
            return received == set(intact)

        wait_for("the queue to deliver the intact records", has_all)


class TieredSurvivorTest(SalvageTestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.tier = cls.cluster.directory / "tier"
        cls.tier.mkdir()
        cls.cluster.settings = {"tier": str(cls.tier), "local_retention": "1s"}
        cls.cluster.start()

    def put_and_tier(self, text, count):
        """Returns the record's object, once all nodes know of `count` objects."""
        before = set(self.tier.glob("*/*/*/[!.]*"))
        self.put_to("orders", "0", text)

        def is_registered():
            nodes = self.root.cli("cluster status")["Nodes"]
            return all(node["Tier"]["ObjectCount"] == count for node in nodes)

        def new_objects():
            return set(self.tier.glob("*/*/*/[!.]*")) - before

        wait_for(f"{text} to be uploaded", new_objects)
        wait_for(f"{text} to move to the tier", is_registered)
        (new,) = new_objects()
        return new

    def test_a_salvage_reads_the_tier_and_lists_its_lost_objects(self):
        self.root.text("stream create", "orders", "--shards", 1, "--wait")
        texts = ["first", "missing", "third", "corrupt"]
        objects = [self.put_and_tier(text, i + 1) for i, text in enumerate(texts)]
        for node in self.cluster.nodes:
            node.kill()
        volume = self.tier.rename(self.tier.with_name("volume"))
        self.tier.mkdir()
        unmounted = self.salvage(self.cluster.nodes[0], "production")
        self.assertNotEqual(unmounted.returncode, 0)
        self.assertRegex(unmounted.stdout, "(?s)marker is missing.*node is unchanged")
        self.assertFalse((self.cluster.directory / "salvage").exists())
        volume.rename(self.tier)
        whole = self.salvage(self.cluster.nodes[0], "production", place="whole")
        self.assertEqual(whole.returncode, 0, whole.stdout)
        self.assertNotRegex(whole.stdout, "Lost:|already retired")
        objects[1].unlink()
        objects[3].write_bytes(b"x")

        done = self.salvage(self.cluster.nodes[0], "production")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("the run can be restored", done.stdout)
        self.assertEqual(done.stdout.count("corrupt records that"), 2, done.stdout)
        for node in self.cluster.nodes:
            node.wipe()
        self.cluster.start("--restore", self.cluster.directory / "salvage")
        self.assertEqual(self.stored("orders"), ["first", "third"])
        wait_for(
            "a second cluster in the tier",
            lambda: len(list(self.tier.glob("*/group-*"))) == 2,
        )
        self.assertEqual(self.stored("orders"), ["first", "third"])
        place = self.cluster.directory / "whole"
        self.root.text("backup restore", place, "orders", "--as", "whole")
        self.assertEqual(self.stored("whole"), texts)


class TwoZonesOfTwoCellsTest(SalvageTestCase):
    def test_one_survivor_of_each_cell_becomes_a_new_cluster(self):
        stream = self.new_stream("orders")
        self.root.text("queue create", "work", "--stream", stream)
        second_cell = self.add_cell()
        for shard in range(4):
            self.move_shard(stream, shard, 9 + shard % 2)
        lines = self.put(stream, events(1000))
        first, second = self.cluster.nodes[0], second_cell[0]
        for node in (first, second):
            self.assertCountEqual(self.stored(stream, self.root.through(node)), lines)
        self.cluster.wait_until_healthy()
        for node in self.cluster.running():
            node.kill()

        too_early = self.salvage(first, "production")
        self.assertNotEqual(too_early.returncode, 0)
        self.assertIn("salvage the other cells", too_early.stdout)
        for node in (second, first):
            done = self.salvage(node, "production")
            self.assertEqual(done.returncode, 0, done.stdout)
        self.assertNotIn("Lost:", done.stdout)

        del self.cluster.nodes[3:]
        for node in self.cluster.nodes:
            node.wipe()
        self.cluster.start("--restore", self.cluster.directory / "salvage")
        self.assertCountEqual(self.stored(stream), lines)
        lines += self.put(stream, events(1000, 1000))
        self.assertCountEqual(self.stored(stream), lines)
        self.assertCountEqual(self.drain_queue(self.root, "work", set(lines)), lines)


class FormerNodesTest(RetirementTestCase):
    def test_a_replaced_machine_rejects_calls(self):
        lines = self.put(self.new_stream("orders"), events(500))
        old, away = self.cluster.nodes[2], self.cluster.nodes[1]
        old.kill()
        new = self.twin_of(old)
        self.cluster.wait_until_unreachable(new)
        self.root.text("cluster replace", 3, "--address", new.peer_address)
        new.start()
        self.cluster.wait_until_healthy()
        # A node that has just started has not heard from the new machine yet.
        away.stop()
        away.start()
        old.start()
        self.addCleanup(old.stop)
        self.assert_is_retired(old, "another machine has replaced it")
        self.cluster.wait_until_healthy()
        self.assertCountEqual(self.stored("orders", self.root.through(new)), lines)

    def test_the_nodes_of_a_removed_cell_reject_calls(self):
        nodes = self.add_cell()
        nodes[0].kill()  # It misses the removal.
        self.root.text("cluster remove-cell", 2, "--move-data", timeout="2m")
        nodes[0].start()
        nodes[1].stop()
        nodes[1].start()
        for node in nodes:
            self.assert_is_retired(node, "its cell was removed")
            node.stop()
        del self.cluster.nodes[3:]


if __name__ == "__main__":
    unittest.main()
