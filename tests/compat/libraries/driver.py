"""Runs the Python library for the scenarios (drivers.py has the commands).

With --asyncio as the first argument, `produce` and `consume` use that interface.
"""

import asyncio
import itertools
import json
import pathlib
import signal
import sys
import time

import trireme
import trireme.aio


def say(*words):
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def consumer_options(lease_ms):
    return {
        "lease_duration": int(lease_ms) / 1000,
        "on_lease_lost": lambda shard: say("lost", shard),
        "on_records_expired": lambda shard: say("expired", shard),
    }


def produce(client, stream):
    with client.producer(stream) as producer:
        for line in sys.stdin:
            key, data = line.split()
            producer.put(data, key)


def consume(client, stream, group, lease_ms, limit):
    with client.consumer(stream, group, **consumer_options(lease_ms)) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        for count, record in enumerate(consumer, start=1):
            say("record", record.key, record.data.decode())
            if count == int(limit):
                consumer.stop()


def subscribe(client, stream, positions_file, limit):
    path = pathlib.Path(positions_file)
    positions = json.loads(path.read_text())
    with client.subscriber(stream, positions=positions) as subscriber:
        for record in itertools.islice(subscriber, int(limit)):
            say("record", record.key, record.data.decode())
        path.write_text(json.dumps(subscriber.positions()))


def bench(client, stream, samples_file, count, key_count):
    samples = pathlib.Path(samples_file).read_bytes()
    records = [samples[at : at + 1024] for at in range(0, len(samples), 1024)]
    keys = [f"key-{number}" for number in range(int(key_count))]
    pairs = zip(itertools.cycle(records), itertools.cycle(keys))
    began = time.perf_counter()
    with client.producer(stream) as producer:
        for data, key in itertools.islice(pairs, int(count)):
            producer.put(data, key)
    say(time.perf_counter() - began)


async def produce_async(client, stream):
    async with client.producer(stream) as producer:
        for line in sys.stdin:
            key, data = line.split()
            await producer.put(data, key)


async def consume_async(client, stream, group, lease_ms, limit):
    count = 0
    async with client.consumer(stream, group, **consumer_options(lease_ms)) as consumer:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consumer.stop)
        async for record in consumer:
            say("record", record.key, record.data.decode())
            count += 1
            if count == int(limit):
                consumer.stop()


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
