"""The counters of readers and producers, and what their hooks get."""

import dataclasses
import queue
import threading
from collections.abc import Callable
from typing import NamedTuple

from trireme._latch import Latch
from trireme._log import log


@dataclasses.dataclass
class ReaderMetrics:
    """The counters since a reader has opened, and its state."""

    records: int = 0  # That the program has processed.
    filtered_records: int = 0
    received_bytes: int = 0
    failed_attempts: int = 0
    dead_letters: int = 0
    outputs: int = 0
    lost_leases: int = 0
    stall_warnings: int = 0
    reconnects: int = 0
    shards: int = 0  # That it holds now.
    lag: float = 0  # The largest of those shards, in seconds.


class BatchMetrics(NamedTuple):
    """A batch that a reader has received and processed."""

    shard_id: str
    records: int
    filtered_records: int
    lag: float
    seconds: float


@dataclasses.dataclass
class ProducerMetrics:
    """The counters since a producer was created, and its state."""

    records: int = 0  # That are stored.
    failed_records: int = 0
    retries: int = 0  # Of requests.
    buffered_bytes: int = 0


class DeliveryMetrics(NamedTuple):
    """Records that were put at about the same time, and have their outcomes."""

    records: int
    failed_records: int
    seconds: float  # Since the first one's put.


class DeliveryHook:
    """Calls the user's function on a thread, because the library's loop must not."""

    def __init__(self, hook: Callable[[DeliveryMetrics], object]) -> None:
        self._hook = hook
        self._backlog = queue.SimpleQueue[DeliveryMetrics | None]()
        self._done = Latch()
        threading.Thread(target=self._run, name="trireme-hook", daemon=True).start()

    def report(self, metrics: DeliveryMetrics) -> None:
        self._backlog.put(metrics)

    async def close(self, timeout: float) -> None:
        self._backlog.put(None)
        await self._done.wait_async(timeout)

    def _run(self) -> None:
        while metrics := self._backlog.get():
            try:
                self._hook(metrics)
            except Exception:
                log.exception("on_delivery has failed")
        self._done.set()
