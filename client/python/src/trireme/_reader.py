"""Passes the records of many shards from the library's loop to one iterating user.

Each shard has at most one page that is waiting or being processed. A record counts as
processed once the user asks for the next.
"""

import asyncio
import collections
import contextlib
import functools
import itertools
import math
import time
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, TypedDict

from trireme import _loop
from trireme._connection import Connection
from trireme._errors import ClosedError, log
from trireme._records import WHOLE_RECORD, Record, unpack
from trireme._subscription import Position, Start, position_of, resume_at, subscribe
from trireme.v1 import records_pb2 as pb

_BATCH_BYTES_MAX = 4 << 20
_SKIP_WARNING = (
    "skipping records that have expired, were trimmed or were lost in a restore"
)


class ReaderOptions(TypedDict, total=False):
    start: Start
    idle_timeout: float
    on_records_expired: Callable[[str], object]
    decompress_all: bool


def lease_clock() -> float:
    """It also counts the time for which the machine is suspended, on Linux."""
    boot_time = getattr(time, "CLOCK_BOOTTIME", None)
    return time.monotonic() if boot_time is None else time.clock_gettime(boot_time)


class Shard:
    def __init__(
        self,
        shard_id: str,
        hash_keys: range,
        start: pb.StartingPosition,
        done: Position | None,
    ) -> None:
        self.id = shard_id
        self.hash_keys = hash_keys
        self.start = start
        self.done = done
        self.is_revoked = False  # The user gets no more of its records.
        self.page: Iterator[Record] | None = None  # The rest of the last event.
        self.returned: list[Record] = []  # They come before those of the page.
        self.is_idle = asyncio.Event()  # No page is waiting or being processed.
        self.is_idle.set()
        self.has_begun = False


def _is_after(record: Record, done: Position) -> bool:
    return (int(record.sequence_number), record.sub_sequence_number) > done


class Reader:
    def __init__(
        self, connection: Connection, stream: str, options: ReaderOptions
    ) -> None:
        self._connection = connection
        self._stream = stream
        self._start = position_of(options.get("start", "trim_horizon"))
        self._idle_timeout = float(options.get("idle_timeout", math.inf))
        self._on_expired = options.get("on_records_expired")
        self._decompress_all = options.get("decompress_all", False)
        self._valid_until = math.inf  # By lease_clock.
        self._is_stopped = False
        self._failure: BaseException | None = None

        # The loop's own.
        self._changed = asyncio.Event()
        self._renewed = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()

        # Both threads use it without a lock, which a signal handler could block.
        self._ready = collections.deque[Shard | Callable[[], object]]()

        # The user's own.
        self._held: Shard | None = None
        self._current: list[Record] = []  # Of the held shard.
        self._idle_since: float | None = None

    # --- the user's thread ---

    def take(self, count: int) -> list[Record] | None:
        """Returns records of one shard. After None, call `wait`."""
        self.finish_current()
        while self._failure is None and not self._is_stopped:
            if self._held is None:
                try:
                    item = self._ready.popleft()
                except IndexError:
                    return None
                if not isinstance(item, Shard):
                    item()
                    continue
                self._held = item
            try:
                if batch := self._take_from(self._held, count):
                    self._current = batch.copy()
                    self._idle_since = None
                    return batch
            except BaseException:
                # Records have left the page, so the next ones would follow a gap.
                self._failure = ClosedError("Cancelled", "reading was interrupted")
                raise
            _loop.post(self._held.is_idle.set)
            self._held = None
        return None

    def _take_from(self, shard: Shard, count: int) -> list[Record]:
        if not self.may_process(shard):
            return []
        batch, shard.returned = shard.returned[:count], shard.returned[count:]
        if batch:
            return batch
        size = 0
        for record in shard.page or ():
            batch.append(record)
            size += len(record.data)
            if len(batch) >= count or size >= _BATCH_BYTES_MAX:
                break
        if not batch:
            shard.page = None
        return batch

    def may_process(self, shard: Shard) -> bool:
        return not shard.is_revoked and lease_clock() < self._valid_until

    def finish_current(self) -> Shard | None:
        if not (self._held and self._current):
            return None
        last, self._current = self._current[-1], []
        self._held.done = Position(int(last.sequence_number), last.sub_sequence_number)
        return self._held

    def begin_loop(self) -> None:
        """The user begins a `for` loop, and may have left an earlier one."""

    def stop(self) -> None:
        """For any thread, and for signal handlers."""
        self._is_stopped = True
        _loop.post(self._changed.set)

    # --- the library's loop ---

    async def wait(self) -> bool:
        """Returns whether the iteration continues."""
        self._idle_since = self._idle_since or time.monotonic()
        left = self._idle_since + self._idle_timeout - time.monotonic()
        try:
            async with asyncio.timeout(None if left == math.inf else left):
                while not (self._ready or self._is_stopped or self._failure):
                    self._changed.clear()
                    await self._changed.wait()
        except TimeoutError:
            self._idle_since = None
            return False
        if self._failure:
            raise self._failure
        return not self._is_stopped

    async def close(self) -> None:
        self.stop()
        await _loop.cancel(*self._tasks)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Its error ends the reader."""

        def on_end(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            if not task.cancelled() and task.exception() and not self._failure:
                self._failure = task.exception()
                self._changed.set()
                for other in self._tasks:
                    other.cancel()

        task = asyncio.create_task(work)
        task.add_done_callback(on_end)
        self._tasks.add(task)
        return task

    def _offer(self, item: Shard | Callable[[], object]) -> None:
        self._ready.append(item)
        self._changed.set()

    def _notify(
        self, callback: Callable[[str], object] | None, shard: Shard, warning: str
    ) -> None:
        log.warning("%s of %s: %s", shard.id, self._stream, warning)
        if callback:
            self._offer(functools.partial(callback, shard.id))

    def _revoke(self, shard: Shard) -> None:
        shard.is_revoked = True
        with contextlib.suppress(ValueError):
            self._ready.remove(shard)
            shard.is_idle.set()

    async def _read(self, shard: Shard) -> list[pb.ChildShard]:
        """Returns the shard's children once the user has processed all of it."""
        start = resume_at(shard.done) if shard.done else shard.start
        events = subscribe(self._connection, self._stream, shard.id, start)
        children: list[pb.ChildShard] = []
        async with contextlib.aclosing(events):
            async for event in events:
                is_anchor = start.type == pb.LATEST and not shard.done
                if is_anchor and event.records:
                    shard.start = pb.StartingPosition(
                        type=pb.AT_TIMESTAMP,
                        timestamp=event.records[0].approximate_arrival_timestamp,
                    )
                shard.has_begun = True
                if event.skipped_expired_records:
                    self._notify(self._on_expired, shard, _SKIP_WARNING)
                if event.records:
                    await self._deliver(shard, event)
                # Otherwise the next reader would start later, or report the gap again.
                number = event.continuation_sequence_number
                if number and (is_anchor or event.skipped_expired_records):
                    passed = Position(int(number), WHOLE_RECORD)
                    shard.done = max(passed, shard.done or passed)
                children = list(event.child_shards)
        return children

    async def _deliver(self, shard: Shard, event: pb.SubscribeToShardEvent) -> None:
        records = unpack(event, shard.id, shard.hash_keys, self._decompress_all)
        if done := shard.done:
            records = itertools.dropwhile(lambda one: not _is_after(one, done), records)
        shard.page = records
        while shard.page:
            while not self.may_process(shard):
                self._renewed.clear()
                await self._renewed.wait()
            shard.is_idle.clear()
            self._offer(shard)
            await shard.is_idle.wait()
