"""Sends a producer's batches (docs/internals/client-libraries.md#the-producer).

The oldest batch is sent alone, and that is where failures are handled. While batches
succeed and more are waiting, a streaming call has many in flight.
"""

import asyncio
import collections
import contextlib
import functools
import itertools
import math
import time
import uuid
from collections.abc import Callable
from typing import Any

from trireme import _fork, _loop, _streams
from trireme._batcher import BATCH_BYTES_MAX, BATCH_RECORDS_MAX, Batcher, layout_of
from trireme._connection import Connection, Retries
from trireme._encoding import Compressor
from trireme._errors import (
    ClosedError,
    Error,
    InUseError,
    InvalidArgumentError,
    OutcomeUnknownError,
    invalid,
    is_transient,
    log,
)
from trireme._metrics import DeliveryHook, DeliveryMetrics
from trireme._put_batch import OUT_OF_ORDER, LastNumbers, PutBatch, fill_columns
from trireme._put_buffer import PutBuffer
from trireme._uplink import Uplink
from trireme.v1 import records_pb2 as pb

_PUT = "/trireme.v1.Records/PutRecords"
_RELEASE = "/trireme.v1.Records/ReleaseProducer"
# A request's numbers must be less than 65,536 above the oldest.
_IN_FLIGHT_MAX = 65_536 // BATCH_RECORDS_MAX
_LAST_NUMBERS_MAX = 2 * 65_536
_HOOK_SECONDS = 2
_QUIET_SECONDS = 3
_RELEASE_SECONDS = 2
_SHARDS_SECONDS = 60
_STREAM_SECONDS = 300  # Far less than the life of its token.


def _prune(last_numbers: LastNumbers, oldest: int) -> None:
    if len(last_numbers) > _LAST_NUMBERS_MAX:
        for route in [one for one, last in last_numbers.items() if last < oldest]:
            del last_numbers[route]


class Sender:
    def __init__(
        self,
        connection: Connection,
        stream: str,
        buffer_bytes: int,
        timeout: float,
        compression_level: int,
        on_delivery: Callable[[DeliveryMetrics], object] | None,
    ) -> None:
        if buffer_bytes <= 0 or timeout <= 0:
            raise invalid("buffer_bytes and delivery_timeout must be greater than 0")
        self._compressor = Compressor(compression_level)
        self._connection = connection
        self._uplink = Uplink(connection, timeout)
        self._timeout = timeout
        self._changed = asyncio.Event()
        wake = functools.partial(_loop.post, self._changed.set)
        self.buffer = PutBuffer(stream, buffer_bytes, timeout, wake)
        self.buffer.hook = DeliveryHook(on_delivery) if on_delivery else None
        self._stream = stream
        self._batcher = Batcher()
        self._id = str(uuid.uuid4())
        self._batches = collections.deque[PutBatch]()
        self._in_flight = 0  # On the streaming call; they are the oldest batches.
        self._is_ordered = False  # That call's node has said that it keeps the order.
        self._retries = Retries(f"a put to {stream}")
        self._progress_at = 0.0
        self._last_error: Error | None = None  # Since the last progress.
        # A request without a clear outcome may still arrive at any time.
        self._may_release = True
        self._is_busy = asyncio.Event()
        self._is_resharded = asyncio.Event()
        self._tasks: list[asyncio.Task[None]] = []
        _loop.post(self._start)

    def _start(self) -> None:
        self._tasks += map(asyncio.create_task, (self._run(), self._learn_shards()))
        self._tasks[0].add_done_callback(self._give_up_all)

    def _give_up_all(self, task: asyncio.Task[None]) -> None:
        cause = "was closed" if task.cancelled() else f"failed: {task.exception()!r}"
        if self._last_error:
            cause += f" while it retried after {self._last_error}"
        self.buffer.close()
        while batch := self._batch_at(0):
            batch.give_up(ClosedError("Cancelled", f"the producer {cause}"))

    async def flush(self, timeout: float | None) -> None:
        if not await self.buffer.wait(timeout):
            raise TimeoutError("some records have no outcome yet")

    async def close(self, timeout: float | None = None) -> None:
        self.buffer.close()
        ends_at = time.monotonic() + (math.inf if timeout is None else timeout)
        try:
            patience = _QUIET_SECONDS if timeout is None else timeout
            if not await self.buffer.wait(patience) and timeout is None:
                if time.monotonic() > self._progress_at + _QUIET_SECONDS:
                    log.warning("closing waits for the records for %s", self._stream)
                await self.buffer.wait(None)
        except asyncio.CancelledError:
            # The end of asyncio.run cancels tasks that are closing a healthy producer.
            await self.buffer.wait(min(_QUIET_SECONDS, ends_at - time.monotonic()))
            raise
        finally:
            await _loop.cancel(*self._tasks)
            if self.buffer.hook:
                await self.buffer.hook.close(_HOOK_SECONDS)
        await self._release(min(_RELEASE_SECONDS, ends_at - time.monotonic()))

    async def _release(self, seconds: float) -> None:
        """Without it, the producer only costs the cluster a few bytes for a day."""
        if not (self._may_release and self._progress_at and seconds > 0):
            return
        self._may_release = False
        request = pb.ReleaseProducerRequest(
            stream_name=self._stream, producer_id=self._id, epoch=1
        )
        with contextlib.suppress(Error, TimeoutError):
            async with asyncio.timeout(seconds):
                await self._uplink.call(_RELEASE, request)

    async def _learn_shards(self) -> None:
        """Only the speed depends on them, so the key need not allow it."""
        while await self._is_busy.wait():
            with contextlib.suppress(Error):
                listed = await _streams.list_shards(self._connection, self._stream)
                self._batcher.use(layout_of(listed))
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_SHARDS_SECONDS):
                    await self._is_resharded.wait()
            self._is_resharded.clear()
            self._is_busy.clear()

    def _forget_layout(self) -> None:
        self._batcher.use(None)
        self._is_resharded.set()

    def _remove_settled(self) -> None:
        while self._batches and not self._batches[0].parts:
            batch = self._batches.popleft()
            self._may_release &= not batch.may_be_written
            if batch.ends_wave:
                self.buffer.finish_oldest()

    def _new_request(self) -> pb.PutRecordsRequest:
        oldest = self._batches[0].parts[0].numbers[0]
        producer = pb.Producer(
            producer_id=self._id, epoch=1, oldest_number=oldest, is_transient=True
        )
        return pb.PutRecordsRequest(stream_name=self._stream, producer=producer)

    def _compact_request(
        self, batch: PutBatch, last_numbers: LastNumbers
    ) -> pb.PutRecordsRequest:
        request = self._new_request()
        fill = self._compressor.fill if self._uplink.is_upgraded else fill_columns
        batch.fill_compactly(request, last_numbers, fill)
        return request

    def _batch_at(self, place: int, *, only_if_full: bool = False) -> PutBatch | None:
        """It counts from the oldest batch."""
        while True:
            self._remove_settled()
            if place < len(self._batches):
                return self._batches[place]
            if not (wave := self.buffer.take(only_if_full=only_if_full)):
                return None
            batches = self._batcher.cut(wave)
            if len(batches) > 1 or not (batches[0].is_small() and self._progress_at):
                self._is_busy.set()
            self._batches += batches

    async def _run(self) -> None:
        while True:
            self._changed.clear()
            if not (batch := self._batch_at(0)):
                await self._changed.wait()
            elif await self._send_alone(batch) and self._next_for_stream():
                with contextlib.suppress(Error):
                    await self._send_many()

    def _settle(self, batch: PutBatch, response: pb.PutRecordsResponse) -> Error | None:
        before = batch.count
        error = batch.settle(response)
        if batch.count < before:
            self._progress_at, self._last_error = time.monotonic(), None
            self._uplink.longest = 0
            self._retries.reset()
        else:
            # A node that is cut off from the others reports that as throttling.
            self._connection.leave()
        self._remove_settled()
        return error

    async def _put(self, batch: PutBatch) -> bytes:
        uplink, has_headers = self._uplink, batch.has_headers()
        if not has_headers and (batch.is_small() or not batch.layout):
            batch.fill(request := self._new_request(), {})
            return await uplink.call(_PUT, request)
        if batch.layout and uplink.is_upgraded:
            # A node of release 0.4 rejects encoded records as an empty batch.
            with contextlib.suppress(InvalidArgumentError):
                return await uplink.call(_PUT, self._compact_request(batch, {}))
            uplink.forget_upgrade()
        await uplink.ask(is_urgent=has_headers)
        if has_headers and not uplink.is_upgraded:
            raise InUseError(
                "ResourceInUseException",
                "cannot write a record with headers, because not all nodes are known "
                "to run release 0.5 or later; upgrade them first",
            )
        return await uplink.call(_PUT, self._compact_request(batch, {}))

    async def _send_alone(self, batch: PutBatch) -> bool:
        """Returns whether it has succeeded, and many may be in flight."""
        since = max(batch.wave.open_until, self._progress_at)
        # One slow upload can take all of the timeout, and must still be retried.
        left = since + self._timeout + 2 * self._uplink.longest - time.monotonic()
        error = self._last_error
        if error is None or left > 0:
            was_unknown = batch.may_be_written
            batch.may_be_written = True  # If the producer is closed meanwhile.
            try:
                response = pb.PutRecordsResponse.FromString(await self._put(batch))
                batch.may_be_written = was_unknown
                if not (error := self._settle(batch, response)):
                    return response.enforces_order
            except Error as failure:
                error = failure
                self._uplink.forget_upgrade()
                is_unknown = isinstance(error, OutcomeUnknownError)
                batch.may_be_written = was_unknown or is_unknown
            if isinstance(error, InUseError) and batch.has_headers():
                self._batches.popleft()
                self._batches.extendleft(reversed(batch.give_up_headers(error)))
                return False
            if is_transient(error):
                self._last_error = error
                self.buffer.counters.retries += 1
                await self._retries.pause(error, time.monotonic() + left)
                return False
        batch.give_up(error)
        return False

    def _next_for_stream(self) -> PutBatch | None:
        if self._in_flight == (_IN_FLIGHT_MAX if self._is_ordered else 1):
            return None
        if _fork.is_pending():  # It waits for the calls in flight.
            return None
        batch = self._batch_at(self._in_flight, only_if_full=self._in_flight != 1)
        # A record above its stream's limit would fail the whole call.
        if not (batch and batch.size <= BATCH_BYTES_MAX and batch.parts):
            return None
        # So would headers, until all nodes are upgraded.
        if not self._uplink.is_upgraded and batch.has_headers():
            return None
        # A node rejects a closed shard's records while their predecessor is in flight.
        if batch.layout and batch.layout is not self._batcher.layout:
            return None
        # Predecessors keep the order only among batches of the same form and layout.
        earlier = itertools.islice(self._batches, self._in_flight)
        if any(one.layout is not batch.layout for one in earlier):
            return None
        return batch

    async def _send_many(self) -> None:
        """Returns once nothing is in flight. After a failure, it sends no more."""
        sent = asyncio.Queue[tuple[PutBatch, bool, int]]()
        ends_at = time.monotonic() + _STREAM_SECONDS
        last_numbers: LastNumbers = {}
        failure: Error | None = None

        async def write(call: Any) -> None:
            while not failure and time.monotonic() < ends_at:
                self._changed.clear()
                if not (batch := self._next_for_stream()):
                    await self._changed.wait()
                    continue
                request = self._compact_request(batch, last_numbers)
                _prune(last_numbers, request.producer.oldest_number)
                data = request.SerializeToString()
                sent.put_nowait((batch, batch.may_be_written, len(data)))
                batch.may_be_written = True
                self._in_flight += 1
                await call.write(data)

        await self._uplink.ask()
        async with self._uplink.put_stream() as (node, call):
            writer = asyncio.create_task(write(call))
            try:
                await asyncio.sleep(0)  # The writer takes its first batch.
                while not sent.empty():
                    batch, was_unknown, size = sent.get_nowait()
                    async with self._uplink.awaiting(node, size):
                        data = await self._uplink.read(call)
                    batch.may_be_written = was_unknown
                    self._in_flight -= 1
                    response = pb.PutRecordsResponse.FromString(data)
                    error = self._settle(batch, response)
                    # Without an earlier failure, the layout has a closed shard.
                    if error and not failure and error.reason == OUT_OF_ORDER:
                        self._forget_layout()
                    failure = failure or error
                    self._changed.set()
                    if not self._is_ordered:
                        self._is_ordered = response.enforces_order
                        await asyncio.sleep(0)  # The writer takes its next batch.
            finally:
                self._in_flight, self._is_ordered = 0, False
                call.cancel()
                await _loop.cancel(writer)
