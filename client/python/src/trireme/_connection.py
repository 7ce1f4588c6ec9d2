"""Calls to a cluster, with authentication, retries and failover.

It connects only to the endpoints that it was given, and the nodes forward what is
necessary. All coroutines run on the library's loop.
"""

import asyncio
import collections
import contextlib
import math
import random
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any, TypeVar

import grpc
from google.protobuf.message import Message

from trireme import _fork
from trireme._config import Config
from trireme._errors import (
    ClosedError,
    Error,
    OutcomeUnknownError,
    UnavailableError,
    decode,
    is_transient,
    log,
    unknown,
)

T = TypeVar("T")
LARGE_BYTES = 32 << 10  # Such a request is an upload.
_HEALTH = "/grpc.health.v1.Health/Check"
_NOT_CONNECTED = "NotConnected"
_CONNECT_SECONDS = 2
_AVOID_SECONDS = 20
_FIRST_ATTEMPT_SECONDS = 5
_WARNING_SECONDS = 5
# A proxy allows about 100 concurrent calls on a connection.
_STREAMS_PER_CHANNEL = 64
_CHANNEL_OPTIONS = [
    # A decompressed record can have 64 MiB.
    ("grpc.max_receive_message_length", 80 << 20),
    ("grpc.initial_reconnect_backoff_ms", 200),
    ("grpc.max_reconnect_backoff_ms", 2_000),
    # A fixed window bounds what gRPC buffers for a call, and suits a distant node too.
    ("grpc.http2.bdp_probe", 0),
    ("grpc.http2.lookahead_bytes", 4 << 20),
    ("grpc.use_local_subchannel_pool", 1),
]
_KEEPALIVE_OPTIONS = [
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),
]
# On a slow link, a ping waits behind the records for minutes.
_UPLOAD_OPTIONS = [
    ("grpc.http2.ping_timeout_ms", 3_600_000),
    ("grpc.http2.settings_timeout", 3_600_000),
]


async def without_frames(work: Awaitable[T]) -> T:
    """An error that the user keeps must not keep gRPC running until the next fork."""
    try:
        return await work
    except Error as error:
        error.__context__ = None
        raise error.with_traceback(None) from None


class Retries:
    """The pauses between the attempts of one task, and its warnings."""

    def __init__(self, task: str) -> None:
        self._task = task
        self._has_warned = False
        self.reset()

    def reset(self) -> None:
        if self._has_warned:
            log.warning("%s works again", self._task)
        self._has_warned = False
        self._pause = 0.02
        self._warn_at: float | None = None

    async def pause(self, error: Error, deadline: float = math.inf) -> None:
        now = time.monotonic()
        if self._warn_at is None:
            self._warn_at = now + _WARNING_SECONDS
        elif now >= self._warn_at:
            log.warning("retrying %s: %s", self._task, error)
            self._has_warned = True
            self._warn_at = now + 6 * _WARNING_SECONDS
        pause = max(self._pause, error.retry_delay or 0) * random.uniform(1, 1.5)
        self._pause = min(2 * self._pause, 0.5)
        await asyncio.sleep(min(pause, deadline - now))


class Connection:
    def __init__(self, config: Config) -> None:
        self.timeout = config.timeout
        self.node_count = len(config.addresses)
        self._config = config
        self._current = 0
        self._avoided_until = [0.0] * len(config.addresses)
        self._is_closed = False
        # By node and slot. Unary calls use slot 0, streams the slots above it, and
        # uploads a slot below it.
        self._channels: dict[tuple[int, int], grpc.aio.Channel] = {}
        self._streams = collections.Counter[tuple[int, int]]()
        self._upload_slots = [-1] * len(config.addresses)

    async def close(self) -> None:
        self._is_closed = True
        await self.disconnect()

    async def disconnect(self) -> None:
        while self._channels:
            await self._channels.popitem()[1].close(None)

    async def start_grpc(self) -> None:
        """An idle channel keeps gRPC running, and does not connect."""
        await _fork.admit(self)
        if not self._is_closed and (0, 0) not in self._channels:
            self._channels[0, 0] = self._open(0, _KEEPALIVE_OPTIONS)

    def is_busy(self) -> bool:
        return any(self._streams.values())

    def is_reading(self) -> bool:
        return any(count for (_, slot), count in self._streams.items() if slot > 0)

    def metadata(self) -> grpc.aio.Metadata:
        metadata = grpc.aio.Metadata()
        if len(self._config.addresses) > 1:
            metadata.add("trireme-fail-fast", "1")
        if self._config.access_key:
            metadata.add("authorization", f"Bearer {self._config.access_key.token()}")
        return metadata

    @contextlib.asynccontextmanager
    async def channel(self, *, for_stream: bool) -> AsyncIterator[grpc.aio.Channel]:
        async with self.borrow(for_stream=for_stream) as (_, channel):
            yield channel

    @contextlib.asynccontextmanager
    async def borrow(
        self, *, for_stream: bool = False, for_upload: bool = False
    ) -> AsyncIterator[tuple[int, grpc.aio.Channel]]:
        """Lends a connection to the current node, and leaves that node if it fails.

        The block's errors of gRPC and its timeouts come out as `Error`.
        """
        await _fork.admit(self)
        node = self._current
        slot = self._upload_slots[node] if for_upload else int(for_stream)
        while for_stream and self._streams[node, slot] >= _STREAMS_PER_CHANNEL:
            slot += 1
        address = self._config.addresses[node]
        self._streams[node, slot] += 1
        try:
            try:
                yield node, await self._connect(node, slot)
            except grpc.aio.AioRpcError as failure:
                if failure.code() == grpc.StatusCode.DEADLINE_EXCEEDED:
                    self._retire(node, slot)
                raise decode(failure, address) from None
            except TimeoutError:
                self._retire(node, slot)
                raise unknown(f"{address} has stopped responding") from None
            except asyncio.CancelledError:
                self._retire(node, slot)
                raise
        except Error as error:
            if isinstance(error, OutcomeUnknownError) or error.reason == _NOT_CONNECTED:
                self._avoided_until[node] = time.monotonic() + _AVOID_SECONDS
            if is_transient(error) and node == self._current:
                self.leave()
            raise
        finally:
            self._streams[node, slot] -= 1
            if self._upload_slots[node] < slot < 0 and not self._streams[node, slot]:
                del self._streams[node, slot]
                if retired := self._channels.pop((node, slot), None):
                    await retired.close(None)

    def _retire(self, node: int, slot: int) -> None:
        """Without keepalive, nothing else finds out that a connection is dead."""
        if slot == self._upload_slots[node]:
            self._upload_slots[node] -= 1
            _fork.keep_grpc_running()

    def leave(self) -> None:
        """Moves on to the next node, and prefers those that have not failed lately."""
        now, count = time.monotonic(), len(self._avoided_until)
        order = [(self._current + step + 1) % count for step in range(count)]
        self._current = min(order, key=lambda one: max(now, self._avoided_until[one]))

    def nodes_except(self, node: int) -> list[int]:
        return [one for one in range(len(self._avoided_until)) if one != node]

    async def responds(self, node: int, seconds: float) -> bool:
        """It uses a new connection. A node that rejects it has responded too."""
        async with self._open(node, []) as channel:
            probe: Any = channel.unary_unary(_HEALTH)
            try:
                await probe(b"", timeout=seconds)
            except grpc.aio.AioRpcError as failure:
                return failure.code() != grpc.StatusCode.DEADLINE_EXCEEDED
        return True

    def _open(self, node: int, options: list[tuple[str, int]]) -> grpc.aio.Channel:
        address, tls = self._config.addresses[node], self._config.credentials
        options = _CHANNEL_OPTIONS + options
        with _fork.starting_grpc():
            if tls:
                return _fork.track(grpc.aio.secure_channel(address, tls, options))
            return _fork.track(grpc.aio.insecure_channel(address, options))

    async def _connect(self, node: int, slot: int) -> grpc.aio.Channel:
        if self._is_closed:
            raise ClosedError("Cancelled", "the client is closed")
        address = self._config.addresses[node]
        if (node, slot) not in self._channels:
            options = _UPLOAD_OPTIONS if slot < 0 else _KEEPALIVE_OPTIONS
            self._channels[node, slot] = self._open(node, options)
        channel = self._channels[node, slot]
        if channel.get_state() == grpc.ChannelConnectivity.READY:
            return channel
        # A harmless call tells a failure to connect from an unknown outcome.
        probe: Any = channel.unary_unary(_HEALTH)
        try:
            await probe(b"", timeout=_CONNECT_SECONDS)
        except grpc.aio.AioRpcError as failure:
            if channel.get_state() != grpc.ChannelConnectivity.READY:
                message = f"cannot connect to {address}: {failure.details()}"
                raise UnavailableError(_NOT_CONNECTED, message).retry_after(0) from None
        return channel

    async def find_node(self) -> None:
        """Moves on to a node that accepts connections, if there is one."""
        for _ in self._config.addresses:
            with contextlib.suppress(UnavailableError):
                async with self.channel(for_stream=True):
                    return

    async def attempt(
        self, method: str, request: Message, parse: Callable[[bytes], T], seconds: float
    ) -> T:
        data = request.SerializeToString()
        return parse(await without_frames(self._send(method, data, seconds)))

    async def _send(self, method: str, data: bytes, seconds: float) -> Any:
        async with self.borrow(for_upload=len(data) >= LARGE_BYTES) as (_, channel):
            call: Any = channel.unary_unary(method)
            return await call(data, timeout=seconds, metadata=self.metadata())

    async def call(
        self,
        method: str,
        request: Message,
        parse: Callable[[bytes], T],
        *,
        is_repeatable: bool = True,
        timeout: float | None = None,
    ) -> T:
        """After an unknown outcome, it retries only if the call `is_repeatable`."""
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        seconds = _FIRST_ATTEMPT_SECONDS if is_repeatable else math.inf
        retries = Retries(method.rpartition("/")[2])
        was_unknown = False
        while True:
            try:
                seconds = min(seconds, deadline - time.monotonic())
                return await self.attempt(method, request, parse, seconds)
            except Error as error:
                is_unknown = isinstance(error, OutcomeUnknownError)
                if not is_transient(error) or (is_unknown and not is_repeatable):
                    raise
                await retries.pause(error, deadline)
                if time.monotonic() >= deadline:
                    raise (unknown(str(error)) if was_unknown else error) from None
                was_unknown |= is_unknown
                seconds *= 2 if is_unknown else 1
