"""Stores a program's last records, or changes its exit code.

See docs/internals/client-libraries.md#exit.
"""

import atexit
import contextlib
import ctypes
import functools
import multiprocessing
import os
import signal
import sys
import threading
from collections.abc import Callable
from typing import Any, NoReturn

_EXIT_CODE = 120  # Python's own for output that it cannot flush.
_TERMINATION_SECONDS = 10
_IS_LOSS = "_trireme_is_loss"

Close = Callable[[float | None], None]
_imported_in = os.getpid()
# By process ID, because a child must leave its parent's clients alone.
_open: dict[int, set[Close]] = {}
_failures: dict[int, BaseException] = {}


def watch(close: Close) -> None:
    """`close` is called with a timeout when the process ends."""
    first: set[Close] = set()
    closers = _open.setdefault(os.getpid(), first)
    closers.add(close)
    if closers is not first:
        return
    atexit.register(_LastHook())
    threading.excepthook = functools.partial(_end_thread, threading.excepthook)
    if os.getpid() != _imported_in or multiprocessing.parent_process():
        os._exit = functools.partial(_exit_child, os._exit)


def forget(close: Close) -> None:
    _open.get(os.getpid(), set()).discard(close)


def fail(error: BaseException) -> None:
    """The program has lost records, and may never learn of it."""
    _failures.setdefault(os.getpid(), error)


def fail_if_exiting(error: BaseException) -> None:
    """Python ignores an exception in an exit hook or in a late thread."""
    if not (threading.main_thread().is_alive() or threading.current_thread().daemon):
        fail(error)


def failing_if_ignored(error: Exception) -> Exception:
    """Returns the error of failed records, for the caller to raise."""
    fail_if_exiting(error)
    setattr(error, _IS_LOSS, True)
    return error


def _end_thread(
    report: Callable[[threading.ExceptHookArgs], object], end: threading.ExceptHookArgs
) -> None:
    """An exception that ends a thread does not change the exit code by itself."""
    if end.exc_value and hasattr(end.exc_value, _IS_LOSS):
        fail(end.exc_value)
    report(end)


def watch_pool_worker() -> None:
    """The end of `with Pool()` sends SIGTERM to workers that have done their tasks."""
    is_main = threading.current_thread() is threading.main_thread()
    is_default = signal.getsignal(signal.SIGTERM) == signal.SIG_DFL
    is_worker = os.name == "posix" and multiprocessing.current_process().daemon
    if is_main and is_default and is_worker:
        signal.signal(signal.SIGTERM, _terminate)
        _watch_signals()


def _watch_signals() -> None:
    """Python runs no handler if the signal arrives just as the main thread blocks.

    A pool's worker blocks at that very moment, and the pool would wait for it forever.
    """
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    if (users := signal.set_wakeup_fd(writer, warn_on_full_buffer=False)) != -1:
        signal.set_wakeup_fd(users)
        os.close(reader)
        os.close(writer)
        return

    def read_all() -> None:
        while numbers := os.read(reader, 64):
            is_ours = signal.getsignal(signal.SIGTERM) is _terminate
            if is_ours and signal.SIGTERM in numbers:
                _terminate()

    os.register_at_fork(after_in_child=lambda: signal.set_wakeup_fd(-1))
    threading.Thread(target=read_all, name="trireme-signals", daemon=True).start()


def _terminate(*_: object) -> None:
    # Unlike `signal.signal`, this restores the default on any thread.
    ctypes.pythonapi.PyOS_setsig(signal.SIGTERM, None)
    try:
        _close_all(_TERMINATION_SECONDS)
    finally:
        signal.raise_signal(signal.SIGTERM)


def _close_all(timeout: float | None) -> bool:
    """Returns whether the process may report success."""
    try:
        for close in list(_open.get(os.getpid(), ())):
            close(timeout)
    except BaseException as interruption:
        fail(interruption)
    if (failure := _failures.get(os.getpid())) is None:
        return True
    # The program may have closed its log by now.
    cause = f"{type(failure).__name__}: {failure}"
    with contextlib.suppress(OSError):
        os.write(2, f"trireme: some records were not stored: {cause}\n".encode())
    return False


def _exit_child(exit_now: Callable[[int], NoReturn], status: int) -> NoReturn:
    """A forked child usually ends with `os._exit`, which runs no hooks."""
    exit_now(status or (0 if _close_all(None) else _EXIT_CODE))


class _FailingFlush:
    """Python exits with 120 if its last flush of `sys.stderr` fails.

    No other way to set the exit code lets Python finish its cleanup.
    """

    closed = False

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def flush(self) -> None:
        self._stream.flush()
        if sys.is_finalizing():
            raise OSError("some records were not stored")


class _LastHook:
    """`atexit` frees its hooks after it has called them all, while threads still run.

    That includes a hook which was registered too late to be called.
    """

    def __init__(self) -> None:
        self._pid = os.getpid()

    def __call__(self) -> None:
        pass

    def __del__(self) -> None:
        if self._pid == os.getpid() and not _close_all(None):
            sys.stderr = _FailingFlush(sys.stderr)
