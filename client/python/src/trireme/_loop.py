"""The library's own event loop, on which all calls of a process run.

It has a thread of its own, so heartbeats continue while a program is busy. No code of
the user's runs on it. It shares no lock with other threads, because a signal handler
may wait for it wherever the main thread was interrupted.
"""

import asyncio
import contextvars
import os
import sys
import threading
from collections.abc import Callable, Coroutine
from typing import Any, Generic, TypeVar

from trireme._errors import ClosedError, Error
from trireme._latch import Latch
from trireme._log import log

T = TypeVar("T")
# By process ID. An inherited loop has no thread, and must not be touched.
_loops: dict[int, asyncio.AbstractEventLoop] = {}
_tasks: set[asyncio.Task[Any]] = set()


def check_threads() -> None:
    """gRPC's poller would be a green thread that blocks all others forever."""
    for name, module, is_patched, patch in (
        ("gevent", "gevent.monkey", "is_module_patched", "threading"),
        ("gevent", "gevent.monkey", "is_module_patched", "selectors"),
        ("gevent", "gevent.monkey", "is_module_patched", "queue"),
        ("eventlet", "eventlet.patcher", "is_monkey_patched", "thread"),
    ):
        if module in sys.modules and getattr(sys.modules[module], is_patched)(patch):
            raise Error(
                "Unsupported",
                f"{name} has monkey-patched '{patch}', but gRPC needs real threads; "
                f"run without {name}, for example with 'gunicorn -k gthread'",
            )


def is_started() -> bool:
    return os.getpid() in _loops


def is_current() -> bool:
    loop = asyncio._get_running_loop()
    return loop is not None and loop is _loops.get(os.getpid())


def _get() -> asyncio.AbstractEventLoop:
    check_threads()
    if sys.is_finalizing():  # Python has stopped the loop's thread.
        raise ClosedError("Cancelled", "the program has ended")
    pid = os.getpid()
    if pid not in _loops:
        loop = asyncio.new_event_loop()
        loop.call_soon(log.prepare_thread())
        threading.Thread(target=loop.run_forever, name="trireme", daemon=True).start()
        if _loops.setdefault(pid, loop) is not loop:
            loop.call_soon_threadsafe(loop.stop)
    return _loops[pid]


def post(function: Callable[[], object]) -> None:
    _get().call_soon_threadsafe(function, context=contextvars.Context())


class _Job(Generic[T]):
    _task: asyncio.Task[T]

    def __init__(self, work: Coroutine[Any, Any, T]) -> None:
        self.done = Latch()
        try:
            post(lambda: self._start(work))
        except (Error, RuntimeError):
            work.close()
            raise

    def _start(self, work: Coroutine[Any, Any, T]) -> None:
        self._task = asyncio.create_task(work)
        self._task.add_done_callback(self._end)
        _tasks.add(self._task)

    def _end(self, task: asyncio.Task[T]) -> None:
        _tasks.discard(task)
        if not task.cancelled():
            task.exception()  # Otherwise asyncio logs it, if nobody is waiting.
        self.done.set()

    def cancel(self) -> None:
        if not self.done.is_set:
            post(lambda: self._task.cancel())

    def result(self) -> T:
        if self._task.cancelled():
            raise ClosedError("Cancelled", "the client was closed during the call")
        return self._task.result()


def submit(work: Coroutine[Any, Any, Any]) -> None:
    _Job(work)


def run(work: Coroutine[Any, Any, T]) -> T:
    """Blocks the calling thread."""
    if is_current():
        work.close()
        raise RuntimeError("a finalizer cannot wait on the library's own thread")
    job = _Job(work)
    try:
        job.done.wait()
    finally:
        job.cancel()  # After a KeyboardInterrupt.
    return job.result()


async def run_async(work: Coroutine[Any, Any, T]) -> T:
    """For the user's event loop."""
    job = _Job(work)
    try:
        await job.done.wait_async()
    except asyncio.CancelledError:
        job.cancel()
        raise
    return job.result()


async def cancel(*tasks: asyncio.Task[Any]) -> None:
    """Returns once they have ended."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
