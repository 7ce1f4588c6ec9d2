"""The base of the tests of queue backlogs and workers."""

from processes import wait_for
from production import ProductionTest

WAITING = 'trireme_queue_backlog_records{queue="%s"}'


class QueueCase(ProductionTest):
    def new_queue(self, name, *options, shards=1):
        """Creates a stream and a queue of that name, and returns a receiver."""
        self.root.text("stream create", name, "--shards", shards, "--wait")
        self.root.text("queue create", name, "--stream", name, *options)
        return self.user(roles=[f"receive:{name}"])

    def backlog(self, queue):
        def measured():
            (described,) = self.root.cli("queue describe", queue)["Queues"]
            backlog = described.get("Backlog")
            return backlog and not backlog["WaitingIsLowerBound"] and backlog

        return wait_for("the backlog", measured)

    def counts(self, queue):
        backlog = self.backlog(queue)
        kinds = ("Waiting", "InFlight", "DeadLetter")
        return tuple(backlog[f"{kind}Records"] for kind in kinds)

    def owner(self, queue, waiting):
        """The node whose metrics report the backlog, and those metrics."""

        def find():
            for node in self.cluster.running():
                metrics = self.root.through(node).metrics()
                if metrics.get(WAITING % queue) == waiting:
                    return node, metrics
            return None

        return wait_for(f"a backlog of {waiting} in the metrics", find)

    def put_aggregated(self, stream, lines):
        options = ("--aggregate", "--lines", "-")
        self.root.text("put", stream, *options, stdin="\n".join(lines))
        return lines
