"""Spark Streaming writes a stream's records to Parquet, while its shards are
split and merged, and goes on after a crash.

    orders.py JARS PAGE

JARS is a folder with the connector; PAGE has the job and its settings.
spark-submit and duckdb are on the PATH.
"""

import collections
import glob
import json
import os
import re
import signal
import subprocess
import sys

import boto3
from busy_stream import fail, reshard, until
from servers import die_with_parent

SHARDS = 4
ORDERS = 500
FOLDER = os.path.join(os.environ["COMPAT_FOLDER"], "spark")

kinesis = boto3.client("kinesis", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def copy_files(page):
    """The page's files, which know this server's address."""
    names = {"python": "orders.py", "xml": "regions.xml", "properties": "trireme.conf"}
    with open(page, encoding="utf-8") as text:
        blocks = re.findall(r"```(\w+)\n(.*?)```", text.read(), re.DOTALL)
    address = os.environ["TRIREME_TLS_URL"].replace("https://", "")
    for kind, text in blocks:
        if kind in names:
            with open(
                os.path.join(FOLDER, names.pop(kind)), "w", encoding="utf-8"
            ) as file:
                file.write(text.replace("localhost:4567", address))
    if names:
        fail("the page has no %s" % ", ".join(names.values()))


class Job:
    """Two cores: one receives, one writes."""

    def __init__(self, jars):
        self.log_path = os.path.join(FOLDER, "log")
        self.command = [
            "spark-submit",
            "--master",
            "local[2]",
            "--driver-memory",
            "512m",
            "--conf",
            "spark.ui.enabled=false",
            "--jars",
            ",".join(sorted(glob.glob(os.path.join(jars, "*.jar")))),
            "--properties-file",
            "trireme.conf",
            "orders.py",
        ]
        self.start()

    def start(self):
        environment = {
            **os.environ,
            "SPARK_LOCAL_IP": "127.0.0.1",
            # Compile less, collect simply: it does not live long.
            "JDK_JAVA_OPTIONS": "-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
        }
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                self.command,
                cwd=FOLDER,
                env=environment,
                stdout=log,
                stderr=subprocess.STDOUT,
                preexec_fn=self.in_its_group,
            )

    @staticmethod
    def in_its_group():
        """With what it starts: Python, and that more of it."""
        os.setpgrp()
        die_with_parent()

    def kill(self):
        try:
            os.killpg(self.process.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass  # All have ended.
        self.process.wait()

    def written(self):
        """Each order's id, with how often it is in the table."""
        if self.process.poll() is not None:
            fail("the job ended with code %d" % self.process.returncode)
        if not glob.glob(os.path.join(FOLDER, "orders", "*.parquet")):
            return collections.Counter()
        rows = subprocess.run(
            ["duckdb", "-json", "-c", "SELECT * FROM 'orders/*.parquet'"],
            cwd=FOLDER,
            check=True,
            capture_output=True,
        ).stdout
        return collections.Counter(
            (row["id"], row["amount"]) for row in json.loads(rows)
        )

    def print_log(self):
        with open(self.log_path, encoding="utf-8", errors="replace") as log:
            print(
                "--- the end of the job's log:\n%s---" % "".join(log.readlines()[-80:]),
                flush=True,
            )


def put(first):
    orders = [(i, i % 100) for i in range(first, first + ORDERS)]
    answer = kinesis.put_records(
        StreamName="orders",
        Records=[
            {
                "Data": json.dumps({"id": order, "amount": amount}),
                "PartitionKey": str(order),
            }
            for order, amount in orders
        ],
    )
    if answer["FailedRecordCount"]:
        fail(str(answer))
    shards = {record["ShardId"] for record in answer["Records"]}
    if len(shards) != SHARDS:
        fail("only %s got orders" % shards)
    return set(orders)


def main():
    jars, page = sys.argv[1:]
    os.mkdir(FOLDER)
    copy_files(page)
    kinesis.create_stream(StreamName="orders", ShardCount=SHARDS)
    kinesis.get_waiter("stream_exists").wait(
        StreamName="orders", WaiterConfig={"Delay": 1}
    )
    orders = put(0)
    job = Job(jars)
    try:
        until("the first orders", lambda: set(job.written()) >= orders)
        reshard("orders")
        orders |= put(ORDERS)
        until("those of new shards", lambda: set(job.written()) >= orders)
        if job.written() != collections.Counter(orders):
            fail("some came twice: %s" % job.written().most_common(5))
        orders |= put(2 * ORDERS)
        job.kill()
        orders |= put(3 * ORDERS)
        job.start()
        until(
            "those from before and after a crash", lambda: set(job.written()) >= orders
        )
        rows = job.written()
        if set(rows) != orders:
            fail("%d different orders are written, of %d" % (len(rows), len(orders)))
        print(
            "  all %d orders of %d shards; %d came twice"
            % (len(orders), SHARDS + 3, sum(rows.values()) - len(orders))
        )
        print("ok")
    except BaseException:
        job.print_log()
        raise
    finally:
        job.kill()


if __name__ == "__main__":
    main()
