"""A reader's `Consume` call (docs/guides/grpc.md#consume-a-stream).

It runs on the library's loop, and opens a new call whenever one breaks. The user's
thread takes `batches` and `events` from it, and notes its progress in the shards.
"""

import asyncio
import collections
import contextlib
import functools
import itertools
import math
import time
from collections.abc import Callable, Collection
from typing import Any

import grpc

from trireme import _loop
from trireme._connection import Connection, Retries, without_frames
from trireme._errors import (
    ClosedError,
    Error,
    InUseError,
    UnavailableError,
    is_transient,
    log,
    unknown,
)
from trireme._metrics import ReaderMetrics
from trireme._outputs import Outbox, Report
from trireme._shards import END, Batch, Shard, lease_clock
from trireme.v1 import consume_pb2 as pb

_CONSUME = "/trireme.v1.Consumers/Consume"
_SILENCE_SECONDS_MAX = 12
_PATIENCE_MAX = 64
_YOUNG_SECONDS = 60
_HEALTHY_SECONDS = 3  # A call lasts up to 2 seconds even if a shard is unreadable.
_OLD_NODE_ATTEMPTS = 3  # A proxy may have newer nodes behind it too.
_SKIP_WARNING = (
    "skipping records that have expired, were trimmed or were lost in a restore"
)


class ConsumeCall:
    def __init__(
        self, connection: Connection, opening: pb.ConsumeOpen, hooks: Collection[str]
    ) -> None:
        """`hooks` has the names of the options for which the user wants `events`."""
        self.connection = connection
        self.opening = opening  # It keeps the state, and the unheld shards' positions.
        self.settings = opening.settings
        self._hooks = hooks

        # Both threads use these.
        self.batches = collections.deque[Batch]()  # A new call replaces it.
        self.events = collections.deque[tuple[str, str]]()  # With a shard's ID.
        self.touched: set[Shard] = set()  # They have something to report.
        self.outbox = Outbox()
        self.counters = ReaderMetrics()
        self.is_stopped = False

        # The user's own.
        self.held: Batch | None = None
        self.is_waiting = False  # For the library.

        # The loop's own.
        self.shards: dict[str, Shard] = {}
        self.valid_until = -math.inf  # By lease_clock.
        self.has_ended = False
        self.failure: BaseException | None = None
        self.error: Error | None = None  # Of the last call.
        self.failed_at = -math.inf
        self._task: asyncio.Task[None] | None = None
        self._waiters: set[asyncio.Event] = set()
        self._due = asyncio.Event()
        self._questions: list[Report] = []
        self._leaving: Report | None = None
        self._numbers = itertools.count(1)
        self._committed = self._caught_up = self._last_move = self._received = 0
        self._has_opened = False
        self._old_nodes = collections.Counter[int]()
        self._patience = 1
        self._activity: object = None
        self._active_at = 0.0
        opening.accepts_blocks = True

    # --- any thread ---

    def stop(self) -> None:
        self.is_stopped = True
        _loop.post(self.wake)

    def report_soon(self) -> None:
        _loop.post(self._due.set)

    def warn(self, shard_id: str, message: str, hook: str = "") -> None:
        log.warning("%s of %s: %s", shard_id, self.opening.stream_name, message)
        self._notify(hook, shard_id)

    def report_skip(self, shard_id: str) -> None:
        self.warn(shard_id, _SKIP_WARNING, "on_records_expired")

    def _notify(self, hook: str, shard_id: str) -> None:
        if hook in self._hooks:
            self.events.append((hook, shard_id))

    # --- the reader's requests ---

    async def open(self) -> None:
        self._start()
        if not await self.until(lambda: self._has_opened, self.connection.timeout):
            cause = self.error or "the node has not responded in time"
            message = f"cannot read {self.opening.stream_name}: {cause}"
            raise UnavailableError("Unavailable", message)

    async def close(self) -> None:
        self.is_stopped = True
        try:
            if (
                self._task
                and self.opening.state.HasField("worker")
                and not self.failure
            ):
                await self._leave(self._task)
        finally:
            self._fail(ClosedError("Cancelled", "the reader is closed"))
            await _loop.cancel(*filter(None, [self._task]))

    async def _leave(self, task: asyncio.Task[None]) -> None:
        # After this time, the group has dropped the worker anyway.
        seconds = self.settings.lease_duration_ms / 1000
        if self.outbox.has_uncommitted():
            seconds += self.connection.timeout
        self._leaving = self._leaving or self.ask(leave=True)
        if await self.until(lambda: task.done() and not self.failure, seconds):
            return
        if self.held or self.touched or self._last_move > self._committed:
            raise self._timeout_error()
        log.warning("worker %s cannot leave its group", self.opening.worker_id)

    async def commit(self) -> None:
        is_answered = functools.partial(self.is_answered, self.ask(commit=True))
        if not await self.until(is_answered, self.connection.timeout):
            raise self._timeout_error()

    def ask(self, **flags: Any) -> Report:
        """Sends a message with these flags after the shards' current state."""
        self._questions.append(question := Report(pb.ConsumeProgress(**flags)))
        self._due.set()
        return question

    def is_answered(self, question: Report) -> bool:
        is_check = question.progress.check_caught_up
        return question.number <= (self._caught_up if is_check else self._committed)

    async def read_without_blocks(self) -> None:
        self.opening.accepts_blocks = False
        self.batches = collections.deque()
        if self._task and not self.failure:
            self._task.cancel()
            self._start()

    async def positions(self) -> dict[str, str]:
        held = {one.id: one.position() for one in self.shards.values()}
        return {**self.opening.positions, **{k: v for k, v in held.items() if v}}

    async def until(self, condition: Callable[[], object], seconds: float) -> bool:
        """Returns False after that time, and raises the reader's failure."""
        self._waiters.add(changed := asyncio.Event())
        try:
            async with asyncio.timeout(None if seconds == math.inf else seconds):
                while not condition():
                    if self.failure:
                        raise self.failure
                    await changed.wait()
                    changed.clear()
        except TimeoutError:
            return False
        finally:
            self._waiters.discard(changed)
        return True

    def wake(self) -> None:
        for waiter in self._waiters:
            waiter.set()

    def _timeout_error(self) -> Error:
        return self.error or unknown("the node has not responded in time")

    # --- calls ---

    def _start(self) -> None:
        def on_end(task: asyncio.Task[None]) -> None:
            if not task.cancelled() and (error := task.exception()):
                self._fail(error)
            self.wake()

        self._task = asyncio.create_task(without_frames(self._run()))
        self._task.add_done_callback(on_end)

    def _fail(self, error: BaseException) -> None:
        self.failure, self.valid_until = self.failure or error, -math.inf
        self.batches = collections.deque()
        self.wake()

    async def _run(self) -> None:
        retries = Retries(f"reading {self.opening.stream_name}")
        while True:
            node = -1
            try:
                async with self.connection.borrow(for_stream=True) as (node, channel):
                    await self._converse(channel, retries)
                error = unknown("the node has ended the call")
            except Error as failure:
                error = failure.with_traceback(None)
                error.__context__ = None  # It would keep gRPC running.
            if self._leaving and self.is_answered(self._leaving):
                return
            if error.reason == "UNIMPLEMENTED":
                error = self._leave_old_node(node)
            # A stream is in use while it is being deleted or restored.
            is_in_use = self._has_opened and isinstance(error, InUseError)
            if not (is_transient(error) or is_in_use):
                raise error
            self.error, self.failed_at = error, time.monotonic()
            self.batches = collections.deque()
            await retries.pause(error)
            self.counters.reconnects += 1

    def _leave_old_node(self, node: int) -> Error:
        self._old_nodes[node] += 1
        self.connection.leave()
        message = "cannot read: the library needs nodes of release 0.5 or later, and "
        nodes = range(self.connection.node_count)
        if all(self._old_nodes[one] >= _OLD_NODE_ATTEMPTS for one in nodes):
            message += "no endpoint has the call Consume; upgrade the cluster"
            return Error("UNIMPLEMENTED", message)
        message += "the endpoints that respond lack the call Consume"
        return UnavailableError("Unavailable", message).retry_after(0)

    async def _converse(self, channel: grpc.aio.Channel, retries: Retries) -> None:
        begin: Any = channel.stream_stream(_CONSUME)
        call = begin(metadata=self.connection.metadata())
        began_at, writer = time.monotonic(), None
        try:
            async with asyncio.timeout(self._silence_seconds()):
                await _write(call, pb.ConsumeRequest(open=self._resume()))
            while True:
                if (age := time.monotonic() - began_at) > _HEALTHY_SECONDS:
                    retries.reset()
                    self._patience = 1 if age > _YOUNG_SECONDS else self._patience
                async with asyncio.timeout(self._silence_seconds()):
                    if (data := await call.read()) is grpc.aio.EOF:
                        return
                self.counters.received_bytes += len(data)
                self._receive(response := pb.ConsumeResponse.FromString(data))
                if response.HasField("opened"):
                    seconds = response.opened.progress_interval_ms / 1000
                    writer = asyncio.create_task(self._report(call, seconds))
                if writer and writer.done():
                    writer.result()
        except TimeoutError:
            if time.monotonic() - began_at < _YOUNG_SECONDS * self._patience:
                # On a slow link, one message may take longer than the limit.
                self._patience = min(2 * self._patience, _PATIENCE_MAX)
            raise
        finally:
            call.cancel()
            if writer:
                writer.cancel()

    def _silence_seconds(self) -> float:
        third = self.settings.lease_duration_ms / 3000 or _SILENCE_SECONDS_MAX
        return min(max(third, 1), _SILENCE_SECONDS_MAX) * self._patience

    def _resume(self) -> pb.ConsumeOpen:
        self._received = 0
        # The node assigns the others again, and then waits for their positions.
        self.shards = {one.id: one for one in self.shards.values() if one.is_started}
        del self.opening.shards[:]
        self.opening.shards.extend(map(self._progress_of, self.shards.values()))
        return self.opening

    # --- responses ---

    def _receive(self, response: pb.ConsumeResponse) -> None:
        match response.WhichOneof("response"):
            case "opened":
                self._on_opened(response.opened)
            case "batch":
                batch = response.batch
                self._received = batch.number
                if shard := self.shards.get(batch.shard_id):
                    shard.lag = batch.millis_behind_latest / 1000
                    self.batches.append(Batch(shard, batch))
                if batch.wants_progress:
                    self._due.set()
            case "assigned":
                shard = Shard(response.assigned, not self.opening.chooses_positions)
                self.shards[shard.id] = shard
                self._notify("choose_position", shard.id)
            case "revoked":
                self._on_revoked(response.revoked)
            case "lost":
                self._on_lost(response.lost)
            case "confirmed":
                self._committed = max(self._committed, response.confirmed.committed)
                self.outbox.commit(self._committed)
                if response.confirmed.HasField("valid_until_ms"):
                    self.valid_until = response.confirmed.valid_until_ms / 1000
            case "stalled":
                self.counters.stall_warnings += 1
                self.warn(response.stalled.shard_id, response.stalled.message)
            case "caught_up":
                self._caught_up = response.caught_up
            case "end":
                self.has_ended = True
        self.wake()

    def _on_opened(self, opened: pb.ConsumeOpened) -> None:
        self._has_opened, self.settings = True, opened.settings
        self._old_nodes.clear()
        self._questions = [one for one in self._questions if not self.is_answered(one)]
        for report in (*self.outbox.reports, *self._questions):
            report.number = math.inf
        self.touched.update(self.shards.values())
        self.opening.state.CopyFrom(opened.state)
        self.opening.positions.clear()
        self.opening.positions.update(opened.positions)
        for shard_id in opened.skipped_shard_ids:
            self.report_skip(shard_id)

    def _on_revoked(self, revoked: pb.ShardRevoked) -> None:
        if shard := self.shards.get(revoked.shard_id):
            if not shard.is_revoked:  # A later call does not know the deadline.
                shard.is_revoked, shard.deadline = True, revoked.deadline_ms / 1000
                self._notify("before_release", shard.id)
            self.touched.add(shard)
            self._due.set()

    def _on_lost(self, lost: pb.ShardLost) -> None:
        if not (shard := self.shards.pop(lost.shard_id, None)):
            return
        shard.is_revoked = shard.is_lost = True
        shard.deadline = -math.inf
        if not self.opening.group_name:
            if (position := shard.position()).startswith(END):
                self.opening.positions[shard.id] = position
        elif lost.reason and not shard.is_given_up:
            self.counters.lost_leases += 1
            message = f"this worker has lost the lease: {lost.reason}"
            self.warn(shard.id, message, "on_lease_lost")

    # --- reports ---

    async def _report(self, call: Any, interval: float) -> None:
        while True:
            self._due.clear()
            # A position must follow the outputs that it covers, so it is read first.
            state = Report(self._state())
            self._questions = [q for q in self._questions if not self.is_answered(q)]
            reports = [*self.outbox.collect(), state, *self._questions]
            reports = [one for one in reports if one.number == math.inf]
            for report in reports:
                report.number = report.progress.number = next(self._numbers)
                report.progress.received = self._received
            if state.progress.shards:
                self._last_move = state.progress.number
            for report in reports:
                await _write(call, pb.ConsumeRequest(progress=report.progress))
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(interval):
                    await self._due.wait()

    def _progress_of(self, shard: Shard) -> pb.ShardProgress:
        is_manual = self.opening.manual_checkpoints
        return shard.progress(is_manual, "before_release" in self._hooks)

    def _state(self) -> pb.ConsumeProgress:
        current, stalled_ms = self._find_stall()
        # One loop serves all shards, so the others are stalled too.
        if is_timed_out := stalled_ms >= self.opening.stall_timeout_ms > 0:
            self.touched.update(self.shards.values())
        touched = [self.touched.pop() for _ in range(len(self.touched))]
        shards = [one for one in touched if not (one.is_lost or one is current)]
        state = pb.ConsumeProgress()
        # The current one may be lost. It comes last, in case it was assigned again.
        for shard in [*shards, current] if current else shards:
            if shard.is_started or shard.is_revoked:
                state.shards.append(self._progress_of(shard))
                if shard is current or is_timed_out:
                    state.shards[-1].stalled_ms = stalled_ms
        return state

    def _find_stall(self) -> tuple[Shard | None, int]:
        """The shard that the program should be processing, and for how long."""
        batch = self.held
        with contextlib.suppress(IndexError):
            batch = batch or self.batches[0]
        # Sampling spares the user's thread a clock for each record.
        activity, now = batch and (batch, batch.processed), time.monotonic()
        if self.is_waiting or not batch or activity != self._activity:
            self._activity, self._active_at = activity, now
        return batch.shard if batch else None, int((now - self._active_at) * 1000)


async def _write(call: Any, request: pb.ConsumeRequest) -> None:
    """If the call has ended, its next read tells why."""
    request.clock_ms = int(lease_clock() * 1000)
    with contextlib.suppress(asyncio.InvalidStateError, grpc.aio.AioRpcError):
        await call.write(request.SerializeToString())
