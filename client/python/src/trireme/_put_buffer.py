"""Holds a producer's records, in waves, until they have their outcomes.

Any thread may add records, and so may a signal handler that has interrupted a put. So
there is no lock: a put takes effect with one append to a wave, if that comes before the
wave's seal. Only the library's loop seals, takes and finishes waves.
"""

import collections
import contextlib
import copy
import itertools
import operator
import secrets
import time
import weakref
from collections.abc import Callable, Generator
from typing import Any, NamedTuple

from trireme import _exit
from trireme._errors import ClosedError, Error, invalid, log
from trireme._failures import Caller, Failure, Failures, current_caller
from trireme._fork import Origin
from trireme._latch import Latch

_WAVE_BYTES_MAX = 8 << 20
_WAVE_RECORDS_MAX = 8_000
_RECORD_BYTES_MAX = 10 << 20
_RECORD_OVERHEAD_BYTES = 256
_KEY_CHARACTERS_MAX = 256
_SEQUENCE_STEP = 1 << 80
_DATA_TYPES = (bytes, str, bytearray, memoryview)

# The data, the key, the hash key, the size and the caller's tick. The garbage collector
# ignores a tuple of plain values.
Message = tuple[bytes, str, int | None, int, int]
_SEAL: Message = b"", "", None, 0, 0
# The shard, a sequence number, and how many records later this one was stored.
Stored = tuple[str, str, int]


class PutResult(NamedTuple):
    shard_id: str
    sequence_number: str


class Wave:
    """The records that were put while the sender was busy with earlier ones."""

    def __init__(self, seconds: float, origin: Origin) -> None:
        self.open_until = time.monotonic() + seconds  # Its timeout counts from then.
        self.origin = origin
        self.inbox: list[Message] = []
        self.callers: dict[int, Caller] = {}
        self.size = 0  # An estimate, for the puts.
        self.is_announced = False  # To the sender.
        self.is_sealed = False
        self.messages: list[Message] = []  # Those before the seal.
        # By the place in `messages`.
        self.results: dict[int, Stored] = {}
        self.errors: dict[int, Error] = {}
        self.failures: dict[int, Failure] = {}
        self.done = Latch()

    def seal(self) -> None:
        if not self.is_sealed:
            self.is_sealed = True
            self.inbox.append(_SEAL)
            self.messages = self.inbox[: self.inbox.index(_SEAL)]


class Delivery:
    """The outcome of one put. Call `result`, or await it."""

    __slots__ = ("_place", "_wave")

    def __init__(self, wave: Wave, place: int) -> None:
        self._wave = wave
        self._place = place

    def done(self) -> bool:
        if not self._wave.done.is_set:
            self._wave.origin.check()
        return self._wave.done.is_set

    def result(self, timeout: float | None = None) -> PutResult:
        """Raises the record's `Error`, or `TimeoutError` if it is not done in time."""
        if not (self.done() or self._wave.done.wait(timeout)):
            raise TimeoutError("the record has no outcome yet")
        if error := self._wave.errors.get(self._place):
            self._wave.failures[self._place].is_seen = True
            # Each raise would add to a shared traceback.
            raise _exit.failing_if_ignored(copy.copy(error))
        shard_id, first, distance = self._wave.results[self._place]
        return PutResult(shard_id, str(int(first) + distance * _SEQUENCE_STEP))

    def __await__(self) -> Generator[Any, None, PutResult]:
        if not self.done():
            yield from self._wave.done.wait_async().__await__()
        return self.result()


def _check(data: bytes | str, key: str, hash_key: int | None, caller: int) -> Message:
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
    return data, key, hash_key, size + _RECORD_OVERHEAD_BYTES, caller


class PutBuffer:
    def __init__(
        self, stream: str, bytes_max: int, timeout: float, wake: Callable[[], None]
    ) -> None:
        """It calls `wake` when there is a new wave."""
        self.failures = Failures()
        self._origin = Origin()
        self._stream = stream
        self._bytes_max = bytes_max
        self._wave_bytes_max = min(bytes_max // 4, _WAVE_BYTES_MAX)
        self._wave_seconds = timeout / 10
        self._wake = wake
        self._made_up_keys = itertools.count(secrets.randbits(48))
        self._waves = collections.deque[Wave]()
        self._added_bytes = 0

        # Only the loop changes the rest.
        self._finished_bytes = 0
        self._taken = 0  # Of the oldest waves.
        self._is_closed = False

    # --- any thread ---

    def add(
        self, data: bytes | str, key: str | None, hash_key: int | None
    ) -> Delivery | Latch:
        """If it is full, it returns what to wait for before the next attempt."""
        now = time.monotonic()
        if now >= self._origin.checked_until:
            self._origin.check()
        if key is None:
            key = str(next(self._made_up_keys))
        caller = current_caller()
        message = _check(data, key, hash_key, caller.tick)
        size = message[3]
        used = self._added_bytes - self._finished_bytes
        if used > 0 and used + size > self._bytes_max and not self._is_closed:
            with contextlib.suppress(IndexError):
                return self._waves[0].done
        caller.has_put = True
        while True:
            wave = self._open_wave(now)
            if self._is_closed:  # Otherwise `close` finds this wave.
                error = ClosedError("Cancelled", "the producer is closed")
                _exit.fail_if_exiting(error)
                raise error
            wave.callers[caller.tick] = caller
            inbox = wave.inbox
            place = len(inbox)
            inbox.append(message)
            while inbox[place] is not message:
                place += 1
            if not (wave.is_sealed and _SEAL in inbox[:place]):
                break
        if not wave.is_announced:
            self._wake()
            wave.is_announced = True
        wave.size += size
        self._added_bytes += size
        return Delivery(wave, place)

    def _open_wave(self, now: float) -> Wave:
        try:
            wave = self._waves[-1]
            is_open = not wave.is_sealed and now < wave.open_until
            has_space = wave.size < self._wave_bytes_max
            if is_open and has_space and len(wave.inbox) < _WAVE_RECORDS_MAX:
                return wave
        except IndexError:
            pass
        wave = Wave(self._wave_seconds, self._origin)
        if not self._is_closed:
            self._waves.append(wave)
        return wave

    def last_wave(self) -> Wave | None:
        """The newest one that has records without outcomes."""
        return next((one for one in reversed(self._waves.copy()) if one.inbox), None)

    # --- the library's loop ---

    def take(self, *, only_if_full: bool = False) -> Wave | None:
        if self._taken + only_if_full >= len(self._waves):
            return None
        wave = self._waves[self._taken]
        wave.seal()
        self._taken += 1
        return wave

    def finish_oldest(self) -> None:
        wave = self._waves.popleft()
        self._taken -= 1
        messages = wave.inbox[: wave.inbox.index(_SEAL)]
        self._finished_bytes += sum(map(operator.itemgetter(3), messages))
        failures: dict[int, Failure] = {}
        for place, error in wave.errors.items():
            if (caller := messages[place][4]) not in failures:
                failures[caller] = Failure(weakref.ref(wave.callers[caller]), error)
            failures[caller].count += 1
            wave.failures[place] = failures[caller]
        if messages:
            self.failures.add_wave(list(failures.values()))
        if wave.errors:
            count, first = len(wave.errors), next(iter(wave.errors.values()))
            log.error("%d of the records for %s failed: %s", count, self._stream, first)
        wave.inbox, wave.callers = [_SEAL], {}
        wave.done.set()

    async def wait(self, timeout: float | None) -> bool:
        """Returns whether all earlier records have their outcomes."""
        if not (wave := self.last_wave()):
            return True
        if not wave.is_announced:  # A signal has interrupted its first put.
            self._wake()
        return await wave.done.wait_async(timeout)

    def close(self) -> None:
        if self._is_closed:
            return  # Later waves stay empty, and nothing would finish them.
        self._is_closed = True
        for wave in self._waves.copy():
            wave.seal()
