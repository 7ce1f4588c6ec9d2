"""The Python library's encoded records, with a scripted node instead of a cluster."""

import collections
import concurrent.futures
import dataclasses
import hashlib
import itertools
import logging
import pickle
import random
import struct
import sys
import threading
import unittest
from unittest import mock

from toolchain import TOOLS, TOP

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))

import grpc
import trireme
import zstandard
from google.rpc import error_details_pb2, status_pb2
from trireme import _batcher
from trireme._encoding import Compressor, DecompressionError, Decompressor
from trireme._put_buffer import PutBuffer
from trireme._records import records_of
from trireme.v1 import (
    consume_pb2,
    consume_pb2_grpc,
    records_pb2_grpc,
    streams_pb2,
    streams_pb2_grpc,
)
from trireme.v1 import records_pb2 as pb

FIRST, STEP = 10**55, 1 << 80
HEADERS = ("trace", b"\0\xff"), ("größe", b""), ("trace", b"2")
Stored = collections.namedtuple("Stored", "key data headers", defaults=[()])


def number_at(place):
    return str(FIRST + place * STEP)


def position_at(place, sub_sequence_number=1 << 20):
    return f"{number_at(place)}/{sub_sequence_number:07d}"


def shard_of(key, shards):
    return int.from_bytes(hashlib.md5(key.encode()).digest()) * shards >> 128


def encoded(*records):
    pieces = []
    for key, data, headers in records:
        pairs = [(name.encode(), value) for name, value in headers]
        body = b"".join(struct.pack("<HH", len(n), len(v)) + n + v for n, v in pairs)
        sizes = len(key.encode()), 0, len(headers), len(body + data)
        pieces += struct.pack("<HBBI", *sizes), key.encode(), body, data
    return b"".join(pieces)


def block_of(records, place=0, **changes):
    fields = {
        "first_sequence_number": number_at(place),
        "arrival_ms": 1_500,
        "record_count": len(records),
        "compression": pb.COMPRESSION_ZSTD,
        "encoded_records": zstandard.compress(encoded(*records)),
    }
    return pb.RecordBlock(**fields | changes)


def unpacked(*blocks):
    batch = consume_pb2.ConsumeBatch(shard_id="s", blocks=blocks)
    return records_of(batch, Decompressor())


def contents_of(records):
    return [Stored(one.key, one.data, one.headers) for one in records]


def listing_of(count):
    starts = [-(-(index << 128) // count) for index in range(count)]
    shards = [
        {"shard_id": str(index), "hash_key_range": {"starting_hash_key": str(start)}}
        for index, start in enumerate(starts)
    ]
    return streams_pb2.ListShardsResponse(stream_id="1", shards=shards)


def abort(context, code, reason):
    status = status_pb2.Status()
    status.details.add().Pack(error_details_pb2.ErrorInfo(reason=reason))
    trailer = "grpc-status-details-bin", status.SerializeToString()
    context.set_trailing_metadata([trailer])
    context.abort(code, reason)


class Node(records_pb2_grpc.RecordsServicer, streams_pb2_grpc.StreamsServicer):
    """It stores each number once, and does not check predecessors."""

    def __init__(self, shards=4):
        self.shards = [[] for _ in range(shards)]
        self.is_of_release_0_4 = False
        self.is_mixed = False  # Another node runs release 0.4.
        self.takes_headers = True
        self.asked = 0  # The streaming calls without a request.
        self.loses_responses = 0
        self.requests, self.places, self.lock = [], {}, threading.Lock()

    def ListShards(self, request, context):
        return listing_of(len(self.shards))

    def PutRecordsStream(self, requests, context):
        # As behind nginx, no headers come before a request or the end of the call.
        first = list(itertools.islice(requests, 1))
        self.asked += not first
        names = [] if self.is_of_release_0_4 else ["trireme-encoded-records"]
        if names and not self.is_mixed:
            names.append("trireme-stores-headers")
        context.send_initial_metadata([(name, "1") for name in names])
        requests = itertools.chain(first, requests)
        return (self.PutRecords(request, context) for request in requests)

    def PutRecords(self, request, context):
        self.requests.append(request)
        entries = list(map(self.record_of, request.records))
        batches = [self.records_of(batch, context) for batch in request.batches]
        if self.loses_responses:
            self.loses_responses -= 1
            context.abort(grpc.StatusCode.UNAVAILABLE, "lost")
        everything = itertools.chain(entries, *batches)
        if not self.takes_headers and any(one.headers for one in everything):
            code = grpc.StatusCode.FAILED_PRECONDITION
            abort(context, code, "ResourceInUseException")
        response = pb.PutRecordsResponse(enforces_order=True)
        with self.lock:
            for entry, record in zip(request.records, entries, strict=True):
                shard = shard_of(record.key, len(self.shards))
                if entry.explicit_hash_key:
                    shard = int(entry.explicit_hash_key) * len(self.shards) >> 128
                number = self.store(shard, [entry.number], [record])
                response.records.add(shard_id=str(shard), sequence_number=number)
            for batch, records in zip(request.batches, batches, strict=True):
                first = self.store(int(batch.shard_id), batch.numbers, records)
                response.batches.add(
                    shard_id=batch.shard_id, first_sequence_number=first
                )
        return response

    def store(self, shard, numbers, records):
        for number, record in zip(numbers, records, strict=True):
            if number not in self.places:
                self.places[number] = len(self.shards[shard])
                self.shards[shard].append(record)
        return number_at(self.places[numbers[0]])

    def record_of(self, entry):
        headers = () if self.is_of_release_0_4 else entry.headers
        pairs = tuple((one.name, one.value) for one in headers)
        return Stored(entry.partition_key, entry.data, pairs)

    def records_of(self, batch, context):
        if batch.record_count and not self.is_of_release_0_4:
            names = "record_count", "compression", "encoded_records"
            fields = {name: getattr(batch, name) for name in names}
            return contents_of(unpacked(block_of([], **fields)))
        if not batch.data_bytes:
            abort(context, grpc.StatusCode.INVALID_ARGUMENT, "InvalidArgumentException")
        keys, data = iter(batch.partition_keys.encode()), iter(batch.data)
        return [
            Stored(
                bytes(itertools.islice(keys, key_bytes)).decode(),
                bytes(itertools.islice(data, data_bytes)),
            )
            for key_bytes, data_bytes in zip(
                batch.partition_key_bytes, batch.data_bytes, strict=True
            )
        ]

    def batches(self):
        return [batch for request in self.requests for batch in request.batches]


class NodeTestCase(unittest.TestCase):
    def serve(self, node):
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
        records_pb2_grpc.add_RecordsServicer_to_server(node, server)
        streams_pb2_grpc.add_StreamsServicer_to_server(node, server)
        if hasattr(node, "Consume"):
            consume_pb2_grpc.add_ConsumersServicer_to_server(node, server)
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, None)
        return address

    def connect(self, *nodes, **options):
        addresses = list(map(self.serve, nodes))
        return self.enterContext(trireme.Client(addresses, **options))


def numbered(count, every_with_headers=0):
    return [
        Stored(
            f"größe-{place % 50}" if place % 7 == 0 else f"key-{place % 50}",
            b"record %d " % place * 8,
            HEADERS if every_with_headers and place % every_with_headers == 1 else (),
        )
        for place in range(count)
    ]


class ProducerTest(NodeTestCase):
    def start(self, **options):
        self.enterContext(mock.patch.object(logging.getLogger("trireme"), "disabled"))
        self.node = Node()
        self.producer = self.connect(self.node).producer("s", **options)
        self.producer._sender._batcher.use(_batcher.layout_of(listing_of(4)))

    def put(self, records, **options):
        """They form one wave."""
        with mock.patch.object(self.producer._sender.buffer, "take", return_value=None):
            deliveries = [
                self.producer.put(data, key, headers=headers or None, **options)
                for key, data, headers in records
            ]
        self.producer._sender.buffer._wake()
        return deliveries

    def assert_stored(self, records, deliveries):
        """Each is in its shard, in order, where its result says."""
        last_places = {}
        for record, delivery in zip(records, deliveries, strict=True):
            shard_id, number = delivery.result()
            place, rest = divmod(int(number) - FIRST, STEP)
            self.assertEqual((int(shard_id), rest), (shard_of(record.key, 4), 0))
            self.assertEqual(self.node.shards[int(shard_id)][place], record)
            self.assertGreater(place, last_places.get(record.key, -1))
            last_places[record.key] = place

    def test_batches_are_compressed_frames_with_a_size_and_a_checksum(self):
        self.start()
        records = numbered(12_000, every_with_headers=5)
        self.assert_stored(records, self.put(records))
        counts = [sum(b.record_count for b in r.batches) for r in self.node.requests]
        self.assertEqual(counts, [5_000, 5_000, 2_000])
        for batch in self.node.batches():
            frame = zstandard.get_frame_parameters(batch.encoded_records)
            self.assertTrue(frame.has_checksum)
            self.assertLess(4 * len(batch.encoded_records), frame.content_size)

    def test_compression_can_be_turned_off(self):
        self.start(compression_level=0)
        records = numbered(1_000)
        self.assert_stored(records, self.put(records))
        compressions = {batch.compression for batch in self.node.batches()}
        self.assertEqual(compressions, {pb.COMPRESSION_UNSPECIFIED})
        for level in (-1, 20, True, None):
            with self.assertRaisesRegex(ValueError, "compression_level"):
                self.start(compression_level=level)

    def test_records_with_hash_keys_keep_their_headers(self):
        self.start()
        records = numbered(600, every_with_headers=2)
        self.put(records, hash_key=3 << 126)
        self.producer.flush()
        self.assertEqual(self.node.shards, [[], [], [], records])

    def test_invalid_headers_are_rejected_by_the_put(self):
        self.start()
        for headers, message in (
            ({"": b""}, "has 0 bytes"),
            ({"ö" * 129: b""}, "has 258 bytes"),
            ([("n", b"")] * 101, "101 headers"),
            ({"n": bytes((32 << 10) - 4)}, "32769 bytes"),
            ({"\ud800": b""}, "not valid text"),
        ):
            with self.assertRaisesRegex(trireme.InvalidArgumentError, message):
                self.producer.put(b"", headers=headers)
        with self.assertRaisesRegex(trireme.InvalidArgumentError, "10485761 bytes"):
            self.producer.put(bytes((10 << 20) - 5), "k", headers={"n": b""})
        for headers in ({"n": None}, {b"n": b""}, ["nv"], [("n", b"", b"")]):
            self.assertRaises(TypeError, self.producer.put, b"", headers=headers)
        largest = (("n", b"v" * ((32 << 10) - 5)),)
        delivery = self.producer.put("", "k", headers={"n": largest[0][1].decode()})
        self.assert_stored([Stored("k", b"", largest)], [delivery])

    def assert_only_headers_fail(self, records, error=trireme.InUseError):
        deliveries = self.put(records)
        with self.assertRaises(trireme.DeliveryError) as raised:
            self.producer.flush()
        plain = [not record.headers for record in records]
        self.assertEqual(raised.exception.count, plain.count(False))
        self.assertIsInstance(raised.exception.first, error)
        self.assert_stored(
            itertools.compress(records, plain), itertools.compress(deliveries, plain)
        )

    def test_a_node_of_release_0_4_gets_columns_and_no_headers(self):
        self.start()
        self.node.is_of_release_0_4 = True
        self.assert_only_headers_fail(numbered(11_000, every_with_headers=3))
        self.assert_only_headers_fail(numbered(2, every_with_headers=2))
        self.assertFalse(any(batch.encoded_records for batch in self.node.batches()))

    def test_a_failover_to_a_node_of_release_0_4_loses_no_headers(self):
        self.start()
        records = numbered(3, every_with_headers=2)
        self.assert_stored(records, self.put(records))
        self.node.is_of_release_0_4 = True
        self.assert_only_headers_fail(records)

    def test_only_records_with_headers_fail_until_all_nodes_are_upgraded(self):
        self.start()
        self.node.is_mixed = True
        self.assert_only_headers_fail(numbered(11_000, every_with_headers=3))
        # A load balancer could have passed these requests to the older node.
        self.assertFalse(any(batch.encoded_records for batch in self.node.batches()))
        self.node.is_mixed = False
        records = numbered(3, every_with_headers=2)
        self.assert_stored(records, self.put(records))

    def test_the_status_of_an_empty_call_does_not_overtake_its_headers(self):
        self.start()
        records = numbered(2, every_with_headers=2)
        for _ in range(100):
            self.producer._sender._uplink.forget_upgrade()
            self.assert_stored(records, self.put(records))

    def test_a_producer_does_not_ask_before_each_batch(self):
        for is_mixed in (False, True):
            self.start()
            self.node.is_mixed = is_mixed
            for count in (11_000, 2, 1_000, 2):
                records = numbered(count, every_with_headers=0 if is_mixed else 2)
                self.assert_stored(records, self.put(records))
            self.assertEqual(self.node.asked, 1)

    def test_records_that_may_still_arrive_are_given_up_before_later_ones_go(self):
        self.start()
        self.node.takes_headers, self.node.loses_responses = False, 1
        records = [one._replace(key="k") for one in numbered(6, every_with_headers=3)]
        self.assert_only_headers_fail(records, trireme.OutcomeUnknownError)
        oldest = [request.producer.oldest_number for request in self.node.requests]
        self.assertEqual(oldest, [1, 1, 1, 2, 3, 5, 6])


def wave_of(keys, data=b""):
    buffer = PutBuffer("s", 1 << 30, 1_000, lambda: None)
    for key in keys:
        buffer.add(data, key, None, None)
    return buffer.take()


class BatchingTest(unittest.TestCase):
    def test_a_shards_batch_fits_an_event_and_a_request_fits_a_proxy(self):
        batcher = _batcher.Batcher()
        batcher.use(_batcher.layout_of(listing_of(2)))
        # The MD5 of "c" begins with 4a, and that of "b" with 92.
        batches = batcher.cut(wave_of("bc" * 8, bytes(100_000)))
        self.assertEqual(
            [[(part.shard, len(part.records)) for part in b.parts] for b in batches],
            [[(0, 5)], [(0, 3), (1, 4)], [(1, 4)]],
        )
        large = batcher.cut(wave_of("bc", bytes(1 << 20)))
        self.assertEqual([batch.count for batch in large], [1, 1])

    def test_the_cache_of_shards_is_bounded(self):
        router = _batcher.Router(_batcher.layout_of(listing_of(5)))
        with mock.patch.multiple(_batcher, _CACHED_KEYS_MAX=150, _UNCACHED_KEYS=200):
            for first in (0, 0, 0, 30, *range(100, 1_000, 100), 0):
                keys = [str(number) for number in range(first, first + 100)]
                shards = [shard_of(key, 5) for key in keys]
                self.assertEqual(router.shards_of(wave_of(keys)), shards)
                self.assertLessEqual(len(router._cache), 150)

    def test_only_batches_that_are_worth_it_are_compressed(self):
        compressor = Compressor(1)

        def is_compressed(data):
            compressor.fill(batch := pb.RecordBatch(), [data])
            return batch.compression == pb.COMPRESSION_ZSTD

        self.assertFalse(is_compressed(bytes(8_191)))
        self.assertTrue(is_compressed(bytes(8_192)))
        self.assertFalse(is_compressed(random.Random(1).randbytes(9_000) + bytes(900)))
        later = [is_compressed(bytes(9_000)) for _ in range(32)]
        self.assertEqual(later, [False] * 31 + [True])


class Reading(Node):
    """Its shard has three blocks of the same records. It always sends all of them."""

    def __init__(self, records, second_block):
        super().__init__(1)
        self.records, self.openings = records, []
        self.blocks = block_of(records), second_block, block_of(records, 6)

    def Consume(self, requests, context):
        self.openings.append(opening := next(requests).open)
        response = consume_pb2.ConsumeResponse
        yield response(opened={"progress_interval_ms": 1_000})
        if not opening.shards:
            position = opening.positions.get("0")
            yield response(assigned={"shard_id": "0", "position": position})
        yield response(confirmed={"valid_until_ms": 1 << 53})
        for first, block in zip((0, 3, 6), self.blocks, strict=True):
            batch = {"shard_id": "0", "position": position_at(first + 2)}
            if opening.accepts_blocks:
                yield response(batch=batch | {"blocks": [block]})
                continue
            batch["user_records"] = [
                {
                    "sequence_number": number_at(place),
                    "partition_key": key,
                    "data": data,
                    "headers": [{"name": n, "value": v} for n, v in headers],
                }
                for place, (key, data, headers) in enumerate(self.records, first)
            ]
            yield response(batch=batch)
        for _ in requests:
            yield response(confirmed={})


class BlocksTest(NodeTestCase):
    RECORDS = Stored("größe", b"(a"), Stored("", b"", HEADERS), Stored("k", b"c")

    def test_the_records_of_blocks_are_like_any_others(self):
        plain = {"compression": 0, "encoded_records": encoded(*self.RECORDS)}
        read = unpacked(block_of(self.RECORDS), block_of(self.RECORDS, 3, **plain))
        expected = [
            trireme.Record(data, key, "s", number_at(place), 0, 1_500, headers)
            for place, (key, data, headers) in enumerate(self.RECORDS * 2)
        ]
        self.assertEqual(read, expected)
        self.assertEqual(pickle.loads(pickle.dumps(read)), expected)
        self.assertEqual(dataclasses.asdict(read[2])["sequence_number"], number_at(2))
        self.assertEqual(read[2].arrival_time.timestamp(), 1.5)

    def test_a_program_can_make_records_as_with_release_0_4(self):
        made = trireme.Record(b"(a", "größe", "s", number_at(0), 0, 1_500)
        first, _, last = unpacked(block_of(self.RECORDS))
        self.assertEqual(made, first)
        last.data, last.key = made.data, made.key
        self.assertEqual(dataclasses.replace(last, sequence_number=number_at(0)), made)

    def test_a_block_must_have_exactly_its_records(self):
        whole = encoded(*self.RECORDS)
        for changes in (
            {"record_count": 2},
            {"record_count": 4},
            {"record_count": 0, "encoded_records": b""},
            {"encoded_records": whole[:-1]},
            {"encoded_records": whole[:2] + b"\1" + whole[3:]},
            {"encoded_records": whole[:3] + b"\1" + whole[4:]},
            {"first_sequence_number": ""},
        ):
            fields = {"compression": 0, "encoded_records": whole} | changes
            with self.assertRaisesRegex(trireme.Error, "CorruptBlock"):
                unpacked(block_of(self.RECORDS, **fields))

    def test_decompression_is_bounded(self):
        large = block_of([Stored("k", bytes(6 << 20))])
        self.assertEqual(len(unpacked(large)), 1)
        self.assertRaises(DecompressionError, unpacked, large, large)
        unsized = zstandard.ZstdCompressor(write_content_size=False)
        frame = unsized.compress(encoded(*self.RECORDS))
        block = block_of(self.RECORDS, encoded_records=frame)
        self.assertRaises(DecompressionError, unpacked, block)

    def test_a_mutated_block_is_an_error_or_is_read_exactly(self):
        dice, seed, errors = random.Random(1), encoded(*self.RECORDS), 0
        for _ in range(5_000):
            mutated = bytearray(seed[: dice.randint(1, len(seed) * 8)])
            mutated[dice.randrange(len(mutated))] = dice.choice([0, 1, 2, 9, 200])
            fields = {"compression": 0, "encoded_records": bytes(mutated)}
            try:
                read = unpacked(block_of(self.RECORDS, **fields))
                self.assertEqual(encoded(*contents_of(read)), mutated)
            except trireme.Error:
                errors += 1
        self.assertTrue(1_000 < errors < 4_500, errors)

    def subscribe(self, block, **options):
        node = Reading(self.RECORDS, block)
        return self.connect(node).subscriber("s", **options), node.openings

    def test_a_block_that_cannot_be_decompressed_is_read_again_as_records(self):
        frame = zstandard.compress(encoded(*self.RECORDS))
        block = block_of(self.RECORDS, 3, encoded_records=frame[:-1])
        with self.assertLogs("trireme", "WARNING") as logged:
            subscriber, requests = self.subscribe(block)
            read = list(itertools.islice(subscriber, 9))
        self.assertIn(number_at(3), logged.output[0])
        self.assertEqual(contents_of(read), list(self.RECORDS * 3))
        numbers = [one.sequence_number for one in read]
        self.assertEqual(numbers, list(map(number_at, range(9))))
        self.assertEqual([one.accepts_blocks for one in requests], [True, False])
        self.assertEqual(requests[1].shards[0].position, position_at(2))

    def test_a_corrupt_block_ends_the_reader_before_its_records(self):
        subscriber, _ = self.subscribe(block_of(self.RECORDS, 3, record_count=2))
        self.assertEqual(contents_of(next(subscriber.batches())), list(self.RECORDS))
        for _ in range(2):
            self.assertRaisesRegex(trireme.Error, "CorruptBlock", next, subscriber)
        self.assertEqual(subscriber.positions(), {"0": position_at(2)})

    def test_a_reader_resumes_and_stops_inside_a_block(self):
        positions = {"0": position_at(3, 0)}
        subscriber, _ = self.subscribe(block_of(self.RECORDS, 3), positions=positions)
        for record in subscriber:
            self.assertEqual(record.sequence_number, number_at(4))
            subscriber.stop()
        self.assertEqual(subscriber.positions(), {"0": position_at(4, 0)})

    def test_a_reader_passes_over_nodes_of_release_0_4(self):
        newer = Reading(self.RECORDS, block_of(self.RECORDS, 3))
        subscriber = self.connect(Node(), newer).subscriber("s")
        self.assertEqual(next(subscriber).sequence_number, number_at(0))
        with self.assertRaisesRegex(trireme.Error, "0.5 or later, and no endpoint"):
            self.connect(Node(), Node()).consumer("s", "g")

    def test_a_reader_that_its_node_does_not_open_times_out(self):
        class Silent(Node):
            def Consume(self, requests, context):
                return (None for _ in requests if False)

        client = self.connect(Silent(), timeout=0.1)
        with self.assertRaisesRegex(trireme.Error, "has not responded"):
            client.subscriber("s", start="latest")


if __name__ == "__main__":
    unittest.main()
