"""The tier of a run with --tier, and the scenario in which it fails."""

import os
import signal
import time

from history import STREAM
from minio import BUCKET, Minio
from networks import SUBNET
from trial import Broken


def start_tier(trial):
    """Call it before the nodes start."""
    trial.tier = Minio(trial.cluster, f"{SUBNET}.254:9000")
    trial.tier.start()
    os.environ.update(trial.tier.environment())
    trial.cluster.settings.update(tier=f"s3://{BUCKET}/tier", local_retention="10s")


def object_count(trial):
    return trial.status()["nodes"][0]["tier"]["object_count"]


def tier_outage(trial, dice):
    """With --tier: the store hangs, and is then killed, while a node restarts."""
    machine = dice.choice(trial.cluster.first_cell())
    for each in trial.cluster.nodes:
        each.causes |= {"tier_failing", "tier_unreadable"}
    trial.tier.process.send_signal(signal.SIGSTOP)
    time.sleep(dice.uniform(5, 15))
    trial.expect_writes()
    trial.tier.kill()
    machine.kill()
    machine.start()
    time.sleep(dice.uniform(1, 5))
    trial.expect_writes()
    before = int(object_count(trial))
    trial.tier.start()
    trial.wait_for("new uploads", lambda: int(object_count(trial)) > before)


def expect_tiered_records(trial):
    trial.counts["objects in the tier"] = int(object_count(trial))
    trial.read(STREAM, trial.cluster.nodes[0])
    metrics = trial.client(trial.cluster.nodes[0]).metrics()
    if not metrics["trireme_tier_downloads_total"]:
        raise Broken("no record was read from the tier")
