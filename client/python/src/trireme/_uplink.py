"""Times a producer's requests (docs/internals/client-libraries.md#slow-links).

gRPC does not report the progress of an upload. So a request's time limit grows with its
size, and probes tell a frozen node from a slow link.
"""

import asyncio
import contextlib
import math
import time
from collections.abc import AsyncIterator
from typing import Any

import grpc
from google.protobuf.message import Message

from trireme._connection import LARGE_BYTES, Connection, without_frames
from trireme._errors import unknown

_PUT_STREAM = "/trireme.v1.Records/PutRecordsStream"
_UPGRADED_HEADER = "trireme-stores-headers"
_ASK_INTERVAL_SECONDS = 60  # While not all nodes are upgraded.
_BASE_SECONDS = 10
# The allowance, in seconds for each byte.
_FIRST_ALLOWANCE = 64e-6
_ALLOWANCE_MAX = 1e-3
_FIRST_PROBE_SECONDS = 1
_PROBE_INTERVAL_SECONDS = 3
_OWN_PROBE_SECONDS = 2
_OTHER_PROBE_SECONDS = 5


class Uplink:
    def __init__(self, connection: Connection, delivery_timeout: float) -> None:
        self._connection = connection
        self._base = min(_BASE_SECONDS, delivery_timeout)
        self._allowance = _FIRST_ALLOWANCE
        # The seconds of the longest large request that did not reach its time limit.
        self.longest = 0.0
        # A node has said that all nodes take encoded records and headers.
        self.is_upgraded = False
        self._asked_at = -math.inf

    async def call(self, method: str, request: Message) -> bytes:
        return await without_frames(self._call(method, request.SerializeToString()))

    async def _call(self, method: str, data: bytes) -> bytes:
        connection = self._connection
        async with connection.borrow(for_upload=True) as (node, channel):
            start: Any = channel.unary_unary(method)
            # With a deadline, a node that is cut off would wait for all of it.
            async with self.awaiting(node, len(data)):
                response: bytes = await start(data, metadata=connection.metadata())
        return response

    async def ask(self, *, is_urgent: bool = False) -> None:
        """Updates `is_upgraded`, unless it is true or the last response is recent."""
        is_due = is_urgent or time.monotonic() >= self._asked_at + _ASK_INTERVAL_SECONDS
        if is_due and not self.is_upgraded:
            self.is_upgraded = await without_frames(self._ask())
            self._asked_at = time.monotonic()

    async def _ask(self) -> bool:
        """nginx holds back response headers until a response or the status follows."""
        async with self.put_stream() as (node, call), self.awaiting(node, 0):
            # gRPC drops the headers if the call ends before it has begun to read them.
            await call.wait_for_connection()
            with contextlib.suppress(grpc.aio.InternalError):
                await call.done_writing()
            await call.read()  # It raises the call's error.
            return _UPGRADED_HEADER in await call.initial_metadata()

    def forget_upgrade(self) -> None:
        self.is_upgraded, self._asked_at = False, -math.inf

    @contextlib.asynccontextmanager
    async def put_stream(self) -> AsyncIterator[tuple[int, Any]]:
        """Yields the node and the call."""
        async with self._connection.borrow(for_upload=True) as (node, channel):
            start: Any = channel.stream_stream(_PUT_STREAM)
            call = start(metadata=self._connection.metadata())
            try:
                yield node, call
            finally:
                call.cancel()

    @staticmethod
    async def read(call: Any) -> bytes:
        if not isinstance(data := await call.read(), bytes):
            raise unknown("the node has ended the call")
        return data

    @contextlib.asynccontextmanager
    async def awaiting(self, node: int, size: int) -> AsyncIterator[None]:
        """Raises TimeoutError if the response to a request is overdue."""
        began, seconds = time.monotonic(), self._base + size * self._allowance
        has_response = False
        try:
            async with asyncio.timeout(seconds) as limit:
                watch: asyncio.TimerHandle | asyncio.Task[None]

                def begin() -> None:
                    nonlocal watch
                    watch = asyncio.create_task(self._watch(node, limit))

                loop = asyncio.get_running_loop()
                watch = loop.call_later(_FIRST_PROBE_SECONDS, begin)
                try:
                    yield
                    has_response = True
                finally:
                    watch.cancel()
        finally:
            if size >= LARGE_BYTES:
                took = time.monotonic() - began
                if took < seconds:
                    self.longest = max(self.longest, took)
                if has_response:
                    self._adjust(max(3 * took / size, self._allowance / 2))
                elif took >= seconds:
                    self._adjust(max(2 * self._allowance, _FIRST_ALLOWANCE))

    def _adjust(self, allowance: float) -> None:
        self._allowance = min(allowance, _ALLOWANCE_MAX)

    async def _watch(self, node: int, limit: asyncio.Timeout) -> None:
        if not (others := self._connection.nodes_except(node)):
            return
        while not await self._is_frozen(node, others):
            await asyncio.sleep(_PROBE_INTERVAL_SECONDS)
        if not limit.expired():
            limit.reschedule(0)

    async def _is_frozen(self, node: int, others: list[int]) -> bool:
        """A full queue on the link delays all probes alike."""
        responds = self._connection.responds
        if await responds(node, _OWN_PROBE_SECONDS):
            return False
        for other in others:
            began = time.monotonic()
            if await responds(other, _OTHER_PROBE_SECONDS):
                return not await responds(node, 1 + 4 * (time.monotonic() - began))
        return False
