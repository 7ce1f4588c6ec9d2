"""Nodes stay within `memory` under large puts and stalled subscribers."""

import contextlib
import unittest
from functools import partial

import raw_http
from checked_load import count_of
from load_case import LoadTestCase
from processes import wait_for
from production import shard_id
from text_fields import encode_proto, varint

MEMORY_BYTES = 512 << 20


def grpc_body(message):
    return len(message).to_bytes(5, "big") + message


class MemoryLimitTest(LoadTestCase):
    settings = {"read": "nearest"}
    shares_cluster = False

    def check_memory(self):
        for node in self.nodes:
            self.assertLessEqual(node.peak_memory_bytes(), MEMORY_BYTES, node.name)

    def connect(self, **options):
        address = self.nodes[0].address
        connection = raw_http.Http2(address, self.cluster.authority, **options)
        return self.enterContext(contextlib.closing(connection))

    def headers(self, method):
        return {
            ":method": "POST",
            ":path": f"/trireme.v1.Records/{method}",
            "host": self.nodes[0].address,
            "authorization": f"Bearer {self.root.key.token()}",
            "content-type": "application/grpc",
            "te": "trailers",
        }

    def test_records_of_all_sizes_and_their_subscribers(self):
        small, *large = (self.new_load(record_bytes=n) for n in (0, 200_000, 200_000))
        for load, node in zip((small, *large, small), self.nodes * 2, strict=False):
            load.subscribe(node)
        for load in small, *large:
            load.start()
        small.repeat(lambda: small.produce(500))

        def has_stored(count):
            for load in large:
                load.hurry(1)
            return sum(n.acked.total() + len(n.shard_of) for n in large) > count

        # 180 MiB. Only a stall is a failure, because a busy machine is slow.
        for count in range(95, 951, 95):
            small.wait_for(f"{count} large records", partial(has_stored, count))
        for load in small, *large:
            load.stop()
        for load in small, *large:
            load.check()
        self.verify()
        self.check_memory()

    def test_a_node_serves_again_right_after_a_burst_of_huge_requests(self):
        self.new_load()
        request = {"stream_name": self.stream, "partition_key": "key"}
        small = encode_proto("PutRecordRequest", request)
        huge = grpc_body(small + b"\x1a" + varint(15 << 20) + b"x" * (15 << 20))

        def put(body):
            """Each call has a new connection, and is not retried."""
            return self.connect().send(self.headers("PutRecord"), body).status

        wait_for("a put", lambda: put(grpc_body(small)) == 0)
        with type(self.threads)(48) as callers:
            self.assertNotIn(0, callers.map(put, [huge] * 48))
        self.assertEqual(put(grpc_body(small)), 0)
        self.check_memory()

    def stall_subscribers(self, count, size):
        """One subscriber reads everything, while 1,000 others read nothing."""
        load = self.new_load(shards=1)
        load.start_producer()
        load.produce(count, size)
        load.flush()
        load.subscribe(self.nodes[0])
        request = {
            "stream_name": self.stream,
            "shard_id": shard_id(0),
            "starting_position": {"type": "TRIM_HORIZON"},
        }
        body = grpc_body(encode_proto("SubscribeToShardRequest", request))
        for _ in range(20):
            # With so small a window, the unread records stay on the node.
            connection = self.connect(window_bytes=raw_http.FIRST_WINDOW_BYTES)
            connection.connect()
            for _ in range(50):
                connection.request(self.headers("SubscribeToShard"), body)
            # The node sends the headers of a call with its first event.
            while connection.receive()[::2] != (raw_http.HEADERS, connection.stream):
                pass
        load.produce(count, size)
        load.stop()
        wait_for("the subscriber", lambda: count_of(load.subscribers[0]) == 2 * count)
        self.check_memory()
        self.cluster.stop()  # It still serves these reads from its own replica.

    def test_stalled_subscribers_of_small_records(self):
        self.stall_subscribers(10_000, 1_000)

    def test_stalled_subscribers_of_large_records(self):
        self.stall_subscribers(20, 1_000_000)


if __name__ == "__main__":
    unittest.main()
