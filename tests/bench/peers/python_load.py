"""The Python drivers of `compare`: Trireme's library and confluent-kafka.

jobs.py describes the protocol.
Arguments: trireme or kafka; the addresses; optionally the file of a CA.
"""

import itertools
import json
import pathlib
import sys
import time
from collections.abc import Callable, Iterable, Iterator

import confluent_kafka
import trireme
from jobs import Job, Settings, librdkafka_consumer, librdkafka_producer, librdkafka_tls

READ_BATCH_RECORDS = 10_000
POLL_SECONDS = 0.005


def await_start() -> None:
    print("ready", flush=True)
    if not sys.stdin.readline():
        sys.exit(1)


def finish() -> None:
    print("{}", flush=True)


def keys_of(job: Job) -> list[str]:
    return [f"key-{number}" for number in range(job.keys)]


def samples_of(job: Job) -> list[bytes]:
    data = pathlib.Path(job.file).read_bytes()
    return [data[at : at + job.size] for at in range(0, len(data), job.size)]


def phases(job: Job) -> Iterator[Iterable[tuple[bytes, str]]]:
    """The data and keys to put before the measurement, and then those during it."""
    samples, keys = itertools.cycle(samples_of(job)), itertools.cycle(keys_of(job))
    records = zip(samples, keys, strict=True)
    yield itertools.islice(records, job.keys)
    await_start()
    yield itertools.islice(records, job.count - job.keys)
    finish()


class Checker:
    """Verifies each record's content, and the order of each key's records."""

    def __init__(self, job: Job, keys: Iterable[str | bytes]) -> None:
        self.left = job.count
        self._step = job.keys
        self._samples = samples_of(job)
        self._next = {key: number for number, key in enumerate(keys)}

    def check(self, records: list[tuple[str | bytes, bytes]]) -> None:
        numbers, samples, step = self._next, self._samples, self._step
        count = len(samples)
        for key, data in records:
            number = numbers[key]
            if data != samples[number % count]:
                sys.exit(f"record {number} differs from the one that was put")
            numbers[key] = number + step
        self.left -= len(records)


class Trireme:
    def __init__(self, addresses: str, authority: str | None = None) -> None:
        self._client = trireme.Client(addresses, tls_ca=authority)

    def put(self, job: Job) -> None:
        with self._client.producer(job.stream) as producer:
            for records in phases(job):
                for data, key in records:
                    producer.put(data, key)
                producer.flush()

    def read(self, job: Job) -> None:
        self._read(job, lambda: self._client.subscriber(job.stream))

    def group(self, job: Job) -> None:
        self._read(job, lambda: self._client.consumer(job.stream, "group"))

    @staticmethod
    def _read(
        job: Job, start: Callable[[], trireme.Subscriber | trireme.Consumer]
    ) -> None:
        checker = Checker(job, keys_of(job))
        await_start()
        with start() as reader:
            for batch in reader.batches(READ_BATCH_RECORDS):
                checker.check([(record.key, record.data) for record in batch])
                if checker.left <= 0:
                    break
            finish()

    def relay(self, job: Job) -> None:
        await_start()
        with self._client.relay(
            job.stream, "relay", job.target, until_end=True
        ) as relay:
            relay.run(lambda record: record.data)
        finish()


class Kafka:
    def __init__(self, addresses: str, authority: str | None = None) -> None:
        self._connection = {"bootstrap.servers": addresses} | librdkafka_tls(authority)

    def _producer(self, job: Job, settings: Settings) -> confluent_kafka.Producer:
        return confluent_kafka.Producer(
            self._connection
            | librdkafka_producer(job)
            | settings
            | {
                "delivery.report.only.error": True,
                "on_delivery": lambda error, _: sys.exit(str(error)),
            }
        )

    def _consumer(
        self, job: Job, group: str, *, commits: bool = False
    ) -> confluent_kafka.Consumer:
        consumer = confluent_kafka.Consumer(
            self._connection
            | librdkafka_consumer()
            | {
                "group.id": group,
                "auto.offset.reset": "earliest",
                "enable.auto.commit": commits,
                "enable.auto.offset.store": commits,
            }
        )
        consumer.list_topics(job.stream)
        return consumer

    @staticmethod
    def _produce(
        producer: confluent_kafka.Producer,
        topic: str,
        records: Iterable[tuple[bytes, str]],
    ) -> None:
        for data, key in records:
            while True:
                try:
                    producer.produce(topic, data, key)
                    break
                except BufferError:
                    producer.poll(POLL_SECONDS)

    def put(self, job: Job) -> None:
        producer = self._producer(job, {})
        for records in phases(job):
            self._produce(producer, job.stream, records)
            producer.flush()

    def read(self, job: Job, *, in_group: bool = False) -> None:
        checker = Checker(job, map(str.encode, keys_of(job)))
        consumer = self._consumer(job, job.stream, commits=in_group)
        await_start()
        partition = confluent_kafka.TopicPartition
        if in_group:
            consumer.subscribe([job.stream])
        else:
            consumer.assign([partition(job.stream, i, 0) for i in range(job.shards)])
        while checker.left > 0:
            batch = consumer.consume(min(checker.left, READ_BATCH_RECORDS))
            checker.check([(message.key(), message.value()) for message in batch])
        finish()
        consumer.close()

    def group(self, job: Job) -> None:
        self.read(job, in_group=True)

    def relay(self, job: Job) -> None:
        """A transaction lasts a second, because each commit empties the pipeline."""
        consumer = self._consumer(job, job.target)
        producer = self._producer(job, {"transactional.id": job.target})
        producer.init_transactions()
        await_start()
        consumer.subscribe([job.stream])
        left = job.count
        while left > 0:
            producer.begin_transaction()
            end = time.monotonic() + 1
            while left > 0 and time.monotonic() < end:
                batch = consumer.consume(min(left, READ_BATCH_RECORDS))
                left -= len(batch)
                records = [(message.value(), message.key()) for message in batch]
                self._produce(producer, job.target, records)
            producer.send_offsets_to_transaction(
                consumer.position(consumer.assignment()),
                consumer.consumer_group_metadata(),
            )
            producer.commit_transaction()
        finish()
        consumer.close()


def main() -> None:
    broker = {"trireme": Trireme, "kafka": Kafka}[sys.argv[1]](*sys.argv[2:])
    for line in sys.stdin:
        job = Job(**json.loads(line))
        getattr(broker, job.verb)(job)


if __name__ == "__main__":
    main()
