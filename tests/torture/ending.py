"""After the faults: the readers finish, and a backup becomes a new cluster."""

import json
import time

from health import record_remaining_problems
from history import BUCKET, QUEUE, STREAM, processed, seen
from operations import expect_puts_on_every_shard
from production import decoded
from trial import PATIENCE_SECONDS, Broken


def delivered(trial):
    for path in (trial.cluster.buckets / BUCKET).rglob("[!.]*"):
        for line in path.read_text().splitlines() if path.is_file() else ():
            record = json.loads(line)
            data = record["data"].encode()
            yield seen(record["sequenceNumber"], record["partitionKey"], data)


def wait_for_readers(trial, total):
    """Returns once each has `total` records or is stuck. The checker says which."""
    notes = trial.directory / "processed"
    counters = {
        "poller": lambda: trial.progress()["poller"],
        "subscriber": lambda: trial.progress()["subscriber"],
        "queue": lambda: trial.progress()["queue"],
        "group": lambda: len({record[0] for _, _, record in processed(notes)}),
        "channel": lambda: len({record[0] for record in delivered(trial)}),
    }
    for name, count in counters.items():
        best, best_at = 0, time.monotonic()
        while (now := count()) < total:
            if now > best:
                best, best_at = now, time.monotonic()
            if time.monotonic() > best_at + PATIENCE_SECONDS:
                trial.report(f"the {name} is stuck at {now} of {total} records")
                break
            time.sleep(4)


def record_stored(trial):
    shards = trial.shards(STREAM)
    for node in trial.cluster.first_cell():
        records = trial.read(STREAM, node)
        trial.history.add("stored", node=node.name, shards=shards, records=records)
    trial.counts["records"] = sum(map(len, records.values()))


def finish_history(trial):
    trial.pause_producers()
    trial.wait_until_active(STREAM)
    try:
        record_stored(trial)
        trial.say(f"the readers finish {trial.counts['records']} records")
        wait_for_readers(trial, trial.counts["records"])
        record_remaining_problems(trial)
    finally:
        # Without these events, the checker would report every record as lost.
        trial.stop_workload()
        for program, shard, record in processed(trial.directory / "processed"):
            trial.history.add("processed", program=program, shard=shard, record=record)
        trial.history.add("delivered", records=list(delivered(trial)))
    trial.do("cluster verify", timeout="90s")


def use_restored_cluster(trial, backup):
    """Its shards take puts, and its queue and channel deliver them."""
    trial.say(f"a new cluster from run {backup.run}")
    trial.cluster.restore(backup.place, "--run", backup.run)
    trial.wait_until_healthy()
    trial.history.add(
        "restored",
        what="the restored cluster",
        backup_began_at=backup.began_at,
        records=trial.read(STREAM),
    )
    trial.wait_until_active(STREAM)
    names = expect_puts_on_every_shard(trial, STREAM)
    if len(trial.status()["nodes"]) != 3:
        raise Broken("the restored cluster lists nodes that do not exist")
    missing = set(names)

    def queue_has_delivered():
        queue = {"queue": QUEUE}
        while missing and (
            records := trial.call(
                "Queues/ReceiveQueueRecords", **queue, wait_time_seconds=2
            )["records"]
        ):
            missing.difference_update(
                json.loads(decoded(one["data"]))["id"] for one in records
            )
            handles = [one["receipt_handle"] for one in records]
            trial.call(
                "Queues/AcknowledgeQueueRecords", **queue, receipt_handles=handles
            )
        return not missing

    def channel_has_delivered():
        time.sleep(3)
        return names <= {record[1] for record in delivered(trial)}

    trial.wait_for("the restored queue to deliver", queue_has_delivered)
    trial.wait_for("the restored channel to deliver", channel_has_delivered)
    trial.counts["clusters restored"] += 1
