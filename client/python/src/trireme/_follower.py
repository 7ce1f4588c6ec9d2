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

# A restore can open a shard again, so "end" is followed by a colon and its ending
# sequence number, or else by the position from which to find its end again.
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


def _position_text(shard: Shard) -> str:
    if done := shard.done:
        return "/".join(map(str, done))
    if shard.start.type == pb.AT_TIMESTAMP:
        return f"{_TIME}{max(0, shard.start.timestamp.ToMilliseconds())}"
    return ""


class Follower(Reader):
    def __init__(
        self, connection: Connection, stream: str, options: SubscriberOptions
    ) -> None:
        super().__init__(connection, stream, options)
        self._saved = dict(options.get("positions") or {})
        for shard_id, saved in self._saved.items():
            if not isinstance(saved, str):
                raise invalid(f"the position of {shard_id} is malformed: {saved!r}")
        self._waiting: dict[str, _Waiting] = {}
        self._reading: dict[str, Shard] = {}
        self._ended: dict[str, str] = {}  # With their positions.
        self._endings: dict[str, str] = {}  # As listed at the start.

    async def open(self) -> None:
        listed = (await _streams.list_shards(self._connection, self._stream)).shards
        known = {one.shard_id for one in listed}
        start = _OLDEST if self._saved else self._start
        for one in listed:
            ending = one.sequence_number_range.ending_sequence_number
            self._endings[one.shard_id] = ending
            if self._was_finished(one.shard_id) or (ending and start.type == pb.LATEST):
                self._ended[one.shard_id] = f"{_END}:{ending}"
                continue
            shard = Shard(one.shard_id, hash_keys_of(one.hash_key_range), start, None)
            if self._saved.get(shard.id, f"{_END}:") != f"{_END}:":
                _resume(shard, self._saved[shard.id].removeprefix(f"{_END}:"))
            # A parent that is not listed has expired.
            parents = known & {one.parent_shard_id, one.adjacent_parent_shard_id}
            self._waiting[shard.id] = _Waiting(shard, list(parents))
        for shard_id, saved in self._saved.items():
            if shard_id not in known and not saved.startswith(_END):
                self._report_skip(shard_id)
        self._begin_shards()
        if start.type == pb.LATEST:
            await self._wait_until_begun()

    def _was_finished(self, shard_id: str) -> bool:
        saved, ending = self._saved.get(shard_id, ""), self._endings[shard_id]
        kind, _, number = saved.partition(":")
        if saved != _END and not (kind == _END and number.isdecimal()):
            return False
        if ending and number in ("", ending):
            return True
        raise invalid(
            f"the positions say that {shard_id} of {self._stream} has ended, but the "
            "stream has since been restored from a backup or created again; start "
            "without positions, at a time or at 'trim_horizon'"
        )

    async def _confirm_caught_up(self) -> None:
        await self._confirm_shards(self._reading)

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
            if all(parent in self._ended for parent in parents):
                self._reading[shard.id] = self._waiting.pop(shard.id).shard
                self._spawn(self._follow(shard))

    async def _follow(self, shard: Shard) -> None:
        children = await self._read(shard)
        del self._reading[shard.id]
        mark = self._endings.get(shard.id) or _position_text(shard)
        # Without a position, the next run would read what came before the start.
        is_lost = not mark and shard.start.type == pb.LATEST
        self._ended[shard.id] = _END if is_lost else f"{_END}:{mark}"
        for child in children:
            known = (self._waiting, self._reading, self._ended)
            if not any(child.shard_id in shards for shards in known):
                hash_keys = hash_keys_of(child.hash_key_range)
                later = Shard(child.shard_id, hash_keys, _OLDEST, None)
                self._waiting[later.id] = _Waiting(later, child.parent_shards)
        self._begin_shards()

    async def positions(self) -> dict[str, str]:
        positions = dict(self._ended)
        waiting = [one.shard for one in self._waiting.values()]
        for shard in (*waiting, *self._reading.values()):
            if text := _position_text(shard):
                positions[shard.id] = text
        return positions
