"""Passes the records of many shards from the library's loop to one iterating user.

Each shard has at most one event that is waiting or being processed. The user's thread
unpacks it into pages of records. A record counts as processed once the user asks for
the next.
"""

import asyncio
import bisect
import collections
import contextlib
import functools
import math
import time
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterator, Mapping
from typing import Any, TypedDict

from trireme import _loop
from trireme._connection import Connection
from trireme._encoding import DecompressionError
from trireme._errors import ClosedError, Error, UnavailableError, invalid, log
from trireme._records import WHOLE_RECORD, Record, Unpacker
from trireme._subscription import (
    Position,
    Start,
    after,
    at_arrival_of,
    has_records,
    position_of,
    resume_at,
    subscribe,
)
from trireme.v1 import records_pb2 as pb

_CHECK_SECONDS = 0.05
_QUICK_SECONDS = 100e-6  # A fork takes much longer.
_SKIP_WARNING = (
    "skipping records that have expired, were trimmed or were lost in a restore"
)


class ReaderOptions(TypedDict, total=False):
    start: Start
    idle_timeout: float | None
    on_records_expired: Callable[[str], object]
    decompress_all: bool


# It also counts the time for which the machine is suspended, on Linux.
lease_clock: Callable[[], float] = time.monotonic
if boot_time := getattr(time, "CLOCK_BOOTTIME", None):
    lease_clock = functools.partial(time.clock_gettime, boot_time)


def seconds_of(name: str, value: object) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float) or not value >= 0:
        raise invalid(f"{name} is {value!r}; use a number of seconds, or leave it out")
    return value


class Page:
    """Only the user's thread changes it."""

    def __init__(self, records: list[Record]) -> None:
        self.records = records
        self.taken = 0  # The user has got so many.
        self.processed = 0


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
        self._done = done  # Before the page.
        self.is_revoked = False  # The user gets no more of its records.
        self.page = Page([])
        self.pages: Iterator[list[Record]] | None = None  # The rest of the last event.
        self.unreadable: DecompressionError | None = None  # That event.
        self.is_idle = asyncio.Event()  # No event is waiting or being processed.
        self.is_idle.set()
        self.has_begun = False
        # Where the last event has ended, if it is processed and had caught up.
        self.tip: pb.StartingPosition | None = None
        self.error: Error | None = None  # Since the last event.

    @property
    def done(self) -> Position | None:
        page = self.page
        if processed := page.processed:
            return Position.of(page.records[processed - 1])
        return self._done

    @done.setter
    def done(self, done: Position | None) -> None:
        """It replaces the page."""
        self._done = done
        self.page = Page([])

    def turn_page(self) -> bool:
        """For the user's thread. It leaves out the records that are processed."""
        self.done = done = self.done
        try:
            records = next(self.pages, None) if self.pages else None
        except DecompressionError as error:
            records, self.unreadable = None, error
        if records is None:
            self.pages = None
            return False
        if done and records and Position.of(records[0]) <= done:
            del records[: bisect.bisect(records, done, key=Position.of)]
        self.page = Page(records)
        return True

    def note_error(self, error: Error) -> None:
        self.tip, self.error = None, error


class Reader:
    def __init__(
        self, connection: Connection, stream: str, options: ReaderOptions
    ) -> None:
        self._connection = connection
        self._stream = stream
        self._start = position_of(options.get("start", "trim_horizon"))
        self._idle_timeout = seconds_of(
            "idle_timeout", options.get("idle_timeout", math.inf)
        )
        self._on_expired = options.get("on_records_expired")
        self._unpacker = Unpacker(options.get("decompress_all", False))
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
        self._page = Page([])  # Of the held shard.
        self._quick_until = -math.inf  # By lease_clock.
        self._idle_since: float | None = None

    # --- the user's thread ---

    def take_quickly(self) -> Record | None:
        """Returns the next record of the page, or None if that needs `take`.

        The checks before a `take`, such as for a fork, stay valid for a moment.
        """
        page, shard = self._page, self._held
        taken = page.taken
        if taken == len(page.records) or lease_clock() >= self._quick_until:
            return None
        if self._is_stopped or self._failure or not shard or shard.is_revoked:
            return None
        page.processed, page.taken = taken, taken + 1
        return page.records[taken]

    def take(self, count: int) -> list[Record] | None:
        """Returns records of one shard. After None, call `wait`."""
        if not isinstance(count, int) or count < 1:
            raise invalid(f"records_max is {count!r}; use an integer of at least 1")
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
            if batch := self._take_from(self._held, count):
                self._idle_since = None
                now = lease_clock()
                self._quick_until = min(now + _QUICK_SECONDS, self._valid_until)
                return batch
            _loop.post(self._held.is_idle.set)
            self._held, self._page = None, Page([])
        return None

    def _take_from(self, shard: Shard, count: int) -> list[Record]:
        while self.may_process(shard):
            page = self._page = shard.page
            if batch := page.records[page.taken : page.taken + count]:
                page.taken += len(batch)
                return batch
            try:
                if not shard.turn_page():
                    break
            except BaseException as error:
                # Records may have left the event, so the next ones would follow a gap.
                interrupted = ClosedError("Cancelled", "reading was interrupted")
                self._failure = error if isinstance(error, Error) else interrupted
                raise
        return []

    def may_process(self, shard: Shard) -> bool:
        return not shard.is_revoked and lease_clock() < self._valid_until

    def finish_current(self) -> Shard | None:
        page = self._page
        if page.processed == page.taken:
            return None
        page.processed = page.taken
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
        idle = asyncio.create_task(
            self._await_idleness(self._idle_since + self._idle_timeout)
        )
        idle.add_done_callback(lambda _: self._changed.set())
        try:
            while not (self._ready or self._is_stopped or self._failure):
                if idle.done():
                    self._idle_since = None
                    idle.result()
                    return False
                self._changed.clear()
                await self._changed.wait()
        finally:
            await _loop.cancel(idle)
        if self._failure:
            raise self._failure
        return not self._is_stopped

    async def _await_idleness(self, deadline: float) -> None:
        await asyncio.sleep(deadline - time.monotonic())
        await self._confirm_caught_up()

    async def _confirm_caught_up(self) -> None:
        """Returns once it is certain that nothing is left to read, or raises."""
        raise NotImplementedError

    async def _confirm_shards(self, shards: Mapping[str, Shard]) -> None:
        """`shards` may change meanwhile."""
        unread: list[Shard] = []
        try:
            async with asyncio.timeout(self._connection.timeout):
                while True:
                    unread = list(shards.values())
                    if all(shard.tip for shard in unread):
                        async with asyncio.TaskGroup() as group:
                            probes = [group.create_task(self._probe(s)) for s in unread]
                        is_current = unread == list(shards.values())
                        if is_current and all(probe.result() for probe in probes):
                            return
                    await asyncio.sleep(_CHECK_SECONDS)
        except TimeoutError:
            shard = max(unread, key=lambda one: (bool(one.error), not one.tip))
            cause = shard.error or "the node has not reported the newest record"
            raise self._not_caught_up(shard.id, cause) from None
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None

    async def _probe(self, shard: Shard) -> bool:
        """The last event may be old, but a new subscription passes a read barrier."""
        if not (tip := shard.tip):
            return False
        async with contextlib.aclosing(self._subscribe(shard, tip)) as events:
            event = await anext(events)
        is_open = event.continuation_sequence_number
        if has_records(event) or event.millis_behind_latest or not is_open:
            shard.tip = None  # The shard's next event prompts the next probe.
        return shard.tip is not None

    def _not_caught_up(self, shard_id: str, cause: object) -> Error:
        return UnavailableError(
            "Unavailable",
            f"{shard_id} of {self._stream} may have unread records, but none has "
            f"arrived within idle_timeout and the client's timeout: {cause}",
        )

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
        self, callback: Callable[[str], object] | None, shard_id: str, warning: str
    ) -> None:
        log.warning("%s of %s: %s", shard_id, self._stream, warning)
        if callback:
            self._offer(functools.partial(callback, shard_id))

    def _report_skip(self, shard_id: str) -> None:
        self._notify(self._on_expired, shard_id, _SKIP_WARNING)

    def _revoke(self, shard: Shard) -> None:
        shard.is_revoked = True
        with contextlib.suppress(ValueError):
            self._ready.remove(shard)
            shard.is_idle.set()

    def _subscribe(
        self, shard: Shard, start: pb.StartingPosition, accepts_blocks: bool = True
    ) -> AsyncGenerator[pb.SubscribeToShardEvent, None]:
        connection, on_retry = self._connection, shard.note_error
        return subscribe(
            connection, self._stream, shard.id, start, on_retry, accepts_blocks
        )

    async def _read(self, shard: Shard) -> list[pb.ChildShard]:
        """Returns the shard's children once the user has processed all of it."""
        start = resume_at(shard.done) if shard.done else shard.start
        is_latest = start.type == pb.LATEST
        events = self._subscribe(shard, start)
        try:
            while True:
                event = await anext(events)
                shard.tip = shard.error = shard.unreadable = None
                await self._process_event(shard, event, is_latest and not shard.done)
                if shard.unreadable:
                    await events.aclose()
                    events = self._subscribe_without_blocks(shard, event)
                elif not event.continuation_sequence_number:
                    return list(event.child_shards)
        finally:
            await events.aclose()

    def _subscribe_without_blocks(
        self, shard: Shard, event: pb.SubscribeToShardEvent
    ) -> AsyncGenerator[pb.SubscribeToShardEvent, None]:
        """A frame that only the node can decompress must not stop readers."""
        first = event.blocks[0].first_sequence_number
        cause = f"cannot decompress a block at or after {first}: {shard.unreadable}"
        self._notify(None, shard.id, f"{cause}; reading again without blocks")
        start = pb.StartingPosition(type=pb.AT_SEQUENCE_NUMBER, sequence_number=first)
        return self._subscribe(shard, start, accepts_blocks=False)

    async def _process_event(
        self, shard: Shard, event: pb.SubscribeToShardEvent, is_anchor: bool
    ) -> None:
        if is_anchor and has_records(event):
            shard.start = at_arrival_of(event)
        shard.has_begun = True
        if event.skipped_expired_records:
            self._report_skip(shard.id)
        if has_records(event):
            await self._deliver(shard, event)
        if shard.unreadable or not (number := event.continuation_sequence_number):
            return
        # Otherwise the next reader would start later, or report the gap again.
        if is_anchor or event.skipped_expired_records:
            passed = Position(int(number), WHOLE_RECORD)
            shard.done = max(passed, shard.done or passed)
        if not event.millis_behind_latest:
            shard.tip = after(event)

    async def _deliver(self, shard: Shard, event: pb.SubscribeToShardEvent) -> None:
        shard.pages = self._unpacker.pages_of(event, shard.id, shard.hash_keys)
        while shard.pages:
            while not self.may_process(shard):
                self._renewed.clear()
                await self._renewed.wait()
            shard.is_idle.clear()
            self._offer(shard)
            await shard.is_idle.wait()
