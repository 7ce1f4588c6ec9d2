"""Runs the job of docs/guides/integrations/flink.md as it stands there, with this
server's address, and compares each window with what was put.

    windows.py FOLDER PAGE
"""

import collections
import datetime
import json
import os
import re
import sys
import threading

import boto3
from busy_stream import fail, until
from job import Job

SHARDS = 4
WINDOW_SECONDS = 5
PAUSE_SECONDS = 0.02

kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


class Orders:
    """Puts one after the other, and knows what each window must hold."""

    def __init__(self):
        self.windows = collections.defaultdict(lambda: [0, 0])
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        number = 0
        while not self.stopping.wait(PAUSE_SECONDS):
            number += 1
            placed = datetime.datetime.now(datetime.timezone.utc)
            order = {
                "id": number,
                "amount": number % 100,
                "placed": placed.isoformat(timespec="milliseconds").replace(
                    "+00:00", "Z"
                ),
            }
            kinesis.put_record(
                StreamName="orders", Data=json.dumps(order), PartitionKey=str(number)
            )
            begins = int(placed.timestamp()) // WINDOW_SECONDS * WINDOW_SECONDS
            self.windows[begins][0] += 1
            self.windows[begins][1] += order["amount"]

    def stop(self):
        self.stopping.set()
        self.thread.join()


class Totals:
    """What the job has written."""

    def __init__(self):
        self.windows = {}
        self.position = kinesis.get_shard_iterator(
            StreamName="totals",
            ShardId="shardId-000000000000",
            ShardIteratorType="TRIM_HORIZON",
        )["ShardIterator"]

    def read(self):
        answer = kinesis.get_records(ShardIterator=self.position)
        self.position = answer["NextShardIterator"]
        for record in answer["Records"]:
            total = json.loads(record["Data"])
            begins = datetime.datetime.fromisoformat(total["begins"]).replace(
                tzinfo=datetime.timezone.utc
            )
            self.windows[int(begins.timestamp())] = [total["orders"], total["amount"]]
        return self.windows


def main():
    folder, page = sys.argv[1:]
    with open(page, encoding="utf-8") as text:
        sql = re.search(r"```sql\n(.*?)```", text.read(), re.DOTALL)[1]
    for name, shards in (("orders", SHARDS), ("totals", 1)):
        kinesis.create_stream(StreamName=name, ShardCount=shards)
        kinesis.get_waiter("stream_exists").wait(
            StreamName=name, WaiterConfig={"Delay": 1}
        )
    orders, totals = Orders(), Totals()
    job = Job(
        folder, sql.replace("http://localhost:4567", os.environ["AWS_ENDPOINT_URL"])
    )
    try:
        until("the first window", lambda: job.is_running() and totals.read())
        # Before it started, orders came faster than their times say.
        whole = max(totals.windows) + WINDOW_SECONDS
        until(
            "two whole windows",
            lambda: (
                job.is_running()
                and len(totals.read()) > 0
                and whole + WINDOW_SECONDS in totals.windows
            ),
        )
        for begins in (whole, whole + WINDOW_SECONDS):
            if totals.windows[begins] != orders.windows[begins]:
                fail(
                    "a window has %s instead of %s"
                    % (totals.windows[begins], orders.windows[begins])
                )
            print("  %d orders in a window" % totals.windows[begins][0])
        print("ok")
    except BaseException:
        job.print_log()
        raise
    finally:
        orders.stop()
        job.end()


if __name__ == "__main__":
    main()
