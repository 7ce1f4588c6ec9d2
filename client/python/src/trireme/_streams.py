"""Creates, describes, lists and deletes streams."""

import asyncio
import time

from trireme._connection import Connection
from trireme._errors import InUseError, NotFoundError, unknown
from trireme.v1 import settings_pb2
from trireme.v1 import streams_pb2 as pb

_STREAMS = "/trireme.v1.Streams/"
_POLL_SECONDS = 0.1


async def describe(connection: Connection, name: str) -> pb.StreamDescriptionSummary:
    response = await connection.call(
        _STREAMS + "DescribeStreamSummary",
        pb.DescribeStreamSummaryRequest(stream_name=name),
        pb.DescribeStreamSummaryResponse.FromString,
    )
    return response.stream_description_summary


async def _wait_while(connection: Connection, name: str, status: int) -> None:
    deadline = time.monotonic() + connection.timeout
    while (await describe(connection, name)).stream_status == status:
        if time.monotonic() >= deadline:
            raise unknown(f"stream '{name}' is still {pb.StreamStatus.Name(status)}")
        await asyncio.sleep(_POLL_SECONDS)


async def create(
    connection: Connection, name: str, shards: int, exist_ok: bool, encrypt: bool
) -> None:
    try:
        if encrypt:
            await connection.call(
                _STREAMS + "CreateEncryptedStream",
                settings_pb2.CreateEncryptedStreamRequest(
                    stream_name=name, shard_count=shards
                ),
                settings_pb2.CreateEncryptedStreamResponse.FromString,
                is_repeatable=exist_ok,
            )
        else:
            await connection.call(
                _STREAMS + "CreateStream",
                pb.CreateStreamRequest(stream_name=name, shard_count=shards),
                pb.CreateStreamResponse.FromString,
                is_repeatable=exist_ok,
            )
    except InUseError:
        if not exist_ok:
            raise
        found = await describe(connection, name)
        if found.stream_status == pb.DELETING or (encrypt and not found.key_id):
            raise
    await _wait_while(connection, name, pb.CREATING)


async def delete(connection: Connection, name: str, missing_ok: bool) -> None:
    is_accepted = False
    try:
        await connection.call(
            _STREAMS + "DeleteStream",
            pb.DeleteStreamRequest(stream_name=name),
            pb.DeleteStreamResponse.FromString,
            is_repeatable=False,
        )
        is_accepted = True
        await _wait_while(connection, name, pb.DELETING)
    except NotFoundError:
        if not (is_accepted or missing_ok):
            raise


async def list_names(connection: Connection) -> list[str]:
    names: list[str] = []
    request = pb.ListStreamsRequest()
    while True:
        page = await connection.call(
            _STREAMS + "ListStreams", request, pb.ListStreamsResponse.FromString
        )
        names += page.stream_names
        if not page.next_token:
            return names
        request = pb.ListStreamsRequest(next_token=page.next_token)


async def list_shards(connection: Connection, name: str) -> pb.ListShardsResponse:
    """Returns all pages as one."""
    listed = pb.ListShardsResponse()
    request = pb.ListShardsRequest(stream_name=name)
    while True:
        page = await connection.call(
            _STREAMS + "ListShards", request, pb.ListShardsResponse.FromString
        )
        listed.MergeFrom(page)
        if not page.next_token:
            return listed
        request = pb.ListShardsRequest(next_token=page.next_token)
