"""A stream of one shard that is trimmed under its readers, again and again."""

import asyncio
import contextlib
import random
import time

from calls import Calls, Failed
from history import TRIMMED_STREAM
from readers import SILENCE_SECONDS
from trireme.v1 import records_pb2, streams_pb2

SHARD = "shardId-000000000000"


class Trimmer:
    def __init__(self, calls: Calls) -> None:
        self.calls = calls
        self.numbers: list[str] = []  # Of the acknowledged records.
        self.is_idle = False

    async def write(self) -> None:
        while True:
            await asyncio.sleep(random.uniform(0, 0.6))
            self.is_idle = not self.calls.plan["produces"]
            if not self.is_idle:
                with contextlib.suppress(Failed):
                    await (self.trim() if random.random() < 0.1 else self.put())

    async def put(self) -> None:
        request = records_pb2.PutRecordRequest(
            stream_name=TRIMMED_STREAM, partition_key="k", data=b"x"
        )
        response = await self.calls.grpc(
            "trimmer", "Records/PutRecord", request, records_pb2.PutRecordResponse
        )
        self.numbers.append(response.sequence_number)
        self.calls.history.add("trim_put", number=int(response.sequence_number))

    async def trim(self) -> None:
        request = streams_pb2.TrimStreamRequest(stream_name=TRIMMED_STREAM)
        request.before.FromSeconds(int(time.time() - random.uniform(0, 3)))
        response = await self.calls.grpc(
            "trimmer", "Streams/TrimStream", request, streams_pb2.TrimStreamResponse
        )
        before_ms = response.trimmed_before.ToMilliseconds()
        self.calls.history.add("trimmed", at=time.monotonic(), before_ms=before_ms)

    async def read(self) -> None:
        """Reads a page after a recent record, which a trim has often passed."""
        while True:
            await asyncio.sleep(random.uniform(0, 1))
            if not self.numbers:
                continue
            after, asked_at = random.choice(self.numbers[-20:]), time.monotonic()
            with contextlib.suppress(Failed):
                page = await random.choice((self.poll, self.subscribe))(after)
                self.calls.history.add(
                    "trim_read",
                    asked_at=asked_at,
                    after=int(after),
                    is_told=page.skipped_expired_records,
                    records=[
                        [
                            int(record.sequence_number),
                            record.approximate_arrival_timestamp.ToMilliseconds(),
                        ]
                        for record in page.records
                    ],
                )

    async def poll(self, after: str) -> records_pb2.GetRecordsResponse:
        request = records_pb2.GetShardIteratorRequest(
            stream_name=TRIMMED_STREAM,
            shard_id=SHARD,
            shard_iterator_type=records_pb2.AFTER_SEQUENCE_NUMBER,
            starting_sequence_number=after,
        )
        found = await self.calls.grpc(
            "trimmer",
            "Records/GetShardIterator",
            request,
            records_pb2.GetShardIteratorResponse,
        )
        return await self.calls.grpc(
            "trimmer",
            "Records/GetRecords",
            records_pb2.GetRecordsRequest(shard_iterator=found.shard_iterator),
            records_pb2.GetRecordsResponse,
        )

    async def subscribe(self, after: str) -> records_pb2.SubscribeToShardEvent:
        request = records_pb2.SubscribeToShardRequest(
            stream_name=TRIMMED_STREAM, shard_id=SHARD
        )
        request.starting_position.type = records_pb2.AFTER_SEQUENCE_NUMBER
        request.starting_position.sequence_number = after
        events = self.calls.events(
            "trimmer",
            "Records/SubscribeToShard",
            request,
            records_pb2.SubscribeToShardEvent,
            SILENCE_SECONDS,
        )
        async with contextlib.aclosing(events):
            return await anext(events, records_pb2.SubscribeToShardEvent())
