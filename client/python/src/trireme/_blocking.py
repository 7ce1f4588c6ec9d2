"""The blocking interface. It has the same classes and methods as `trireme.aio`."""

import time
from collections.abc import Callable, Coroutine, Iterator, Mapping, Sequence
from typing import Any, Self, TypeVar, Unpack, cast

import grpc

from trireme import _streams
from trireme._config import ClientOptions
from trireme._encoding import GivenHeaders, encode_headers
from trireme._errors import BufferFullError
from trireme._failures import current_caller
from trireme._handling import Handling, Outputs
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

T = TypeVar("T")


class Producer:
    """Writes each record exactly once, and those of a key in order. Thread-safe."""

    def __init__(self, session: Session, sender: Sender) -> None:
        self._session = session
        self._sender = sender
        self._buffer = sender.buffer

    def put(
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
        added = self._buffer.add(data, key, hash_key, encoded)
        if type(added) is Delivery:
            return added
        deadline = None if timeout is None else time.monotonic() + timeout
        while not isinstance(added, Delivery):
            left = None if deadline is None else deadline - time.monotonic()
            if not added.wait(left):
                raise BufferFullError("ProducerFull", "the producer's buffer is full")
            added = self._buffer.add(data, key, hash_key, encoded)
        return added

    def flush(self, timeout: float | None = None) -> None:
        """Waits for all earlier records, and raises `DeliveryError` if any failed."""
        with self._session.flushing(self._sender, current_caller()):
            self._session.run(self._sender.flush(timeout))

    def metrics(self) -> ProducerMetrics:
        return self._sender.buffer.metrics()

    def close(self, timeout: float | None = None) -> None:
        """Flushes, and gives up the records that are left after `timeout`."""
        with self._session.closing(self._sender):
            self._session.run(self._sender.close(timeout))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, exception: object, *_: object) -> None:
        with keeping(exception):
            self.close()


def _complete(work: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine of a reader, which blocks in this interface."""
    try:
        work.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("a blocking reader has awaited a future")


class _Reader:
    def __init__(
        self, session: Session, opening: ConsumeOpen, options: Mapping[str, Any]
    ) -> None:
        self._session = session
        self._core = Reader(
            session.connection, opening, options, self._block, is_blocking=True
        )
        self._handling = Handling(self._core, options)
        session.run(session.open_reader(self._core.call))

    async def _block(self, work: Coroutine[Any, Any, T]) -> T:
        return self._session.run(work)

    def _take(self, count: int) -> Coroutine[Any, Any, list[Record]]:
        self._session.origin.check()
        return self._core.take(count)

    def stop(self) -> None:
        """Ends the reading. Call it from any thread or from a signal handler."""
        self._session.origin.check()
        self._core.call.stop()

    def metrics(self) -> ReaderMetrics:
        self._session.origin.check()
        return self._core.metrics()

    @property
    def lag(self) -> float:
        """How many seconds the current batch is behind its shard's newest record."""
        return self._core.lag

    def close(self) -> None:
        self._session.origin.check()
        try:
            _complete(self._core.prepare_close())
        finally:
            self._session.run(self._session.close_reader(self._core.call))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, exception: object, *_: object) -> None:
        self._core.is_aborted = exception is not None
        with keeping(exception):
            self.close()


class _Iterable(_Reader):
    def __iter__(self) -> Iterator[Record]:
        self._core.begin_loop()
        take_quickly = self._core.take_quickly
        while batch := self._next(1):
            yield batch[0]
            while record := take_quickly():
                yield record

    def __next__(self) -> Record:
        """It also marks the previous record as processed."""
        if record := self._core.take_quickly():
            return record
        if batch := self._next(1):
            return batch[0]
        raise StopIteration

    def batches(self, records_max: int = 1000) -> Iterator[list[Record]]:
        """Iterates over lists of records, each from one shard."""
        self._core.begin_loop()
        while batch := self._next(records_max):
            yield batch

    def _next(self, count: int) -> list[Record]:
        self._handling.check_iteration()
        return _complete(self._take(count))


class _Worker(_Reader):
    @property
    def worker_id(self) -> str:
        return self._core.call.opening.worker_id

    def holds_lease(self) -> bool:
        """Whether this worker still owns the shard of the current record."""
        self._session.origin.check()
        return self._core.holds_current()


class Consumer(_Iterable, _Worker):
    """A worker of a consumer group. Iterate over it, or run it, in one thread."""

    def run(self, handler: Callable[[Record], object]) -> None:
        """Calls `handler` for each record, with retries and dead letters."""
        _complete(self._handling.run(self._take, handler, has_outputs=False))

    def checkpoint(self, record: Record | None = None) -> None:
        """Marks the current record, or `record`, as processed, and checkpoints now."""
        _complete(self._core.checkpoint(record))


class Relay(_Worker):
    """A worker that turns one stream into another. Run it in one thread."""

    def run(self, function: Callable[[Record], Outputs]) -> None:
        """Writes what `function` returns or yields for each record, exactly once."""
        _complete(self._handling.run(self._take, function, has_outputs=True))


class Subscriber(_Iterable):
    """Reads a whole stream without a group. Iterate over it in one thread."""

    def positions(self) -> dict[str, str]:
        """Where to resume after the records that it has returned so far."""
        self._session.origin.check()
        return self._core.positions()


class Client:
    """A connection to a cluster. Thread-safe.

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
    def channel(self) -> grpc.Channel:
        """For the generated stubs, as in `QueuesStub(client.channel)`."""
        return cast(grpc.Channel, StubChannel(self._session, is_async=False))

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
        """Joins the group, which it creates if necessary."""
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

    def create_stream(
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
        self._session.run(
            _streams.create(self._connection, name, shards, exist_ok, encrypt)
        )

    def describe_stream(self, name: str) -> StreamDescriptionSummary:
        return self._session.run(_streams.describe(self._connection, name))

    def list_streams(self) -> list[str]:
        return self._session.run(_streams.list_names(self._connection))

    def delete_stream(self, name: str, *, missing_ok: bool = False) -> None:
        """Returns once the stream is gone."""
        self._session.run(_streams.delete(self._connection, name, missing_ok))

    def close(self) -> None:
        """It first closes the producers, consumers and subscribers that are open."""
        with self._session.closing():
            self._session.run(self._session.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, exception: object, *_: object) -> None:
        with keeping(exception):
            self.close()
