"""Old records move to an S3 that fails, and readers notice nothing."""

import base64
import os
import shutil
import time
import unittest
from unittest import mock

from backup_case import BackupTestCase
from clients import CallError
from mock_s3 import BUCKET, REGION, MockS3, error
from processes import wait_for
from production import LAST_HASH_KEY, SHARDS, events, shard_id

GROUPS = 8
FOREIGN = "tier/another/group-1/stream-999/1-0-0-0000000000000001"


def end_ms_of(name):
    return name.split("/")[4].split("-")[0]


class TieringTest(BackupTestCase):
    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = cls.new_cluster()
        certificate = cluster.certificates / "node-1.crt"
        cls.s3 = MockS3(certificate, certificate.with_suffix(".key"))
        cls.addClassCleanup(cls.s3.close)
        cls.s3.dialect = "ceph"
        cls.s3.objects[FOREIGN] = b"theirs"
        # A bucket without versioning needs none of these permissions.
        cls.s3.denied = {"list_versions", "delete_version", "list_uploads"}
        key = cls.s3.new_key()
        cls.environment = {
            **{
                name: value
                for name, value in os.environ.items()
                if name in ("PATH", "LD_LIBRARY_PATH") or name.endswith("SAN_OPTIONS")
            },
            "HOME": str(cluster.directory),
            "AWS_ENDPOINT_URL": cls.s3.url,
            "AWS_CA_BUNDLE": str(cluster.authority),
            "AWS_REGION": REGION,
            "AWS_ACCESS_KEY_ID": key["AccessKeyId"],
            "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"],
            "AWS_SESSION_TOKEN": key["SessionToken"],
            # Even a client that ignored the endpoint would reach only the mock.
            "https_proxy": cls.s3.url.replace("https:", "http:"),
            "no_proxy": "127.0.0.1,127.0.1.1,127.0.1.2,127.0.1.3",
        }
        cluster.settings = {"tier": f"s3://{BUCKET}/tier", "local_retention": "1s"}
        cls.start(*cluster.nodes)

    @classmethod
    def launch(cls, nodes, *flags):
        with mock.patch.dict(os.environ, cls.environment, clear=True):
            for node in nodes:
                node.start(*flags)

    @classmethod
    def start(cls, *nodes):
        cls.launch(nodes)
        cls.cluster.wait_until_healthy()

    def setUp(self):
        super().setUp()
        self.earlier = {name.split("/")[3] for name in self.tiered_by_all()}

    def tiered_by_all(self):
        with self.s3.lock:
            return {
                name: data
                for name, data in self.s3.objects.items()
                if "/stream-" in name
            }

    def tiered(self):
        """The objects of this test's streams."""
        return {
            name: data
            for name, data in self.tiered_by_all().items()
            if name.split("/")[3] not in self.earlier
        }

    def tiers(self):
        return [node["Tier"] for node in self.root.cli("cluster status")["Nodes"]]

    def wait_until_tiered(self, groups=GROUPS):
        def is_registered():
            count = len(self.tiered_by_all()) - 1
            has_all = len({name.split("/")[2] for name in self.tiered()}) == groups
            return has_all and all(one["ObjectCount"] == count for one in self.tiers())

        wait_for("records of each group in the tier", is_registered)

    def outlast_local_retention(self, stream):
        """Puts a record, and returns it once it has moved to the tier."""
        began_ms = int(time.time() * 1000)
        self.put_to(stream, LAST_HASH_KEY, str(began_ms))
        wait_for(
            "the record's object",
            lambda: any(int(end_ms_of(name)) >= began_ms for name in self.tiered()),
        )
        return str(began_ms)

    def size_of(self, stream):
        def size():
            listed = self.root.cli("stream list")["StreamSummaries"]
            return {one["StreamName"]: one.get("SizeBytes") for one in listed}[stream]

        return wait_for(f"the size of {stream}", size)

    def problems(self):
        problems = self.root.cli("cluster status")["Problems"]
        return {one["Kind"]: one["Message"] for one in problems}

    def read_last_shard(self, stream):
        iterator = self.root.aws(
            "kinesis:GetShardIterator",
            StreamName=stream,
            ShardId=shard_id(SHARDS - 1),
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]
        return self.root.aws("kinesis:GetRecords", ShardIterator=iterator)["Records"]

    def test_every_reader_crosses_a_split_moves_a_lost_disk_and_a_backup(self):
        stream = self.new_stream("orders")
        user = self.user(roles=[f"produce:{stream}", f"consume:{stream}", "receive:*"])
        lines = self.put(stream, events(500), user)
        self.wait_until_tiered()
        self.root.text("shard split", stream, 0, "--wait")
        for shard in range(8, 11):
            self.move_shard(stream, shard)
        first, second, _ = self.cluster.nodes
        second.kill()
        second.wipe()
        lines += self.put(stream, events(500, len(lines)), user.through(first))
        self.start(second)
        lines += self.put(stream, events(500, len(lines)), user)

        for node in self.cluster.nodes:
            self.assertCountEqual(self.stored(stream, user.through(node)), lines)
        downloads = self.root.through(second).metrics()["trireme_tier_downloads_total"]
        self.assertGreaterEqual(downloads, SHARDS // 2)
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.assertCountEqual(self.consume(user, stream, "billing", len(lines)), lines)
        self.root.text(
            "queue create", "work", "--stream", stream, "--from", "trim-horizon"
        )
        self.assertEqual(set(self.drain_queue(user, "work", lines)), set(lines))
        bucket = self.new_bucket("lake")
        delivery = "--stream", stream, "--bucket", bucket, "--freshness", 1
        self.root.text("channel create", "lake", *delivery, "--from", "trim-horizon")
        self.assertEqual(set(self.delivered(bucket, len(lines))), set(lines))
        self.assertFalse(any(b"card 4111" in data for data in self.tiered().values()))

        self.root.text("queue delete", "work")
        self.root.text("channel delete", "lake")
        describe = "channel describe", "lake"
        wait_for("no channel", lambda: self.root.attempt(*describe).returncode == 3)
        self.back_up()
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())
        self.root.text("backup restore", self.place, stream)
        self.assertCountEqual(self.stored(stream), lines)
        self.delete(stream)
        wait_for("the objects to be deleted again", lambda: not self.tiered())
        self.assertEqual(self.s3.objects[FOREIGN], b"theirs")

    def test_puts_continue_and_the_status_tells_while_uploads_fail(self):
        stream = self.new_stream("clicks")
        self.s3.faults["put"] = [error(503, "SlowDown")] * 100_000
        lines = self.put(stream, events(500))
        wait_for(
            "the failure in the status",
            lambda: any(
                "SlowDown" in one["Error"] and one["UploadLagMillis"]
                for one in self.tiers()
            ),
        )
        lines += self.put(stream, events(500, len(lines)))
        self.assertCountEqual(self.stored(stream), lines)
        self.assertEqual(self.tiered(), {})
        with self.s3.lock:
            self.s3.faults.clear()
        self.wait_until_tiered()
        self.assertCountEqual(self.stored(stream), lines)
        wait_for(
            "the end of the failure",
            lambda: not any(one["Error"] for one in self.tiers()),
        )

        self.root.text("stream trim", stream, "--before", "now")
        wait_for("the trimmed objects to be deleted", lambda: not self.tiered())
        self.assertEqual(self.stored(stream), [])

    def test_a_missing_object_is_an_error_and_a_problem_until_it_is_back(self):
        stream = self.new_stream("audit")
        self.put_to(stream, LAST_HASH_KEY, "old")
        self.wait_until_tiered(groups=1)
        ((name, data),) = self.tiered().items()
        with self.s3.lock:
            del self.s3.objects[name]
        self.put_to(stream, LAST_HASH_KEY, "new")
        with self.assertRaisesRegex(CallError, "^ServiceUnavailable.* is missing"):
            self.read_last_shard(stream)
        problem = wait_for("a problem", lambda: self.problems().get("tier_unreadable"))
        self.assertIn(name.split("/", 2)[2], problem)
        self.assertIn(name.split("/")[1], problem)
        self.assertIn(f"stream {stream}", problem)

        with self.s3.lock:
            self.s3.objects[name] = data
        self.assertEqual(self.stored(stream), ["old", "new"])
        wait_for("its end", lambda: "tier_unreadable" not in self.problems())

        node = self.cluster.nodes[0]
        with mock.patch.dict(self.cluster.settings, tier=f"s3://{BUCKET}/typo"):
            node.stop()
            self.start(node)
        wait_for("an error", lambda: "correct `tier`" in self.tiers()[0]["Error"])
        with self.s3.lock:
            self.assertEqual([one for one in self.s3.objects if "typo" in one], [])
        node.stop()
        self.start(node)
        end_ms = end_ms_of(name)
        before = f"@{end_ms[:-3]}.{end_ms[-3:]}"
        self.root.text("stream trim", stream, "--before", before)
        wait_for("the object to be deleted", lambda: name not in self.tiered())
        self.assertEqual(self.stored(stream), ["new"])
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())

    def test_an_empty_bucket_is_not_taken_for_a_new_tier(self):
        stream = self.new_stream("emptied")
        lines = self.put(stream, events(500))
        self.wait_until_tiered()
        with self.s3.lock:
            objects, self.s3.objects = self.s3.objects, {}
        lines += self.put(stream, events(500, len(lines)))
        wait_for(
            "each node's error",
            lambda: all(".marker is missing" in one["Error"] for one in self.tiers()),
        )
        with self.s3.lock:
            strays, self.s3.objects = self.s3.objects, objects
        self.assertEqual([name for name in strays if name.endswith(".marker")], [])
        lines.append(self.outlast_local_retention(stream))
        self.assertCountEqual(self.stored(stream), lines)
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())

    def test_verification_downloads_whole_objects_and_checks_each_shard(self):
        stream = self.new_stream("verified")
        self.put(stream, events(500))
        self.wait_until_tiered()
        self.outlast_local_retention(stream)
        self.wait_until_tiered()
        objects = self.tiered()
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        for name, data in objects.items():
            self.assertGreaterEqual(self.s3.range_reads[name, len(data)], 3)

        name = max(objects, key=lambda one: len(objects[one]))
        corrupt = bytearray(objects[name])
        corrupt[len(corrupt) // 2] ^= 1
        with self.s3.lock:
            self.s3.objects[name] = bytes(corrupt)
        with self.assertRaisesRegex(CallError, f"{name.split('/', 2)[2]} is corrupt"):
            self.root.text("cluster verify")
        with self.s3.lock:
            self.s3.objects[name] = objects[name]
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())

    def swap_disks_with_copies(self):
        for node in self.cluster.nodes:
            node.kill()
            used = node.data.rename(node.data.with_suffix(".used"))
            node.data.with_suffix(".copy").rename(node.data)
            used.rename(node.data.with_suffix(".copy"))
        self.start(*self.cluster.nodes)

    def test_nodes_on_copies_of_the_disks_leave_the_objects_alone(self):
        def claims():
            with self.s3.lock:
                names = [name for name in self.s3.objects if ".node-" in name]
                return {name: self.s3.objects[name] for name in names}

        stream = self.new_stream("copied")
        self.put_to(stream, LAST_HASH_KEY, "before")
        self.wait_until_tiered(groups=1)
        for node in self.cluster.nodes:
            node.kill()
            shutil.copytree(node.data, node.data.with_suffix(".copy"))
        old = claims()
        self.start(*self.cluster.nodes)
        self.put_to(stream, LAST_HASH_KEY, "after")
        wait_for("a second object", lambda: len(self.tiered()) == 2)
        self.wait_until_tiered(groups=1)
        wait_for("new claims", lambda: len(claims().items() - old.items()) == 3)
        objects = self.tiered()

        self.swap_disks_with_copies()
        self.assertEqual(self.stored(stream), ["before"])
        self.delete(stream)
        wait_for(
            "each node's error, and the end of the rows",
            lambda: all(
                "another copy" in one["Error"] and one["ObjectCount"] == 0
                for one in self.tiers()
            ),
        )
        self.swap_disks_with_copies()
        self.assertEqual(self.tiered(), objects)
        self.assertEqual(self.stored(stream), ["before", "after"])
        self.delete(stream)
        wait_for("the objects to be deleted", lambda: not self.tiered())

    def test_a_cluster_is_restored_without_disk_space_for_the_tier(self):
        stream = self.new_stream("year")
        lines = []
        for _ in range(2):
            large = [base64.b64encode(os.urandom(9000)).decode() for _ in range(500)]
            lines += self.put(stream, large)
            lines.append(self.outlast_local_retention(stream))
            self.back_up()
            self.move_shard(stream, len(lines) // 500)
        self.root.text("shard split", stream, 0, "--wait")
        lines += self.put(stream, events(500))
        self.back_up()
        size = self.size_of(stream)
        first, second, _ = nodes = self.cluster.nodes
        for node in nodes:
            node.kill()
            node.wipe()
        old = self.tiered()

        restore = "--restore", self.place
        self.s3.faults["put"] = [error(503, "SlowDown")] * 100_000
        self.launch(nodes, *restore)
        wait_for("node 2", lambda: "waiting for node 1" in second.log.read_text())
        on_disk = sum(path.stat().st_size for path in second.data.rglob("*.sst"))
        self.assertLess(on_disk, sum(map(len, lines)) / 10)
        first.kill()
        second.kill()
        self.launch([second])
        self.assertEqual(second.process.wait(), 1)
        self.assertIn("start with --restore again", second.log.read_text())
        with self.s3.lock:
            self.s3.faults.clear()
        self.launch([first, second], *restore)
        self.cluster.wait_until_healthy()

        self.assertEqual(self.size_of(stream), size)
        second.kill()
        second.wipe()
        self.start(second)
        lines += self.put(stream, events(500, 500))
        for node in nodes:
            self.assertCountEqual(self.stored(stream, self.root.through(node)), lines)
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        self.delete(stream)
        wait_for("only the old cluster's objects", lambda: self.tiered() == old)
        with self.s3.lock:
            for name in old:
                del self.s3.objects[name]

    # It is the last test, because versioning cannot be turned off.
    def test_versions_are_deleted_or_the_status_reports_them(self):
        def versions(name):
            with self.s3.lock:
                return list(self.s3.versions.get(name, {}).values())

        def wait_for_error(text):
            wait_for(text, lambda: any(text in one["Error"] for one in self.tiers()))

        streams = [self.new_stream(name) for name in ("gone", "needed")]
        for stream in streams:
            self.put_to(stream, LAST_HASH_KEY, stream)
        wait_for("two objects", lambda: len(self.tiered()) == 2)
        gone, needed = sorted(
            self.tiered(), key=lambda name: int(name.split("/")[3].split("-")[1])
        )
        # A node does not accept a store that lacks all of the newest objects.
        self.outlast_local_retention("needed")
        self.wait_until_tiered(groups=len({one.split("/")[2] for one in self.tiered()}))
        current = self.tiered().keys() - {gone, needed}
        # Of a deleted stream, an earlier release has left a version and an upload.
        old, unfinished = (
            f"{gone.rsplit('/', 2)[0]}/stream-{number}/{gone.rsplit('/', 1)[1]}"
            for number in (900, 901)
        )
        with self.s3.lock:
            self.s3.is_versioned = True
            self.s3.store(gone, self.s3.objects[gone])
            self.s3.store(old, b"old")
            for name in (old, needed, FOREIGN):
                self.s3.store(name, None)
            self.s3.uploads["left"], self.s3.upload_keys["left"] = {}, unfinished
        self.delete("gone")
        wait_for_error("allow s3:ListBucketVersions")

        for node in self.cluster.nodes:
            node.kill()
        self.s3.denied = {"list_versions", "delete_version"}
        self.start(*self.cluster.nodes)
        wait_for_error("allow s3:ListBucketVersions")
        self.s3.denied = {"delete_version"}
        wait_for_error("Object Lock")
        self.outlast_local_retention(self.new_stream("later"))
        self.delete("later")
        wait_for("the deletions", lambda: self.tiered().keys() == current)
        self.assertEqual([one is None for one in versions(gone)], [False, False, True])

        self.s3.denied = set()
        wait_for("no error", lambda: not any(one["Error"] for one in self.tiers()))
        wait_for("no upload", lambda: "left" not in self.s3.uploads)
        with self.s3.lock:
            kept = [name for name in self.s3.versions if "/stream-" in name]
        self.assertCountEqual(kept, [needed, FOREIGN])
        self.assertEqual([len(versions(name)) for name in kept], [2, 2])


if __name__ == "__main__":
    unittest.main()
