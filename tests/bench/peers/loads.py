"""What is measured. Each load makes one or more rows of the table."""

import argparse
import collections
import contextlib
import itertools
import json
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

import meter
from brokers import HERE, Cluster, Command, JetStream, Kafka, Trireme, environment, run
from jobs import Job
from meter import Figures
from records import records_file

KIB = 1024
STEADY_SECONDS = 2  # Of the loads that are measured for a time.
stream_numbers = itertools.count()

Brokers = tuple[type[Cluster], ...]
# The row's suffix, the client with its codec, and the figures of one run.
Results = Iterator[tuple[str, str, Figures]]


@dataclass(frozen=True)
class Run:
    cluster: Cluster
    options: argparse.Namespace
    scale: float
    is_warm_up: bool = False

    def measured(
        self, client_cpu: Callable[[], float], records: int
    ) -> contextlib.AbstractContextManager[Figures]:
        if self.is_warm_up:
            return contextlib.nullcontext(collections.defaultdict(float))
        cluster = self.cluster
        return meter.measured(cluster.pids, cluster.idle_cores, client_cpu, records)

    def drive(self, client: str, job: Job, records: int) -> Figures:
        pid = self.cluster.prepare(client, job)
        with self.measured(lambda: meter.cpu_seconds(pid), records) as figures:
            figures |= self.cluster.execute(client)
        return figures

    def job(self, size: int, count: int, kind: str = "", shards: int = 0) -> Job:
        shards = shards or self.options.shards
        keys = self.options.keys or max(997, 20 * shards - 3)
        file = records_file(kind or self.options.records, size, self.options.bin)
        count = keys + max(10, int(count * self.scale))
        return Job("", shards, file=str(file), size=size, keys=keys, count=count)

    @contextlib.contextmanager
    def stream(self, job: Job, *, encrypted: bool = False) -> Iterator[Job]:
        job = replace(job, stream=f"bench-{next(stream_numbers)}")
        self.cluster.create(job, encrypted=encrypted)
        yield job
        self.cluster.delete(job)

    def put(self, client: str, job: Job) -> Figures:
        records = job.count - job.keys
        return self.drive(client, replace(job, verb="put"), records)

    def prepare_page_cache(self) -> None:
        if self.options.page_cache == "drop":
            meter.drop_from_page_cache(self.cluster.directory)

    def command(self, command: Command, records: int, **options: Any) -> Figures:
        with self.measured(meter.ended_children_cpu_seconds, records) as figures:
            run(command, **options)
        return figures


def label(client: str, codec: str) -> str:
    return client if codec == "none" else f"{client}, {codec}"


@dataclass(frozen=True, kw_only=True)
class Load:
    brokers: Brokers = (Trireme, Kafka)
    is_default: bool = True

    def measure(self, on: Run) -> Results:
        raise NotImplementedError


@dataclass(frozen=True)
class Bulk(Load):
    """Puts as fast as possible to a new stream, and then reads all of it."""

    language: str
    size: int
    count: int
    reads: tuple[str, ...] = ("first read",)
    encrypted: bool = False
    kind: str = ""

    def measure(self, on: Run) -> Results:
        cluster = on.cluster
        client = cluster.clients[self.language]
        job = on.job(self.size, int(self.count * cluster.share), self.kind)
        for codec in ("none",) if self.kind == "random" else cluster.codecs:
            with on.stream(replace(job, codec=codec), encrypted=self.encrypted) as job:
                yield "put", label(client, codec), on.put(client, job)
                on.prepare_page_cache()
                for row in () if isinstance(cluster, JetStream) else self.reads:
                    read = on.drive(client, replace(job, verb="read"), job.count)
                    yield row, label(client, codec), read


@dataclass(frozen=True)
class Workers(Load):
    """One worker of a new group reads a stream, and one copies it exactly once."""

    language: str
    size: int
    count: int

    def measure(self, on: Run) -> Results:
        client = on.cluster.clients[self.language]
        job = on.job(self.size, self.count)
        for codec in on.cluster.codecs:
            job, name = replace(job, codec=codec), label(client, codec)
            with on.stream(job) as source, on.stream(job) as target:
                on.put(client, source)
                on.prepare_page_cache()
                for verb in ("group", "relay"):
                    work = replace(source, verb=verb, target=target.stream)
                    yield verb, name, on.drive(client, work, job.count)
                on.drive(client, replace(target, verb="read"), job.count)


@dataclass(frozen=True)
class ManyShards(Load):
    """Kafka is much slower on a new topic, so all runs share one stream."""

    clusters: set[Cluster] = field(default_factory=set)  # Those that have it.

    def measure(self, on: Run) -> Results:
        client = on.cluster.clients["native"]
        job = replace(on.job(KIB, 500_000, shards=1_000), stream="many-shards")
        if on.cluster not in self.clusters:
            on.cluster.create(job, encrypted=True)
            self.clusters.add(on.cluster)
        for codec in on.cluster.codecs:
            yield "put", label(client, codec), on.put(client, replace(job, codec=codec))


@dataclass(frozen=True)
class FewInFlight(Load):
    def measure(self, on: Run) -> Results:
        is_kafka = isinstance(on.cluster, Kafka)
        job = replace(on.job(KIB, 15_000 if is_kafka else 60_000), in_flight=64)
        for language in ("native", "go") if is_kafka else ("native",):
            client = on.cluster.clients[language]
            with on.stream(job) as job:
                yield "put", client, on.put(client, job)


@dataclass(frozen=True)
class Tail(Load):
    """Readers follow steady puts. The figures count each delivery as a record."""

    readers: int
    rate: int
    burst: int = 1

    def measure(self, on: Run) -> Results:
        client = on.cluster.clients["go"]
        job = on.job(KIB, self.rate * STEADY_SECONDS)
        job = replace(job, readers=self.readers, rate=self.rate, burst=self.burst)
        records = (job.count - job.keys) * self.readers
        for codec in on.cluster.codecs if self.burst > 1 else ("none",):
            with on.stream(replace(job, verb="tail", codec=codec)) as job:
                yield "", label(client, codec), on.drive(client, job, records)


@dataclass(frozen=True)
class Lines(Load):
    """The command line puts a file of lines, and prints them to a file."""

    size: int
    count: int

    def measure(self, on: Run) -> Results:
        cluster = on.cluster
        job = on.job(self.size, self.count)
        lines = cluster.directory.parent / f"lines-{job.size}-{job.count}"
        if not lines.exists():
            with lines.open("wb") as file:
                file.writelines(self.lines(job))
        output = lines.with_suffix(".out")
        for codec in cluster.codecs:
            client = label(cluster.clients["cli"], codec)
            with on.stream(replace(job, codec=codec)) as job:
                put = cluster.put_lines(job, lines)
                yield "put", client, on.command(put, job.count)
                on.prepare_page_cache()
                reads = {
                    "first read": cluster.get(job, job.count),
                    "second, as JSON": cluster.get(job, job.count, as_json=True),
                    "group": cluster.consume(job),
                }
                for row, command in reads.items():
                    with output.open("wb") as file:
                        figures = on.command(command, job.count, stdout=file)
                    (self.check_json if "JSON" in row else self.check_raw)(
                        output, lines
                    )
                    output.unlink()
                    yield row, client, figures

    @staticmethod
    def lines(job: Job) -> Iterator[bytes]:
        """The first word of a line is its key."""
        data = pathlib.Path(job.file).read_bytes()
        keys = itertools.cycle(b"key-%d " % number for number in range(job.keys))
        starts = itertools.cycle(range(0, len(data), job.size))
        for key, at in itertools.islice(zip(keys, starts, strict=True), job.count):
            yield key + data[at : at + job.size - len(key)] + b"\n"

    @staticmethod
    def check_raw(output: pathlib.Path, lines: pathlib.Path) -> None:
        with output.open("rb") as read, lines.open("rb") as put:
            if sum(map(hash, read)) != sum(map(hash, put)):
                raise RuntimeError("the printed lines differ from those that were put")

    @staticmethod
    def check_json(output: pathlib.Path, lines: pathlib.Path) -> None:
        """Parsing every line would take longer than the measurement."""
        printed, put = output.read_bytes().splitlines(), lines.read_bytes().splitlines()
        objects = map(json.loads, printed[::97])
        data = {(one.get("Data") or one["payload"]).encode() for one in objects}
        if len(printed) != len(put) or data.difference(put):
            raise RuntimeError("the printed JSON differs from the lines that were put")


@dataclass(frozen=True)
class SmallCommands(Load):
    def measure(self, on: Run) -> Results:
        cluster, data, count = on.cluster, "hello", 10
        client = cluster.clients["cli"]
        with on.stream(Job("", on.options.shards)) as job:
            put, text = cluster.put_one(job, data)
            yield "put", client, self.timed(on, put, text, count)
            get = cluster.get(job, count)
            if run(get) != f"{data}\n".encode() * count:
                raise RuntimeError("the printed lines differ from those that were put")
            yield "get 10", client, self.timed(on, get, b"", count)

    @staticmethod
    def timed(on: Run, command: Command, text: bytes, count: int) -> Figures:
        times = []
        with on.measured(meter.ended_children_cpu_seconds, count) as figures:
            for _ in range(count):
                start = time.perf_counter()
                run(command, input=text)
                times.append(time.perf_counter() - start)
        return figures | {"p50_ms": statistics.median(times) * 1e3}


@dataclass(frozen=True)
class BenchCommand(Load):
    """`trireme bench` of the same build as the nodes, with its own records."""

    options: str
    latency_of: str = "Acknowledged"
    brokers: Brokers = field(default=(Trireme,), kw_only=True)

    def measure(self, on: Run) -> Results:
        milliseconds = max(100, int(STEADY_SECONDS * 1e3 * on.scale))
        output = on.cluster.directory / "bench.json"
        with on.stream(Job("", on.options.shards)) as job, output.open("wb") as file:
            command = on.cluster.cli(
                *("bench", "--stream", job.stream, "--output", "json"),
                *("--duration", f"{milliseconds}ms", "--warm-up", "100ms"),
                *self.options.split(),
            )
            figures = on.command(command, 1, stdout=file)
        result = json.loads(output.read_text())[self.latency_of]
        for name in ("brokers_us", "until_idle_us", "client_us"):
            figures[name] /= result["TotalRecords"]
        figures["rate"] = result["RecordsPerSecond"]
        figures["p50_ms"] = result["Latency"]["P50Millis"]
        figures["p99_ms"] = result["Latency"]["P99Millis"]
        yield "", "trireme bench", figures


@dataclass(frozen=True)
class Production(Load):
    """tests/bench/production_load, which starts a cluster for each run."""

    name: str
    size: int
    brokers: Brokers = field(default=(Trireme,), kw_only=True)

    def measure(self, on: Run) -> Results:
        job = on.job(self.size, 0)
        output = subprocess.check_output(
            [
                *(sys.executable, "-B", HERE.parent / "production_load", "--runs", "1"),
                *("--loads", self.name, "--samples", job.file),
                *("--records", str(max(1, int(400 * on.scale)) * 500)),
            ],
            env=environment()
            | {
                "TRIREME_BIN": str(on.cluster.programs),
                "TMPDIR": str(on.cluster.directory.parent),
            },
        )
        result = json.loads(output)
        figures = {
            "rate": result["records/s"],
            "brokers_us": result["CPU, µs/record"],
            "client_us": result["client's CPU, µs/record"],
        }
        yield "put", "PutRecords", figures


ALL = (Trireme, Kafka, JetStream)
TWO_READS = ("first read", "second read")
# Random bytes are last, because they leave the most work for the next load.
LOADS: dict[str, Load] = {
    "bulk-1k": Bulk("native", KIB, 600_000, TWO_READS, brokers=ALL),
    "encrypted-1k": Bulk("native", KIB, 600_000, TWO_READS, True, brokers=(Trireme,)),
    "bulk-100": Bulk("native", 100, 4_000_000, TWO_READS, brokers=ALL),
    "encrypted-100": Bulk(
        "native", 100, 4_000_000, TWO_READS, True, brokers=(Trireme,)
    ),
    "go-100": Bulk("go", 100, 2_000_000),
    "go-1k": Bulk("go", KIB, 300_000, is_default=False),
    "python-100": Bulk("python", 100, 800_000),
    "python-1k": Bulk("python", KIB, 200_000, is_default=False),
    "go-workers-100": Workers("go", 100, 2_000_000, is_default=False),
    "go-workers-1k": Workers("go", KIB, 300_000, is_default=False),
    "python-workers-100": Workers("python", 100, 800_000, is_default=False),
    "python-workers-1k": Workers("python", KIB, 200_000, is_default=False),
    "cli-100": Lines(100, 1_500_000),
    "cli-1k": Lines(KIB, 250_000),
    "command": SmallCommands(),
    "fanout": Tail(readers=20, rate=2_000),
    "fanout-1": Tail(readers=1, rate=2_000, brokers=(Trireme,), is_default=False),
    "fanout-bursts": Tail(readers=20, rate=2_000, burst=40, is_default=False),
    "push": Tail(readers=1, rate=1_000, brokers=ALL),
    "in-flight-64": FewInFlight(brokers=ALL),
    "bench-push": BenchCommand("--rate 1000", "Received"),
    "bench-single": BenchCommand("--no-read --mode single --in-flight 1"),
    "bench-single-64": BenchCommand("--no-read --mode single --in-flight 64"),
    "bench-64": BenchCommand("--no-read --in-flight 64"),
    "many-shards": ManyShards(is_default=False),
    "random": Bulk("native", KIB, 400_000, kind="random", brokers=ALL),
    "aws-100-64": Production("small-64", 100),
    "aws-100-1000": Production("small", 100),
    "aws-1k-1000": Production("json", KIB),
}
