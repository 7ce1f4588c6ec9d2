"""Sends a producer's batches (docs/internals/client-libraries.md#the-producer).

The oldest batch is sent alone, and that is where failures are handled. While batches
succeed and more are waiting, a streaming call has many in flight.
"""

import asyncio
import contextlib
import functools
import time
from typing import Any

import grpc

from trireme import _loop
from trireme._connection import Connection, Retries
from trireme._errors import (
    ClosedError,
    Error,
    OutcomeUnknownError,
    invalid,
    is_transient,
    unknown,
)
from trireme._put_batch import PutBatch
from trireme._put_buffer import BATCH_BYTES_MAX, PutBuffer
from trireme.v1 import records_pb2 as pb

_PUT = "/trireme.v1.Records/PutRecords"
_IN_FLIGHT_MAX = 16
_ATTEMPT_SECONDS = 10
_STREAM_SECONDS = 300  # Far less than the life of its token.


class Sender:
    def __init__(
        self, connection: Connection, stream: str, buffer_bytes: int, timeout: float
    ) -> None:
        if buffer_bytes <= 0 or timeout <= 0:
            raise invalid("buffer_bytes and delivery_timeout must be greater than 0")
        self._connection = connection
        self._timeout = timeout
        self._changed = asyncio.Event()
        wake = functools.partial(_loop.post, self._changed.set)
        self.buffer = PutBuffer(stream, buffer_bytes, wake)
        self._retries = Retries(f"a put to {stream}")
        self._progress_at = 0.0
        self._last_error: Error | None = None  # Since the last progress.
        self._in_flight = 0  # On the streaming call; they are the oldest batches.
        self._task: asyncio.Task[None] | None = None
        _loop.post(self._start)

    def _start(self) -> None:
        self._task = asyncio.create_task(self._run())
        self._task.add_done_callback(self._give_up_all)

    def _give_up_all(self, task: asyncio.Task[None]) -> None:
        cause = "was closed" if task.cancelled() else f"failed: {task.exception()!r}"
        self.buffer.close()
        for batch in self.buffer.batches():
            batch.give_up(ClosedError("Cancelled", f"the producer {cause}"))
        self.buffer.remove_settled()

    async def flush(self, timeout: float | None) -> None:
        if batches := self.buffer.batches():
            async with asyncio.timeout(timeout):
                await asyncio.wrap_future(batches[-1].done)
        self.buffer.raise_failures()

    async def close(self, timeout: float | None = None) -> None:
        self.buffer.close()
        try:
            if batches := self.buffer.batches():
                await asyncio.wait(
                    [asyncio.wrap_future(batches[-1].done)], timeout=timeout
                )
        finally:
            if self._task:
                await _loop.cancel(self._task)
        self.buffer.raise_failures()

    async def _run(self) -> None:
        while True:
            self._changed.clear()
            self.buffer.remove_settled()
            if not (batch := self.buffer.seal(0)):
                await self._changed.wait()
            elif await self._send_alone(batch) and self._next_for_stream():
                with contextlib.suppress(Error):
                    await self._send_many()

    def _settle(self, batch: PutBatch, response: pb.PutRecordsResponse) -> Error | None:
        before = len(batch.request.records)
        error = batch.settle(response)
        if len(batch.request.records) < before:
            self._progress_at, self._last_error = time.monotonic(), None
            self._retries.reset()
        else:
            # A node that is cut off from the others reports that as throttling.
            self._connection.leave()
        self.buffer.remove_settled()
        return error

    async def _send_alone(self, batch: PutBatch) -> bool:
        """Returns whether it has succeeded, and many may be in flight."""
        left = max(batch.created, self._progress_at) + self._timeout - time.monotonic()
        error = self._last_error
        if error is None or left > 0:
            was_unknown = batch.may_be_written
            batch.may_be_written = True  # If the producer is closed meanwhile.
            try:
                response = await self._connection.attempt(
                    _PUT,
                    batch.request,
                    pb.PutRecordsResponse.FromString,
                    min(_ATTEMPT_SECONDS, self._timeout),
                )
                batch.may_be_written = was_unknown
                if not (error := self._settle(batch, response)):
                    return response.enforces_order
            except Error as failure:
                error = failure
                is_unknown = isinstance(error, OutcomeUnknownError)
                batch.may_be_written = was_unknown or is_unknown
            if is_transient(error):
                self._last_error = error
                await self._retries.pause(error, time.monotonic() + left)
                return False
        batch.give_up(error)
        return False

    def _next_for_stream(self) -> PutBatch | None:
        if self._in_flight == _IN_FLIGHT_MAX:
            return None
        batch = self.buffer.seal(self._in_flight, only_if_full=self._in_flight != 1)
        # A record above its stream's limit would fail the whole call.
        if batch and batch.size <= BATCH_BYTES_MAX and batch.request.records:
            return batch
        return None

    async def _send_many(self) -> None:
        """Returns once nothing is in flight. After a failure, it sends no more."""
        sent = asyncio.Queue[tuple[PutBatch, bool]]()
        ends_at = time.monotonic() + _STREAM_SECONDS
        has_failed = False

        async def write(call: Any) -> None:
            while not has_failed and time.monotonic() < ends_at:
                self._changed.clear()
                if not (batch := self._next_for_stream()):
                    await self._changed.wait()
                    continue
                sent.put_nowait((batch, batch.may_be_written))
                batch.may_be_written = True
                self._in_flight += 1
                await call.write(batch.request.SerializeToString())

        async with self._connection.channel(for_stream=True) as channel:
            start: Any = channel.stream_stream(_PUT + "Stream")
            call = start(metadata=self._connection.metadata())
            writer = asyncio.create_task(write(call))
            try:
                await asyncio.sleep(0)  # The writer takes its first batch.
                while not sent.empty():
                    async with asyncio.timeout(_ATTEMPT_SECONDS):
                        data = await call.read()
                    if data is grpc.aio.EOF:
                        raise unknown("the node has ended the call")
                    batch, was_unknown = sent.get_nowait()
                    batch.may_be_written = was_unknown
                    self._in_flight -= 1
                    response = pb.PutRecordsResponse.FromString(data)
                    has_failed |= self._settle(batch, response) is not None
                    self._changed.set()
            finally:
                self._in_flight = 0
                call.cancel()
                await _loop.cancel(writer)
