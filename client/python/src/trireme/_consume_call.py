"""A reader's `Consume` call (docs/guides/grpc.md#consume-a-stream).

It runs on the library's loop, and opens a new call whenever one breaks. The user's
thread takes `batches` and `events` from it, and notes its progress in the shards.
"""

import asyncio
import collections
import contextlib
import math
import time
from collections.abc import Callable, Collection
from typing import Any, Literal

import grpc

from trireme import _loop
from trireme._connection import Connection, Retries, without_frames
from trireme._errors import ClosedError, Error, InUseError, is_transient, log, unknown
from trireme._metrics import ReaderMetrics
from trireme._shards import END, Batch, Outbox, Shard, lease_clock
from trireme.v1 import consume_pb2 as pb

Question = Literal["commit", "leave", "check_caught_up"]
_SILENCE_SECONDS_MAX = 12
_PATIENCE_SECONDS = 60  # For so long, a call has the patience that its last one lacked.
_HEALTHY_SECONDS = 3  # A call lasts up to 2 seconds even if a shard is unreadable.
_BUSY_SECONDS = 0.01  # Reports take CPU time, so a reader with a backlog combines them.
_OLD_NODE_ATTEMPTS = 3  # A proxy may have newer nodes behind it too.
SKIP_WARNING = (
    "skipping records that have expired, or were trimmed or lost in a restore"
)


class ConsumeCall:
    def __init__(
        self, connection: Connection, opening: pb.ConsumeOpen, hooks: Collection[str]
    ) -> None:
        self.connection = connection
        self.opening = opening
        self._hooks = hooks  # The options for which the user wants `events`.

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
        self.settings = opening.settings
        self.shards: dict[str, Shard] = {}
        self.positions = dict(opening.positions)  # Without a group, of other shards.
        self.has_ended = False
        self.failure: BaseException | None = None  # It ends the reader.
        self.error: Error | None = None  # It has ended the last call.
        self.valid_until = self.failed_at = self._active_at = -math.inf
        self._activity: object = None
        self._task: asyncio.Task[None] | None = None
        self._waiters: set[asyncio.Event] = set()
        self._due = asyncio.Event()
        # Numbers of reports. That of an unsent question is infinite.
        self._asked: dict[Question, float] = {}
        self._number = self._committed = self._caught_up = self._last_move = 0
        self._received = 0
        self._old_nodes = [0] * connection.node_count
        self._patience = 1

    # --- any thread ---

    def stop(self) -> None:
        self.is_stopped = True
        _loop.post(self._wake)

    def is_closed(self) -> bool:
        return self.is_stopped and isinstance(self.failure, ClosedError)

    def report_soon(self) -> None:
        _loop.post(self._due.set)

    def warn(self, shard_id: str, message: str, hook: str = "") -> None:
        log.warning("%s of %s: %s", shard_id, self.opening.stream_name, message)
        self._notify(hook, shard_id)

    def _notify(self, hook: str, shard_id: str) -> None:
        if hook in self._hooks:
            self.events.append((hook, shard_id))

    # --- the reader's requests ---

    async def open(self, accepts_blocks: bool = True) -> None:
        """It replaces any earlier call."""
        self.opening.accepts_blocks, self.batches = accepts_blocks, collections.deque()
        if self._task:
            self._task.cancel()
        if not self.failure:
            self._task = asyncio.create_task(self._run())
        await self._require(lambda: self.opening.HasField("state"))

    async def close(self) -> None:
        # A canceled task has the frames of its call, which would keep gRPC running.
        self.is_stopped, task, self._task = True, self._task, None
        try:
            if task and self.opening.state.HasField("worker") and not self.failure:
                # After a lease's time, the group has dropped the worker anyway.
                seconds = self.settings.lease_duration_ms / 1000
                seconds += self.connection.timeout if self.outbox.size() else 0
                self.ask("leave")
                await self._require(self.is_closed, seconds)
        except Error as error:
            has_unsaved = self.held or self.touched or self._last_move > self._committed
            if has_unsaved and not self.is_answered("leave"):
                raise
            log.warning("%s cannot leave its group: %s", self.opening.worker_id, error)
        finally:
            self._end()
            await _loop.cancel(*filter(None, [task]))

    async def commit(self) -> None:
        self.ask("commit")
        await self._require(lambda: self.is_answered("commit"))

    def ask(self, question: Question) -> None:
        self._asked[question] = math.inf
        self._due.set()

    def is_answered(self, question: Question) -> bool:
        latest = self._caught_up if question == "check_caught_up" else self._committed
        return self._asked.get(question, math.inf) <= latest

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

    async def _require(self, done: Callable[[], object], seconds: float = 0) -> None:
        if not await self.until(done, seconds or self.connection.timeout):
            raise self.error or unknown("the node has not responded in time")

    def _wake(self) -> None:
        for waiter in self._waiters:
            waiter.set()

    def _end(self, failure: BaseException | None = None) -> None:
        failure = failure or ClosedError("Cancelled", "the reader is closed")
        self.failure, self.valid_until = self.failure or failure, -math.inf
        self.batches = collections.deque()
        self._wake()

    # --- calls ---

    async def _run(self) -> None:
        retries = Retries(f"reading {self.opening.stream_name}")
        while not self.failure:
            try:
                await without_frames(self._attempt(retries))
            except Exception as error:
                if self.is_answered("leave"):
                    return self._end()
                # A stream is in use while it is being deleted or restored.
                is_busy = isinstance(error, InUseError) and self.opening.HasField(
                    "state"
                )
                if not (isinstance(error, Error) and (is_transient(error) or is_busy)):
                    return self._end(error)
                self.error, self.failed_at = error, time.monotonic()
                self.batches = collections.deque()
                await retries.pause(error)
                self.counters.reconnects += 1

    async def _attempt(self, retries: Retries) -> None:
        try:
            async with self.connection.borrow(for_stream=True) as (node, channel):
                begin: Any = channel.stream_stream("/trireme.v1.Consumers/Consume")
                await self._converse(
                    begin(metadata=self.connection.metadata()), retries
                )
        except Error as error:
            if error.reason != "UNIMPLEMENTED":
                raise
            self._old_nodes[node] += 1
            self.connection.leave()
            old = Error(
                error.reason,
                "cannot read: the library needs nodes of release 0.5 or later, and no "
                "endpoint that responds has the call Consume; upgrade the cluster",
            )
            is_final = min(self._old_nodes) >= _OLD_NODE_ATTEMPTS
            raise (old if is_final else old.retry_after(0)) from None
        raise unknown("the node has ended the call")

    async def _converse(self, call: Any, retries: Retries) -> None:
        began_at, writer = time.monotonic(), None
        try:
            async with asyncio.timeout(self._silence_seconds()) as silence:
                await _write(call, pb.ConsumeRequest(open=self._resume()))
                while (data := await call.read()) is not grpc.aio.EOF:
                    self.counters.received_bytes += len(data)
                    self._receive(response := pb.ConsumeResponse.FromString(data))
                    if response.HasField("opened"):
                        writer = asyncio.create_task(
                            self._report(call, response.opened)
                        )
                    if writer and writer.done():
                        writer.result()
                    if (age := time.monotonic() - began_at) > _HEALTHY_SECONDS:
                        retries.reset()
                        self._patience = (
                            1 if age > _PATIENCE_SECONDS else self._patience
                        )
                    silence.reschedule(time.monotonic() + self._silence_seconds())
        except TimeoutError:
            # On a slow link, one message may take longer than the limit.
            self._patience = min(2 * self._patience, 64)
            raise
        finally:
            call.cancel()
            if writer:
                writer.cancel()

    def _silence_seconds(self) -> float:
        third = self.settings.lease_duration_ms / 3000 or _SILENCE_SECONDS_MAX
        return min(max(third, 1), _SILENCE_SECONDS_MAX) * self._patience

    def _resume(self) -> pb.ConsumeOpen:
        # The node assigns the others again, and then waits for their positions.
        self.shards = {one.id: one for one in self.shards.values() if one.is_started}
        del self.opening.shards[:]
        self.opening.shards.extend(one.progress() for one in self.shards.values())
        self.opening.positions.clear()
        self.opening.positions.update(self.positions)
        return self.opening

    # --- responses ---

    def _receive(self, response: pb.ConsumeResponse) -> None:
        match response.WhichOneof("response"):
            case "opened":
                self._on_opened(response.opened)
            case "batch":
                self._received = (batch := response.batch).number
                if shard := self.shards.get(batch.shard_id):
                    shard.lag = batch.millis_behind_latest / 1000
                    self.batches.append(Batch(shard, batch))
                if batch.wants_progress:
                    self._due.set()
            case "assigned":
                shard = Shard(response.assigned, self.opening, self._hooks)
                self.shards[shard.id] = shard
                self._notify("choose_position", shard.id)
            case "revoked" if shard := self.shards.get(response.revoked.shard_id):
                if not shard.is_revoked:  # A later call does not know the deadline.
                    shard.deadline = response.revoked.deadline_ms / 1000
                    shard.is_revoked = True
                    self._notify("before_release", shard.id)
                self.touched.add(shard)
                self._due.set()
            case "lost" if shard := self.shards.get(response.lost.shard_id):
                self._on_lost(shard, response.lost.reason)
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
        self._wake()

    def _on_opened(self, opened: pb.ConsumeOpened) -> None:
        self.opening.state.CopyFrom(opened.state)
        self.settings, self.positions = opened.settings, dict(opened.positions)
        self._received, self._old_nodes = 0, [0] * len(self._old_nodes)
        self._asked |= {q: math.inf for q in self._asked if not self.is_answered(q)}
        self.outbox.send_again()
        self.touched.update(self.shards.values())
        for shard_id in opened.skipped_shard_ids:
            self.warn(shard_id, SKIP_WARNING, "on_records_expired")

    def _on_lost(self, shard: Shard, reason: str) -> None:
        if (position := shard.position()).startswith(
            END
        ) and not self.opening.group_name:
            self.positions[shard.id] = position
        del self.shards[shard.id]
        shard.is_lost = bool(reason) and not shard.is_given_up
        shard.is_revoked, shard.deadline = True, -math.inf
        if shard.is_lost:
            self.counters.lost_leases += 1
            message = f"the lease is lost: {reason}"
            self.warn(shard.id, message, "on_lease_lost")

    # --- reports ---

    async def _report(self, call: Any, opened: pb.ConsumeOpened) -> None:
        while True:
            self._due.clear()
            # A position must follow the outputs that it covers, so it is read first.
            state = self._state()
            reports = [*self.outbox.take_unsent(), state]
            for report in reports:
                report.number = self._number = self._number + 1
                report.received = self._received
            for question in [q for q in self._asked if self._asked[q] == math.inf]:
                setattr(state, question, True)
                self._asked[question] = state.number
            self._last_move = state.number if state.shards else self._last_move
            for report in reports:
                await _write(call, pb.ConsumeRequest(progress=report))
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(opened.progress_interval_ms / 1000):
                    await self._due.wait()
            if len(self.batches) > 2 and not self.is_waiting:
                await asyncio.sleep(_BUSY_SECONDS)

    def _state(self) -> pb.ConsumeProgress:
        current, stalled_ms = self._find_stall()
        # One loop serves all shards, so the others are stalled too.
        if is_timed_out := stalled_ms >= self.opening.stall_timeout_ms > 0:
            self.touched.update(self.shards.values())
        touched = {self.touched.pop() for _ in range(len(self.touched))} - {current}
        shards = [one for one in touched if one and self.shards.get(one.id) is one]
        state = pb.ConsumeProgress()
        # The current one may be lost. It comes last, in case it was assigned again.
        for shard in [*shards, current] if current else shards:
            if shard.is_started or shard.is_revoked:
                state.shards.append(shard.progress())
                # A wait for outputs is no stall of the program's. The node notices it.
                if (shard is current or is_timed_out) and not self.is_waiting:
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
