"""Clusters of three processes on loopback, with their clients."""

import base64
import collections
import dataclasses
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess
import sys
from typing import Any

from jobs import Job, Settings, librdkafka_consumer, librdkafka_producer, librdkafka_tls
from meter import Figures
from processes import die_with_parent, free_port, wait_for

HERE = pathlib.Path(__file__).resolve().parent
PEERS = pathlib.Path("build/peers").resolve()
NODES = range(3)
PATIENCE_SECONDS = 180
# Kafka's timeouts for failure detection, which must outlast a pause between turns.
PAUSE_MS_MAX = 3_600_000

Command = list[str | pathlib.Path]


def free_addresses() -> list[str]:
    return [f"127.0.0.1:{free_port()}" for _ in NODES]


def environment() -> dict[str, str]:
    """Without the user's own endpoints and keys."""
    return {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("TRIREME_", "AWS_", "KCAT_"))
    } | {"PYTHONPATH": f"client/python/src:{PEERS}/python"}


def run(command: Command, **options: Any) -> bytes:
    options = {"stdout": subprocess.PIPE, "input": b""} | options
    done = subprocess.run(
        command,
        env=environment(),
        stderr=subprocess.PIPE,
        timeout=PATIENCE_SECONDS,
        check=False,
        **options,
    )
    if done.returncode:
        raise RuntimeError(f"{command[0]} has failed: {done.stderr.decode()[-1000:]}")
    return done.stdout


class Cluster:
    """It writes only below its directory, which `close` removes."""

    # The names of the drivers, by the languages of loads.py.
    clients: dict[str, str]
    codecs = ("none",)
    has_jit = False
    idle_cores = 0.1  # With less CPU use than this, the nodes count as idle.
    # The share of each load's records that it gets.
    share = 1.0

    def __init__(self, directory: pathlib.Path, authority: str | None) -> None:
        self.directory = directory
        self.authority = authority  # The nodes' certificate is beside it.
        self.addresses = free_addresses()
        self.pids: list[int] = []
        self._processes: list[subprocess.Popen[bytes]] = []
        self._drivers: dict[str, subprocess.Popen[bytes]] = {}

    def start(self) -> None:
        raise NotImplementedError

    def driver_command(self, client: str) -> Command:
        raise NotImplementedError

    def create(self, job: Job, *, encrypted: bool = False) -> None:
        self.prepare(self.clients["native"], dataclasses.replace(job, verb="create"))

    def delete(self, job: Job) -> None:
        self.prepare(self.clients["native"], dataclasses.replace(job, verb="delete"))

    def prepare(self, client: str, job: Job) -> int:
        """Gives the job to the client's driver, and returns its process ID."""
        if client not in self._drivers:
            command = [*self.driver_command(client), ",".join(self.addresses)]
            command += [self.authority] if self.authority else []
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            self._drivers[client] = self._spawn(client, command, **pipes)
        self._exchange(client, json.dumps(dataclasses.asdict(job)))
        return self._drivers[client].pid

    def execute(self, client: str) -> Figures:
        return json.loads(self._exchange(client, "start"))

    def set_paused(self, is_paused: bool) -> None:
        """Frees the machine for another cluster, if this one is costly when idle."""

    def log_ends(self) -> str:
        return "".join(
            f"--- {path.name}\n{text[-1000:]}\n"
            for path in sorted(self.directory.glob("*.log"))
            if (text := path.read_text(errors="replace"))
        )

    def close(self) -> None:
        for process in self._processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.directory)

    def _spawn(
        self, name: str, command: Command, **pipes: int
    ) -> subprocess.Popen[bytes]:
        with (self.directory / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(
                command,
                env=environment(),
                bufsize=0,
                preexec_fn=die_with_parent,
                **{"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log} | pipes,
            )
        self._processes.append(process)
        return process

    def _start_node(self, node: int, command: Command) -> None:
        self.pids.append(self._spawn(f"node-{node}", command).pid)

    def _configuration(self, node: int, text: str) -> pathlib.Path:
        path = self.directory / f"node-{node}.conf"
        path.write_text(text)
        return path

    def _exchange(self, client: str, line: str) -> bytes:
        driver = self._drivers[client]
        driver.stdin.write(f"{line}\n".encode())
        is_readable = select.select([driver.stdout], [], [], PATIENCE_SECONDS)[0]
        if is_readable and (response := driver.stdout.readline()):
            return response
        self._drivers.pop(client).kill()
        raise RuntimeError(f"the driver of {client} has ended or hangs")


class Trireme(Cluster):
    clients = {"native": "C++", "go": "Go", "python": "Python", "cli": "trireme"}

    def __init__(
        self, *arguments: Any, programs: pathlib.Path, peer_load: pathlib.Path
    ) -> None:
        super().__init__(*arguments)
        self.programs = programs
        self._peer_load = peer_load

    def start(self) -> None:
        keys = self.directory / "master-keys"
        keys.write_bytes(base64.b64encode(os.urandom(32)) + b"\n")
        peers = [
            {"id": node + 1, "zone": f"zone-{node}", "address": address}
            for node, address in enumerate(free_addresses())
        ]
        for node, peer in enumerate(peers):
            settings = {
                "cluster": "bench",
                "node": peer["id"],
                "zone": peer["zone"],
                "data_dir": f"{self.directory}/data-{node}",
                "listen": self.addresses[node],
                "peer_listen": peer["address"],
                "master_keys": str(keys),
                "peers": [other for other in peers if other is not peer],
            }
            if self.authority:
                files = pathlib.Path(self.authority).with_name("node")
                tls = {"certificate": f"{files}.crt", "key": f"{files}.key"}
                settings |= {"tls": tls, "peer_tls": tls | {"ca": self.authority}}
            path = self._configuration(node, json.dumps(settings))  # JSON is YAML.
            self._start_node(
                node,
                [self.programs / "triremed", "--config", path, "--log-level", "warn"],
            )
        wait_for("a healthy cluster with balanced leaders", self._is_ready)

    def _is_ready(self) -> bool:
        try:
            status = run(self.cli("cluster", "status", "--check", "--output", "json"))
        except RuntimeError:
            return False
        led = collections.Counter(one["Leader"] for one in json.loads(status)["Groups"])
        return all(led[node + 1] >= led.total() // len(NODES) for node in NODES)

    def driver_command(self, client: str) -> Command:
        return {
            "C++": [self._peer_load],
            "Go": [PEERS / "go_load", "trireme"],
            "Python": [sys.executable, "-B", HERE / "python_load.py", "trireme"],
        }[client]

    def cli(self, *words: str | pathlib.Path) -> Command:
        tls = ["--tls-ca", self.authority] if self.authority else []
        endpoints = ",".join(self.addresses)
        return [self.programs / "trireme", "--endpoint", endpoints, *tls, *words]

    def create(self, job: Job, *, encrypted: bool = False) -> None:
        options = job.stream, "--wait"
        run(self.cli("stream", "create", *options, "--shards", str(job.shards)))
        if encrypted:
            run(self.cli("stream", "start-stream-encryption", *options, "--key-id=any"))

    def delete(self, job: Job) -> None:
        """Keeps it, because the nodes would rewrite their files during later runs."""

    def put_lines(self, job: Job, lines: pathlib.Path) -> Command:
        return self.cli("put", job.stream, "--lines", lines, "--key-field", "1")

    def put_one(self, job: Job, data: str) -> tuple[Command, bytes]:
        """The command and its input."""
        return self.cli("put", job.stream, "--key", "key-0", "--data", data), b""

    def get(self, job: Job, count: int, *, as_json: bool = False) -> Command:
        form = "json" if as_json else "raw"
        return self.cli("get", job.stream, "--limit", str(count), "--format", form)

    def consume(self, job: Job) -> Command:
        options = "--ack", "read", "--format", "raw", "--until", "end"
        return self.cli("consume", job.stream, "--group", "g", *options, "--", "cat")


class Kafka(Cluster):
    """Each process is a broker and a controller."""

    clients = {
        "native": "Java",
        "go": "franz-go",
        "python": "confluent-kafka",
        "cli": "kcat",
    }
    codecs = ("lz4", "zstd")
    has_jit = True
    idle_cores = 0.25

    def __init__(self, *arguments: Any, flushes: bool = False) -> None:
        super().__init__(*arguments)
        self._flushes = flushes

    @staticmethod
    def _java(*words: str | pathlib.Path) -> Command:
        """The options of Kafka's own scripts, with room for a producer's buffer."""
        libraries = (PEERS / "kafka/class-path").read_text()
        return [
            *(PEERS / "jdk/bin/java", "-server", "-Xms1g", "-Xmx3g", "-XX:+UseG1GC"),
            *("-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"),
            *("-XX:+ExplicitGCInvokesConcurrent", "--enable-native-access=ALL-UNNAMED"),
            *("-cp", f"{PEERS}/kafka/classes:{libraries}", *words),
        ]

    def _settings(self, node: int, controllers: list[str]) -> Settings:
        protocol = "SSL" if self.authority else "PLAINTEXT"
        voters = (f"{number}@{at}" for number, at in enumerate(controllers))
        settings: Settings = {
            "process.roles": "broker,controller",
            "node.id": node,
            "listeners": f"{protocol}://{self.addresses[node]},"
            f"CONTROLLER://{controllers[node]}",
            "controller.listener.names": "CONTROLLER",
            "inter.broker.listener.name": protocol,
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,"
            f"{protocol}:{protocol}",
            "controller.quorum.voters": ",".join(voters),
            "log.dirs": f"{self.directory}/data-{node}",
            "min.insync.replicas": 2,
            "group.initial.rebalance.delay.ms": 0,
            "offsets.topic.num.partitions": 1,
            "transaction.state.log.num.partitions": 1,
            "log.segment.delete.delay.ms": 0,
            "broker.session.timeout.ms": PAUSE_MS_MAX,
            "controller.quorum.fetch.timeout.ms": PAUSE_MS_MAX,
            "replica.lag.time.max.ms": PAUSE_MS_MAX,
            # The kernel chooses larger buffers than Kafka's defaults.
            "socket.send.buffer.bytes": -1,
            "socket.receive.buffer.bytes": -1,
            "replica.socket.receive.buffer.bytes": -1,
        }
        if self._flushes:
            settings["log.flush.interval.messages"] = 1
        if self.authority:
            settings |= {
                "ssl.keystore.type": "PEM",
                "ssl.keystore.location": f"{os.path.dirname(self.authority)}/node.pem",
                "ssl.truststore.type": "PEM",
                "ssl.truststore.location": self.authority,
            }
        return settings

    def start(self) -> None:
        controllers = free_addresses()
        paths = []
        for node in NODES:
            settings = self._settings(node, controllers).items()
            text = "".join(f"{name}={value}\n" for name, value in settings)
            paths.append(self._configuration(node, text))
        tool = "kafka.tools.StorageTool", "format", "--cluster-id", "bench" * 4 + "be"
        formatting = [
            self._spawn("format", self._java(*tool, "--config", path)) for path in paths
        ]
        if any(process.wait() for process in formatting):
            raise RuntimeError("Kafka cannot format its directories")
        for node, path in enumerate(paths):
            self._start_node(node, self._java("kafka.Kafka", path))

    def set_paused(self, is_paused: bool) -> None:
        """Stops the JVMs, which take a fifth of a core even when they are idle."""
        for process in self._processes:
            process.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)

    def driver_command(self, client: str) -> Command:
        return {
            "Java": self._java("KafkaLoad"),
            "franz-go": [PEERS / "go_load", "kafka"],
            "confluent-kafka": [sys.executable, "-B", HERE / "python_load.py", "kafka"],
        }[client]

    def _kcat(self, job: Job, settings: Settings, *words: Any) -> Command:
        settings = settings | librdkafka_tls(self.authority)
        return [
            *("kcat", "-q", "-F", os.devnull, "-b", ",".join(self.addresses)),
            *(f"-X{name}={value}" for name, value in settings.items()),
            *("-t", job.stream, *words),
        ]

    def put_lines(self, job: Job, lines: pathlib.Path) -> Command:
        # kcat removes the key from the line, so its lines have the key twice.
        keyed = lines.with_suffix(".keyed")
        if not keyed.exists():
            with lines.open("rb") as source, keyed.open("wb") as target:
                target.writelines(x[: x.index(b" ")] + b"\t" + x for x in source)
        return self._kcat(job, librdkafka_producer(job), "-P", "-K\t", "-l", keyed)

    def put_one(self, job: Job, data: str) -> tuple[Command, bytes]:
        # `trireme put --data` is not idempotent either.
        settings: Settings = {"acks": "all", "linger.ms": 0}
        return self._kcat(job, settings, "-P", "-k", "key-0"), f"{data}\n".encode()

    def get(self, job: Job, count: int, *, as_json: bool = False) -> Command:
        options = "-C", "-o", "0", "-c", str(count), *(["-J"] if as_json else [])
        return self._kcat(job, librdkafka_consumer(), *options)

    def consume(self, job: Job) -> Command:
        settings = librdkafka_consumer() | {"auto.offset.reset": "earliest"}
        options = "-c", str(job.count), "-G", job.stream, job.stream
        return self._kcat(job, settings, *options)


class JetStream(Cluster):
    clients = {"native": "nats.go", "go": "nats.go"}
    share = 0.2

    def __init__(self, *arguments: Any, syncs: bool = False) -> None:
        super().__init__(*arguments)
        self._syncs = syncs

    def start(self) -> None:
        if self.authority:
            raise RuntimeError("JetStream is not measured with TLS")
        routes = free_addresses()
        for node in NODES:
            settings = {
                "server_name": f"node-{node + 1}",
                "listen": self.addresses[node],
                "cluster": {
                    "name": "bench",
                    "listen": routes[node],
                    "routes": [f"nats://{address}" for address in routes],
                },
                "jetstream": {"store_dir": f"{self.directory}/data-{node}"}
                | ({"sync_interval": "always"} if self._syncs else {}),
            }
            path = self._configuration(node, json.dumps(settings, indent=1))
            self._start_node(node, [PEERS / "nats/nats-server", "--config", path])

    def driver_command(self, client: str) -> Command:
        return [PEERS / "go_load", "jetstream"]
