"""What the tests of applications share: a stream that is written to while its
shards go on elsewhere, are split and merged.
"""

import os
import threading
import time

import boto3
from servers import call

STREAM = "compat-busy"
SHARDS = 8
BATCH = 10
BATCH_SECONDS = 0.1
# For each thing that is waited for. Most take a few seconds; a KCL 3 leader
# looks for shards a minute after its start.
WAIT_SECONDS = 90

kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def fail(message):
    raise AssertionError(message)


def until(what, condition):
    start = time.monotonic()
    while not condition():
        if time.monotonic() - start > WAIT_SECONDS:
            fail("waited %d s for %s" % (WAIT_SECONDS, what))
        time.sleep(0.2)
    print("  %s after %.1f s" % (what, time.monotonic() - start), flush=True)


class Writer:
    """Puts numbered records until it is stopped."""

    def __init__(self):
        self.count = 0
        self.error = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        client = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
        try:
            while not self.stopping.wait(BATCH_SECONDS):
                records = [
                    {"Data": b"record %d" % i, "PartitionKey": "key %d" % i}
                    for i in range(self.count, self.count + BATCH)
                ]
                answer = client.put_records(StreamName=STREAM, Records=records)
                if answer["FailedRecordCount"]:
                    raise AssertionError(str(answer))
                self.count += BATCH
        except Exception as error:  # Told by stop().
            self.error = error

    def stop(self):
        self.stopping.set()
        self.thread.join()
        if self.error:
            raise self.error


def active(stream=STREAM):
    description = kinesis.describe_stream_summary(StreamName=stream)
    return description["StreamDescriptionSummary"]["StreamStatus"] == "ACTIVE"


def create():
    kinesis.create_stream(StreamName=STREAM, ShardCount=SHARDS)
    until("the stream is active", active)


def shards(filter_type="FROM_TRIM_HORIZON", stream=STREAM):
    return {
        shard["ShardId"]: shard
        for shard in kinesis.list_shards(
            StreamName=stream, ShardFilter={"Type": filter_type}
        )["Shards"]
    }


def move_shards():
    """Each goes on in another replication group; in another cell, if any."""
    console = os.environ["TRIREME_CONSOLE_URL"]
    status = call(console, "Cluster/GetClusterStatus", {}, os.environ)
    groups = len(status["groups"]) - 1

    def move_to(group_of, dry_run):
        placements = [
            {"stream_name": STREAM, "shard_id": str(shard), "group_id": group_of(shard)}
            for shard in range(SHARDS)
        ]
        return call(
            console,
            "Cluster/BalanceGroups",
            {"placements": placements, "dry_run": dry_run},
            os.environ,
        )["moved_shards"]

    now = {
        int(move["shard_id"][-12:]): move["from_group_id"]
        for move in move_to(lambda shard: 1, dry_run=True)
    }
    moved = move_to(
        lambda shard: (now[shard] + groups // 2 - 1) % groups + 1, dry_run=False
    )
    if len(moved) != SHARDS:
        fail("%d shards have moved" % len(moved))


def reshard(stream=STREAM):
    """Splits the first shard, merges the last two."""
    ids = sorted(shards("AT_LATEST", stream))
    kinesis.split_shard(
        StreamName=stream, ShardToSplit=ids[0], NewStartingHashKey=str(2**124)
    )
    until("the split is done", lambda: active(stream))
    kinesis.merge_shards(
        StreamName=stream, ShardToMerge=ids[-2], AdjacentShardToMerge=ids[-1]
    )
    until("the merge is done", lambda: active(stream))
