"""The work of a client, which is the same for every broker.

A driver is a program that runs one client library. It lives as long as its
cluster, so a JIT compiler warms up only once. It reads each job as a line of JSON.
It prepares, prints "ready" and waits for another line. It then does the measured
work, and prints a JSON object with any figures of its own. `create` and `delete`
print only that object.

Record N has the key "key-K", where K is N modulo `keys`. Its data is record N of
`file`, which repeats. A driver puts the first record of each key before it is ready.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Job:
    stream: str
    shards: int
    verb: str = ""  # create, delete, put, read, group, relay or tail
    file: str = ""
    size: int = 0  # Of a record's data.
    keys: int = 0
    count: int = 0
    codec: str = "none"  # Of Kafka's producers. Trireme's use their default.
    in_flight: int = 0  # Without a limit, a put uses large batches.
    # `tail` puts `rate` records per second, `burst` at a time, for so many readers.
    readers: int = 0
    rate: int = 0
    burst: int = 1
    # `group` reads as a new consumer group, and `relay` copies to this stream.
    target: str = ""


# The settings of librdkafka, for kcat and confluent-kafka.
Settings = dict[str, str | int]


def librdkafka_tls(authority: str | None) -> Settings:
    if not authority:
        return {}
    return {"security.protocol": "ssl", "ssl.ca.location": authority}


def librdkafka_producer(job: Job) -> Settings:
    return {
        "acks": "all",
        "enable.idempotence": "true",
        "compression.type": job.codec,
        # That is Trireme's level of zstd, and the fastest of lz4.
        "compression.level": 1 if job.codec == "zstd" else -1,
        "batch.size": 512 << 10,
        "linger.ms": 20,
        # The buffer is as large as that of Trireme's producers.
        "queue.buffering.max.messages": (32 << 20) // job.size,
    }


def librdkafka_consumer() -> Settings:
    """By default it pauses for a second whenever its queue is full."""
    return {
        "queued.min.messages": 10_000_000,
        "queued.max.messages.kbytes": 2_097_151,
        "max.partition.fetch.bytes": 4 << 20,
        "fetch.wait.max.ms": 10,
    }
