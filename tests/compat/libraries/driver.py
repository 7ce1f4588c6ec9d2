"""Runs the Python library for the scenarios (drivers.py has the commands).

With --asyncio as the first argument, a command uses that interface.
"""

import asyncio
import contextlib
import itertools
import json
import pathlib
import re
import signal
import sys
import threading

import trireme
import trireme.aio


def say(*words):
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def say_record(record):
    headers = (f"{name}={value.decode()}" for name, value in record.headers)
    say("record", record.key, record.data.decode(), *headers)


def consumer_options(lease_ms):
    return {
        "lease_duration": int(lease_ms) / 1000,
        "on_lease_lost": lambda shard: say("lost", shard),
        "on_records_expired": lambda shard: say("expired", shard),
    }


def pairs_of(headers):
    return [one.split("=") for one in headers]


def upload_options(timeout_ms):
    return {"delivery_timeout": int(timeout_ms) / 1000, "compression_level": 0}


def produce(client, stream):
    with client.producer(stream) as producer:
        for key, data, *headers in map(str.split, sys.stdin):
            producer.put(data, key, headers=pairs_of(headers))


def upload(client, stream, timeout_ms):
    with client.producer(stream, **upload_options(timeout_ms)) as producer:
        for key, data in map(str.split, sys.stdin):
            producer.put(data, key)


@contextlib.contextmanager
def saying_result(kind):
    try:
        yield
    except trireme.DeliveryError as error:
        say(kind, re.search(r"\w+Exception", str(error))[0])
    else:
        say(kind, "ok")


def share(client, stream, callers):
    have_put, turn = threading.Barrier(int(callers)), threading.Lock()

    def work():
        producer.put("v", "k")
        have_put.wait()
        with turn:
            for kind in ("first", "second"):
                with saying_result(kind):
                    producer.flush()

    with client.producer(stream) as producer:
        threads = [threading.Thread(target=work) for _ in range(int(callers))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()


def consume(client, stream, group, lease_ms, limit):
    with client.consumer(stream, group, **consumer_options(lease_ms)) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        for count, record in enumerate(consumer, start=1):
            say_record(record)
            if count == int(limit):
                consumer.stop()


def subscribe(client, stream, positions_file, limit):
    path = pathlib.Path(positions_file)
    positions = json.loads(path.read_text())
    with client.subscriber(stream, positions=positions) as subscriber:
        for record in itertools.islice(subscriber, int(limit)):
            say_record(record)
        path.write_text(json.dumps(subscriber.positions()))


def outputs_of(record):
    if record.data != b"drop":
        yield record.data + b"a"
        yield record.data + b"b"


def reader_to_end(client, stream, group, key):
    options = {"until_end": True, "filter": key and trireme.Filter(keys=[key])}
    if group == "-":
        return client.subscriber(stream, **options)
    return client.consumer(stream, group, **options)


def retry_options(dead):
    retries = {"max_attempts": 3, "retry_backoff": 0.01}
    return {"until_end": True, "dead_letter_stream": dead, **retries}


def reject_bad(record):
    if record.data == b"bad":
        say("attempt", record.key, record.data.decode())
        raise ValueError("bad record")
    say_record(record)


def stall_options(stall_ms):
    seconds = int(stall_ms) / 1000
    stalls = {"stall_warning": seconds / 2, "stall_timeout": seconds}
    return consumer_options(3_000) | stalls


def relay(client, stream, group, target, lease_ms):
    with client.relay(stream, group, target, **consumer_options(lease_ms)) as worker:
        signal.signal(signal.SIGTERM, lambda *_: worker.stop())
        worker.run(outputs_of)


def drain(client, stream, group, key=None):
    with reader_to_end(client, stream, group, key) as reader:
        for record in reader:
            say_record(record)


def retry(client, stream, group, dead):
    with client.consumer(stream, group, **retry_options(dead)) as consumer:
        consumer.run(reject_bad)


def hang(client, stream, group, stall_ms):
    with client.consumer(stream, group, **stall_options(stall_ms)) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        for record in consumer:
            if record.data == b"hang":
                signal.signal(signal.SIGTERM, signal.SIG_DFL)
                say("hanging", record.shard_id)
                threading.Event().wait()
            say_record(record)


async def produce_async(client, stream):
    async with client.producer(stream) as producer:
        for key, data, *headers in map(str.split, sys.stdin):
            await producer.put(data, key, headers=pairs_of(headers))


async def upload_async(client, stream, timeout_ms):
    async with client.producer(stream, **upload_options(timeout_ms)) as producer:
        for key, data in map(str.split, sys.stdin):
            await producer.put(data, key)


async def share_async(client, stream, callers):
    have_put, turn = asyncio.Barrier(int(callers)), asyncio.Lock()

    async def work():
        await producer.put("v", "k")
        await have_put.wait()
        async with turn:
            for kind in ("first", "second"):
                with saying_result(kind):
                    await producer.flush()

    async with client.producer(stream) as producer:
        await asyncio.gather(*(work() for _ in range(int(callers))))


async def consume_async(client, stream, group, lease_ms, limit):
    count = 0
    async with client.consumer(stream, group, **consumer_options(lease_ms)) as consumer:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consumer.stop)
        async for record in consumer:
            say_record(record)
            count += 1
            if count == int(limit):
                consumer.stop()


async def relay_async(client, stream, group, target, lease_ms):
    options = consumer_options(lease_ms)
    async with client.relay(stream, group, target, **options) as worker:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, worker.stop)
        await worker.run(outputs_of)


async def drain_async(client, stream, group, key=None):
    async with reader_to_end(client, stream, group, key) as reader:
        async for record in reader:
            say_record(record)


async def retry_async(client, stream, group, dead):
    async with client.consumer(stream, group, **retry_options(dead)) as consumer:
        await consumer.run(reject_bad)


async def hang_async(client, stream, group, stall_ms):
    loop = asyncio.get_running_loop()
    async with client.consumer(stream, group, **stall_options(stall_ms)) as consumer:
        loop.add_signal_handler(signal.SIGTERM, consumer.stop)
        async for record in consumer:
            if record.data == b"hang":
                loop.remove_signal_handler(signal.SIGTERM)
                say("hanging", record.shard_id)
                await asyncio.Event().wait()
            say_record(record)


async def run_async(command, *arguments):
    async with trireme.aio.Client() as client:
        await globals()[f"{command}_async"](client, *arguments)


def main(command, *arguments):
    if command == "--asyncio":
        return asyncio.run(run_async(*arguments))
    with trireme.Client() as client:
        globals()[command](client, *arguments)


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except trireme.Error as error:
        sys.exit(str(error))
