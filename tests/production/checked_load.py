"""Writers through every node, and the check of their history.

The checker and the form of its events are those of the torture test.
"""

import base64
import collections
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import sys
import threading
import time

from clients import CallError
from connections import Connections
from processes import SLOWDOWN, die_with_parent, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "torture"))

from checker import Checker, describe  # noqa: E402
from history import REJECTIONS, checksum, is_poison  # noqa: E402

FORMAT = "--format", r"%p %o %T %k %s\n"
KEYS = 64
NOISE = base64.b64encode(os.urandom(3 << 20))
CALL_SECONDS = 8
PAUSE_SECONDS = 0.5
# The range spreads the slow writers' puts evenly over time.
SLOW_PAUSE_SECONDS = 0.5, 1.5
# The writers are still at full speed when a test injects its next fault.
BUSY_SECONDS = 0.1
FEED_PAUSE_SECONDS, FEED_PAUSES_MAX = 0.01, 5
# Each RPC, with the number of its requests and of the records in each.
WAYS = ("PutRecord", 1, 1), ("PutRecords", 1, 20), ("PutRecordsStream", 8, 3)


def collect(lines, records):
    """Adds the lines of `get` or `tail` to each shard's records, in FORMAT."""
    for line in lines:
        shard, number, arrival, key, data = line[:-1].split(" ")
        # The checksum covers the rest of the JSON, so there is no need to parse it.
        name = data[len('{"id":"') : data.find('","n":')]
        record = [int(number), name, checksum(key, data.encode()), int(arrival)]
        records.setdefault(shard, []).append(record)
    return records


def count_of(records):
    return sum(map(len, list(records.values())))


class Load(contextlib.ExitStack):
    """Two gRPC writers for each node, which never retry, and the C++ producer.

    They run at full speed while a test waits for progress, and slowly otherwise.
    """

    def __init__(self, cluster, stream, record_bytes=200):
        super().__init__()
        self.cluster, self.stream, self.record_bytes = cluster, stream, record_bytes
        self.events, self.subscribers, self.writers = [], [], []
        self.numbers = itertools.count()
        self.acked = collections.Counter()  # By shard, without the producer's.
        self.acked_through = set()
        self.rejections = collections.Counter()
        self.busy_until, self.is_busy = 0, threading.Event()
        self.threads = self.enter_context(concurrent.futures.ThreadPoolExecutor(32))
        self.client = cluster.root.through(None)
        self.client.connections = Connections(cluster.idle_seconds)
        self.client.rpc_seconds = [str(CALL_SECONDS * SLOWDOWN)]
        self.callback(self.client.connections.close)
        self.callback(setattr, self, "is_stopping", True)

    def add(self, kind, **fields):
        self.events.append({"kind": kind, "at": time.monotonic(), **fields})

    def new_records(self, writer, count, size=None, keys=KEYS, once=False):
        """Returns the ID, key and data of each, and notes them as sent."""
        records = []
        size = self.record_bytes if size is None else size
        names = itertools.filterfalse(is_poison, map(str, self.numbers))
        for name in itertools.islice(names, count):
            start = random.randrange(len(NOISE) - size)
            data = b'{"id":"%s","n":"%s"}' % (
                name.encode(),
                NOISE[start : start + size],
            )
            records.append((name, f"{writer}-{random.randrange(keys)}", data))
        sent = [[name, key, checksum(key, data)] for name, key, data in records]
        self.add("sent", once=once, records=sent)
        return records

    def put(self, node, way=WAYS[0], writer="test"):
        """Returns the call's error, if any."""
        method, requests, size = way
        records = self.new_records(writer, requests * size)
        entries = [
            {"partition_key": key, "data": base64.b64encode(data).decode()}
            for _, key, data in records
        ]
        parts = [
            {"records": entries[n : n + size]} for n in range(0, len(entries), size)
        ]
        first, *rest = entries if method == "PutRecord" else parts
        results, error, stream = [], None, {"stream_name": self.stream}
        client = self.client.through(node)
        try:
            with client.stream(f"Records/{method}", **stream, **first) as call:
                for request in rest:
                    call.send(**stream, **request)
                call.end_requests()
                for response in call:
                    results += response.get("records", [response])
        except CallError as failure:
            error = failure
            if not rest:
                results = [{"error_code": error.reason or "Unknown"}] * size
        acked = []
        for (name, _, _), result in zip(records, results, strict=False):
            if not (code := result.get("error_code")):
                acked.append([name, int(result["sequence_number"])])
                self.acked[result["shard_id"]] += 1
                self.acked_through.add(node)
            elif code in REJECTIONS:
                self.add("rejected", ids=[name])
                self.rejections[code] += 1
        self.add("acked", records=acked)
        self.add("submitted", producer=writer, ids=[name for name, _ in acked])
        return error

    def repeat(self, step):
        def run():
            while not self.is_stopping:
                if step():
                    time.sleep(PAUSE_SECONDS)
                if time.monotonic() > self.busy_until:
                    self.is_busy.clear()
                self.is_busy.wait(random.uniform(*SLOW_PAUSE_SECONDS))

        self.writers.append(self.threads.submit(run))

    def start(self):
        self.is_stopping = False
        self.start_producer()
        self.repeat(self.feed_producer)
        for node, name in itertools.product(self.cluster.running(), "ab"):
            ways = itertools.cycle(random.sample(WAYS, len(WAYS)))
            self.repeat(
                lambda node=node, ways=ways, writer=f"{name}{node.number}": (
                    not node.process or self.put(node, next(ways), writer)
                )
            )

    def start_producer(self, request_bytes=1 << 20):
        endpoints = ",".join(node.address for node in self.cluster.running())
        variables = (
            f"TRIREME_ENDPOINT={endpoints}",
            f"TRIREME_TLS_CA={self.cluster.authority}",
        )
        driver = (
            self.cluster.bin / "library_driver",
            "trace",
            self.stream,
            request_bytes,
        )
        self.producer = self.enter_context(
            self.client.spawn(["env", *variables, *driver], preexec_fn=die_with_parent)
        )
        self.producing = threading.Lock()
        # By line number: the IDs, the order of sending, and the shards that have them.
        self.produced, self.sends, self.shard_of = [], [], {}

        def note_outcomes():
            for kind, line, *place in map(str.split, self.producer.stdout):
                if kind == "sent":
                    self.sends.append(int(line))
                else:
                    self.add(
                        "acked", records=[[self.produced[int(line)], int(place[1])]]
                    )
                    self.shard_of[int(line)] = place[0]

        self.outcomes = self.threads.submit(note_outcomes)

    def produce(self, count, size=None, keys=KEYS):
        """Gives records to the producer. It blocks while the producer is full."""
        with self.producing, contextlib.suppress(BrokenPipeError):
            records = self.new_records("producer", count, size, keys, once=True)
            names = [name for name, _, _ in records]
            self.add("submitted", producer="producer", ids=names)
            self.produced += names
            lines = (b"%s %s\n" % (key.encode(), data) for _, key, data in records)
            rest = memoryview(b"".join(lines))
            while rest:
                rest = rest[os.write(self.producer.stdin.fileno(), rest) :]

    def feed_producer(self):
        """Adds records, and pauses for longer while some are still in flight."""
        self.produce(10)
        for _ in range(FEED_PAUSES_MAX):
            time.sleep(FEED_PAUSE_SECONDS)
            if len(self.shard_of) >= len(self.produced):
                break

    def flush(self):
        count = len(self.produced)
        wait_for("the producer", lambda: len(self.shard_of) >= count, 120)

    def flood(self, megabytes):
        """Stores that much through the producer."""
        for _ in range(megabytes):
            self.produce(50, 20_000)
        self.flush()

    def stop(self, kills_producer=False):
        self.is_stopping = True
        self.is_busy.set()
        if kills_producer:
            self.producer.kill()
        while self.writers:
            self.writers.pop().result()
        self.producer.stdin.close()
        self.outcomes.result()
        if not kills_producer:
            assert self.producer.wait() == 0, "the producer has failed"
            assert len(self.shard_of) == len(self.produced)

    def hurry(self, seconds=BUSY_SECONDS):
        self.busy_until = time.monotonic() + seconds
        self.is_busy.set()

    def wait_for(self, what, condition):
        """The writers run at full speed meanwhile."""

        def holds():
            for writer in self.writers:
                assert not writer.done(), writer.result()
            self.hurry(PAUSE_SECONDS + BUSY_SECONDS)
            return condition()

        value = wait_for(what, holds)
        self.hurry()
        return value

    def expect_progress(self, shards=8, records=100):
        """Waits until that many shards have acknowledged that many more records."""
        before = self.acked.copy()
        self.wait_for(
            f"{records} more records in each of {shards} shards",
            lambda: (
                sum(n >= records for n in (self.acked.copy() - before).values())
                >= shards
            ),
        )

    def subscribe(self, *nodes):
        """At the end, it must have received exactly the stored records."""
        words = "tail", self.stream, "--from", "trim-horizon", *FORMAT
        tail = self.enter_context(self.client.through(*nodes).background(*words))
        self.subscribers.append({})
        self.threads.submit(collect, tail.stdout, self.subscribers[-1])
        # It gives up if its node dies before the first call.
        if self.acked:
            wait_for("the subscriber's first record", lambda: self.subscribers[-1])

    def read(self, client, *flags, **options):
        """Returns the records, and whether the command has succeeded."""
        with client.background("get", self.stream, *FORMAT, *flags, **options) as get:
            return collect(get.stdout, {}), get.wait() == 0

    def checker(self):
        listed = self.cluster.root.rpc("Streams/ListShards", stream_name=self.stream)
        shards = {
            one["shard_id"]: {
                "range": [
                    int(one["hash_key_range"][f"{end}_hash_key"])
                    for end in ("starting", "ending")
                ],
                "parents": list(
                    filter(
                        None, (one["parent_shard_id"], one["adjacent_parent_shard_id"])
                    )
                ),
                "is_closed": bool(
                    one["sequence_number_range"]["ending_sequence_number"]
                ),
            }
            for one in listed["shards"]
        }
        stored = {"kind": "stored", "shards": shards, "records": self.stored}
        return Checker([*self.events, stored])

    def check_history(self):
        checker = self.checker()
        found = checker.violations(
            checker.check_acknowledged,
            checker.check_stored,
            checker.check_lineage,
            checker.check_key_order,
            checker.check_submission_order,
        )
        assert not (lines := describe(found)), "\n".join(lines)
        assert checker.places.keys() <= checker.sent.keys(), "a record was never put"

    def check(self):
        """Reads through each node. A put of unknown outcome may arrive meanwhile."""
        self.stored = {}
        for node in self.cluster.running():
            records, is_whole = self.read(self.client.through(node))
            assert is_whole, f"cannot read through {node.name}"
            for shard, earlier in self.stored.items():
                assert records[shard][: len(earlier)] == earlier, f"{node.name} differs"
            if records != self.stored or not records:
                self.stored = records
                self.check_history()
        for pushed in self.subscribers:
            wait_for(
                "a subscriber",
                lambda got=pushed: count_of(got) >= count_of(self.stored),
            )
            assert pushed == self.stored, "a subscriber has received other records"
