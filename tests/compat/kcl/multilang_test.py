"""The KCL's MultiLangDaemon runs a Python record processor, with the manual's file."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

from processes import die_with_parent, wait_for
from production import ProductionTest, events, shard_id

HERE = pathlib.Path(__file__).resolve().parent
GUIDE = HERE.parents[2] / "docs/guides/aws-clients.md"
KCLPY = pathlib.Path(os.environ.get("COMPAT_BUILD", "build/compat"), "kclpy").resolve()
FIELDS = ("ShardId", "SequenceNumber", "PartitionKey", "Data")
SHORTER_WAITS = """
shardSyncIntervalMillis = 1000
leaseAssignmentIntervalMillis = 1000
workerMetricsReporterFreqInMillis = 1000
parentShardPollIntervalMillis = 500
metricsBufferTimeMillis = 2000
"""
# The KCL gives a call to CloudWatch five seconds, which a busy machine can miss.
REFUSED_CALL = re.compile(
    r"AccessDenied.*|Could not publish.*\n(?!.*TimeoutException).*"
)


def by_shard(records):
    shards = {}
    for record in records:
        shards.setdefault(record["ShardId"], []).append([record[f] for f in FIELDS])
    return shards


class MultiLangDaemonTest(ProductionTest):
    def start_daemon(self, user):
        directory = self.cluster.directory
        (properties,) = re.findall(r"```properties\n(.*?)```", GUIDE.read_text(), re.S)
        address = self.cluster.nodes[0].kinesis_address
        properties = properties.replace("127.0.0.1:4567", address) + SHORTER_WAITS
        (directory / "billing.properties").write_text(properties)
        shutil.copy(HERE / "record_processor.py", directory / "billing.py")
        subprocess.run(
            ["keytool", "-importcert", "-noprompt", "-file", self.cluster.authority]
            + ["-keystore", directory / "truststore", "-storepass", "changeit"],
            check=True,
            capture_output=True,
        )
        self.record_log = directory / "records"
        self.record_log.touch()
        # The cluster prints the end of logs with such names if a test fails.
        self.log = directory / "node-daemon.log"
        with self.log.open("wb") as log:
            self.daemon = subprocess.Popen(
                [shutil.which("java"), "-Xmx256m", "-XX:+UseSerialGC"]
                + ["-XX:TieredStopAtLevel=1", "-Djavax.net.ssl.trustStore=truststore"]
                + ["-Djavax.net.ssl.trustStorePassword=changeit"]
                + ["-cp", f"{KCLPY}/amazon_kclpy/jars/*:."]
                + ["software.amazon.kinesis.multilang.MultiLangDaemon"]
                + ["--properties-file", "billing.properties"],
                cwd=directory,
                env={
                    "PATH": "/usr/bin:/bin",
                    "LANG": "C.UTF-8",
                    "PYTHONPATH": str(KCLPY),
                    "RECORD_LOG": str(self.record_log),
                    "AWS_ACCESS_KEY_ID": user.key.id,
                    "AWS_SECRET_ACCESS_KEY": user.key.secret,
                    "AWS_EC2_METADATA_DISABLED": "true",
                },
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                preexec_fn=die_with_parent,
            )
        self.addCleanup(self.daemon.wait)
        self.addCleanup(os.killpg, self.daemon.pid, signal.SIGKILL)

    def processed(self, count):
        """Every delivery, once `count` different records are among them."""

        def records():
            self.assertIsNone(self.daemon.poll(), "the daemon has exited")
            lines = self.record_log.read_text().split("\n")[:-1]
            deliveries = [json.loads(line) for line in lines]
            return len({one["Data"] for one in deliveries}) >= count and deliveries

        return wait_for(f"{count} processed records", records, 180)

    def check_deliveries(self, deliveries, stored):
        """Each lease gets exactly the records after the checkpoint that it began at.

        A record may therefore be repeated only after a lost lease, and only if it
        had not been checkpointed.
        """
        leases = {}
        for one in deliveries:
            leases.setdefault(tuple(one["Lease"]), []).append(one)
        for (_, checkpoint), records in leases.items():
            ((shard, received),) = by_shard(records).items()
            positions = ["TRIM_HORIZON", *(one[1] for one in stored[shard])]
            expected = stored[shard][positions.index(checkpoint) :]
            self.assertEqual(received, expected[: len(received)])

    def checkpoints(self):
        leases = self.root.aws("dynamodb:Scan", TableName="billing")["Items"]
        return {one["leaseKey"]["S"]: one["checkpoint"]["S"] for one in leases}

    def test_every_record_is_processed_in_order_and_checkpointed_across_a_split(self):
        stream = self.new_stream("orders")
        self.put(stream, events(500))
        self.start_daemon(self.user(roles=["consume:orders", "kcl:billing"]))
        self.processed(500)
        self.root.text("shard split", stream, 0, "--wait")
        self.put(stream, events(2000, 500))

        stored = by_shard(self.root.lines("get", stream))
        self.assertEqual(len(stored), 66)
        self.check_deliveries(self.processed(2500), stored)
        del stored[shard_id(0)]  # The KCL deletes the lease of a finished parent.
        newest = {shard: records[-1][1] for shard, records in stored.items()}
        wait_for(
            "the checkpoints", lambda: newest.items() <= self.checkpoints().items()
        )

        def measured_leases():
            leases = self.root.rpc(
                "Inspection/GetReaderLag",
                stream_name=stream,
                name="billing",
                kind="KCL_APPLICATION",
                include_leases=True,
            ).get("leases", [])
            return {
                one["shard_id"]: one.get("checkpoint")
                for one in leases
                if one.get("millis_behind") == "0"
            }

        wait_for("no lag", lambda: newest.items() <= measured_leases().items())

        node = self.root.through(self.cluster.nodes[0])
        wait_for(
            "the daemon's CloudWatch metrics",
            lambda: any('metric="RecordsProcessed"' in one for one in node.metrics()),
        )
        self.assertEqual(REFUSED_CALL.findall(self.log.read_text()), [])


if __name__ == "__main__":
    unittest.main()
