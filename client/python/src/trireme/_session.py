"""What a client owns: its connection, and the producers and readers that are open."""

import asyncio
import contextlib
from collections.abc import Callable, Coroutine, Iterator, Sequence
from typing import Any, TypeVar

from trireme import _exit, _fork, _loop
from trireme._config import ClientOptions, resolve
from trireme._connection import Connection
from trireme._consume_call import ConsumeCall
from trireme._errors import DeliveryError, Error
from trireme._failures import Caller, Report, current_caller, error_of
from trireme._metrics import DeliveryMetrics
from trireme._sender import Sender

T = TypeVar("T")


def check_options(given: Any, known: type) -> None:
    """It also removes those that are None, unless a user may mean "never" by that."""
    if unexpected := given.keys() - known.__annotations__.keys():
        raise TypeError(f"unexpected keyword argument '{min(unexpected)}'")
    for name in [name for name, value in given.items() if value is None]:
        if name not in ("start", "checkpoint_interval", "lease_duration"):
            del given[name]


@contextlib.contextmanager
def keeping(exception: object) -> Iterator[None]:
    """For the end of a block. The user's error wins, but must not hide lost records."""
    try:
        yield
    except _fork.ForkError:
        pass  # The parent leaves the same block.
    except DeliveryError as error:
        is_exit = isinstance(exception, SystemExit)
        if exception is None or (is_exit and not getattr(exception, "code", 0)):
            raise
        is_same = isinstance(exception, Error) and exception.reason == error.reason
        if not (is_exit or is_same):
            _exit.fail(error)
    except Error:
        if exception is None:
            raise


def _raise_failures(*reports: Report) -> None:
    if error := error_of(one for report in reports for one in report.take()):
        raise _exit.failing_if_ignored(error)


class Session:
    def __init__(
        self, endpoints: str | Sequence[str] | None, options: ClientOptions
    ) -> None:
        check_options(options, ClientOptions)
        _loop.check_threads()
        _fork.check_grpc()
        self.origin = _fork.Origin()
        self.connection = Connection(resolve(endpoints, options))
        self._readers: set[ConsumeCall] = set()
        self._senders: set[Sender] = set()  # Until a close has reported their failures.
        _exit.watch(self._close_at_exit)

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        return _loop.run(self._checked(work))

    async def run_async(self, work: Coroutine[Any, Any, T]) -> T:
        return await _loop.run_async(self._checked(work))

    def _checked(self, work: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
        try:
            self.origin.check()
        except Error:
            work.close()
            raise
        _fork.resume()
        return work

    def new_sender(
        self,
        stream: str,
        buffer_bytes: int,
        timeout: float,
        level: int,
        hook: Callable[[DeliveryMetrics], object] | None,
    ) -> Sender:
        self.origin.check()
        try:
            if _fork.STARTS_GRPC_EARLY:
                self.run(_fork.start_early(self.connection))
            sender = Sender(self.connection, stream, buffer_bytes, timeout, level, hook)
        except RuntimeError as error:  # Python 3.12 starts no thread in an exit hook.
            _exit.fail_if_exiting(error)
            raise
        self._senders.add(sender)
        _exit.watch(self._close_at_exit)
        _exit.watch_pool_worker()
        return sender

    @contextlib.contextmanager
    def flushing(self, sender: Sender, caller: Caller) -> Iterator[None]:
        """It reports in the caller's thread, so that no cancellation loses a report."""
        report = Report(sender.buffer.failures, caller, is_close=False)
        yield
        _raise_failures(report)

    @contextlib.contextmanager
    def closing(self, sender: Sender | None = None) -> Iterator[None]:
        """For one producer, or for the whole client."""
        senders = [sender] if sender else list(self._senders)
        reports = [
            Report(one.buffer.failures, current_caller(), is_close=True)
            for one in senders
        ]
        try:
            yield
        except _fork.ForkError:
            raise
        except Error:  # Lost records matter more than a reader's error.
            _raise_failures(*reports)
            raise
        self._senders.difference_update(senders)
        if not (sender or self._senders):
            _exit.forget(self._close_at_exit)
        _raise_failures(*reports)

    async def open_reader(self, reader: ConsumeCall) -> None:
        self._readers.add(reader)
        try:
            await reader.open()
        except BaseException:
            await self.close_reader(reader)
            raise

    async def close_reader(self, reader: ConsumeCall) -> None:
        self._readers.discard(reader)
        await reader.close()

    async def close(self, timeout: float | None = None) -> None:
        readers, self._readers = self._readers, set()
        outcomes = await asyncio.gather(
            *(one.close(timeout) for one in list(self._senders)),
            *(one.close() for one in readers),
            return_exceptions=True,
        )
        await self.connection.close()
        for outcome in outcomes:
            if outcome is not None:
                raise outcome

    def _close_at_exit(self, timeout: float | None) -> None:
        """A program that forgets to close must not lose its last records."""
        if not (self._senders or _loop.is_started()):
            return
        buffers = [one.buffer for one in list(self._senders)]
        try:
            self.run(self.close(timeout))
        except Error as error:
            if any(buffer.last_wave() for buffer in buffers):
                _exit.fail(error)
        unnoticed = (one for buffer in buffers for one in buffer.failures.unnoticed())
        if lost := error_of(unnoticed):
            _exit.fail(lost)
