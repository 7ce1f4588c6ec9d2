"""The asyncio interface. It has the same classes and methods as the blocking one."""

import asyncio
import time
from collections.abc import (
    AsyncGenerator,
    AsyncIterator,
    Awaitable,
    Callable,
    Coroutine,
    Generator,
    Mapping,
    Sequence,
)
from typing import Any, Self, Unpack, cast

import grpc

from trireme import _streams
from trireme._config import ClientOptions
from trireme._encoding import GivenHeaders, encode_headers
from trireme._errors import BufferFullError
from trireme._failures import Caller, current_caller
from trireme._handling import Handling, Output, Outputs
from trireme._metrics import DeliveryMetrics, ProducerMetrics, ReaderMetrics
from trireme._put_buffer import Delivery
from trireme._reader import Reader
from trireme._reader_options import (
    ConsumerOptions,
    RelayOptions,
    SubscriberOptions,
    opening_of,
    worker_opening_of,
)
from trireme._records import Record
from trireme._sender import Sender
from trireme._session import Session, check_options, keeping
from trireme._stub_channel import StubChannel
from trireme.v1.consume_pb2 import ConsumeOpen
from trireme.v1.streams_pb2 import StreamDescriptionSummary

__all__ = ["Client", "Consumer", "Producer", "Relay", "Subscriber"]

_TURN_SECONDS = 0.005


class Producer:
    """Writes each record exactly once, and those of a key in order."""

    def __init__(self, session: Session, sender: Sender) -> None:
        self._session = session
        self._sender = sender

    async def put(
        self,
        data: bytes | str,
        key: str | None = None,
        *,
        hash_key: int | None = None,
        headers: GivenHeaders | None = None,
        timeout: float | None = None,
    ) -> Delivery:
        """Buffers a record. It waits only while the buffer is full."""
        encoded = None if headers is None else encode_headers(headers)
        deadline = None if timeout is None else time.monotonic() + timeout
        while True:
            added = self._sender.buffer.add(data, key, hash_key, encoded)
            if isinstance(added, Delivery):
                return added
            left = None if deadline is None else deadline - time.monotonic()
            if not await added.wait_async(left):
                raise BufferFullError("ProducerFull", "the producer's buffer is full")

    def flush(self, timeout: float | None = None) -> Coroutine[Any, Any, None]:
        """Waits for all earlier records, and raises `DeliveryError` if any failed."""
        # `asyncio.wait_for` and `asyncio.gather` run the coroutine in another task.
        return self._flush(current_caller(), timeout)

    async def _flush(self, caller: Caller, timeout: float | None) -> None:
        with self._session.flushing(self._sender, caller):
            await self._session.run_async(self._sender.flush(timeout))

    def metrics(self) -> ProducerMetrics:
        return self._sender.buffer.metrics()

    async def close(self, timeout: float | None = None) -> None:
        """Flushes, and gives up the records that are left after `timeout`."""
        with self._session.closing(self._sender):
            await self._session.run_async(self._sender.close(timeout))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _type: object, exception: object, *_: object) -> None:
        with keeping(exception):
            await self.close()


class _Reader:
    """It opens when you enter it, await it or read from it."""

    def __init__(
        self, session: Session, opening: ConsumeOpen, options: Mapping[str, Any]
    ) -> None:
        session.origin.check()
        self._session = session
        self._core = Reader(session.connection, opening, options, session.run_async)
        self._handling = Handling(self._core, options)
        self._is_open = False
        self._yield_at = 0.0

    async def _take(self, count: int) -> list[Record]:
        self._session.origin.check()
        if not self._is_open:
            await self
        if time.monotonic() >= self._yield_at:  # A backlog must not starve other tasks.
            await asyncio.sleep(0)
            self._yield_at = time.monotonic() + _TURN_SECONDS
        return await self._core.take(count)

    def stop(self) -> None:
        """Ends the reading. Call it from any task, thread or signal handler."""
        self._session.origin.check()
        self._core.call.stop()

    def metrics(self) -> ReaderMetrics:
        self._session.origin.check()
        return self._core.metrics()

    @property
    def lag(self) -> float:
        """How many seconds the current batch is behind its shard's newest record."""
        return self._core.lag

    async def close(self) -> None:
        self._session.origin.check()
        try:
            await self._core.prepare_close()
        finally:
            await self._session.run_async(self._session.close_reader(self._core.call))

    def __await__(self) -> Generator[Any, None, Self]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Self:
        if not self._is_open:
            self._is_open = True
            await self._session.run_async(self._session.open_reader(self._core.call))
        return self

    async def __aexit__(self, _type: object, exception: object, *_: object) -> None:
        self._core.is_aborted = exception is not None
        with keeping(exception):
            await self.close()


class _Iterable(_Reader):
    async def __aiter__(self) -> AsyncIterator[Record]:
        self._core.begin_loop()
        take_quickly = self._core.take_quickly
        while batch := await self._next(1):
            yield batch[0]
            while record := take_quickly():
                yield record

    async def __anext__(self) -> Record:
        """It also marks the previous record as processed."""
        if record := self._core.take_quickly():
            return record
        if batch := await self._next(1):
            return batch[0]
        raise StopAsyncIteration

    async def batches(self, records_max: int = 1000) -> AsyncIterator[list[Record]]:
        """Iterates over lists of records, each from one shard."""
        self._core.begin_loop()
        while batch := await self._next(records_max):
            yield batch

    async def _next(self, count: int) -> list[Record]:
        self._handling.check_iteration()
        return await self._take(count)


class _Worker(_Reader):
    @property
    def worker_id(self) -> str:
        return self._core.call.opening.worker_id

    def holds_lease(self) -> bool:
        """Whether this worker still owns the shard of the current record."""
        self._session.origin.check()
        return self._core.holds_current()


class Consumer(_Iterable, _Worker):
    """A worker of a consumer group. Iterate over it, or run it, in one task."""

    async def run(self, handler: Callable[[Record], object]) -> None:
        """Calls `handler` for each record, with retries and dead letters."""
        await self._handling.run(self._take, handler, has_outputs=False)

    async def checkpoint(self, record: Record | None = None) -> None:
        """Marks the current record, or `record`, as processed, and checkpoints now."""
        await self._core.checkpoint(record)


class Relay(_Worker):
    """A worker that turns one stream into another. Run it in one task."""

    async def run(
        self,
        function: Callable[
            [Record],
            Outputs | Awaitable[Outputs] | AsyncGenerator[Output | bytes | str, None],
        ],
    ) -> None:
        """Writes what `function` returns or yields for each record, exactly once."""
        await self._handling.run(self._take, function, has_outputs=True)


class Subscriber(_Iterable):
    """Reads a whole stream without a group. Iterate over it in one task."""

    async def positions(self) -> dict[str, str]:
        """Where to resume after the records that it has returned so far."""
        self._session.origin.check()
        return self._core.positions()


class Client:
    """A connection to a cluster.

    What you leave out comes from the environment and from the contexts of the `trireme`
    command. It connects when it is first used.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        **options: Unpack[ClientOptions],
    ) -> None:
        self._session = Session(endpoints, options)
        self._connection = self._session.connection

    @property
    def channel(self) -> grpc.aio.Channel:
        """For the generated stubs, as in `QueuesStub(client.channel)`."""
        return cast(grpc.aio.Channel, StubChannel(self._session, is_async=True))

    def producer(
        self,
        stream: str,
        *,
        buffer_bytes: int = 32 << 20,
        delivery_timeout: float = 120,
        compression_level: int = 1,
        on_delivery: Callable[[DeliveryMetrics], object] | None = None,
    ) -> Producer:
        sender = self._session.new_sender(
            stream, buffer_bytes, delivery_timeout, compression_level, on_delivery
        )
        return Producer(self._session, sender)

    def consumer(
        self, stream: str, group: str, **options: Unpack[ConsumerOptions]
    ) -> Consumer:
        """A worker of the group, which it creates if necessary."""
        check_options(options, ConsumerOptions)
        opening = worker_opening_of(stream, group, options)
        return Consumer(self._session, opening, options)

    def relay(
        self, stream: str, group: str, target: str, **options: Unpack[RelayOptions]
    ) -> Relay:
        """A worker of the group that writes its outputs to `target` exactly once."""
        check_options(options, RelayOptions)
        opening = worker_opening_of(stream, group, options, target)
        return Relay(self._session, opening, options)

    def subscriber(
        self, stream: str, **options: Unpack[SubscriberOptions]
    ) -> Subscriber:
        check_options(options, SubscriberOptions)
        return Subscriber(self._session, opening_of(stream, options), options)

    async def create_stream(
        self,
        name: str,
        shards: int = 1,
        *,
        exist_ok: bool = False,
        encrypt: bool = False,
    ) -> None:
        """Returns once the stream accepts records.

        With `encrypt`, all its records are encrypted at rest, and `exist_ok`
        accepts only a stream that is encrypted.
        """
        await self._session.run_async(
            _streams.create(self._connection, name, shards, exist_ok, encrypt)
        )

    async def describe_stream(self, name: str) -> StreamDescriptionSummary:
        return await self._session.run_async(_streams.describe(self._connection, name))

    async def list_streams(self) -> list[str]:
        return await self._session.run_async(_streams.list_names(self._connection))

    async def delete_stream(self, name: str, *, missing_ok: bool = False) -> None:
        """Returns once the stream is gone."""
        await self._session.run_async(
            _streams.delete(self._connection, name, missing_ok)
        )

    async def close(self) -> None:
        """It first closes the producers, consumers and subscribers that are open."""
        with self._session.closing():
            await self._session.run_async(self._session.close())

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _type: object, exception: object, *_: object) -> None:
        with keeping(exception):
            await self.close()
