"""The library's own event loop, on which all calls of a process run.

It has a thread of its own, so heartbeats continue while a program is busy. No code of
the user's runs on it.
"""

import asyncio
import concurrent.futures
import contextvars
import os
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from trireme._errors import ClosedError

T = TypeVar("T")
_lock = threading.Lock()
_started: tuple[int, asyncio.AbstractEventLoop] | None = None  # With its process ID.


def is_usable() -> bool:
    return _started is not None and _started[0] == os.getpid()


def _get() -> asyncio.AbstractEventLoop:
    global _started
    if _started is None:  # Later calls take no lock, which a signal handler must not.
        with _lock:
            if _started is None:
                _started = os.getpid(), asyncio.new_event_loop()
                run = _started[1].run_forever
                threading.Thread(target=run, name="trireme", daemon=True).start()
    if not is_usable():
        raise ClosedError(
            "Cancelled",
            "gRPC cannot be used after a fork; create the first client in the child "
            "process, or start that process with 'spawn'",
        )
    return _started[1]


def post(function: Callable[[], object]) -> None:
    _get().call_soon_threadsafe(function, context=contextvars.Context())


def submit(work: Coroutine[Any, Any, T]) -> concurrent.futures.Future[T]:
    try:
        return asyncio.run_coroutine_threadsafe(work, _get())
    except ClosedError:
        work.close()
        raise


def run(work: Coroutine[Any, Any, T]) -> T:
    """Blocks the calling thread."""
    future = submit(work)
    try:
        return future.result()
    finally:
        future.cancel()  # After a KeyboardInterrupt.


async def run_async(work: Coroutine[Any, Any, T]) -> T:
    """For the user's event loop."""
    return await asyncio.wrap_future(submit(work))


async def cancel(*tasks: asyncio.Task[Any]) -> None:
    """Returns once they have ended."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
