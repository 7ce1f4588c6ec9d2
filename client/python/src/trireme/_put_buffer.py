"""Holds a producer's records, in waves, until they have their outcomes.

Any thread may add records. Only the sender takes and finishes waves.
"""

import asyncio
import collections
import concurrent.futures
import copy
import itertools
import operator
import secrets
import threading
import time
from collections.abc import Callable, Generator
from typing import Any, NamedTuple

from trireme._errors import ClosedError, DeliveryError, Error, invalid, log

_WAVE_BYTES_MAX = 8 << 20
_WAVE_RECORDS_MAX = 8_000
_RECORD_BYTES_MAX = 10 << 20
_RECORD_OVERHEAD_BYTES = 256
_KEY_CHARACTERS_MAX = 256
_SEQUENCE_STEP = 1 << 80
_DATA_TYPES = (bytes, str, bytearray, memoryview)

# The data, the key, the hash key and the size.
Message = tuple[bytes, str, int | None, int]
# The shard, a sequence number, and how many records later this one was stored.
Stored = tuple[str, str, int]


class PutResult(NamedTuple):
    shard_id: str
    sequence_number: str


class Wave:
    """The records that were put while the sender was busy with earlier ones."""

    def __init__(self, seconds: float) -> None:
        self.open_until = time.monotonic() + seconds  # Its timeout counts from then.
        self.messages: list[Message] = []
        self.size = 0
        self.is_sealed = False
        # By the place in `messages`.
        self.results: dict[int, Stored] = {}
        self.errors: dict[int, Error] = {}
        self.done = concurrent.futures.Future[None]()
        self.done.set_running_or_notify_cancel()  # No waiter can cancel it now.


class Delivery:
    """The outcome of one put. Call `result`, or await it."""

    __slots__ = ("_place", "_wave")

    def __init__(self, wave: Wave, place: int) -> None:
        self._wave = wave
        self._place = place

    def done(self) -> bool:
        return self._wave.done.done()

    def result(self, timeout: float | None = None) -> PutResult:
        """Raises the record's `Error`, or `TimeoutError` if it is not done in time."""
        self._wave.done.result(timeout)
        if error := self._wave.errors.get(self._place):
            raise copy.copy(error)  # Each raise would add to a shared traceback.
        shard_id, first, distance = self._wave.results[self._place]
        return PutResult(shard_id, str(int(first) + distance * _SEQUENCE_STEP))

    def __await__(self) -> Generator[Any, None, PutResult]:
        if not self.done():
            yield from asyncio.wrap_future(self._wave.done).__await__()
        return self.result()


def _check(data: bytes | str, key: str, hash_key: int | None) -> Message:
    if not isinstance(key, str):
        raise TypeError(f"the key must be a str, not {type(key).__name__}")
    if not 0 < len(key) <= _KEY_CHARACTERS_MAX:
        raise invalid(f"the key has {len(key)} characters; it must have 1 to 256")
    if hash_key is not None and not 0 <= operator.index(hash_key) < 1 << 128:
        raise invalid(f"the hash key is {hash_key}; it must be 0 to 2**128 - 1")
    if not isinstance(data, _DATA_TYPES):
        raise TypeError(f"the data must be bytes or a str, not {type(data).__name__}")
    try:
        if type(data) is not bytes:
            data = data.encode() if isinstance(data, str) else bytes(data)
        size = len(data) + len(key.encode())
    except UnicodeEncodeError as error:
        raise invalid(f"the key or the data is not valid text: {error}") from None
    if size > _RECORD_BYTES_MAX:
        raise invalid(f"the record has {size} bytes; the limit is {_RECORD_BYTES_MAX}")
    return data, key, hash_key, size + _RECORD_OVERHEAD_BYTES


class PutBuffer:
    def __init__(
        self, stream: str, bytes_max: int, timeout: float, wake: Callable[[], None]
    ) -> None:
        """It calls `wake` when there is a new wave."""
        self._stream = stream
        self._bytes_max = bytes_max
        self._wave_bytes_max = min(bytes_max // 4, _WAVE_BYTES_MAX)
        self._wave_seconds = timeout / 10
        self._wake = wake
        self._made_up_keys = itertools.count(secrets.randbits(48))
        self._lock = threading.Lock()  # It guards the rest.
        self._waves = collections.deque[Wave]()
        self._taken = 0  # Of the oldest waves.
        self._bytes = 0
        self._is_closed = False
        self._failures = 0
        self._first_failure: Error | None = None

    def add(
        self, data: bytes | str, key: str | None, hash_key: int | None
    ) -> Delivery | concurrent.futures.Future[None]:
        """If it is full, it returns what to wait for before the next attempt."""
        if key is None:
            key = str(next(self._made_up_keys))
        message = _check(data, key, hash_key)
        size = message[-1]
        with self._lock:
            if self._is_closed:
                raise ClosedError("Cancelled", "the producer is closed")
            if self._waves and self._bytes + size > self._bytes_max:
                return self._waves[0].done
            wave = self._open_wave()
            wave.size += size
            self._bytes += size
            wave.messages.append(message)
            return Delivery(wave, len(wave.messages) - 1)

    def _open_wave(self) -> Wave:
        if self._waves and not (wave := self._waves[-1]).is_sealed:
            has_space = wave.size < self._wave_bytes_max
            is_young = time.monotonic() < wave.open_until
            if has_space and is_young and len(wave.messages) < _WAVE_RECORDS_MAX:
                return wave
            wave.is_sealed = True
        self._wake()  # The sender gets the lock only after the wave is there.
        self._waves.append(Wave(self._wave_seconds))
        return self._waves[-1]

    def take(self, *, only_if_full: bool = False) -> Wave | None:
        with self._lock:
            if self._taken == len(self._waves):
                return None
            wave = self._waves[self._taken]
            if only_if_full and not wave.is_sealed:
                return None
            wave.is_sealed = True
            self._taken += 1
            return wave

    def finish_oldest(self) -> None:
        with self._lock:
            wave = self._waves.popleft()
            self._taken -= 1
            self._bytes -= wave.size
            error = next(iter(wave.errors.values()), None)
            self._first_failure = self._first_failure or error
            self._failures += len(wave.errors)
        if error:
            count = len(wave.errors)
            log.error("%d of the records for %s failed: %s", count, self._stream, error)
        wave.done.set_result(None)

    async def wait(self, timeout: float | None) -> bool:
        """Returns whether all earlier records have their outcomes."""
        with self._lock:
            if not self._waves:
                return True
            done = asyncio.wrap_future(self._waves[-1].done)
        await asyncio.wait([done], timeout=timeout)
        return done.done()

    def close(self) -> None:
        with self._lock:
            self._is_closed = True

    def raise_failures(self) -> None:
        """Those since the last call."""
        with self._lock:
            count, first = self._failures, self._first_failure
            self._failures, self._first_failure = 0, None
        if first:
            raise DeliveryError(count, first) from first
