"""Reads all shards of a stream without a group, parents before their children."""

import asyncio
import time
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from trireme import _streams
from trireme._connection import Connection
from trireme._errors import UnavailableError, invalid
from trireme._reader import Reader, ReaderOptions, Shard
from trireme._records import hash_keys_of
from trireme._subscription import Position
from trireme.v1 import records_pb2 as pb

_END = "end"
_TIME = "time:"
_POLL_SECONDS = 0.005
# For the shards that are newer than the start, or have no saved position.
_OLDEST = pb.StartingPosition(type=pb.TRIM_HORIZON)


class SubscriberOptions(ReaderOptions, total=False):
    positions: Mapping[str, str] | None


class _Waiting(NamedTuple):
    shard: Shard
    parents: Sequence[str]


def _resume(shard: Shard, text: str) -> None:
    number, _, place = text.partition("/")
    if number.isdecimal() and place.isdecimal():
        shard.done = Position(int(number), int(place))
    elif text.startswith(_TIME) and text.removeprefix(_TIME).isdecimal():
        shard.start = pb.StartingPosition(type=pb.AT_TIMESTAMP)
        shard.start.timestamp.FromMilliseconds(int(text.removeprefix(_TIME)))
    else:
        raise invalid(f"the position of {shard.id} is malformed: {text!r}")


class Follower(Reader):
    def __init__(
        self, connection: Connection, stream: str, options: SubscriberOptions
    ) -> None:
        super().__init__(connection, stream, options)
        self._saved = dict(options.get("positions") or {})
        self._waiting: dict[str, _Waiting] = {}
        self._reading: dict[str, Shard] = {}
        self._ended: set[str] = set()

    async def open(self) -> None:
        listed = (await _streams.list_shards(self._connection, self._stream)).shards
        known = {one.shard_id for one in listed}
        start = _OLDEST if self._saved else self._start
        for one in listed:
            saved = self._saved.get(one.shard_id)
            is_closed = one.sequence_number_range.ending_sequence_number
            if saved == _END or (is_closed and start.type == pb.LATEST):
                self._ended.add(one.shard_id)
                continue
            shard = Shard(one.shard_id, hash_keys_of(one.hash_key_range), start, None)
            if saved:
                _resume(shard, saved)
            # A parent that is not listed has expired.
            parents = known & {one.parent_shard_id, one.adjacent_parent_shard_id}
            self._waiting[shard.id] = _Waiting(shard, list(parents))
        self._begin_shards()
        if start.type == pb.LATEST:
            await self._wait_until_begun()

    async def _wait_until_begun(self) -> None:
        """Records that are put after this are read."""
        timeout = self._connection.timeout
        deadline = time.monotonic() + timeout
        for shard in list(self._reading.values()):
            while not shard.has_begun:
                if self._failure:
                    raise self._failure
                if time.monotonic() >= deadline:
                    raise UnavailableError(
                        "Unavailable",
                        f"cannot read {shard.id} of {self._stream} within {timeout} s",
                    )
                await asyncio.sleep(_POLL_SECONDS)

    def _begin_shards(self) -> None:
        for shard, parents in list(self._waiting.values()):
            if self._ended.issuperset(parents):
                self._reading[shard.id] = self._waiting.pop(shard.id).shard
                self._spawn(self._follow(shard))

    async def _follow(self, shard: Shard) -> None:
        children = await self._read(shard)
        self._ended.add(self._reading.pop(shard.id).id)
        for child in children:
            known = (self._waiting, self._reading, self._ended)
            if not any(child.shard_id in shards for shards in known):
                hash_keys = hash_keys_of(child.hash_key_range)
                later = Shard(child.shard_id, hash_keys, _OLDEST, None)
                self._waiting[later.id] = _Waiting(later, child.parent_shards)
        self._begin_shards()

    async def positions(self) -> dict[str, str]:
        positions = dict.fromkeys(self._ended, _END)
        waiting = [one.shard for one in self._waiting.values()]
        for shard in (*waiting, *self._reading.values()):
            if done := shard.done:
                positions[shard.id] = "/".join(map(str, done))
            elif shard.start.type == pb.AT_TIMESTAMP:
                since_ms = max(0, shard.start.timestamp.ToMilliseconds())
                positions[shard.id] = f"{_TIME}{since_ms}"
        return positions
