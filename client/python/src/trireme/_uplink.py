"""Times a producer's requests (docs/internals/client-libraries.md#slow-links).

gRPC does not report the progress of an upload. So a request's time limit grows with its
size, and probes tell a frozen node from a slow link.
"""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Callable
from typing import Any

from google.protobuf.message import Message

from trireme._connection import LARGE_BYTES, Connection, without_frames
from trireme._errors import InUseError, unknown

_PUT_STREAM = "/trireme.v1.Records/PutRecordsStream"
_ENCODED_HEADER = "trireme-encoded-records"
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
        # What the node of the last streaming call has said. Release 0.4 does not.
        self.takes_encoded = False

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

    async def put(self, serialize: Callable[[], bytes], has_headers: bool) -> bytes:
        """Sends one request, which it makes once `takes_encoded` is certain."""
        return await without_frames(self._put(serialize, has_headers))

    async def _put(self, serialize: Callable[[], bytes], has_headers: bool) -> bytes:
        async with self.put_stream() as (node, call):
            data = serialize() if self.takes_encoded or not has_headers else b""
            async with self.awaiting(node, len(data)):
                # If the call has failed, the read raises its error.
                with contextlib.suppress(asyncio.InvalidStateError):
                    await (call.write(data) if data else call.done_writing())
                if data:
                    return await self.read(call)
                await call.read()
        raise InUseError(
            "ResourceInUseException",
            "the node runs release 0.4, which cannot store headers; upgrade all nodes, "
            "or put the record without headers",
        )

    @contextlib.asynccontextmanager
    async def put_stream(self) -> AsyncIterator[tuple[int, Any]]:
        """Yields the node and the call, after its response headers have come."""
        async with self._connection.borrow(for_upload=True) as (node, channel):
            start: Any = channel.stream_stream(_PUT_STREAM)
            call = start(metadata=self._connection.metadata())
            try:
                async with self.awaiting(node, 0):
                    headers = await call.initial_metadata()
                self.takes_encoded = _ENCODED_HEADER in headers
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
