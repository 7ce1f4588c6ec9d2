"""One seed's cluster and workload, as scenarios and operations use them."""

import collections
import dataclasses
import datetime
import http.client
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading
import time

import surface
from clients import CallError
from deployment import allow
from history import (
    BUCKET,
    QUEUE,
    STREAM,
    TRIMMED_STREAM,
    History,
    publish,
    seen_in_json,
)
from machines import Machines
from production import KEY_ALIAS, SHARDS, arn

# How long anything may take before it counts as stuck. It is no goal.
PATIENCE_SECONDS = 180
WORKLOAD_PROTOS = ("records", "queues", "settings", "streams")


class Broken(Exception):
    """A promise that is checked during the run does not hold."""


@dataclasses.dataclass
class Backup:
    place: pathlib.Path
    run: str
    began_at: float


class Trial:
    def __init__(self, binaries, seed):
        self.seed = seed
        self.started = time.monotonic()
        self.violations = []
        self.counts = collections.Counter()
        # It is held during an operation, and by scenarios that allow none.
        self.exclusive = threading.RLock()
        self.is_ending = threading.Event()
        self.plan_lock = threading.Lock()
        self.cluster = Machines(binaries, self.report)
        self.directory = self.cluster.directory
        self.history = History(self.directory / "history.jsonl")
        self.backup_place = self.directory / "backup"
        self.backup = None  # The newest run.
        self.workload = None
        self.tier = None
        self.plan = {"produces": True, "worker_lives": [0, 0]}

    def say(self, text):
        clock = time.strftime("%H:%M:%S", time.gmtime())
        elapsed = time.monotonic() - self.started
        print(
            f"seed {self.seed} {clock} {elapsed:4.0f} s: {text}\n", end="", flush=True
        )

    def report(self, violation):
        self.violations.append(violation)
        self.say(f"VIOLATION: {violation}")

    def start(self):
        cluster = self.cluster
        for machine in cluster.nodes:
            machine.start()
        self.operator = cluster.root
        self.wait_until_healthy()
        self.create_stream(STREAM, SHARDS)
        self.create_stream(TRIMMED_STREAM, 1)
        self.do("stream increase-retention-period", STREAM, "--hours", 8760)
        self.wait_until_active(STREAM)
        self.do(
            "queue create",
            *(QUEUE, "--stream", STREAM, "--from", "trim-horizon"),
            *("--visibility-timeout", 3, "--max-receives", 4),
        )
        (cluster.buckets / BUCKET).mkdir()
        self.do(
            "channel create",
            *(BUCKET, "--stream", STREAM, "--bucket", BUCKET, "--with-metadata"),
            *("--records", "text", "--freshness", 5),
        )
        users = {
            "producer": cluster.user(roles=[f"produce:{STREAM}"]),
            "reader": cluster.user(roles=[f"consume:{STREAM}", "receive:*"]),
            "trimmer": cluster.user(allow("kinesis:*", on=arn(TRIMMED_STREAM))),
        }
        self.operator = cluster.user(allow("kinesis:*", "trireme:*"))
        self.update_plan(
            bin=str(cluster.bin),
            authority=str(cluster.authority),
            keys={name: [u.key.id, u.key.secret] for name, u in users.items()},
            first_shards=list(self.shards(STREAM)),
        )
        self.start_workload()
        self.expect_writes()

    def start_workload(self):
        protos = surface.PROTO_DIRECTORY
        files = [f"trireme/v1/{name}.proto" for name in WORKLOAD_PROTOS]
        output = f"--python_out={self.directory}"
        subprocess.run(["protoc", f"-I{protos}", output, *files], check=True)
        path = f"{os.environ['PYTHONPATH']}:{self.directory}"
        self.workload = subprocess.Popen(
            [sys.executable, pathlib.Path(__file__).with_name("workload.py")]
            + [self.directory],
            env={**os.environ, "PYTHONPATH": path, "GRPC_ENABLE_FORK_SUPPORT": "0"},
            start_new_session=True,
        )
        self.wait_for("the workload", (self.directory / "progress.json").exists)

    def stop_workload(self):
        os.killpg(self.workload.pid, signal.SIGKILL)
        self.workload.wait()
        self.workload = None

    def update_plan(self, **changes):
        """It also tells the workload which nodes there are."""
        with self.plan_lock:
            self.plan.update(changes)
            self.plan["nodes"] = [
                {"address": node.address, "kinesis_address": node.kinesis_address}
                for node in self.cluster.nodes
            ]
            publish(self.directory / "plan.json", self.plan)

    def kill_worker(self, slot):
        self.plan["worker_lives"][slot] += 1
        self.update_plan()

    def progress(self):
        return json.loads((self.directory / "progress.json").read_text())

    def wait_for(self, what, condition, pause=0.7):
        """Returns the first true value of `condition`, whose calls may fail."""
        deadline, error = time.monotonic() + PATIENCE_SECONDS, ""
        while time.monotonic() < deadline:
            if self.workload and self.workload.poll() is not None:
                raise RuntimeError("the workload has exited")
            try:
                if value := condition():
                    return value
            except (CallError, subprocess.TimeoutExpired) as failure:
                error = f"; the last error: {failure}"
            time.sleep(pause)
        raise Broken(f"waited {PATIENCE_SECONDS} s for {what}{error}")

    def wait_for_log(self, machine, text):
        what = f"{machine.name} to log '{text}'"
        self.wait_for(what, lambda: text in machine.output(), pause=0.05)

    def client(self, node=None):
        return self.operator.through(node or random.choice(self.cluster.first_cell()))

    def do(self, command, *arguments, node=None, timeout="20s", **options):
        """Repeats a command until it succeeds, and returns its output."""
        return self.wait_for(
            command,
            lambda: [
                self.client(node).text(command, *arguments, timeout=timeout, **options)
            ],
        )[0]

    def attempt(self, command, *arguments, node=None):
        """Whether a command that a fault may defeat has succeeded."""
        return not self.client(node).attempt(command, *arguments).returncode

    def ask(self, method, node=None, **request):
        return self.wait_for(method, lambda: [self.call(method, node, **request)])[0]

    def call(self, method, node=None, **request):
        client = self.client(node)
        client.http_seconds = 5
        try:
            return client.api(method, **request)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise CallError(f"Connection: {error}") from error

    def status(self):
        return self.ask("Cluster/GetClusterStatus")

    def leader(self, group):
        number = self.wait_for(
            "a leader", lambda: self.status()["groups"][group]["leader"]
        )
        return self.cluster.nodes[number - 1]

    def wait_until_healthy(self):
        for node in self.cluster.first_cell():
            self.do("cluster status", "--wait", node=node, timeout="10s")

    def expect_writes(self):
        """Each producer finishes a new batch, or the library its current one."""
        before = self.progress()["batches"]
        self.wait_for(
            "all producers to make progress",
            lambda: all(
                count > before[name] + (name != "library")
                for name, count in self.progress()["batches"].items()
            ),
        )

    def pause_producers(self):
        self.update_plan(produces=False)
        self.wait_for("the producers to finish", lambda: self.progress()["is_idle"])

    def wait_until_active(self, stream):
        def is_active():
            summary = self.call("Streams/DescribeStreamSummary", stream_name=stream)
            return summary["stream_description_summary"]["stream_status"] == "ACTIVE"

        self.wait_for(f"{stream} to become active", is_active)

    def create_stream(self, name, shards, is_encrypted=True):
        def exists():
            done = self.client().attempt("stream create", name, "--shards", shards)
            return not done.returncode or "ResourceInUse" in done.stderr + done.stdout

        self.wait_for(f"the stream {name}", exists)
        self.wait_until_active(name)
        if is_encrypted:
            self.do("stream start-stream-encryption", name, "--key-id", KEY_ALIAS)
            self.wait_until_active(name)
        return name

    def delete_stream(self, name):
        def is_gone():
            return self.client().attempt("stream delete", name).returncode == 3

        self.wait_for(f"{name} to be deleted", is_gone)

    def unique(self, prefix):
        return f"{prefix}-{time.monotonic_ns()}"

    def shards(self, stream):
        listed = self.ask("Streams/ListShards", stream_name=stream)["shards"]
        return {
            shard["shard_id"]: {
                "range": [
                    int(shard["hash_key_range"][f"{end}_hash_key"])
                    for end in ("starting", "ending")
                ],
                "parents": [
                    shard[field]
                    for field in ("parent_shard_id", "adjacent_parent_shard_id")
                    if shard[field]
                ],
                "is_closed": bool(
                    shard["sequence_number_range"]["ending_sequence_number"]
                ),
            }
            for shard in listed
        }

    def open_shards(self, stream):
        """By their hash keys."""
        shards = self.shards(stream)
        names = (name for name, shard in shards.items() if not shard["is_closed"])
        return {n: shards[n] for n in sorted(names, key=lambda n: shards[n]["range"])}

    def read(self, stream, node=None):
        """Each shard's records as in the history, with their arrival times."""
        records = collections.defaultdict(list)
        for line in self.do("get", stream, node=node).splitlines():
            record = json.loads(line)
            arrival = datetime.datetime.fromisoformat(
                record["ApproximateArrivalTimestamp"]
            )
            records[record["ShardId"]].append(
                [*seen_in_json(record), round(arrival.timestamp() * 1000)]
            )
        return records

    def put(self, stream, names):
        """Puts a record for each name. A retry may store them again."""
        lines = (json.dumps({"id": name}) for name in names)
        self.do("put", stream, "--lines", "-", stdin="\n".join(lines), timeout="60s")
        return set(names)

    def ids_in(self, stream, node=None):
        return {r[1] for log in self.read(stream, node).values() for r in log}
