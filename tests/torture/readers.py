"""The workload's readers. They write what they see to the history."""

import asyncio
import contextlib
import random
import time

from calls import Failed
from history import GROUP, QUEUE, STREAM, WORKER_PROGRAM, is_poison, seen, seen_in_json
from trireme.v1 import queues_pb2, records_pb2

POLL_SECONDS = 5
# A subscription has an event at least every 5 seconds.
SILENCE_SECONDS = 12
ABANDONED_SHARE = 0.02


def seen_in(records):
    return [seen(r.sequence_number, r.partition_key, r.data) for r in records]


class Follower:
    """Reads every shard from its start, and a child once a parent has ended."""

    name = ""

    def __init__(self, calls, tasks):
        self.calls = calls
        self.tasks = tasks
        self.positions = {}  # The newest sequence number of each shard.
        self.count = 0

    def follow(self, shard):
        if shard not in self.positions:
            self.positions[shard] = 0
            self.tasks.create_task(self.read_to_end(shard))

    async def read_to_end(self, shard):
        children = None
        while not children:
            with contextlib.suppress(Failed):
                children = await self.read(shard)
        for child in children:
            self.follow(child.shard_id)

    def take(self, shard, records):
        if records:
            self.calls.history.add(
                "read",
                at=time.monotonic(),
                reader=self.name,
                shard=shard,
                records=seen_in(records),
            )
            self.positions[shard] = int(records[-1].sequence_number)
            self.count += len(records)

    async def read(self, shard):
        """Continues after the shard's position, and returns its children."""
        raise NotImplementedError


class Poller(Follower):
    name = "poller"

    def __init__(self, calls, tasks):
        super().__init__(calls, tasks)
        self.landmarks = []  # Some records that it has read, for re-reads.

    async def iterator(self, shard):
        request = records_pb2.GetShardIteratorRequest(
            stream_name=STREAM, shard_id=shard, shard_iterator_type="TRIM_HORIZON"
        )
        if self.positions[shard]:
            request.shard_iterator_type = records_pb2.AFTER_SEQUENCE_NUMBER
            request.starting_sequence_number = str(self.positions[shard])
        response = await self.calls.grpc(
            "reader",
            "Records/GetShardIterator",
            request,
            records_pb2.GetShardIteratorResponse,
        )
        return response.shard_iterator

    async def read(self, shard):
        iterator = await self.iterator(shard)
        while iterator:
            await asyncio.sleep(random.uniform(0, 2 * POLL_SECONDS))
            node, asked_at = self.calls.choose(), time.monotonic()
            response = await self.calls.grpc(
                "reader",
                "Records/GetRecords",
                records_pb2.GetRecordsRequest(shard_iterator=iterator),
                records_pb2.GetRecordsResponse,
                node,
            )
            self.take(shard, response.records)
            self.landmarks += [(shard, record) for record in response.records[:1]]
            if response.millis_behind_latest == 0:
                self.calls.history.add(
                    "caught_up",
                    shard=shard,
                    after=self.positions[shard],
                    asked_at=asked_at,
                    node=node.address,
                )
            iterator = response.next_shard_iterator
        return response.child_shards


class Subscriber(Follower):
    name = "subscriber"

    async def read(self, shard):
        request = records_pb2.SubscribeToShardRequest(
            stream_name=STREAM, shard_id=shard
        )
        request.starting_position.type = records_pb2.TRIM_HORIZON
        if self.positions[shard]:
            request.starting_position.type = records_pb2.AFTER_SEQUENCE_NUMBER
            request.starting_position.sequence_number = str(self.positions[shard])
        children = None
        async for event in self.calls.events(
            "reader",
            "Records/SubscribeToShard",
            request,
            records_pb2.SubscribeToShardEvent,
            SILENCE_SECONDS,
        ):
            self.take(shard, event.records)
            if event.continuation_sequence_number:
                self.positions[shard] = int(event.continuation_sequence_number)
            children = event.child_shards
        return children


async def reread(calls, poller):
    """Reads again from old positions, through the AWS endpoint."""
    while True:
        await asyncio.sleep(1)
        if not poller.landmarks:
            continue
        shard, record = random.choice(poller.landmarks)
        number = {"StartingSequenceNumber": record.sequence_number}
        arrival = record.approximate_arrival_timestamp.ToMilliseconds()
        kind, position, start = random.choice(
            [
                ("TRIM_HORIZON", 0, {}),
                ("AT_SEQUENCE_NUMBER", int(record.sequence_number), number),
                ("AFTER_SEQUENCE_NUMBER", int(record.sequence_number), number),
                ("AT_TIMESTAMP", arrival, {"Timestamp": arrival / 1000}),
            ]
        )
        with contextlib.suppress(Failed):
            iterator = await calls.aws(
                "reader",
                "GetShardIterator",
                StreamName=STREAM,
                ShardId=shard,
                ShardIteratorType=kind,
                **start,
            )
            response = await calls.aws("reader", "GetRecords", Limit=20, **iterator)
            records = list(map(seen_in_json, response["Records"]))
            calls.history.add(
                "reread", shard=shard, type=kind, position=position, records=records
            )


class Receivers:
    """They abandon some records, and acknowledge poison only as a dead letter."""

    def __init__(self, calls):
        self.calls = calls
        self.handled = set()

    async def run(self, is_dead_letter):
        while True:
            with contextlib.suppress(Failed):
                await self.receive(is_dead_letter)

    async def receive(self, is_dead_letter):
        kind = "DeadLetterQueueRecords" if is_dead_letter else "QueueRecords"
        asked_at = time.monotonic()
        response = await self.calls.grpc(
            "reader",
            f"Queues/Receive{kind}",
            queues_pb2.ReceiveQueueRecordsRequest(queue=QUEUE, wait_time_seconds=2),
            queues_pb2.ReceiveQueueRecordsResponse,
        )
        records = seen_in(response.records)
        self.calls.history.add(
            "received",
            asked_at=asked_at,
            records=records,
            is_dead_letter=is_dead_letter,
        )
        numbers = {
            one.receipt_handle: number
            for one, (number, name, _) in zip(response.records, records, strict=True)
            if is_dead_letter
            or not (is_poison(name) or random.random() < ABANDONED_SHARE)
        }
        if numbers:
            await self.acknowledge(kind, numbers)
        if len(records) < 10:
            await asyncio.sleep(1)

    async def acknowledge(self, kind, numbers):
        confirmed = []
        try:
            response = await self.calls.grpc(
                "reader",
                f"Queues/Acknowledge{kind}",
                queues_pb2.SettleQueueRecordsRequest(
                    queue=QUEUE, receipt_handles=list(numbers)
                ),
                queues_pb2.SettleQueueRecordsResponse,
            )
            failed = {one.receipt_handle for one in response.failed}
            confirmed = [numbers[handle] for handle in numbers.keys() - failed]
        finally:
            self.calls.history.add(
                "settled",
                at=time.monotonic(),
                attempted=list(numbers.values()),
                confirmed=confirmed,
            )
            self.handled.update(numbers.values())


async def work(calls, slot):
    """Keeps one worker of the consumer group running, and kills it on request."""
    directory = calls.directory
    with (directory / f"worker-{slot}.log").open("ab") as log:
        while True:
            life = calls.plan["worker_lives"][slot]
            process = await calls.command(
                "reader",
                *("consume", STREAM, "--group", GROUP, "--lease-duration", "6s", "--"),
                *("perl", "-e", WORKER_PROGRAM, directory / "processed"),
                stdout=log,
                stderr=log,
            )
            while process.returncode is None:
                if calls.plan["worker_lives"][slot] != life:
                    process.kill()
                    await process.wait()
                await asyncio.sleep(0.5)
