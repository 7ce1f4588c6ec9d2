"""The library's logger, which never blocks the library's loop for long.

A signal handler may wait for that loop while the code that it has interrupted holds a
lock of `logging` or of a file. So another thread writes the loop's messages.
"""

import contextlib
import functools
import logging
import queue
import threading
from collections.abc import Callable
from typing import Any

from trireme._latch import Latch

_WAIT_SECONDS = 0.1
_BACKLOG_MAX = 1000


class _Log(logging.LoggerAdapter):  # type: ignore[type-arg]
    def __init__(self) -> None:
        super().__init__(logging.getLogger("trireme"))
        self._thread = threading.local()

    def prepare_thread(self) -> Callable[[], None]:
        """Starts a writer. The thread that calls the result logs through it."""
        backlog = queue.SimpleQueue[tuple[Callable[[], None], Latch]]()

        def write_all() -> None:
            while True:
                write, written = backlog.get()
                with contextlib.suppress(Exception):
                    write()
                written.set()
                del write  # Its arguments may keep a connection alive.

        threading.Thread(target=write_all, name="trireme-log", daemon=True).start()
        return functools.partial(setattr, self._thread, "backlog", backlog)

    def log(self, level: int, msg: object, *args: object, **options: Any) -> None:
        write = functools.partial(self.logger.log, level, msg, *args, **options)
        backlog = getattr(self._thread, "backlog", None)
        if backlog is None:
            write()
        elif (length := backlog.qsize()) < _BACKLOG_MAX:
            backlog.put((write, written := Latch()))
            written.wait(0 if length else _WAIT_SECONDS)


log = _Log()
