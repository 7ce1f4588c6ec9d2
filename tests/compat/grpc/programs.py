"""The base of the tests that run gRPC programs against the production profile."""

import collections
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile

from deployment import allow
from processes import die_with_parent, wait_for
from production import ProductionTest, arn

KEYS = 400  # They reach each of 64 shards.
WORKER_ACTIONS = (
    *("trireme:JoinConsumerGroup", "trireme:Heartbeat", "trireme:Checkpoint"),
    *("trireme:ReleaseLeases", "trireme:LeaveConsumerGroup", "SubscribeToShard"),
)


def rounds(first, last):
    """One (key, data) pair for each key and round. The data is the round."""
    return [
        (f"key-{key}", str(number))
        for number in range(first, last + 1)
        for key in range(KEYS)
    ]


def lines_of(pairs):
    return "".join(f"{key} {data}\n" for key, data in pairs)


def records_in(*paths):
    """Ignores a last line that a program is still writing."""
    lines = [line for path in paths for line in path.read_text().split("\n")[:-1]]
    return [json.loads(line) for line in lines]


def pairs_in(*paths):
    return [(record["key"], record["data"]) for record in records_in(*paths)]


def by_key(pairs):
    ordered = collections.defaultdict(list)
    for key, data in pairs:
        ordered[key].append(data)
    return dict(ordered)


class ProgramTest(ProductionTest):
    variables = {}

    def command(self, program):
        raise NotImplementedError

    def setUp(self):
        super().setUp()
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def allowed(self, stream, *actions):
        return self.user(allow(*actions, on=arn(stream)))

    def file(self, name):
        path = self.directory / name
        path.touch()
        return path

    def start(self, user, program, *arguments, output, errors=None):
        """Several programs can append to one output, which shows their order."""
        endpoints = [f"https://{node.address}" for node in self.cluster.nodes]
        environment = {
            "PATH": os.environ["PATH"],
            "TRIREME_ENDPOINT": ",".join(endpoints),
            "TRIREME_TLS_CA": str(self.cluster.authority),
            "AWS_ACCESS_KEY_ID": user.key.id,
            "AWS_SECRET_ACCESS_KEY": user.key.secret,
            **self.variables,
        }
        with output.open("a") as appended:
            process = subprocess.Popen(
                [*self.command(program), *arguments],
                env=environment,
                text=True,
                stdin=subprocess.PIPE,
                stdout=appended,
                stderr=errors,
                preexec_fn=die_with_parent,
            )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def finish(self, process, stdin=""):
        process.communicate(stdin, timeout=90)
        self.assertEqual(process.returncode, 0)

    def put_pairs(self, user, stream, pairs):
        process = self.start(user, "put", stream, output=self.file("put"))
        self.finish(process, lines_of(pairs))

    @contextlib.contextmanager
    def first_node_killed(self):
        """The programs use the first node until it fails."""
        node = self.cluster.nodes[0]
        node.kill()
        try:
            yield
        finally:
            node.start()
            self.cluster.wait_until_healthy()

    def wait_for_pairs(self, pairs, *paths):
        wanted = set(pairs)
        wait_for(f"{len(wanted)} records", lambda: wanted <= set(pairs_in(*paths)))

    def group(self, stream):
        return self.root.cli("group describe", stream, "billing")[
            "ConsumerGroupDescription"
        ]

    def wait_for_workers(self, stream, count):
        """Waits until so many workers share the shards, and none has any lag."""

        def is_settled():
            leases = [
                one for one in self.group(stream)["Leases"] if one["State"] != "ENDED"
            ]
            owners = collections.Counter(one.get("WorkerId") for one in leases)
            return (
                all(one["State"] == "OWNED" for one in leases)
                and not any(one.get("MillisBehind") for one in leases)
                and len(owners) == count
                and min(owners.values()) >= len(leases) // (count + 1)
            )

        wait_for(f"{count} workers to share the shards", is_settled)
