"""What only the Python library has. scenarios_test.py covers the faults."""

import asyncio
import datetime
import hashlib
import inspect
import itertools
import os
import subprocess
import sys
import unittest
from unittest import mock

from drivers import DriverTest, environment_of
from processes import free_port
from toolchain import TOOLS, TOP

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))

import trireme
import trireme.aio
import zstandard
from trireme.v1 import records_pb2, records_pb2_grpc, streams_pb2, streams_pb2_grpc
from trireme.v1.aggregated_record_pb2 import AggregatedRecord

MAGIC = b"\xf3\x89\x9a\xc2"


def aggregate_of(*keys):
    records = [
        AggregatedRecord.Record(partition_key_index=index, data=key.encode())
        for index, key in enumerate(keys)
    ]
    message = AggregatedRecord(partition_key_table=keys, records=records)
    body = message.SerializeToString()
    return MAGIC + body + hashlib.md5(body).digest()


def marked(frame):
    header = zstandard.frame_header_size(frame)
    return frame[:header] + b"\0\0\0" + frame[header:]


def take(reader, count):
    return [next(reader).data for _ in range(count)]


class InterfacesTest(unittest.TestCase):
    def test_both_have_the_same_methods(self):
        def parameters(of):
            return {
                name: list(inspect.signature(method).parameters)
                for name, method in inspect.getmembers(of, inspect.isfunction)
                if not name.startswith("_")
            }

        for name in trireme.aio.__all__:
            blocking, other = getattr(trireme, name), getattr(trireme.aio, name)
            self.assertEqual(parameters(blocking), parameters(other))


class PythonTest(DriverTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, environment_of(self.root)))
        self.client = self.enterContext(trireme.Client())
        self.stream = self._testMethodName

    def put_texts(self, *texts):
        with self.client.producer(self.stream) as producer:
            return [producer.put(text, "k") for text in texts]

    def test_streams(self):
        client, name = self.client, self.stream
        client.create_stream(name, 3)
        self.assertEqual(client.describe_stream(name).open_shard_count, 3)
        self.assertIn(name, client.list_streams())
        self.assertRaises(trireme.InUseError, client.create_stream, name)
        client.create_stream(name, exist_ok=True)
        client.delete_stream(name)
        client.delete_stream(name, missing_ok=True)
        with self.assertRaises(trireme.NotFoundError) as raised:
            client.describe_stream(name)
        self.assertTrue(raised.exception.request_id)

    def test_a_context_has_the_connection_and_the_key(self):
        cluster, user = self.cluster, self.user(roles=["consume:*"])
        endpoints = os.environ["TRIREME_ENDPOINT"]
        flags = "--endpoint", endpoints, "--tls-ca", cluster.authority
        self.root.local("context save", "prod", *flags)
        user.local("login", stdin=f"{user.key.id}\n{user.key.secret}\n")
        del os.environ["TRIREME_ENDPOINT"], os.environ["TRIREME_TLS_CA"]
        with trireme.Client() as selected, trireme.Client(context="prod") as named:
            selected.create_stream(self.stream)  # The variables have the root's key.
            self.assertRaises(trireme.AccessDeniedError, named.create_stream, "other")
        del os.environ["AWS_SECRET_ACCESS_KEY"]
        for message, arguments in (
            ("only one of", {}),
            ("'test' does not exist", {"context": "test"}),
            ("for all endpoints", {"endpoints": "https://a:1,b:1"}),
            ("not a PEM file", {"tls_ca": __file__.replace("python_test", "driver")}),
        ):
            with self.assertRaisesRegex(trireme.InvalidArgumentError, message):
                trireme.Client(**arguments)

    def test_a_record_that_is_too_large_fails_alone(self):
        self.client.create_stream(self.stream)
        small = [b"%d" % number for number in range(3_000)]
        producer = self.client.producer(self.stream)
        self.assertRaises(trireme.InvalidArgumentError, producer.put, b"", "k" * 257)
        self.assertRaises(TypeError, producer.put, 7)
        records = [*small, bytes(2 << 20), *small]
        deliveries = [producer.put(data, "k") for data in records]
        with (
            self.assertLogs("trireme"),
            self.assertRaises(trireme.DeliveryError) as got,
        ):
            producer.close()
        self.assertEqual(got.exception.count, 1)
        self.assertRaises(trireme.InvalidArgumentError, deliveries.pop(3_000).result)
        self.assertRaises(trireme.ClosedError, producer.put, b"")
        with self.client.subscriber(self.stream) as subscriber:
            read = list(itertools.islice(subscriber, 6_000))
        self.assertEqual([one.data for one in read], small * 2)
        self.assertEqual(
            [(one.shard_id, one.sequence_number) for one in read],
            [one.result() for one in deliveries],
        )

    def test_without_a_cluster_the_buffer_is_bounded_and_records_fail(self):
        with trireme.Client(f"127.0.0.1:{free_port()}", timeout=0.1) as client:
            self.assertRaises(trireme.UnavailableError, client.create_stream, "s")
            full = client.producer("s", buffer_bytes=1_500)
            delivery = full.put(bytes(1_000))
            with self.assertRaises(trireme.BufferFullError):
                full.put(bytes(1_000), timeout=0)
            self.assertRaises(TimeoutError, full.flush, 0)
            hasty = client.producer("s", delivery_timeout=0.1)
            with self.assertLogs("trireme"):
                self.assertRaises(trireme.DeliveryError, full.close, 0)
                self.assertRaises(trireme.UnavailableError, hasty.put(b"").result)
            self.assertTrue(delivery.done())
            self.assertRaises(trireme.DeliveryError, hasty.flush)

    def test_a_program_that_forgets_to_close_loses_nothing(self):
        self.client.create_stream(self.stream)
        program = f"import trireme; trireme.Client().producer('{self.stream}').put('x')"
        subprocess.run([sys.executable, "-B", "-c", program], check=True, timeout=60)
        forking = (
            "import multiprocessing as m, sys; context = m.get_context('fork');"
            "context.Process(target=exec, args=sys.argv[1:]).start()"
        )
        words = sys.executable, "-B", "-c", forking, program
        subprocess.run(words, check=True, timeout=60)
        self.assertEqual(self.stored(self.stream), ["x", "x"])

    def test_a_record_is_processed_only_once_the_next_is_asked_for(self):
        self.client.create_stream(self.stream)
        self.put_texts("1", "2", "3", "4", "5")
        with self.client.consumer(self.stream, "g") as consumer:
            self.assertEqual(take(consumer, 2), [b"1", b"2"])
            # Each new loop begins with what the last one has left unprocessed.
            self.assertEqual(next(iter(consumer)).data, b"2")
            batch = next(consumer.batches(3))
            self.assertEqual([one.data for one in batch], [b"2", b"3", b"4"])
        with self.client.consumer(self.stream, "g", worker_id="w") as consumer:
            self.assertEqual(take(consumer, 1), [b"2"])
            self.assertTrue(consumer.holds_lease())
            consumer.checkpoint()
            self.assertEqual(take(consumer, 1), [b"3"])
            with self.client.consumer(self.stream, "g", worker_id="w") as successor:
                batch = next(successor.batches(2))
                self.assertEqual([one.data for one in batch], [b"3", b"4"])
                with self.assertRaises(trireme.LeaseLostError):
                    consumer.checkpoint()
                self.assertRaises(trireme.WorkerReplacedError, list, consumer)
                self.assertFalse(consumer.holds_lease())

    def test_a_deleted_stream_ends_its_readers(self):
        self.client.create_stream(self.stream)
        consumer = self.client.consumer(self.stream, "g")
        subscriber = self.client.subscriber(self.stream)
        self.client.delete_stream(self.stream)
        for reader in (consumer, subscriber):
            self.assertRaises(trireme.NotFoundError, list, reader)

    def test_readers_start_at_the_latest_record_or_at_a_time(self):
        self.client.create_stream(self.stream, 4)
        self.put_texts("old")
        with self.client.subscriber(self.stream, start="latest") as subscriber:
            positions = subscriber.positions()
            self.client.consumer(self.stream, "g", start="latest").close()
            self.put_texts("new")
            new = next(subscriber)
        self.assertEqual((new.data, new.arrival_time.tzinfo), (b"new", datetime.UTC))
        for reader in (
            self.client.consumer(self.stream, "g"),
            self.client.subscriber(self.stream, positions=positions),
            self.client.subscriber(self.stream, start=new.arrival_time),
        ):
            self.assertEqual(take(reader, 1), [b"new"])

    def test_aggregated_and_compressed_records_arrive_as_they_were_put(self):
        self.client.create_stream(self.stream)
        frame, headers = zstandard.compress(b"text" * 9), (("n", b"v"),)
        with self.client.producer(self.stream) as producer:
            for data in (b"plain", aggregate_of("b", "c"), marked(frame), frame):
                producer.put(data, "b", headers=headers)
        for decompress_all, last in ((False, frame), (True, b"text" * 9)):
            options = {"until_end": True, "decompress_all": decompress_all}
            with self.client.subscriber(self.stream, **options) as subscriber:
                read = list(subscriber)
            expected = [b"plain", b"b", b"c", b"text" * 9, last]
            self.assertEqual([one.data for one in read], expected)
            self.assertEqual({one.headers for one in read}, {headers})
            self.assertEqual((read[2].key, read[2].sub_sequence_number), ("c", 1))

    def test_the_positions_of_release_0_4_are_valid(self):
        self.client.create_stream(self.stream)
        shard_id, number = self.put_texts("1", "2")[0].result()
        for saved, expected in ((f"{number}/0", b"2"), ("time:0", b"1")):
            resumed = self.client.subscriber(self.stream, positions={shard_id: saved})
            self.assertEqual(take(resumed, 1), [expected])
        with self.assertRaisesRegex(trireme.InvalidArgumentError, "malformed"):
            self.client.subscriber(self.stream, positions={shard_id: "7"})

    def test_a_resumed_subscriber_keeps_the_first_runs_start_for_quiet_shards(self):
        self.client.create_stream(self.stream)
        self.put_texts("too old")
        with self.client.subscriber(self.stream) as subscriber:
            start = next(subscriber).arrival_time + datetime.timedelta(milliseconds=1)
        positions = self.client.subscriber(self.stream, start=start).positions()
        self.put_texts("between")
        later = {"start": datetime.datetime.now(), "positions": positions}
        self.put_texts("later")
        resumed = self.client.subscriber(self.stream, **later)
        self.assertEqual(take(resumed, 2), [b"between", b"later"])

    def test_an_interrupt_inside_the_iteration_leaves_no_gap(self):
        self.client.create_stream(self.stream)
        self.put_texts("1", "2")
        subscriber = self.client.subscriber(self.stream)
        with mock.patch("trireme._reader.records_of", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, next, subscriber)
        self.assertEqual(take(subscriber, 2), [b"1", b"2"])

    def put_requests(self):
        for data in (b"1", b"2"):
            entry = records_pb2.PutRecordsEntry(partition_key="k", data=data)
            yield records_pb2.PutRecordsRequest(
                stream_name=self.stream, records=[entry]
            )

    def test_stubs_fail_over_and_stream(self):
        self.client.create_stream(self.stream)
        endpoints = f"https://127.0.0.1:{free_port()},{os.environ['TRIREME_ENDPOINT']}"
        with trireme.Client(endpoints) as client:
            records = records_pb2_grpc.RecordsStub(client.channel)
            self.assertEqual(
                len(list(records.PutRecordsStream(self.put_requests()))), 2
            )
        self.assertEqual(self.stored(self.stream), ["1", "2"])

    def test_asyncio(self):
        async def requests():
            for request in self.put_requests():
                yield request

        async def main():
            async with trireme.aio.Client() as client:
                await client.create_stream(self.stream)
                subscriber = await client.subscriber(self.stream, start="latest")
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(subscriber), 0.05)
                records = records_pb2_grpc.RecordsStub(client.channel)
                async for response in records.PutRecordsStream(requests()):
                    self.assertEqual(response.failed_record_count, 0)
                delivery = await client.producer(self.stream).put("3", hash_key=5)
                read = [await anext(subscriber) for _ in range(3)]
                self.assertEqual([one.data for one in read], [b"1", b"2", b"3"])
                self.assertEqual((await delivery)[1], read[-1].sequence_number)
                streams = streams_pb2_grpc.StreamsStub(client.channel)
                with self.assertRaises(trireme.NotFoundError):
                    await streams.ListShards(
                        streams_pb2.ListShardsRequest(stream_name="missing")
                    )

        asyncio.run(main())


if __name__ == "__main__":
    unittest.main()
