"""The base of the tests that inject faults under a checked load."""

import concurrent.futures
import contextlib
import itertools

from checked_load import Load
from processes import wait_for
from production import ProductionTest

_streams = (f"load-{number}" for number in itertools.count())


class LoadTestCase(ProductionTest):
    """The zones have no delay, and each of a stream's 8 shards has its own group."""

    settings = {}
    shares_cluster = True

    @classmethod
    def setUpClass(cls):
        if cls.shares_cluster:
            cls.start_cluster()

    @classmethod
    def start_cluster(cls):
        cls.cluster = cls.new_cluster(round_trip_ms=0)
        cls.cluster.settings = {"shards_together": 1, **cls.settings}
        cls.prepare(cls.cluster)
        cls.cluster.start()

    @classmethod
    def prepare(cls, cluster):
        """It runs before the nodes start."""

    def setUp(self):
        if not self.shares_cluster:
            self.doClassCleanups()
            self.assertEqual(self.tearDown_exceptions, [])
            self.start_cluster()
        super().setUp()
        self.nodes = self.cluster.nodes[:3]
        self.threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())

    def new_load(self, shards=8, through=None, **options):
        self.stream = next(_streams)
        client = self.root.through(through or self.nodes[0])
        client.text("stream create", self.stream, "--shards", shards, "--wait")
        self.load = self.enterContext(Load(self.cluster, self.stream, **options))
        return self.load

    def start_load(self, shards=8, **options):
        self.new_load(shards, **options)
        return self.start_writers(shards)

    def start_writers(self, shards=8):
        load = self.load
        load.start()
        nodes = set(self.cluster.running())
        load.wait_for("puts through each node", lambda: load.acked_through == nodes)
        load.expect_progress(shards)
        return load

    def check(self):
        """Stops the load, and compares each node with its history and its peers."""
        self.cluster.wait_until_healthy()
        self.load.stop()
        self.load.check()
        self.verify()

    def verify(self):
        def are_compared():
            news = self.root.responses("Cluster/VerifyGroups")
            results = {one["group"]["result"] for one in news if "group" in one}
            self.assertLessEqual(results, {"SAME", "NOT_COMPARED"}, news)
            return results == {"SAME"}

        # A node that has just started may not have reported to all others yet.
        wait_for("a comparison of all replicas", are_compared)

    def status(self):
        return self.root.rpc("Cluster/GetClusterStatus")

    def leader(self, group):
        number = wait_for("a leader", lambda: self.status()["groups"][group]["leader"])
        return self.cluster.nodes[number - 1]

    def others(self, node):
        return [one for one in self.nodes if one is not node]

    def restart(self, *nodes):
        """Kills those that run, and starts them all."""
        for node in nodes:
            if node.process:
                node.kill()
        for node in nodes:
            node.start()
        self.cluster.wait_until_healthy()

    def start_serving(self, *nodes):
        """Waits until they serve, although the cluster may have problems."""
        for node in nodes:
            node.start()
        for node in nodes:
            attempt = self.root.through(node).attempt
            wait_for(node.name, lambda call=attempt: not call("stream list").returncode)

    @contextlib.contextmanager
    def killed(self, *nodes):
        for node in nodes:
            node.kill()
        try:
            yield
        finally:
            self.restart(*nodes)

    def run_command(self, command, *arguments, **options):
        """Returns its exit code, and what it prints for people."""
        client = self.root.through(*self.cluster.running()[:3])
        client.output = "table"
        done = client.attempt(command, *arguments, **options)
        return done.returncode, done.stdout + done.stderr

    def expect(self, code, text, *words, **options):
        actual, output = self.run_command(*words, **options)
        self.assertIn(text, output)
        self.assertEqual(actual, code, output)

    def retry(self, *words):
        wait_for(words, lambda: self.run_command(*words)[0] == 0)

    def begin(self, *words, **options):
        """Starts a command under the full load, and returns its future."""
        self.load.hurry(1)
        return self.threads.submit(self.run_command, *words, **options)

    def moves(self, groups):
        """The command that moves each shard in `groups` to its group."""
        places = (f"{self.stream}:{shard}:{group}" for shard, group in groups.items())
        return "cluster balance", *(word for one in places for word in ("--move", one))

    def move(self, groups):
        moving = self.begin(*self.moves(groups))
        self.load.wait_for("the moves", moving.done)
        code, output = moving.result()
        self.assertEqual(code, 0, output)
        return output
