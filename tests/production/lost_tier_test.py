"""The tier's directory is not mounted, loses objects, or is lost for good."""

import contextlib
import json
import re
import shutil
import unittest

from backup_case import BackupTestCase
from clients import CallError
from processes import wait_for
from production import LAST_HASH_KEY, SHARDS, decoded, shard_id


class LostTierTestCase(BackupTestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.tier = cls.cluster.directory / "tier"
        cls.tier.mkdir()
        cls.cluster.settings = {"tier": str(cls.tier), "local_retention": "1s"}
        cls.cluster.start()

    def tiers(self):
        done = self.root.attempt("cluster status")
        nodes = json.loads(done.stdout or "{}").get("Nodes", [])
        return [node["Tier"] or {} for node in nodes]

    def wait_for_errors(self, text):
        def all_report():
            errors = [tier.get("Error", "") for tier in self.tiers()]
            return sum(text in error for error in errors) == len(self.cluster.nodes)

        wait_for(f"each node to report '{text}'", all_report)

    def tiered(self):
        return set(self.tier.glob("*/*/*/[!.]*"))

    def wait_until_tiered(self, before):
        """Returns the new object, once the first cell has registered it."""

        def is_registered():
            objects = self.tiered()
            if not objects - before:
                return None
            counts = [tier.get("ObjectCount") for tier in self.tiers()[:3]]
            return counts == [len(objects)] * 3 and objects - before

        (new,) = wait_for("a new object", is_registered)
        return new

    def put_and_tier(self, stream, text):
        """Returns the record's sequence number and its object."""
        before = self.tiered()
        (number,) = self.put_to(stream, LAST_HASH_KEY, text)
        return number, self.wait_until_tiered(before)

    @contextlib.contextmanager
    def unmounted(self):
        volume = self.tier.rename(self.tier.with_name("volume"))
        self.tier.mkdir()
        yield
        self.assertEqual(list(self.tier.glob("*.marker")), [])
        self.assertEqual(self.tiered(), set())
        shutil.rmtree(self.tier)
        volume.rename(self.tier)


class UnmountedTierTest(LostTierTestCase):
    def test_nothing_moves_until_the_store_is_back_or_is_declared_lost(self):
        stream = self.new_stream("orders")
        self.put_and_tier(stream, "before")
        before = self.tiered()
        with self.unmounted():
            self.put_to(stream, LAST_HASH_KEY, "meanwhile")
            self.wait_for_errors(".marker is missing")
            with self.assertRaisesRegex(CallError, "lacks this cluster's marker"):
                self.back_up()
            for node in self.cluster.nodes:
                node.kill()
            self.cluster.nodes[1].wipe()
            self.cluster.start()
            self.add_cell()
            self.wait_for_errors(".marker is missing")
        self.wait_until_tiered(before)
        for node in self.cluster.nodes:
            client = self.root.through(node)
            self.assertEqual(self.stored(stream, client), ["before", "meanwhile"])

        # The steps of docs/operate/tiering.md#replace-a-lost-tier.
        (marker,) = self.tier.glob("*.marker")
        lost = self.tier.rename(self.tier.with_name("lost"))
        self.tier.mkdir()
        self.wait_for_errors(".marker is missing")
        status = str(self.root.rpc("Cluster/GetClusterStatus"))
        marker.write_text(re.search("replace-[0-9a-f]{8}", status)[0] + "\n")
        self.root.text("stream trim", stream, "--before", "now")
        self.put_and_tier(stream, "after")
        self.assertEqual(self.stored(stream), ["after"])
        self.tier.rename(self.tier.with_name("replacement"))
        lost.rename(self.tier)
        self.wait_for_errors(".marker has changed")


class FirstUploadTest(LostTierTestCase):
    def test_the_marker_counts_before_any_record_has_moved(self):
        stream = self.new_stream("orders")
        wait_for("a claim", lambda: list(self.tier.glob("*.node-*")))
        for node in self.cluster.nodes:
            node.kill()
        # Without the claims, only the recorded marker tells of the first store.
        for claim in self.cluster.directory.glob("node-*/TIER_CLAIM"):
            claim.unlink()
        for claim in self.tier.glob("*.node-*"):
            claim.unlink()
        with self.unmounted():
            self.cluster.start()
            self.put_to(stream, LAST_HASH_KEY, "first")
            self.wait_for_errors(".marker is missing")
        self.wait_until_tiered(before=set())
        self.assertEqual(self.stored(stream), ["first"])


class LostObjectTest(LostTierTestCase):
    def read_after(self, stream, number):
        """The last shard's records, with "gap" where the reader is told of one."""
        iterator = self.root.rpc(
            "Records/GetShardIterator",
            stream_name=stream,
            shard_id=shard_id(SHARDS - 1),
            shard_iterator_type="AFTER_SEQUENCE_NUMBER",
            starting_sequence_number=number,
        )["shard_iterator"]
        read = []
        while iterator:
            got = self.root.rpc("Records/GetRecords", shard_iterator=iterator)
            news = ["gap"] if got.get("skipped_expired_records") else []
            news += [decoded(one["data"]) for one in got.get("records", [])]
            read += news
            iterator = news and got.get("next_shard_iterator")
        return read

    def restore_stream(self, stream, *options):
        self.delete(stream)
        return self.root.attempt("backup restore", self.place, stream, *options)

    def test_a_backup_has_the_rest_and_a_later_run_fills_the_holes(self):
        texts = ["first", "second", "lost", "fourth", "corrupt"]
        stream, closed = self.new_stream("orders"), self.new_stream("closed")
        tiered = [self.put_and_tier(stream, text) for text in texts]
        numbers, objects = zip(*tiered, strict=True)
        kept, _ = self.put_and_tier(closed, "kept")
        _, last = self.put_and_tier(closed, "last")
        self.root.text("shard split", closed, SHARDS - 1, "--wait")
        contents = {path: path.read_bytes() for path in (objects[2], objects[4], last)}
        objects[2].unlink()
        objects[4].write_bytes(b"x")
        last.unlink()

        for _ in range(2):
            done = self.root.attempt("backup create", self.place)
            self.assertEqual(done.returncode, 5, done.stderr)
            for path in contents:
                self.assertIn(path.name, done.stderr)
        self.assertIn(f"{shard_id(SHARDS - 1)} of stream orders", done.stderr)
        with_holes = "--run", json.loads(done.stdout)["Backup"]
        verified = self.root.attempt("backup verify", self.place)
        self.assertEqual(verified.returncode, 5, verified.stderr)
        self.assertEqual(len(json.loads(verified.stdout)["Holes"]), 3)
        for path, content in contents.items():
            path.write_bytes(content)
        self.back_up()
        self.assertEqual(self.root.cli("backup verify", self.place)["Holes"], [])
        self.assertEqual(self.restore_stream(stream).returncode, 0)
        self.assertEqual(self.read_after(stream, numbers[0]), texts[1:])

        def check_readers():
            told = ["second", "gap", "fourth", "gap"]
            self.assertEqual(self.read_after(stream, numbers[0]), told)
            self.put_to(stream, LAST_HASH_KEY, "new")
            self.assertEqual(self.read_after(stream, numbers[0]), [*told, "new"])
            self.assertEqual(self.read_after(closed, kept), ["gap"])

        for name in (stream, closed):
            self.assertEqual(self.restore_stream(name, *with_holes).returncode, 5)
        check_readers()
        for node in self.cluster.nodes:
            node.kill()
            node.wipe()
        self.cluster.start("--restore", self.place, *with_holes)
        self.assertIn(objects[2].name, self.cluster.nodes[0].log.read_text())
        check_readers()
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.place = self.place.with_name("of-the-restored-cluster")
        self.back_up()
        self.root.text("backup verify", self.place)


if __name__ == "__main__":
    unittest.main()
