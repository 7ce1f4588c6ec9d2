"""An event that is set once, and that any thread or event loop can wait for."""

import asyncio
import contextlib
import threading
from collections.abc import Callable


class Latch:
    """Setting it never blocks, even if a signal handler has interrupted a waiter.

    That is not true of `threading.Event` or `concurrent.futures.Future`.
    """

    def __init__(self) -> None:
        self.is_set = False
        self._waiters: set[Callable[[], None]] = set()

    def set(self) -> None:
        self.is_set = True
        for wake in self._waiters.copy():
            wake()

    def wait(self, timeout: float | None = None) -> bool:
        seconds = -1 if timeout is None else min(max(timeout, 0), threading.TIMEOUT_MAX)
        lock = threading.Lock()
        lock.acquire()
        try:
            self._waiters.add(lock.release)
            return self.is_set or lock.acquire(timeout=seconds)
        finally:
            self._waiters.discard(lock.release)

    async def wait_async(self, timeout: float | None = None) -> bool:
        loop, event = asyncio.get_running_loop(), asyncio.Event()
        thread = threading.get_ident()

        def wake() -> None:
            if threading.get_ident() == thread:
                return event.set()
            with contextlib.suppress(RuntimeError):  # The waiter's loop is closed.
                loop.call_soon_threadsafe(event.set)

        try:
            self._waiters.add(wake)
            if not self.is_set:
                async with asyncio.timeout(timeout):
                    await event.wait()
        except TimeoutError:
            return False
        finally:
            self._waiters.discard(wake)
        return True
