"""Holds a producer's records, in waves, until they have their outcomes.

Any thread may add records, and so may a signal handler that has interrupted a put. So
there is no lock: a put takes effect with one append to a wave, if that comes before the
wave's seal. Only the library's loop seals, takes and finishes waves.
"""

import collections
import copy
import dataclasses
import itertools
import math
import operator
import secrets
import weakref
from collections.abc import Callable, Generator, Sequence
from time import monotonic
from typing import Any, NamedTuple

from trireme import _exit
from trireme._encoding import (
    KEY_CHARACTERS_MAX,
    PREFIX,
    PREFIX_WITHOUT_HEADERS,
    bytes_of,
    check_route,
    has_headers,
    sequence_number_at,
)
from trireme._errors import ClosedError, Error, invalid, log
from trireme._failures import Caller, Failure, Failures, current_caller
from trireme._fork import Origin
from trireme._latch import Latch
from trireme._metrics import DeliveryHook, DeliveryMetrics, ProducerMetrics

_WAVE_BYTES_MAX = 8 << 20
_RECORD_BYTES_MAX = 10 << 20
_RECORD_OVERHEAD_BYTES = 256
_SAFE_DATA_BYTES = _RECORD_BYTES_MAX - KEY_CHARACTERS_MAX
# A put adds its encoded record, its route and its caller to a wave's inbox. One object
# for all three would keep the garbage collector busy.
_FIELDS = 3
_SEAL = (None,) * _FIELDS

Route = bytes | int  # A key, or a hash key.
# Numbers of records that were stored one after the other, their shard, and the first
# one's sequence number.
Run = tuple[Sequence[int], str, str]
_pack_prefix = PREFIX_WITHOUT_HEADERS.pack
_size_of = operator.attrgetter("size")


class PutResult(NamedTuple):
    shard_id: str
    sequence_number: str


class Wave:
    """The records that were put while the sender was busy with earlier ones.

    A record's place is its index in the order of the puts. The records are numbered in
    the order of their shards, and then of their places.
    """

    def __init__(self, seconds: float, origin: Origin) -> None:
        self.opened_at = monotonic()
        self.open_until = self.opened_at + seconds  # Its timeout counts from then.
        self.size = 0  # An estimate, for the puts.
        # Within these limits, a put needs no other checks of the wave or the buffer.
        self.checked_size = 0
        self.checked_until = -math.inf
        self.origin = origin
        self.inbox: list[Any] = []
        self.has_hash_keys = False
        self.has_headers = False
        self.is_announced = False  # To the sender.
        self.is_sealed = False
        # Those before the seal, by their places.
        self.records: list[bytes] = []
        self.shards: list[int] = []
        self.routes: list[Route] = []  # With hash keys, the batcher sorts it by number.
        self.first_number = 0
        self.runs: list[Run] = []
        self.errors: dict[int, Error] = {}  # By number.
        self.failures: dict[int, tuple[Error, Failure]] = {}  # By place.
        self.done = Latch()
        self._results: dict[int, tuple[str, str, int]] | None = None

    def is_open(self, size_max: int) -> bool:
        has_space = self.size < size_max
        return has_space and not self.is_sealed and monotonic() < self.open_until

    def is_due(self) -> bool:
        """Returns whether its time is nearly up, and renews `checked_until`."""
        self.origin.check()
        self.checked_until = min(self.origin.checked_until, self.open_until)
        return self.checked_until == self.open_until

    def seal(self) -> None:
        if not self.is_sealed:
            self.is_sealed = True
            end = len(self.inbox)
            self.inbox += _SEAL
            end = self.inbox.index(None, end)
            self.records = self.inbox[0:end:_FIELDS]
            self.routes = self.inbox[1:end:_FIELDS]

    def places(self) -> list[int]:
        """In the order of the records' numbers."""
        return sorted(range(len(self.shards)), key=self.shards.__getitem__)

    def result_at(self, place: int) -> PutResult:
        """Most programs never ask, so only the first call matches runs to places."""
        if self._results is None:
            places = self.places()
            self._results = {
                places[number - self.first_number]: (shard_id, first, distance)
                for numbers, shard_id, first in self.runs
                for distance, number in enumerate(numbers)
            }
        shard_id, first, distance = self._results[place]
        return PutResult(shard_id, sequence_number_at(first, distance))


class Delivery:
    """The outcome of one put. Call `result`, or await it."""

    # `PutBuffer.add` sets them, which takes less time than a constructor.
    __slots__ = ("_index", "_wave")
    _index: int  # In the wave's inbox.
    _wave: Wave

    def done(self) -> bool:
        if not self._wave.done.is_set:
            self._wave.origin.check()
        return self._wave.done.is_set

    def result(self, timeout: float | None = None) -> PutResult:
        """Raises the record's `Error`, or `TimeoutError` if it is not done in time."""
        if not (self.done() or self._wave.done.wait(timeout)):
            raise TimeoutError("the record has no outcome yet")
        place = self._index // _FIELDS
        if place in self._wave.failures:
            error, failure = self._wave.failures[place]
            failure.is_seen = True
            # Each raise would add to a shared traceback.
            raise _exit.failing_if_ignored(copy.copy(error))
        return self._wave.result_at(place)

    def __await__(self) -> Generator[Any, None, PutResult]:
        if not self.done():
            yield from self._wave.done.wait_async().__await__()
        return self.result()


_NO_WAVE = Wave(0, Origin())


class PutBuffer:
    def __init__(
        self, stream: str, bytes_max: int, timeout: float, wake: Callable[[], None]
    ) -> None:
        """It calls `wake` when there is a new wave."""
        self.failures = Failures()
        self.hook: DeliveryHook | None = None
        self._origin = Origin()
        self._stream = stream
        self._bytes_max = bytes_max
        self._wave_bytes_max = min(bytes_max // 4, _WAVE_BYTES_MAX)
        self._wave_seconds = timeout / 10
        self._wake = wake
        self._made_up_keys = itertools.count(secrets.randbits(48))
        self._waves = collections.deque[Wave]()
        self._has_had_hash_keys = False
        self._has_had_headers = False

        # Only the loop changes the rest.
        self.counters = ProducerMetrics()
        self._taken = 0  # Of the oldest waves.
        self._is_closed = False

    # --- any thread ---

    def add(
        self,
        data: bytes | str,
        key: str | None,
        hash_key: int | None,
        headers: list[bytes] | None,
    ) -> Delivery | Latch:
        """If it is full, it returns what to wait for before the next attempt.

        It takes about half of a producer's CPU time, so the usual put avoids calls.
        """
        route: Route
        if (
            type(data) is bytes
            and type(key) is str
            and hash_key is None
            and headers is None
            and key.isascii()
            and 0 < (key_size := len(key)) <= KEY_CHARACTERS_MAX
            and (data_size := len(data)) < _SAFE_DATA_BYTES
        ):
            route = key.encode()
            record = _pack_prefix(key_size, data_size) + route + data
        else:
            record, route = self._encode(data, key, hash_key, headers)
        size = len(record) + _RECORD_OVERHEAD_BYTES
        caller = current_caller()
        while True:
            try:
                wave = self._waves[-1]
            except IndexError:
                wave = _NO_WAVE
            if wave.size + size > wave.checked_size or (
                monotonic() > wave.checked_until and wave.is_due()
            ):
                if isinstance(found := self._wave_for(size), Latch):
                    return found
                wave = found
            caller.has_put = True
            inbox = wave.inbox
            index = len(inbox)
            inbox += (record, route, caller)
            while inbox[index] is not record:
                index += _FIELDS
            if not (wave.is_sealed and None in inbox[:index:_FIELDS]):
                break
            wave.checked_size = 0
        wave.size += size
        if not wave.is_announced:
            self._wake()
            wave.is_announced = True
        delivery = Delivery()
        delivery._wave = wave
        delivery._index = index
        return delivery

    def _encode(
        self,
        data: bytes | str,
        key: str | None,
        hash_key: int | None,
        headers: list[bytes] | None,
    ) -> tuple[bytes, Route]:
        check_route(key, hash_key)
        if key is None:
            key = str(next(self._made_up_keys))
        route: Route
        route = key_bytes = bytes_of(key, "the key")
        if hash_key is not None:
            route = operator.index(hash_key)
            self._has_had_hash_keys = True
        body, header_count = bytes_of(data, "the data"), 0
        if headers:
            body, header_count = b"".join([*headers, body]), len(headers)
            self._has_had_headers = True
        if (size := len(key_bytes) + len(body)) > _RECORD_BYTES_MAX:
            raise invalid(
                f"the record has {size} bytes; the limit is {_RECORD_BYTES_MAX}"
            )
        prefix = PREFIX.pack(len(key_bytes), 0, header_count, len(body))
        return prefix + key_bytes + body, route

    def _wave_for(self, size: int) -> Wave | Latch:
        self._origin.check()
        waves = self._waves.copy()
        free = self._bytes_max - sum(map(_size_of, waves))
        if size > free and free < self._bytes_max and not self._is_closed:
            return waves[0].done
        if waves and waves[-1].is_open(self._wave_bytes_max):
            wave = waves[-1]
        else:
            wave = Wave(self._wave_seconds, self._origin)
            if not self._is_closed:
                self._waves.append(wave)
        if self._is_closed:  # Otherwise `close` finds this wave, and seals it.
            error = ClosedError("Cancelled", "the producer is closed")
            _exit.fail_if_exiting(error)
            raise error
        wave.checked_size = min(wave.size + free, self._wave_bytes_max)
        wave.checked_until = self._origin.checked_until
        return wave

    def metrics(self) -> ProducerMetrics:
        self._origin.check()
        size = sum(map(_size_of, self._waves.copy()))
        return dataclasses.replace(self.counters, buffered_bytes=size)

    def last_wave(self) -> Wave | None:
        """The newest one that has records without outcomes."""
        return next((one for one in reversed(self._waves.copy()) if one.inbox), None)

    # --- the library's loop ---

    def take(self, *, only_if_full: bool = False) -> Wave | None:
        if self._taken + only_if_full >= len(self._waves):
            return None
        wave = self._waves[self._taken]
        wave.seal()
        wave.has_hash_keys = self._has_had_hash_keys and int in map(type, wave.routes)
        wave.has_headers = self._has_had_headers and any(map(has_headers, wave.records))
        self._taken += 1
        return wave

    def finish_oldest(self) -> None:
        wave = self._waves.popleft()
        self._taken -= 1
        failures: dict[Caller, Failure] = {}
        places = wave.places() if wave.errors else []
        for number, error in wave.errors.items():
            place = places[number - wave.first_number]
            if (caller := wave.inbox[place * _FIELDS + 2]) not in failures:
                failures[caller] = Failure(weakref.ref(caller), error)
            failures[caller].count += 1
            wave.failures[place] = error, failures[caller]
        if wave.records:
            self.failures.add_wave(list(failures.values()))
            self._count(wave)
        if wave.errors:
            count, first = len(wave.errors), next(iter(wave.errors.values()))
            log.error("%d of the records for %s failed: %s", count, self._stream, first)
        wave.inbox, wave.records, wave.routes = list(_SEAL), [], []
        wave.done.set()

    def _count(self, wave: Wave) -> None:
        stored, failed = len(wave.records) - len(wave.errors), len(wave.errors)
        self.counters.records += stored
        self.counters.failed_records += failed
        if self.hook:
            seconds = monotonic() - wave.opened_at
            self.hook.report(DeliveryMetrics(stored, failed, seconds))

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
