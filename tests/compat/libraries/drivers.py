"""The base of the tests that run the client libraries against the production profile.

Each library has a small program, its driver, with the same commands:

  produce STREAM                         puts each RECORD line of standard input
  consume STREAM GROUP LEASE_MS LIMIT    works until SIGTERM, or for LIMIT records
  subscribe STREAM POSITIONS_FILE LIMIT  reads LIMIT records; C++ does not have it
  upload STREAM TIMEOUT_MS               as produce, with that timeout, uncompressed
  share STREAM CALLERS                   all put, and then each in turn flushes twice
  forget STREAM ENDING                   as produce, but ignores errors; C++ and Go
  forward STREAM TARGET LIMIT            a handler puts and flushes; only Go
  relay STREAM GROUP TARGET LEASE_MS     writes DATA+"a" and DATA+"b", unless "drop"
  drain STREAM GROUP [KEY]               reads to the end; the group "-" means none
  retry STREAM GROUP DEAD                the same, with 3 "attempt"s of each "bad" one
  hang STREAM GROUP STALL_MS             prints "hanging SHARD" and blocks at "hang"

A RECORD is "KEY DATA", and for produce and consume also a "NAME=VALUE" for each header.
Readers print "record RECORD", "lost SHARD" and "expired SHARD".
"""

import collections
import concurrent.futures
import pathlib
import subprocess
import sys
import tempfile

from deployment import allow
from processes import die_with_parent, wait_for
from production import BINARIES, ProductionTest, arn, group_arn
from toolchain import TOOLS, TOP, python_path

HERE = pathlib.Path(__file__).resolve().parent
PYTHON_PATH = python_path(TOP / "client/python/src")
DRIVERS = {
    "cpp": [pathlib.Path(BINARIES, "library_driver")],
    "python": [sys.executable, "-B", HERE / "driver.py"],
    "asyncio": [sys.executable, "-B", HERE / "driver.py", "--asyncio"],
    "go": [TOOLS / "bin/driver"],
}
KEYS = 100  # Of each producer.
WORKER_ACTIONS = (
    *("trireme:JoinConsumerGroup", "trireme:Heartbeat", "trireme:Checkpoint"),
    *("trireme:ReleaseLeases", "trireme:LeaveConsumerGroup", "SubscribeToShard"),
)


def environment_of(user, addresses=()):
    addresses = addresses or [node.address for node in user.cluster.nodes]
    return {
        **user.environment(),
        "TRIREME_ENDPOINT": ",".join(f"https://{one}" for one in addresses),
        "TRIREME_TLS_CA": str(user.cluster.authority),
        "PYTHONPATH": PYTHON_PATH,
    }


def rounds(first, last, producers=DRIVERS):
    """One (key, data) pair for each key and round. The data is the round."""
    return [
        (f"{producer}-{key}", str(number))
        for number in range(first, last + 1)
        for producer in producers
        for key in range(KEYS)
    ]


def lines_of(pairs):
    return "".join(" ".join(words) + "\n" for words in pairs)


def lines_in(path, kind):
    """Ignores a last line that a driver is still writing."""
    lines = (line.split() for line in path.read_text().split("\n")[:-1])
    return [tuple(words[1:]) for words in lines if words[0] == kind]


def pairs_in(path):
    return lines_in(path, "record")


def by_key(pairs):
    ordered = collections.defaultdict(list)
    for key, data in pairs:
        ordered[key].append(data)
    return dict(ordered)


class DriverTest(ProductionTest):
    addresses = ()  # Instead of those of the nodes.

    def setUp(self):
        super().setUp()
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def allowed(self, stream, *actions):
        return self.user(allow(*actions, on=arn(stream)))

    def file(self, name):
        path = self.directory / name
        path.touch()
        return path

    def start(self, user, driver, *arguments, output=None, errors=None):
        """Several drivers can append to one output, which shows their order."""
        with (output or self.file(driver)).open("a") as appended:
            process = subprocess.Popen(
                [*DRIVERS[driver], *map(str, arguments)],
                env=environment_of(user, self.addresses),
                text=True,
                stdin=subprocess.PIPE,
                stdout=appended,
                stderr=errors,
                preexec_fn=die_with_parent,
            )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def start_producers(self, stream, user=None):
        user = user or self.allowed(stream, "PutRecords", "ListShards")
        return {name: self.start(user, name, "produce", stream) for name in DRIVERS}

    def start_workers(self, stream, lease_ms=10_000, limit=0):
        """Each has the group and the output file of its driver's name."""
        user = self.user(
            allow(*WORKER_ACTIONS, on=[arn(stream), group_arn(stream, "*")])
        )
        return {
            name: self.start(user, name, "consume", stream, name, lease_ms, limit)
            for name in DRIVERS
        }

    @staticmethod
    def feed(producers, first, last):
        for name, process in producers.items():
            process.stdin.write(lines_of(rounds(first, last, [name])))
            process.stdin.flush()

    def feed_together(self, producers, first, last):
        def feed(name):
            self.feed({name: producers[name]}, first, last)

        with concurrent.futures.ThreadPoolExecutor(len(producers)) as threads:
            list(threads.map(feed, producers))

    def finish(self, *processes):
        for process in processes:
            process.stdin.close()
        for process in processes:
            self.assertEqual(process.wait(120), 0, process.args)

    def stop(self, *processes):
        for process in processes:
            process.terminate()
        self.finish(*processes)

    def put_rounds(self, stream, first, last):
        producers = self.start_producers(stream, self.root)
        self.feed(producers, first, last)
        self.finish(*producers.values())

    def stored_pairs(self, stream):
        text = self.root.text("get", stream, "--format", "%k %s\\n")
        return [tuple(line.split()) for line in text.splitlines()]

    def wait_for_pairs(self, pairs, *paths):
        wanted = set(pairs)
        for path in paths or map(self.file, DRIVERS):
            wait_for(
                f"{len(wanted)} records in {path.name}",
                lambda path=path: wanted <= set(pairs_in(path)),
                seconds=90,
            )

    def assert_all_have(self, stream, pairs, *, may_repeat=False):
        """The stream has each once, and each worker gets each key's in order."""
        self.assertEqual(by_key(self.stored_pairs(stream)), by_key(pairs))
        self.wait_for_pairs(pairs)
        for name in DRIVERS:
            read = pairs_in(self.file(name))
            read = dict.fromkeys(read) if may_repeat else read
            self.assertEqual(by_key(read), by_key(pairs), name)

    def wait_for_workers(self, stream, group, count):
        """Waits until so many workers share the shards, and none has any lag."""

        def is_settled():
            if self.root.attempt("group describe", stream, group).returncode:
                return False
            leases = self.leases(stream, group)
            leases = [one for one in leases if one["State"] != "ENDED"]
            owners = collections.Counter(one.get("WorkerId") for one in leases)
            return (
                all(one["State"] == "OWNED" for one in leases)
                and not any(one.get("MillisBehind") for one in leases)
                and len(owners) == count
                and min(owners.values()) >= len(leases) // (count + 1)
            )

        wait_for(f"{count} workers to share the shards of {group}", is_settled)
