"""The process of the clients. It follows plan.json, and reports in progress.json.

Usage: workload.py DIRECTORY
"""

import asyncio
import pathlib
import sys

from calls import Calls
from history import History, publish
from producers import PRODUCERS
from readers import Poller, Receivers, Subscriber, reread, work
from trims import Trimmer

RECEIVERS = 4


async def main(directory):
    calls = Calls(directory, History(directory / "history.jsonl"))
    producers = [kind(calls) for kind in PRODUCERS]
    receivers, trimmer = Receivers(calls), Trimmer(calls)
    async with asyncio.TaskGroup() as tasks:
        poller, subscriber = Poller(calls, tasks), Subscriber(calls, tasks)
        for shard in calls.plan["first_shards"]:
            poller.follow(shard)
            subscriber.follow(shard)
        for job in (
            *(producer.run() for producer in producers),
            *(receivers.run(is_dead_letter=False) for _ in range(RECEIVERS)),
            receivers.run(is_dead_letter=True),
            reread(calls, poller),
            trimmer.write(),
            trimmer.read(),
            *(work(calls, slot) for slot in range(len(calls.plan["worker_lives"]))),
        ):
            tasks.create_task(job)
        while True:
            progress = {
                "batches": {one.name: one.batches for one in producers},
                "is_idle": all(one.is_idle for one in (*producers, trimmer)),
                "poller": poller.count,
                "subscriber": subscriber.count,
                "queue": len(receivers.handled),
            }
            publish(directory / "progress.json", progress)
            await asyncio.sleep(0.2)
            calls.reload()


if __name__ == "__main__":
    asyncio.run(main(pathlib.Path(sys.argv[1])))
