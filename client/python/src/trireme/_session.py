"""What a client owns: its connection, and the producers and readers that are open."""

import asyncio
import atexit
import contextlib
import multiprocessing.util
from collections.abc import Sequence
from typing import Any, TypeVar

from trireme import _loop
from trireme._config import ClientOptions, resolve
from trireme._connection import Connection
from trireme._errors import Error
from trireme._follower import Follower
from trireme._sender import Sender
from trireme._worker import Worker

_Reader = TypeVar("_Reader", Follower, Worker)


def check_options(given: Any, known: type) -> None:
    """It also removes those that are None, unless a user may mean "never" by that."""
    if unexpected := given.keys() - known.__annotations__.keys():
        raise TypeError(f"unexpected keyword argument '{min(unexpected)}'")
    for name in [name for name, value in given.items() if value is None]:
        if name not in ("start", "checkpoint_interval", "lease_duration"):
            del given[name]


def keeping(exception: object) -> contextlib.AbstractContextManager[None]:
    """For the end of a block. Failed records are logged, so the user's error wins."""
    return contextlib.suppress(Error) if exception else contextlib.nullcontext()


class Session:
    def __init__(
        self, endpoints: str | Sequence[str] | None, options: ClientOptions
    ) -> None:
        check_options(options, ClientOptions)
        self.connection = Connection(resolve(endpoints, options))
        self._open: set[Sender | Follower | Worker] = set()
        # A program that forgets to close must not lose its last records.
        atexit.register(self._close_at_exit)
        # A process that multiprocessing has forked does not run those functions.
        self._at_child_exit = multiprocessing.parent_process() and (
            multiprocessing.util.Finalize(None, self._close_at_exit, exitpriority=0)
        )

    def new_sender(self, stream: str, buffer_bytes: int, timeout: float) -> Sender:
        sender = Sender(self.connection, stream, buffer_bytes, timeout)
        self._open.add(sender)
        return sender

    async def open_reader(self, reader: _Reader) -> None:
        self._open.add(reader)
        try:
            await reader.open()
        except BaseException:
            await self.close_reader(reader)
            raise

    async def close_reader(self, reader: Follower | Worker) -> None:
        self._open.discard(reader)
        await reader.close()

    async def close_sender(self, sender: Sender, timeout: float | None) -> None:
        self._open.discard(sender)
        await sender.close(timeout)

    async def close(self) -> None:
        atexit.unregister(self._close_at_exit)
        if self._at_child_exit:
            self._at_child_exit.cancel()
        closing, self._open = self._open, set()
        outcomes = await asyncio.gather(
            *(one.close() for one in closing), return_exceptions=True
        )
        await self.connection.close()
        for outcome in outcomes:
            if outcome is not None:
                raise outcome

    def _close_at_exit(self) -> None:
        if _loop.is_usable():
            _loop.run(self.close())
