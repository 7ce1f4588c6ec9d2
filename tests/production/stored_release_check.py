"""This build opens the data directories and the backup that a release wrote.

Usage: stored_release_check.py RELEASE

See docs/internals/testing.md#stored-releases.
"""

import json
import sys
import tarfile
import unittest
from typing import Any

import releases
from clients import CallError, Client, Key
from processes import wait_for
from production import ProductionTest, decoded, events
from stored_release import (
    ARCHIVES,
    WRITTEN_AT,
    as_written,
    query,
    read,
    restart_at,
    tier_settings,
    write,
)

# The visibility timeouts have passed by then, and nothing has expired.
OPENED_AT = WRITTEN_AT + 3600


def known_part(actual: Any, expected: Any) -> Any:
    """Returns `actual` without the fields that were added after the release."""
    if isinstance(actual, dict) and isinstance(expected, dict):
        return {k: known_part(actual[k], v) for k, v in expected.items() if k in actual}
    if isinstance(actual, list) and isinstance(expected, list):
        return [*map(known_part, actual, expected), *actual[len(expected) :]]
    return actual


class StoredReleaseTest(ProductionTest):
    release = ""

    @classmethod
    def setUpClass(cls) -> None:
        path = ARCHIVES / f"{cls.release}.tar.xz"
        if not path.exists():
            command = f"tests/production/store_release.py {cls.release}"
            raise AssertionError(f"{path} is missing; create it with `{command}`")
        cls.cluster = cls.new_cluster(round_trip_ms=0)
        cls.cluster.settings["auto_balance"] = False
        with tarfile.open(path) as archive:
            archive.extractall(cls.cluster.directory)
        if (cls.cluster.directory / "tier").exists():
            cls.cluster.settings |= tier_settings(cls.cluster, "30m")
        key = Key(*cls.cluster.access_keys.read_text().split())
        cls.cluster.root = Client(cls.cluster, key).reusing_connections()
        cls.expected = json.loads((cls.cluster.directory / "expected.json").read_text())
        # The archive's roles have the default, which was 12 hours up to release 0.4.
        for name, _, result in cls.expected["queries"]:
            if name == "role list":
                for role in result["Roles"]:
                    role["MaxSessionDuration"] = 3600
        for _, buckets in cls.expected["lakes"]:
            for bucket in buckets:
                (cls.cluster.buckets / bucket).mkdir()

    def assert_records(self, records: dict[str, dict]) -> None:
        for stream, expected in records.items():
            actual = read(self.root, stream)
            self.assertEqual(actual.keys(), expected.keys(), stream)
            self.assertEqual(known_part(actual, expected), expected, stream)

    def assert_stored_state(self) -> None:
        self.assert_records(self.expected["records"])
        self.assertTrue(self.root.cli("cluster verify")["Same"])
        for name, arguments, expected in self.expected["queries"]:
            actual = query(self.root, name, arguments)
            self.assertEqual(known_part(actual, expected), expected, (name, arguments))
        for stream, lines in self.expected["aggregated"]:
            records = self.root.lines("get", stream, "--deaggregate")
            self.assertCountEqual([decoded(one["Data"]) for one in records], lines)
        for stream, shard, number in self.expected.get("skips", ()):
            iterator = self.root.rpc(
                "Records/GetShardIterator",
                stream_name=stream,
                shard_id=shard,
                shard_iterator_type="AFTER_SEQUENCE_NUMBER",
                starting_sequence_number=number,
            )
            page = self.root.rpc("Records/GetRecords", **iterator)
            self.assertTrue(page["skipped_expired_records"], stream)
        for key_id, secret, is_enabled, stream in self.expected["keys"]:
            user = Client(self.cluster, Key(key_id, secret))
            if is_enabled:
                user.aws("kinesis:ListShards", StreamName=stream)
            error = "AccessDenied" if is_enabled else "UnrecognizedClient"
            with self.assertRaisesRegex(CallError, error):
                user.aws("kinesis:DeleteStream", StreamName=stream)

    def assert_clients_resume(self, has_queue_progress: bool = True) -> None:
        for request, numbers in self.expected["producers"]:
            results = self.root.rpc("Records/PutRecords", **request)["records"]
            self.assertEqual(
                [(one["sequence_number"], one["duplicate"]) for one in results],
                [(number, True) for number in numbers],
            )
        for stream, group, backlog in self.expected["groups"]:
            consumed = self.consume(self.root, stream, group, len(backlog))
            self.assertCountEqual(consumed, backlog)
        for queue, due in self.expected["queues"]:
            received = self.drain_queue(self.root, queue, due)
            if has_queue_progress:
                self.assertCountEqual(received, due)

    def write_more(self) -> dict[str, dict]:
        """Returns all records. The new ones must follow the old in each shard."""
        lines, records = events(8, 1000), {}
        for stream, old in self.expected["records"].items():
            new = write(self.root, stream, [line.encode() for line in lines])
            records[stream] = read(self.root, stream)
            self.assertCountEqual(as_written(records[stream]), as_written(old) + new)
            for shard, found in records[stream].items():
                first = found[: len(old[shard])]
                self.assertEqual(known_part(first, old[shard]), old[shard])
                numbers = [int(one["SequenceNumber"]) for one in found]
                self.assertEqual(numbers, sorted(set(numbers)))
        for _, buckets in self.expected["lakes"]:
            for bucket in buckets:
                self.assertCountEqual(self.delivered(bucket, len(lines)), lines)
        return records

    def start_one_by_one(self) -> None:
        """One node reports its status, and two raise the level to the floor."""
        first, second, third = self.cluster.nodes
        first.start()
        client = self.root.through(first)
        wait_for(
            "the status of a node without a quorum",
            lambda: "UNREACHABLE" in client.attempt("cluster status").stdout,
        )
        second.start()
        raised = b"raised the format level to 4"
        wait_for(
            "the raise",
            lambda: raised in first.log.read_bytes() + second.log.read_bytes(),
        )
        with self.assertRaisesRegex(CallError, "node 3 has not reported its version"):
            client.text("cluster finalize-upgrade")
        third.start()
        self.cluster.wait_until_healthy()

    def test_everything_is_there_and_the_cluster_continues(self) -> None:
        level = releases.format_levels()[self.release]
        if level < 4:
            self.start_one_by_one()
        else:
            self.cluster.start()
        self.assert_stored_state()
        self.assertTrue(self.root.cli("cluster finalize-upgrade")["Finalized"])
        self.assert_clients_resume()
        records = self.write_more()
        self.cluster.stop()
        self.cluster.start()
        self.assert_records(records)
        self.assertTrue(self.root.cli("cluster verify")["Same"])

        if level == 1:
            return  # Release 0.1 has no backups.
        backup = self.cluster.directory / "backup"
        self.root.text("backup verify", backup)
        self.root.text("backup restore", backup, "flushed-secrets", "--as", "copy")
        original = self.expected["records"]["flushed-secrets"]
        self.assert_records({"copy": original})
        self.cluster.stop()
        for node in self.cluster.nodes:
            node.wipe()
        for path in self.objects("."):
            path.unlink()
        self.cluster.start("--restore", backup)
        self.assert_stored_state()
        # A backup of release 0.2 may lack it (docs/operate/backups.md).
        self.assert_clients_resume(has_queue_progress=level > 2)
        self.write_more()


if __name__ == "__main__":
    restart_at(OPENED_AT)
    StoredReleaseTest.release = sys.argv.pop(1)
    unittest.main()
