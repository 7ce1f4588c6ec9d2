"""The KCL and Flink read a stream whose older records are in the tier.

    tiered_readers.py FOLDER

FOLDER has what tests/compat/install made of java/. The tier has the parents of a
split and a merge, and the first records of their children. Each reader starts at
the trim horizon while a writer continues, and must get each record once.
"""

import collections
import contextlib
import os
import pathlib
import sys

here = pathlib.Path(__file__).parent
sys.path += [str(here / "kcl"), str(here / "flink")]

import reads_on  # noqa: E402
from busy_stream import Writer, create, fail, reshard, until  # noqa: E402
from job import Job  # noqa: E402
from servers import call  # noqa: E402
from takes_over import Worker  # noqa: E402

# The writer puts these in 10 seconds, which is twice the local retention.
OLD_RECORDS = 1000


def is_tier_current():
    console = os.environ["TRIREME_CONSOLE_URL"]
    nodes = call(console, "Cluster/GetClusterStatus", {}, os.environ)["nodes"]
    return all(
        int(node["tier"]["object_count"]) and int(node["tier"]["upload_lag_ms"]) < 1000
        for node in nodes
    )


def start_readers(folder, stack):
    """Returns for each reader a function that counts its records."""
    job = Job(folder / "flink", reads_on.sources() + reads_on.JOB)
    stack.callback(job.end)
    readers = {
        f"Flink by {way}": lambda way=way: reads_on.read(job)[way]
        for way in reads_on.WAYS
    }
    for way in ("polling", "fan-out"):
        worker = Worker(folder / "kcl3", way, "a")
        stack.callback(worker.kill)
        readers[f"KCL by {way}"] = lambda worker=worker: collections.Counter(
            data for _, event, _, data in worker.events() if event == "RECORD"
        )
    return readers


def wait_for_all(readers, count):
    for name, read in readers.items():
        until(f"{name} has {count} records", lambda read=read: len(read()) >= count)


def main():
    create()
    writer = Writer()
    with contextlib.ExitStack() as stack:
        stack.callback(writer.stop)
        until("the parents have records", lambda: writer.count >= 200)
        reshard()
        old = writer.count + OLD_RECORDS
        until("the children have old records", lambda: writer.count >= old)
        until("they are in the tier", is_tier_current)
        readers = start_readers(pathlib.Path(sys.argv[1]), stack)
        wait_for_all(readers, writer.count + OLD_RECORDS)
        writer.stop()
        wait_for_all(readers, writer.count)
        expected = collections.Counter(f"record {i}" for i in range(writer.count))
        for name, read in readers.items():
            if (records := read()) != expected:
                fail(f"{name} has also read {dict(records - expected)}")
            print(f"  {name}: {writer.count} records, each once")


if __name__ == "__main__":
    main()
