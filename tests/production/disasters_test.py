"""Two zones are lost, and machines that no longer belong to the cluster return."""

import subprocess
import unittest

from clients import CallError
from processes import wait_for
from production import ProductionTest, decoded, events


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
        second.kill()
        third.kill()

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
