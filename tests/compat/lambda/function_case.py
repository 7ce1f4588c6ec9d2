"""What the tests of `trireme consume --function` share."""

import base64
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import urllib.request

from processes import die_with_parent, wait_for
from production import ProductionTest, arn

HERE = pathlib.Path(__file__).resolve().parent
COMPAT_BUILD = pathlib.Path(os.environ.get("COMPAT_BUILD", "build/compat")).resolve()
GROUP = "billing"
LOG_TAIL_CHARACTERS = 4000


def python_runtime(handler):
    return [sys.executable, "-B", "-m", "awslambdaric", handler]


def on_failure(destination):
    return {"OnFailure": {"Destination": destination}}


def text_of(record):
    return base64.b64decode(record["kinesis"]["data"]).decode()


def json_lines(path):
    """The lines of a file to which other processes are appending."""
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]


class Worker:
    """One `trireme consume --function`, which knows the addresses of all nodes."""

    def __init__(self, user, stream, mapping, command, flags=(), variables=()):
        cluster = user.cluster
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=cluster.directory))
        (self.directory / "mapping.json").write_text(json.dumps(mapping))
        endpoints = ",".join(f"https://{node.address}" for node in cluster.nodes)
        words = [
            *(user.program, "--endpoint", endpoints, "--tls-ca", cluster.authority),
            *("--output", "json", "consume", stream, "--group", GROUP),
            *("--mapping", "file://mapping.json", "--metrics-listen", 0, *flags),
            *("--function", "--", *command),
        ]
        with (
            (self.directory / "stdout").open("wb") as stdout,
            (self.directory / "stderr").open("wb") as stderr,
        ):
            self.process = subprocess.Popen(
                [str(word) for word in words],
                cwd=self.directory,
                env={
                    **user.environment(),
                    "AWS_EC2_METADATA_DISABLED": "true",
                    "PYTHONPATH": f"{HERE}:{COMPAT_BUILD / 'python'}",
                    **{name: str(value) for name, value in dict(variables).items()},
                },
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                preexec_fn=die_with_parent,
            )

    def output(self, name="stderr"):
        return (self.directory / name).read_text(errors="replace")

    def check_running(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the worker exited with {self.process.returncode}")

    def wait_for(self, what, condition, seconds=60):
        def holds():
            self.check_running()
            return condition()

        return wait_for(what, holds, seconds)

    def metrics_url(self):
        return self.wait_for(
            "the address of the metrics",
            lambda: re.search(r"serving metrics at (\S+)\n", self.output()),
        )[1]

    def metric(self, name, **labels):
        """The sum of the series of trireme_function_NAME that have these labels."""
        with urllib.request.urlopen(self.metrics_url()) as response:
            page = response.read().decode()
        series = re.findall(rf"^trireme_function_{name}\{{(.*)\}} (\S+)$", page, re.M)
        wanted = [f'{label}="{value}"' for label, value in labels.items()]
        return sum(
            float(value) for has, value in series if all(one in has for one in wanted)
        )

    def wait_for_metric(self, name, value, **labels):
        self.wait_for(
            f"{name} {labels} to be {value}",
            lambda: self.metric(name, **labels) == value,
        )

    def handlers(self):
        """The IDs of its child processes."""
        pids = []
        for path in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/children"):
            try:
                pids += map(int, path.read_text().split())
            except (FileNotFoundError, ProcessLookupError):
                pass  # The thread has ended.
        return pids

    def stop(self):
        """Stops it with SIGTERM, and returns its summary."""
        self.process.send_signal(signal.SIGTERM)
        return self.summary()

    def summary(self):
        if code := self.process.wait(60):
            raise AssertionError(f"the worker exited with {code}")
        return json.loads(self.output().splitlines()[-1])

    def kill(self):
        self.process.kill()
        self.process.wait()


class FunctionTest(ProductionTest):
    """Each test has an encrypted stream of 64 shards, and a key that may consume it."""

    streams = 0

    def setUp(self):
        super().setUp()
        FunctionTest.streams += 1
        self.stream = self.new_stream(f"orders-{FunctionTest.streams}")
        self.roles = [f"consume:{self.stream}/{GROUP}"]
        self.workers = []

    def run(self, result=None):
        before = len(result.errors) + len(result.failures)
        super().run(result)
        if len(result.errors) + len(result.failures) > before:
            for worker in getattr(self, "workers", ()):
                tail = worker.output()[-LOG_TAIL_CHARACTERS:]
                print(f"--- the end of a worker's log:\n{tail}", flush=True)
        return result

    def start_worker(self, mapping, command, *flags, user=None, **variables):
        user = user or self.user(roles=self.roles)
        worker = Worker(user, self.stream, mapping, command, flags, variables)
        self.workers.append(worker)
        self.addCleanup(worker.kill)
        return worker

    def put_records(self, *texts, key="ann"):
        """Puts them with one request, and returns their sequence numbers.

        A function of the text may stand for the key.
        """
        records = [
            {
                "Data": base64.b64encode(text.encode()).decode(),
                "PartitionKey": key(text) if callable(key) else key,
                "ExplicitHashKey": "0",
            }
            for text in texts
        ]
        put = self.root.aws(
            "kinesis:PutRecords", StreamName=self.stream, Records=records
        )
        self.assertEqual(put["FailedRecordCount"], 0)
        return [one["SequenceNumber"] for one in put["Records"]]

    def failure_stream(self):
        """A `DestinationConfig` for a new stream, to which the worker may write."""
        name = f"{self.stream}-failures"
        self.root.text("stream create", name, "--shards", 1, "--wait")
        self.roles.append(f"produce:{name}")
        return on_failure(arn(name))

    def failures(self, count, seconds=60):
        """The failure records, once there are at least `count` of them."""

        def records():
            found = self.stored(f"{self.stream}-failures")
            return len(found) >= count and [json.loads(one) for one in found]

        return wait_for(f"{count} failure records", records, seconds)

    def lags(self):
        """The milliseconds by which each unfinished shard's checkpoint is behind.

        None stands for a shard that the group has not started to read.
        """
        group = self.root.api(
            "ConsumerGroups/DescribeConsumerGroup",
            stream_name=self.stream,
            group_name=GROUP,
        )
        return {
            lease["shard_id"]: lease.get("millis_behind")
            and int(lease["millis_behind"])
            for lease in group["leases"]
            if lease["state"] != "ENDED"
        }

    def wait_until_checkpointed(self):
        """Waits until the group has checkpointed every record of the stream."""
        worker = self.workers[-1]
        worker.wait_for("the worker to have shards", lambda: worker.metric("shards"))
        worker.wait_for(
            "the checkpoints to reach the newest records",
            lambda: set(self.lags().values()) == {0},
            90,
        )
