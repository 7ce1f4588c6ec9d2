"""Idle connections to the nodes. A new one costs far more than most calls."""

import collections
import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from typing import Protocol, TypeVar, cast


class Connection(Protocol):
    def is_reusable(self) -> bool: ...

    def close(self) -> None: ...


Kind = TypeVar("Kind", bound=Connection)


class Connections:
    """It reuses a connection that has been idle for less than `idle_seconds`."""

    def __init__(self, idle_seconds: float) -> None:
        self.idle_seconds = idle_seconds
        self.lock = threading.Lock()
        self.idle: dict[str, list[tuple[float, Connection]]]
        self.idle = collections.defaultdict(list)

    def take(self, address: str) -> Connection | None:
        with self.lock:
            while self.idle[address]:
                since, connection = self.idle[address].pop()
                is_recent = time.monotonic() - since < self.idle_seconds
                if is_recent and connection.is_reusable():
                    return connection
                connection.close()
        return None

    @contextlib.contextmanager
    def use(self, address: str, connect: Callable[[], Kind]) -> Iterator[Kind]:
        idle = self.idle
        connection = cast(Kind | None, self.take(address)) or connect()
        try:
            yield connection
        finally:
            with self.lock:
                if idle is self.idle and self.idle_seconds and connection.is_reusable():
                    idle[address].append((time.monotonic(), connection))
                else:
                    connection.close()

    def close(self) -> None:
        """Later calls connect again, also if a connection is in use now."""
        with self.lock:
            idle, self.idle = self.idle, collections.defaultdict(list)
        for connections in idle.values():
            for _, connection in connections:
                connection.close()
