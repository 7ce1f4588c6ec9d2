"""The events of one shard, without gaps or repeats however often the call ends."""

import asyncio
import datetime
from collections.abc import AsyncGenerator, Callable
from typing import Any, Literal, NamedTuple

import grpc

from trireme._connection import Connection, Retries
from trireme._errors import Error, invalid, is_transient, unknown
from trireme._records import Record
from trireme.v1 import records_pb2 as pb

Start = Literal["trim_horizon", "latest"] | datetime.datetime
_SILENCE_SECONDS = 12  # A node sends an event at least every 5 seconds.


class Position(NamedTuple):
    """Of a record that has been processed."""

    sequence_number: int
    sub_sequence_number: int

    @staticmethod
    def of(record: Record) -> "Position":
        return Position(int(record.sequence_number), record.sub_sequence_number)


def position_of(start: Start) -> pb.StartingPosition:
    if isinstance(start, datetime.datetime):
        position = pb.StartingPosition(type=pb.AT_TIMESTAMP)
        position.timestamp.FromDatetime(start.astimezone(datetime.UTC))
        return position
    if start not in ("trim_horizon", "latest"):
        raise invalid(f"start is {start!r}; use 'trim_horizon', 'latest' or a datetime")
    return pb.StartingPosition(type=start.upper())


def resume_at(done: Position) -> pb.StartingPosition:
    """The record may be an aggregate of which a part is left."""
    return pb.StartingPosition(
        type=pb.AT_SEQUENCE_NUMBER,
        sequence_number=str(done.sequence_number),
        is_checkpoint=True,
    )


def after(event: pb.SubscribeToShardEvent) -> pb.StartingPosition:
    return pb.StartingPosition(
        type=pb.AFTER_SEQUENCE_NUMBER,
        sequence_number=event.continuation_sequence_number,
    )


def has_records(event: pb.SubscribeToShardEvent) -> bool:
    return bool(event.records or event.blocks)


def at_arrival_of(event: pb.SubscribeToShardEvent) -> pb.StartingPosition:
    """The event must have records."""
    start = pb.StartingPosition(type=pb.AT_TIMESTAMP)
    if event.blocks:
        start.timestamp.FromMilliseconds(event.blocks[0].arrival_ms)
    else:
        start.timestamp.CopyFrom(event.records[0].approximate_arrival_timestamp)
    return start


async def subscribe(
    connection: Connection,
    stream: str,
    shard_id: str,
    start: pb.StartingPosition,
    on_retry: Callable[[Error], None] | None = None,
    accepts_blocks: bool = True,
) -> AsyncGenerator[pb.SubscribeToShardEvent, None]:
    """Ends with the shard, or with an error that a retry cannot fix.

    Without `accepts_blocks`, only the first call that gets an event has no blocks.
    """
    request = pb.SubscribeToShardRequest(
        stream_name=stream,
        shard_id=shard_id,
        starting_position=start,
        accepts_blocks=accepts_blocks,
    )
    retries = Retries(f"the subscription to {shard_id} of {stream}")
    while True:
        try:
            async with connection.channel(for_stream=True) as channel:
                begin: Any = channel.unary_stream(
                    "/trireme.v1.Records/SubscribeToShard"
                )
                data = request.SerializeToString()
                call = begin(data, metadata=connection.metadata())
                try:
                    while event := await _read(call):
                        retries.reset()
                        yield event
                        if not event.continuation_sequence_number:
                            return
                        request.starting_position.CopyFrom(after(event))
                        request.accepts_blocks = True
                finally:
                    call.cancel()
            await retries.pause(unknown("the node has ended the call"))
        except Error as error:
            if not is_transient(error):
                raise
            if on_retry:
                on_retry(error)
            await retries.pause(error)


async def _read(call: Any) -> pb.SubscribeToShardEvent | None:
    async with asyncio.timeout(_SILENCE_SECONDS):
        data = await call.read()
    return None if data is grpc.aio.EOF else pb.SubscribeToShardEvent.FromString(data)
