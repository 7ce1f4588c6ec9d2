"""A Flink job reads a stream by polling and by fan-out while its shards go on
elsewhere, are split and merged: each record comes once each way.

    reads_on.py FOLDER

FOLDER has what tests/compat/install made of java/flink.
"""

import collections
import os
import sys

from busy_stream import STREAM, Writer, create, fail, move_shards, reshard, until
from job import Job

WAYS = {"polling": "POLLING", "fan-out": "EFO"}
SOURCE = """
CREATE TABLE `{way}` (data STRING) WITH (
  'connector' = 'kinesis', 'stream' = '{stream}', 'format' = 'raw',
  'aws.region' = 'us-east-1', 'aws.endpoint' = '{endpoint}',
  'scan.stream.initpos' = 'TRIM_HORIZON',
  'scan.stream.recordpublisher' = '{publisher}',
  'scan.stream.efo.consumername' = 'flink',
  'scan.shard.discovery.intervalmillis' = '1000');
"""
JOB = """
CREATE TABLE seen (way STRING, data STRING) WITH ('connector' = 'print');
INSERT INTO seen
  SELECT 'polling', data FROM `polling`
  UNION ALL SELECT 'fan-out', data FROM `fan-out`;
"""


def sources():
    return "".join(
        SOURCE.format(
            way=way,
            publisher=publisher,
            stream=STREAM,
            endpoint=os.environ["AWS_ENDPOINT_URL"],
        )
        for way, publisher in WAYS.items()
    )


def read(job):
    """How often each record has come, by the way it came."""
    job.is_running()
    counts = {way: collections.Counter() for way in WAYS}
    for line in job.printed():
        # "2> +I[polling, record 17]"
        way, data = line.rstrip("]\n").split("+I[")[1].split(", ")
        counts[way][data] += 1
    return counts


def has_read(job, count):
    return all(len(records) >= count for records in read(job).values())


def run(job, writer):
    try:
        until("the job reads", lambda: has_read(job, 1))
        move_shards()
        moved_at = writer.count
        until("it has what came after the move", lambda: has_read(job, moved_at + 100))
        reshard()
    finally:
        writer.stop()
    until("it has all records", lambda: has_read(job, writer.count))
    expected = collections.Counter("record %d" % i for i in range(writer.count))
    for way, records in read(job).items():
        if records != expected:
            fail("by %s it read %s" % (way, dict(records - expected)))
        print("  %s: %d records, each once" % (way, writer.count))


def main():
    create()
    writer = Writer()
    job = Job(sys.argv[1], sources() + JOB)
    try:
        run(job, writer)
        print("ok")
    except BaseException:
        job.print_log()
        raise
    finally:
        job.end()


if __name__ == "__main__":
    main()
