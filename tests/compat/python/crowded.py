"""Deliveries, searches and schema checks together stay within `memory`."""

import concurrent.futures
import json
import os
import re
import shutil
import subprocess
import unittest

import crowd
from production import ProductionTest, decoded, encoded, shard_id

MEMORY_BYTES = 512 << 20
THREADS_MAX = 100


class CrowdedTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()
        cls.crowd = crowd.Crowd(cls.cluster)
        cls.addClassCleanup(cls.crowd.s3.close)

    def parquet_ids(self, channel):
        directory = self.cluster.directory / channel
        directory.mkdir()
        for number, data in enumerate(self.crowd.objects(channel)):
            (directory / f"{number}.parquet").write_bytes(data)
        query = f"SELECT id FROM '{directory}/*.parquet' ORDER BY id"
        rows = json.loads(subprocess.check_output(["duckdb", "-json", "-c", query]))
        shutil.rmtree(directory)
        return [row["id"] for row in rows]

    def events_of(self, channel):
        """The log lines that could explain a repeated delivery."""
        pattern = rf".*(?:channel {channel} |the leader in term (?![12]$)).*"
        logs = self.cluster.directory.glob("node-*.log")
        return re.findall(pattern, "".join(log.read_text() for log in logs), re.M)

    def put_and_read(self, text):
        client = self.root.through(self.cluster.nodes[0])
        names = {"StreamName": "probe"}
        put = client.aws(
            "kinesis:PutRecord",
            **names,
            PartitionKey="k",
            ExplicitHashKey="0",
            Data=encoded(text),
        )
        iterator = client.aws(
            "kinesis:GetShardIterator",
            **names,
            ShardId=shard_id(0),
            ShardIteratorType="AT_SEQUENCE_NUMBER",
            StartingSequenceNumber=put["SequenceNumber"],
        )
        (record,) = client.aws("kinesis:GetRecords", **iterator)["Records"]
        self.assertEqual(decoded(record["Data"]), text)

    def test_all_work_together_stays_within_the_limit(self):
        self.new_stream("probe")
        # Leaders leave a node whose disk stalls, and a new leader repeats the
        # batches in flight. With the others drained, one node does all the work.
        for node in self.cluster.nodes[1:]:
            self.root.text("cluster drain", node.number)
        # Longer than a node tolerates a stalled batch. No record may be repeated.
        self.crowd.s3.completion_seconds = 5
        self.crowd.s3.throttles_every_part_once = True
        self.crowd.add_idle_channels(2 * THREADS_MAX)
        self.crowd.prepare(backlog_bytes=10_000_000)
        self.assertLess(max(map(crowd.thread_count, self.crowd.pids)), THREADS_MAX)
        with self.crowd.running() as deliveries:
            while not concurrent.futures.wait([deliveries], timeout=0.2).done:
                self.put_and_read(os.urandom(8).hex())
        print(f"the peak was {self.crowd.peak_bytes >> 20} MiB", flush=True)
        self.assertLess(self.crowd.peak_bytes, MEMORY_BYTES)
        self.assertEqual(self.crowd.checked_versions, crowd.SCHEMA_CHECKS)
        (error,) = self.crowd.search_errors
        self.assertIn("exceeds the limit of 16777216 bytes", error)
        lines = b"".join(record + b"\n" for record in self.crowd.records)
        for name in self.crowd.names:
            if name.startswith("parquet"):
                self.assertEqual(
                    self.parquet_ids(name), list(range(len(self.crowd.records)))
                )
            else:
                objects = self.crowd.objects(name)
                counts = [data.count(b"\n") for data in objects]
                if b"".join(objects) != lines:
                    self.fail(f"{name} has {counts} records; {self.events_of(name)}")


if __name__ == "__main__":
    unittest.main()
