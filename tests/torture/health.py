"""Records the problems that the cluster reports, beside the injected faults."""

import concurrent.futures
import time

from checker import STALL_SECONDS
from clients import CallError

POLL_SECONDS = 2


def reported_problems(trial):
    """Each [kind, node] that some node of the first cell reports."""

    def ask(machine):
        try:
            return trial.call("Cluster/GetClusterStatus", machine)
        except CallError:
            return None

    machines = trial.cluster.first_cell()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        statuses = list(filter(None, threads.map(ask, machines)))
    if not statuses:
        return [("node_unreachable", machine.number) for machine in machines]
    return sorted(
        {
            (problem["kind"], problem["node_id"])
            for status in statuses
            for problem in status["problems"]["items"]
            if problem["kind"] != "backup_old"  # A scenario skips a day.
        }
    )


def watch_health(trial):
    while trial.workload:
        problems = reported_problems(trial)
        causes = [(k, m.number) for m in trial.cluster.nodes for k in list(m.causes)]
        trial.history.add(
            "health", at=time.monotonic(), problems=problems, causes=causes
        )
        time.sleep(POLL_SECONDS)


def record_remaining_problems(trial):
    deadline = time.monotonic() + STALL_SECONDS
    while (problems := reported_problems(trial)) and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    trial.history.add("remaining", problems=problems)
