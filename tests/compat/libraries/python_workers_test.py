"""The Python library's relays, handlers and checkpoints, on its own test cluster."""

import asyncio
import collections
import datetime
import logging
import os
import pathlib
import queue
import socket
import subprocess
import sys
import threading
import unittest
from unittest import mock

from processes import wait_for
from toolchain import TOOLS, TOP, python_path

sys.path.insert(0, str(TOOLS / "python"))
sys.path.insert(0, str(TOP / "client/python/src"))
os.environ["TRIREMED"] = f"{os.environ['TRIREME_BIN']}/triremed"

import trireme
import trireme.aio
import trireme.otel
import trireme.testing
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from trireme import _consume_call, _reader
from trireme.v1 import streams_pb2, streams_pb2_grpc

SHARD = "shardId-000000000000"


def texts_of(records):
    return [record.data.decode() for record in records]


def fail_on_bad(record):
    if record.data == b"bad":
        record.data = b"changed"
        raise ValueError("bad record")


class ClusterTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(trireme.testing.cluster())

    def setUp(self):
        self.enterContext(
            mock.patch.object(logging, "lastResort", logging.NullHandler())
        )
        self.client = self.enterContext(trireme.Client(self.cluster.endpoint))
        self.stream = self.new_stream("")

    def new_stream(self, suffix, shards=1):
        self.client.create_stream(name := self._testMethodName + suffix, shards)
        return name

    def put(self, *texts, key="k", **options):
        with self.client.producer(self.stream) as producer:
            for text in texts:
                producer.put(text, key, **options)

    def read(self, stream, **options):
        with self.client.subscriber(stream, until_end=True, **options) as subscriber:
            return list(subscriber)

    def consumer(self, **options):
        return self.client.consumer(self.stream, "g", **options)

    def unread(self):
        with self.consumer(until_end=True) as consumer:
            return texts_of(consumer)

    def split(self):
        streams_pb2_grpc.StreamsStub(self.client.channel).SplitShard(
            streams_pb2.SplitShardRequest(
                stream_name=self.stream,
                shard_to_split=SHARD,
                new_starting_hash_key=str(1 << 127),
            )
        )
        describe = self.client.describe_stream
        wait_for("the split", lambda: describe(self.stream).open_shard_count == 2)

    def in_background(self, reader, work):
        thread = threading.Thread(target=work, args=[reader])
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(reader.stop)


class ReadingTest(ClusterTestCase):
    def test_readers_end_at_the_end_or_at_a_time(self):
        self.put("parent")
        self.split()
        self.put("child")
        until = self.read(self.stream)[-1].arrival_time
        for options, expected in (
            ({"until": until}, ["parent"]),
            (
                {"until": until + datetime.timedelta(milliseconds=1)},
                ["parent", "child"],
            ),
            ({"until_end": True}, ["parent", "child"]),
        ):
            subscriber = self.client.subscriber(self.stream, **options)
            self.assertEqual(texts_of(subscriber), expected)
        consumer = self.consumer(until_end=True)
        self.put("too late")
        self.assertEqual(texts_of(consumer), ["parent", "child"])
        self.assertEqual(texts_of(consumer), [])

    def test_filters(self):
        self.put('{"n": 1}', key="a")
        self.put('{"n": 2}', key="b", headers={"h": "v"})
        self.put('{"n": 3}', key="c")
        for conditions, keys in (
            ({"keys": ["a", "c"]}, "ac"),
            ({"headers": {"h": "v"}}, "b"),
            ({"patterns": [{"data": {"n": [1]}}, '{"data": {"n": [2]}}']}, "ab"),
            ({"keys": ["a"], "headers": {"h": "v"}}, ""),
        ):
            read = self.read(self.stream, filter=trireme.Filter(**conditions))
            self.assertEqual("".join(record.key for record in read), keys)
        with self.consumer(
            filter=trireme.Filter(keys=["a"]), idle_timeout=0
        ) as consumer:
            self.assertEqual(len(list(consumer)), 1)
            self.assertEqual(consumer.metrics().filtered_records, 2)
        self.assertEqual(self.unread(), [])

    def test_invalid_options_are_rejected(self):
        for message, options in (
            ("keys", {"filter": trireme.Filter(keys=[])}),
            ("keys", {"filter": trireme.Filter(keys="key")}),
            ("until", {"until": 7}),
            ("max_attempts", {"max_attempts": 0}),
            ("stall_timeout", {"stall_timeout": 0}),
            ("dead-letter", {"dead_letter_stream": self.stream}),
        ):
            with self.assertRaisesRegex(trireme.InvalidArgumentError, message):
                self.consumer(**options)
        with self.assertRaisesRegex(
            trireme.InvalidArgumentError, "no effect on a loop"
        ):
            next(self.consumer(max_attempts=2))
        with self.assertRaisesRegex(trireme.InvalidArgumentError, "target"):
            self.client.relay(self.stream, "g", "")

    def test_metrics_and_their_hooks(self):
        deliveries, batches = [], []
        with self.client.producer(
            self.stream, on_delivery=deliveries.append
        ) as producer:
            producer.put("old", "k").result()
            for _ in range(3):
                producer.put(os.urandom(900_000), "k").result()
            producer.put(bytes(2 << 20))
            self.assertRaises(trireme.DeliveryError, producer.flush)
        self.assertEqual(producer.metrics(), trireme.ProducerMetrics(4, 1))
        self.assertEqual([one[:2] for one in deliveries], [(1, 0)] * 4 + [(0, 1)])
        with self.consumer(until_end=True, on_batch=batches.append) as consumer:
            lags = [consumer.lag for _ in consumer]
            metrics = consumer.metrics()
        self.assertTrue(lags[0] > 0 == lags[-1], lags)
        self.assertEqual((metrics.records, metrics.shards, metrics.lag), (4, 1, 0))
        self.assertGreater(metrics.received_bytes, 2_700_000)
        self.assertEqual(sum(one.records for one in batches), 4)
        self.assertEqual((batches[0].shard_id, batches[0].lag), (SHARD, lags[0]))


class CheckpointsTest(ClusterTestCase):
    def test_only_manual_checkpoints_are_stored(self):
        self.put("1", "2", "3", "4")
        with self.consumer(manual_checkpoints=True, until_end=True) as consumer:
            consumer.checkpoint(list(consumer)[1])
        with self.consumer(manual_checkpoints=True) as consumer:
            self.assertEqual(next(consumer).data, b"3")
            consumer.checkpoint()
        self.assertEqual(self.unread(), ["4"])

    def test_a_checkpoint_can_cover_part_of_a_batch(self):
        self.put("1", "2")
        with self.consumer() as consumer:
            consumer.checkpoint(next(consumer.batches())[0])
        self.assertEqual(self.unread(), ["2"])

    def test_the_hook_runs_before_a_shards_end_and_before_a_clean_close(self):
        self.put("parent")
        self.split()
        self.put("child")
        seen = []

        def save(shard_id):
            seen.append(shard_id)
            consumer.checkpoint()

        options = {"manual_checkpoints": True, "before_release": save}
        with self.assertRaises(KeyError), self.consumer(**options) as consumer:
            seen += next(consumer).data, next(consumer).data
            raise KeyError
        self.assertEqual(seen, [SHARD, b"parent", b"child"])
        with self.consumer(until_end=True, **options) as consumer:
            self.assertEqual(texts_of(consumer), ["child"])
        self.assertEqual(self.unread(), [])

    def test_a_hand_off_waits_for_the_hook(self):
        self.stream = self.new_stream("2", shards=2)
        for hash_key in (0, 1 << 127):
            self.put("first", hash_key=hash_key)
        released, read = queue.SimpleQueue(), queue.SimpleQueue()

        def save(shard_id):
            owner.checkpoint()
            released.put(shard_id)

        options = {"manual_checkpoints": True, "lease_duration": 2}
        owner = self.consumer(before_release=save, **options)
        self.in_background(owner, lambda records: list(map(read.put, records)))
        self.assertEqual(texts_of(read.get(timeout=30) for _ in "12"), ["first"] * 2)
        with self.consumer() as successor:
            shard_id = released.get(timeout=30)
            self.put("second", hash_key=0 if shard_id == SHARD else 1 << 127)
            self.assertEqual(next(successor).data, b"second")
        self.assertEqual(owner.metrics().lost_leases, 0)

    def test_a_chosen_position_replaces_the_checkpoint(self):
        self.put("1", "2", "3")
        saved = {SHARD: self.read(self.stream)[0].position}
        self.assertEqual(self.unread(), ["1", "2", "3"])
        for choose, expected in ((saved.get, ["2", "3"]), ({}.get, [])):
            with self.consumer(choose_position=choose, until_end=True) as consumer:
                self.assertEqual(texts_of(consumer), expected)
        choose = mock.Mock(side_effect=[KeyError, saved[SHARD]])
        with self.consumer(choose_position=choose) as consumer:
            self.assertRaises(KeyError, next, consumer)
            self.assertEqual(next(consumer).data, b"2")


class HandlersTest(ClusterTestCase):
    def test_without_a_dead_letter_stream_no_record_is_skipped(self):
        self.put("good", "bad", "later")
        for options, attempts in (
            ({}, 1),
            ({"max_attempts": 3, "retry_backoff": 0}, 3),
        ):
            with self.consumer(**options) as consumer:
                self.assertRaisesRegex(ValueError, "bad", consumer.run, fail_on_bad)
                self.assertEqual(consumer.metrics().failed_attempts, attempts)
        self.assertEqual(self.unread(), ["bad", "later"])

    def test_a_record_that_keeps_failing_becomes_a_dead_letter(self):
        self.put("bad", "flaky", "good", headers={"h": "v"})
        dead, attempts, failed = self.new_stream("dead"), collections.Counter(), []

        def handle(record):
            attempts[record.data] += 1
            fail_on_bad(record)
            assert record.data != b"flaky" or attempts[record.data] == 2

        with self.consumer(
            dead_letter_stream=dead,
            retry_backoff=0.001,
            on_failure=lambda record, error: failed.append(type(error)),
            until_end=True,
        ) as consumer:
            consumer.run(handle)
        self.assertEqual(attempts, {b"bad": 3, b"flaky": 2, b"good": 1})
        self.assertEqual(failed, [ValueError] * 3 + [AssertionError])
        (letter,) = self.read(dead)
        self.assertEqual((letter.key, letter.data), ("k", b"bad"))
        headers = dict(letter.headers)
        self.assertEqual(headers["h"], b"v")
        self.assertEqual(headers["trireme-dead-letter-attempts"], b"3")
        self.assertEqual(headers["trireme-dead-letter-error"], b"bad record")
        self.assertEqual(self.unread(), [])

    def test_a_stop_ends_a_backoff_and_leaves_the_record(self):
        self.put("bad")
        options = {"max_attempts": 2, "retry_backoff": 3_600}
        with self.consumer(
            on_failure=lambda *_: consumer.stop(), **options
        ) as consumer:
            consumer.run(fail_on_bad)
        self.assertEqual(self.unread(), ["bad"])

    def test_a_handler_whose_body_would_not_run_is_an_error(self):
        def generator(record):
            yield

        async def asynchronous(record):
            pass

        self.put("1")
        with self.consumer(dead_letter_stream=self.new_stream("dead")) as consumer:
            for handler in (generator, asynchronous):
                self.assertRaises(TypeError, consumer.run, handler)
        self.assertEqual(self.unread(), ["1"])

    def test_a_stalled_loop_is_reported_and_loses_all_its_shards(self):
        self.stream = self.new_stream("2", shards=2)
        self.put("hangs", hash_key=0)
        lost, options = [], {"stall_warning": 0.1, "stall_timeout": 0.5}
        with self.assertLogs("trireme", "WARNING") as logged:
            hung = self.consumer(lease_duration=1, on_lease_lost=lost.append, **options)
            next(hung)
            wait_for("the loss", lambda: not hung.metrics().shards)
        self.assertIn(f"{SHARD} of {self.stream}: no record has been", logged.output[0])
        self.assertFalse(hung.holds_lease())
        with self.consumer() as successor:
            self.assertEqual(next(successor).data, b"hangs")
        self.assertRaises(trireme.LeaseLostError, hung.checkpoint)
        next(hung)
        self.assertEqual(len(set(lost)), 2)


class RelayTest(ClusterTestCase):
    def setUp(self):
        super().setUp()
        self.target = self.new_stream("target")

    def relay(self, client=None, **options):
        client = client or self.client
        return client.relay(self.stream, "g", self.target, until_end=True, **options)

    def test_a_function_returns_or_yields_its_outputs(self):
        def fail_halfway():
            yield "discarded"
            raise KeyError

        results = {
            b"none": lambda: None,
            b"one": lambda: b"1",
            b"whole": lambda: trireme.Output(
                "2", "own", headers={"h": "v"}, hash_key=7
            ),
            b"several": lambda: (text for text in "34"),
            b"failure": fail_halfway,
            b"bad key": lambda: trireme.Output("", ""),
            b"bad type": lambda: {"a": "dictionary"},
            b"too large": lambda: [bytes(1 << 20)] * 16,
        }
        self.put(*results)
        dead = self.new_stream("dead")
        with self.relay(dead_letter_stream=dead, max_attempts=1) as relay:
            relay.run(lambda record: results[record.data]())
        self.assertEqual(
            [(one.key, one.data, one.headers) for one in self.read(self.target)],
            [
                ("k", b"1", ()),
                ("own", b"2", (("h", b"v"),)),
                ("k", b"3", ()),
                ("k", b"4", ()),
            ],
        )
        self.assertEqual([one.data for one in self.read(dead)], list(results)[4:])
        self.assertEqual(
            (relay.metrics().outputs, relay.metrics().dead_letters), (4, 4)
        )

    def test_broken_calls_and_a_full_outbox_neither_lose_nor_repeat_outputs(self):
        self.put(*(texts := [str(number) for number in range(2_000)]))
        write, writes = _consume_call._write, collections.Counter()

        async def write_and_break(call, request):
            """Every third report with outputs breaks its call; half of them arrive."""
            has_outputs = any(one.outputs for one in request.progress.shards)
            writes["outputs"] += has_outputs
            breaks = has_outputs and writes["outputs"] % 3 == 0
            if not breaks or writes["outputs"] % 2:
                await write(call, request)
            if breaks:
                await write(call, type(request)(open={}))

        with (
            mock.patch.object(_consume_call, "_write", write_and_break),
            mock.patch.object(_consume_call, "is_transient", lambda error: True),
            mock.patch.object(_reader, "_UNCOMMITTED_BYTES_MAX", 50_000),
            self.relay() as relay,
        ):
            relay.run(lambda record: record.data)
        self.assertGreater(relay.metrics().reconnects, 2)
        self.assertEqual(texts_of(self.read(self.target)), texts)

    def test_asyncio_awaits_functions_and_hooks(self):
        self.put("1", "bad", "2")
        dead, seen = self.new_stream("dead"), []

        async def double(record):
            yield record.data
            fail_on_bad(record)
            yield await asyncio.sleep(0, record.data)

        async def note(value):
            seen.append(await asyncio.sleep(0, value))

        async def main():
            async with trireme.aio.Client(self.cluster.endpoint) as client:
                options = {"dead_letter_stream": dead, "max_attempts": 1}
                async with self.relay(client, **options) as relay:
                    await relay.run(double)
                hooks = {"choose_position": note, "before_release": note}
                async with client.consumer(
                    dead, "g", until_end=True, **hooks
                ) as letters:
                    await letters.run(lambda record: note(record.data))

        asyncio.run(main())
        self.assertEqual(texts_of(self.read(self.target)), list("1122"))
        self.assertEqual(seen, [SHARD, b"bad", SHARD])

    def test_a_trace_continues_from_a_put_through_a_relay_to_a_handler(self):
        provider, spans = TracerProvider(), InMemorySpanExporter()
        provider.add_span_processor(SimpleSpanProcessor(spans))
        trace.set_tracer_provider(provider)
        with trace.get_tracer("test").start_as_current_span("request"):
            self.put(
                "1", headers=trireme.otel.inject({"traceparent": "stale", "h": "v"})
            )

        async def forward(record):
            yield trireme.Output(record.data, headers=record.headers)

        async def main():
            async with trireme.aio.Client(self.cluster.endpoint) as client:
                await self.relay(client).run(trireme.otel.traced_relay(forward))

        asyncio.run(main())
        handled = []
        with self.client.consumer(self.target, "g", until_end=True) as consumer:
            consumer.run(trireme.otel.traced_handler(handled.append))
        self.assertEqual([name for name, _ in handled[0].headers], ["h", "traceparent"])
        request, relayed, last = spans.get_finished_spans()
        self.assertEqual(relayed.parent.span_id, request.context.span_id)
        self.assertEqual(last.parent.span_id, relayed.context.span_id)
        self.assertEqual(last.context.trace_id, request.context.trace_id)


class TestClusterTest(unittest.TestCase):
    def test_it_is_small_and_avoids_a_port_that_is_taken(self):
        free = trireme.testing._free_addresses
        with socket.create_server(("127.0.0.1", 0)) as other:
            taken = f"127.0.0.1:{other.getsockname()[1]}"
            addresses = [(taken, free()[1]), (free()[0], taken), free()]
            with (
                mock.patch("trireme.testing._free_addresses", side_effect=addresses),
                trireme.testing.cluster() as cluster,
                trireme.Client(cluster.endpoint) as client,
            ):
                client.create_stream("s")
                blocks = sum(
                    one.stat().st_blocks for one in cluster.directory.rglob("*")
                )
        self.assertEqual(cluster.endpoint, addresses[2][0])
        self.assertLess(blocks * 512, 20 << 20)
        self.assertFalse(cluster.directory.exists())

    def test_it_is_deleted_when_its_test_is_killed(self):
        program = (
            "import os, sys, trireme.testing\n"
            "with trireme.testing.cluster() as cluster:\n"
            "    print(cluster.directory, flush=True)\n"
            "    assert not any('opentelemetry' in name for name in sys.modules)\n"
            "    os.killpg(os.getpid(), 9)"
        )
        done = subprocess.run(
            [sys.executable, "-B", "-c", program],
            env=os.environ | {"PYTHONPATH": python_path(TOP / "client/python/src")},
            stdout=subprocess.PIPE,
            start_new_session=True,
        )
        self.assertEqual(done.returncode, -9)
        directory = pathlib.Path(done.stdout.decode().strip())
        wait_for("the directory's deletion", lambda: not directory.exists())

    def test_a_missing_or_failing_program_is_an_error(self):
        for program, message in (("missing", "TRIREMED"), ("false", "has not started")):
            with (
                mock.patch.dict(os.environ, TRIREMED=program),
                self.assertRaisesRegex(trireme.Error, message),
            ):
                self.enterContext(trireme.testing.cluster())


if __name__ == "__main__":
    unittest.main()
