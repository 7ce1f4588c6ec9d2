"""A starting node holds calls until it can serve them, but never probes."""

import concurrent.futures
import json
import socket
import subprocess
import tempfile
import unittest
import urllib.request

from clients import CallError, Key
from processes import die_with_parent, free_port, wait_for
from production import BINARIES, ProductionTest, encoded


def wait_for_port(address):
    host, port = address.split(":")

    def is_open():
        with socket.socket() as probe:
            return probe.connect_ex((host, int(port))) == 0

    wait_for(f"{address} to accept connections", is_open)


class DevTest(unittest.TestCase):
    def start(self, directory):
        self.address = f"127.0.0.1:{free_port()}"
        process = subprocess.Popen(
            [
                *(f"{BINARIES}/triremed", "--dev", "--data-dir", directory),
                *("--listen", f"127.0.0.1:{free_port()}"),
                *("--kinesis-listen", self.address, "--operations-listen", "none"),
            ],
            preexec_fn=die_with_parent,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        wait_for_port(self.address)
        return process

    def call(self, operation, **request):
        """One attempt, without the retries of an SDK."""
        body = json.dumps(request)
        headers = {
            "host": self.address,
            "content-type": "application/x-amz-json-1.1",
            "x-amz-target": f"Kinesis_20131202.{operation}",
        }
        headers = Key("any", "any").sign("kinesis", headers, body)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        sent = urllib.request.Request(f"http://{self.address}", body.encode(), headers)
        with direct.open(sent) as response:
            return json.loads(response.read() or "{}")

    def test_the_first_call_after_a_start_and_a_restart_is_served(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        process = self.start(directory)
        self.call("CreateStream", StreamName="first", ShardCount=1)
        process.terminate()
        self.assertEqual(process.wait(), 0)
        self.start(directory)
        self.assertEqual(self.call("ListStreams")["StreamNames"], ["first"])


class NewClusterTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()

    def test_the_first_group_that_starts_at_latest_gets_all_later_records(self):
        for node in self.cluster.nodes:
            node.start()
        for node in self.cluster.nodes:
            wait_for_port(node.operations_address)
        self.root.text("stream create", "first", "--shards", 1, "--wait")
        worker = self.root.rpc(
            "ConsumerGroups/JoinConsumerGroup",
            stream_name="first",
            group_name="group",
            worker_id="idle",
            settings={"starting_position": {"type": "LATEST"}},
        )["worker"]
        self.root.rpc("ConsumerGroups/LeaveConsumerGroup", worker=worker)
        self.put_to("first", "0", "before the first read")
        (lease,) = self.leases("first", "group")
        self.assertEqual(lease["Checkpoint"]["Kind"], "SEQUENCE_NUMBER")
        self.assertEqual(
            self.consume(self.root, "first", "group", 1), ["before the first read"]
        )


class RestartTest(ProductionTest):
    def test_a_restarted_node_serves_a_key_that_it_has_not_seen(self):
        stream = self.new_stream("orders")
        node = self.cluster.nodes[0]
        node.kill()
        user = self.user(roles=["produce:orders", "consume:orders"])
        first = user.through(node)
        calls = [
            lambda: first.aws(
                "kinesis:PutRecord",
                StreamName=stream,
                PartitionKey="k",
                Data=encoded("aws"),
            ),
            lambda: first.rpc(
                "Records/PutRecord",
                stream_name=stream,
                data=encoded("unary"),
                partition_key="k",
            ),
            lambda: first.responses(
                "Records/PutRecordsStream",
                stream_name=stream,
                records=[{"data": encoded("stream"), "partition_key": "k"}],
            ),
            lambda: first.api("Streams/ListShards", stream_name=stream),
            lambda: first.text("put", stream, "--key", "k", "--data", "cli"),
        ]
        node.start()
        wait_for_port(node.operations_address)
        with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
            list(pool.map(lambda call: call(), calls))
        self.assertCountEqual(
            self.stored(stream, user), ["aws", "unary", "stream", "cli"]
        )


class LoneNodeTest(ProductionTest):
    """Its peers never start, so the node can serve nothing."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()

    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[0]
        self.node.start()
        self.addCleanup(self.node.stop)
        wait_for_port(self.node.operations_address)
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())

    def test_probes_pass_a_held_call_that_is_rejected_in_the_end(self):
        node, root = self.node, self.root
        held = self.pool.submit(root.aws, "kinesis:ListStreams")
        self.assertEqual(root.https(node.kinesis_address, "GET", "/health")[0], 503)
        for path, status in ("/healthz", 200), ("/readyz", 503), ("/metrics", 503):
            self.assertEqual(
                root.https(node.operations_address, "GET", path)[0], status
            )
        with self.assertRaisesRegex(
            CallError, "UNAVAILABLE: this node is starting"
        ) as caught:
            root.rpc("Cluster/GetClusterStatus")
        self.assertEqual(caught.exception.reason, "NodeStarting")
        self.assertTrue(caught.exception.has_retry_delay)
        self.assertFalse(held.done())
        with self.assertRaisesRegex(CallError, "ServiceUnavailable.*is starting"):
            held.result()


if __name__ == "__main__":
    unittest.main()
