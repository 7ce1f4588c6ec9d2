"""Keeps a parent and its forked child apart (docs/internals/client-libraries.md#forks).

A child can use gRPC only if gRPC was not running at the fork. So the parent closes its
connections before a fork, if it can, and reconnects afterward.
"""

import asyncio
import contextlib
import ctypes
import gc
import importlib
import math
import os
import pathlib
import sys
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from typing import Protocol

import grpc

from trireme import _loop
from trireme._errors import ClosedError

_FORK_SUPPORT = "GRPC_ENABLE_FORK_SUPPORT"
_GRPC_THREADS = ("event_engine", "lifeguard", "grpc_", "default-exec", "resolver-exec")
_THREADS = pathlib.Path("/proc/self/task")
_CHECK_SECONDS = 50e-6  # A fork takes much longer.
_POLL_SECONDS = 0.002
_STOP_SECONDS = 2
_QUICK_STOP_SECONDS = 0.1
_IMPATIENT_SECONDS = 10
# Python 3.12 starts no thread after the main thread has ended, and gRPC then crashes.
# So gRPC must already be running while a producer may have records.
STARTS_GRPC_EARLY = sys.version_info[:2] == (3, 12)


class ForkError(ClosedError):
    """The object belongs to the parent process."""


class Origin:
    """The process that has created an object."""

    def __init__(self) -> None:
        self._pid = os.getpid()
        self.checked_until = -math.inf

    def is_here(self) -> bool:
        return self._pid == os.getpid()

    def check(self) -> None:
        """It needs no fork hook, because servers such as uWSGI do not run those."""
        if (now := time.monotonic()) < self.checked_until:
            return
        if not self.is_here():
            raise ForkError(
                "Cancelled",
                f"this object belongs to process {self._pid}, and cannot be used after "
                "a fork; create a new client in the child process",
            )
        self.checked_until = now + _CHECK_SECONDS


class Connection(Protocol):
    def is_reading(self) -> bool: ...
    def is_busy(self) -> bool: ...
    async def disconnect(self) -> None: ...
    async def start_grpc(self) -> None: ...


_connections = weakref.WeakSet[Connection]()  # The loop's own.
_started_early = weakref.WeakSet[Connection]()
_channels = weakref.WeakSet[grpc.aio.Channel]()
_kept: list[grpc.aio.Channel] = []
_running_in: int | None = None  # The process in which gRPC may be running.
_forking: dict[int, float] = {}  # Until when each thread holds calls back.
_patient_at = 0.0


def check_grpc() -> None:
    if _running_in not in (None, os.getpid()):
        raise ClosedError(
            "Cancelled",
            "cannot create a client: gRPC was in use when the parent process forked, "
            "and does not survive that; fork before the parent opens a reader or "
            "another gRPC channel, and while it has no call in flight, or use the "
            "start method 'spawn' or 'forkserver'",
        )


def is_pending() -> bool:
    """It expires, because a signal handler may wait for a call during a fork."""
    return time.monotonic() < max(_forking.copy().values(), default=0)


def resume() -> None:
    """This thread has forked, or a signal handler has interrupted that."""
    _forking.pop(threading.get_ident(), None)


async def admit(connection: Connection) -> None:
    """No call may begin while a fork is pending."""
    _connections.add(connection)
    while is_pending():
        await asyncio.sleep(_POLL_SECONDS)


async def start_early(connection: Connection) -> None:
    _started_early.add(connection)
    await connection.start_grpc()


@contextlib.contextmanager
def starting_grpc() -> Iterator[None]:
    """gRPC's own fork handlers abort the children of a busy parent.

    gRPC reads the variable when it first starts. Subprocesses should not inherit it.
    """
    global _running_in
    sets_variable = _running_in is None and _FORK_SUPPORT not in os.environ
    _running_in = os.getpid()
    if sets_variable:
        os.environ[_FORK_SUPPORT] = "0"
    try:
        yield
    finally:
        if sets_variable:
            del os.environ[_FORK_SUPPORT]


def track(channel: grpc.aio.Channel) -> grpc.aio.Channel:
    _channels.add(channel)
    return channel


def keep_grpc_running() -> None:
    """Freeing the last channel stops gRPC, which waits for every unfinished write.

    The write of a canceled upload does not finish while its node is frozen.
    """
    _kept[:] = _kept or list(_channels)[:1]
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(_kept))  # Also while Python exits.


def _has_grpc_threads() -> bool:
    for thread in _THREADS.iterdir():
        with contextlib.suppress(OSError):  # The thread has ended.
            if (thread / "comm").read_bytes().decode("latin").startswith(_GRPC_THREADS):
                return True
    return False


async def _ends(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while condition():
        if time.monotonic() >= deadline:
            return False
        await asyncio.sleep(_POLL_SECONDS)
    return True


async def _disconnect(patience: float) -> bool:
    if any(one.is_reading() for one in _connections):
        return False
    if not await _ends(lambda: any(one.is_busy() for one in _connections), patience):
        return False
    for connection in list(_connections):
        await connection.disconnect()
    return True


async def _confirm_stop(patience: float) -> bool:
    global _running_in
    if await _ends(_has_grpc_threads, patience):
        _running_in = None
    return _running_in is None


def _stop_grpc() -> None:
    """gRPC shuts down when its last channel and call have been freed."""
    global _patient_at
    _forking[threading.get_ident()] = time.monotonic() + 3 * _STOP_SECONDS
    if not _loop.is_started() or _loop.is_current() or not _THREADS.exists():
        return
    _loop.run(asyncio.sleep(0))  # A call that has just begun has its channel now.
    if _running_in != os.getpid():
        return
    # A pool forks many times, and should wait in vain only once.
    is_patient = time.monotonic() >= _patient_at
    patience = _STOP_SECONDS if is_patient else _QUICK_STOP_SECONDS
    if _loop.run(_disconnect(patience)):
        if is_patient and not _loop.run(_ends(_has_grpc_threads, _QUICK_STOP_SECONDS)):
            gc.collect()
        if _loop.run(_confirm_stop(patience)):
            _patient_at = 0.0
            return
    _patient_at = time.monotonic() + _IMPATIENT_SECONDS


async def _restart_grpc() -> None:
    for connection in list(_started_early):
        await connection.start_grpc()


def _continue_parent() -> None:
    resume()
    if _started_early and not _loop.is_current():
        _loop.run(_restart_grpc())


def _abandon() -> None:
    """Freeing a channel would wait for the parent's threads, and change its sockets."""
    _forking.clear()
    if _running_in is not None:
        ctypes.pythonapi.Py_IncRef(ctypes.py_object([*_channels, *_connections]))
    _connections.clear()
    _started_early.clear()


if hasattr(os, "register_at_fork"):
    # Its hook takes a lock that the loop needs, so it must run after ours, and so be
    # registered before. It cannot be imported in an exit hook.
    with contextlib.suppress(RuntimeError):
        importlib.import_module("concurrent.futures.thread")
    os.register_at_fork(
        before=_stop_grpc,
        after_in_parent=_continue_parent,
        after_in_child=_abandon,
    )
