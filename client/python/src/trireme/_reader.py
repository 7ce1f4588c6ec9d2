"""Passes the records of a reader's call to one iterating user.

A record counts as processed once the user asks for the next. The coroutines run in the
user's thread or task, and both interfaces share them: in the blocking one, they block.
"""

import bisect
import dataclasses
import inspect
import math
import operator
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from typing import Any

from trireme._connection import Connection
from trireme._consume_call import SKIP_WARNING, ConsumeCall
from trireme._encoding import DecompressionError, Decompressor
from trireme._errors import (
    LeaseLostError,
    UnavailableError,
    WorkerReplacedError,
    invalid,
)
from trireme._metrics import BatchMetrics, ReaderMetrics
from trireme._reader_options import seconds_of
from trireme._records import NeedsUnpacking, Record, records_of
from trireme._shards import END, Batch, Shard, lease_clock
from trireme.v1 import consume_pb2 as pb

_QUICK_SECONDS = 100e-6  # A fork takes much longer.
_RECENT_SECONDS = 5
_UNCOMMITTED_BYTES_MAX = 16 << 20
_position_of = operator.attrgetter("position")


class Reader:
    def __init__(
        self,
        connection: Connection,
        opening: pb.ConsumeOpen,
        options: Mapping[str, Any],
        on_loop: Callable[[Coroutine[Any, Any, Any]], Awaitable[Any]],
        is_blocking: bool = False,
    ) -> None:
        self.call = ConsumeCall(connection, opening, options.keys())
        self.on_loop = on_loop  # It runs a coroutine on the library's loop.
        self.lag = 0.0
        self.is_aborted = False  # An exception has ended the user's block.
        self._options = options
        self._is_blocking = is_blocking
        self._decompressor = Decompressor()
        self._quick_until = -math.inf  # By lease_clock.
        self._idle_timeout = seconds_of(options, "idle_timeout", math.inf)
        self._idle_since: float | None = None
        # When the idle reader has asked whether it has caught up.
        self._asked_at: float | None = None

    def take_quickly(self) -> Record | None:
        """Returns the next record of the batch, or None if that needs `take`.

        The checks before a `take`, such as for a fork, stay valid for a moment.
        """
        call = self.call
        if not (batch := call.held) or lease_clock() >= self._quick_until:
            return None
        taken = batch.taken
        if taken == len(batch.records) or call.is_stopped or batch.shard.is_revoked:
            return None
        batch.processed, batch.taken = taken, taken + 1
        return batch.records[taken]

    async def take(self, count: int) -> list[Record]:
        """Returns records of one shard, or none at the end of the iteration."""
        if not isinstance(count, int) or count < 1:
            raise invalid(f"records_max is {count!r}; use an integer of at least 1")
        call, self._quick_until = self.call, -math.inf
        self.finish_current()
        while not call.failure:
            batch = call.held
            if batch and (batch.is_processed() or batch.shard.is_revoked):
                await self._leave(batch)
            elif call.is_stopped:
                return []
            elif call.events:
                await self._run_event()
            elif not self._has_work():
                if not await self.wait(self._await_work()):
                    return []
            elif not batch:
                # It stays in its queue, so that an interrupt cannot lose it.
                if batches := call.batches:
                    batches[0].shard.batch = call.held = batches[0]
            elif batch.begun_at is None:
                await self._begin(batch)
            else:
                self._idle_since = self._asked_at = None
                soon = lease_clock() + _QUICK_SECONDS
                self._quick_until = min(soon, call.valid_until)
                records = batch.records[batch.taken : batch.taken + count]
                batch.taken += len(records)
                return records
        if call.is_closed():
            return []
        raise call.failure

    def _has_work(self) -> bool:
        call = self.call
        if call.events or (call.held and call.held.shard.is_revoked):
            return True
        if not (call.held or call.batches) or lease_clock() >= call.valid_until:
            return False
        return call.outbox.size() < _UNCOMMITTED_BYTES_MAX

    async def _begin(self, batch: Batch) -> None:
        call, message, shard = self.call, batch.message, batch.shard
        try:
            records = records_of(message, self._decompressor)
        except (NeedsUnpacking, DecompressionError) as error:
            if isinstance(error, DecompressionError):
                first = message.blocks[0].first_sequence_number
                cause = f"cannot decompress a block at or after {first}: {error}"
                call.warn(shard.id, f"{cause}; reading again without blocks")
            await self.on_loop(call.open(accepts_blocks=False))
            return await self._leave(batch)
        if message.skipped_expired_records:
            message.skipped_expired_records = False
            call.warn(shard.id, SKIP_WARNING)
            await self.hook("on_records_expired", shard.id)
        if records and records[0].position <= shard.passed:
            del records[: bisect.bisect(records, shard.passed, key=_position_of)]
        self.lag = message.millis_behind_latest / 1000
        batch.records, batch.begun_at = records, time.monotonic()

    async def _leave(self, batch: Batch) -> None:
        call, message, shard = self.call, batch.message, batch.shard
        if batch.is_processed() and message.position.startswith(END):
            await self._prepare_release(shard)
        shard.leave_batch(batch)
        call.touched.add(shard)
        if (batches := call.batches) and batches[0] is batch:
            batches.popleft()
        call.held = None
        call.counters.records += batch.processed
        if message.wants_progress or shard.is_revoked or call.outbox.size():
            call.report_soon()
        if batch.begun_at is None or not (batch.processed or message.filtered_count):
            return
        call.counters.filtered_records += message.filtered_count
        now, counts = time.monotonic(), (batch.processed, message.filtered_count)
        self._asked_at = self._asked_at and now  # The node is still reading.
        metrics = BatchMetrics(shard.id, *counts, self.lag, now - batch.begun_at)
        await self.hook("on_batch", metrics)

    # --- the user's functions ---

    async def result_of(self, result: Any) -> Any:
        """Awaits what a function of the user's has returned, if necessary."""
        is_awaitable = inspect.isawaitable(result)
        if self._is_blocking and (is_awaitable or inspect.isasyncgen(result)):
            if inspect.iscoroutine(result):
                result.close()
            raise FunctionKindError("an async function needs a client of trireme.aio")
        return await result if is_awaitable else result

    async def hook(self, name: str, *arguments: object) -> Any:
        function: Callable[..., object] | None = self._options.get(name)
        return function and await self.result_of(function(*arguments))

    async def _run_event(self) -> None:
        """If a hook that a shard waits for fails, the next `take` calls it again."""
        name, shard_id = self.call.events[0]
        if name.startswith("on_"):
            await self.hook(*self.call.events.popleft())
            return
        if shard := self.call.shards.get(shard_id):
            if name == "before_release" and shard.is_revoked:
                await self._prepare_release(shard)
            if name == "choose_position" and not shard.is_started:
                shard.passed = await self.hook(name, shard_id) or shard.passed
                shard.is_started = True
            self.call.touched.add(shard)
            self.call.report_soon()
        self.call.events.popleft()

    async def _prepare_release(self, shard: Shard) -> None:
        if shard.awaits_hook and shard.is_started and not shard.is_lost:
            await self.hook("before_release", shard.id)
        shard.awaits_hook = False

    async def prepare_close(self) -> None:
        self.begin_loop()
        if not (self.is_aborted or self.call.failure):
            for shard in list(self.call.shards.values()):
                await self._prepare_release(shard)

    # --- positions ---

    def finish_current(self) -> Shard | None:
        if not (batch := self.call.held) or batch.processed == batch.taken:
            return None
        batch.processed = batch.taken
        return batch.shard

    def begin_loop(self) -> None:
        """An exception or a break may have left the current record unprocessed."""
        if (batch := self.call.held) and self.call.opening.group_name:
            batch.taken = batch.processed

    def holds_current(self) -> bool:
        if not (batch := self.call.held):
            return False
        return lease_clock() < min(self.call.valid_until, batch.shard.deadline)

    async def checkpoint(self, record: Record | None) -> None:
        call = self.call
        shard = self._mark(record) if record else self.finish_current()
        for one in [] if record else list(call.shards.values()):
            if (last := one.last_processed()) > one.mark:
                one.mark = last
                call.touched.add(one)
        try:
            await self.wait(call.commit())
        except WorkerReplacedError:
            if not shard:
                raise
            raise _lease_lost(shard.id) from None
        if shard and shard.is_lost:
            raise _lease_lost(shard.id)

    def _mark(self, record: Record) -> Shard:
        if not (shard := self.call.shards.get(record.shard_id)):
            raise _lease_lost(record.shard_id)
        shard.mark = max(shard.mark, record.position)
        if batch := shard.batch:
            bounds = batch.processed, batch.taken
            batch.processed = bisect.bisect(
                batch.records, record.position, *bounds, key=_position_of
            )
        self.call.touched.add(shard)
        return shard

    def positions(self) -> dict[str, str]:
        self.finish_current()
        held = [(one.id, one.position()) for one in list(self.call.shards.values())]
        return self.call.positions | {shard: text for shard, text in held if text}

    def metrics(self) -> ReaderMetrics:
        metrics, batch = dataclasses.replace(self.call.counters), self.call.held
        lags = [one.lag for one in list(self.call.shards.values())]
        metrics.records += batch.processed if batch else 0
        metrics.shards, metrics.lag = len(lags), max(lags, default=0)
        return metrics

    # --- waiting ---

    async def wait(self, work: Coroutine[Any, Any, Any]) -> Any:
        """This time does not count as a stall."""
        self.call.is_waiting = True
        try:
            return await self.on_loop(work)
        finally:
            self.call.is_waiting = False

    async def _await_work(self) -> bool:
        """For the library's loop. Returns whether the iteration continues."""
        call, timeout = self.call, self.call.connection.timeout

        def is_ready() -> bool:
            has_ended = call.has_ended and not (call.held or call.batches)
            is_idle = self._asked_at and call.is_answered("check_caught_up")
            return bool(call.is_stopped or self._has_work() or has_ended or is_idle)

        self._idle_since = self._idle_since or time.monotonic()
        seconds = self._idle_since + self._idle_timeout - time.monotonic()
        while not await call.until(is_ready, seconds):
            # The question outlasts batches without records, which a filter causes.
            if not self._asked_at:
                self._asked_at = time.monotonic()
                call.ask("check_caught_up")
            if (seconds := self._asked_at + timeout - time.monotonic()) <= 0:
                self._check_patience(-seconds)
                seconds = 1
        if call.is_stopped or self._has_work():
            return True
        self._idle_since = self._asked_at = None
        return False

    def _check_patience(self, overdue: float) -> None:
        """A worker waits until a crashed worker's leases can have reached it."""
        call, settings = self.call, self.call.settings
        ms = 3 * settings.lease_duration_ms + settings.hand_off_timeout_ms
        is_failing = time.monotonic() - call.failed_at < _RECENT_SECONDS
        if is_failing or not call.opening.group_name or overdue >= ms / 1000:
            self._idle_since = self._asked_at = None
            raise UnavailableError(
                "Unavailable",
                f"{call.opening.stream_name} may have unread records, but none has "
                "arrived within idle_timeout and the client's timeout: "
                f"{call.error if is_failing else 'the node has not confirmed it'}",
            )


class FunctionKindError(TypeError):
    """It is a mistake in the program, which must not turn records into dead letters."""


def _lease_lost(shard_id: str) -> LeaseLostError:
    message = f"this worker no longer holds the lease on {shard_id}"
    return LeaseLostError("LeaseLostException", message)
