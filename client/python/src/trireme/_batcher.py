"""Sorts the records of a wave by shard, numbers them, and cuts them into batches.

A loop in Python would cost more for each record than all the rest, so `map` does that.
"""

import bisect
import collections
import functools
import hashlib
import importlib
import itertools
from collections.abc import Iterable, Iterator
from typing import Any

from trireme._put_batch import ENTRIES_MAX, Layout, Part, PutBatch
from trireme._put_buffer import Route, Wave
from trireme.v1.streams_pb2 import ListShardsResponse

BATCH_BYTES_MAX = 768 << 10  # Below nginx's default limit for a request.
BATCH_RECORDS_MAX = 5_000
_PART_BYTES_MAX = 512 << 10  # Readers get it as it is only if it fits an event.
_CACHED_KEYS_MAX = 32_768
_UNCACHED_KEYS = 32 * _CACHED_KEYS_MAX

try:  # For a short key, it takes half the time of OpenSSL's.
    _md5: Any = importlib.import_module("_md5").md5
except ImportError:
    _md5 = functools.partial(hashlib.md5, usedforsecurity=False)
_digest = type(_md5()).digest


def layout_of(listed: ListShardsResponse) -> Layout | None:
    shards = sorted(
        (int(one.hash_key_range.starting_hash_key or 0), one.shard_id, one.range_digest)
        for one in listed.shards
        if not one.sequence_number_range.ending_sequence_number
    )
    if not shards:
        return None
    starts, shard_ids, digests = zip(*shards, strict=True)
    ends = [start.to_bytes(16) for start in starts[1:]]
    return Layout(listed.stream_id, list(shard_ids), list(digests), ends)


class Router:
    """Finds the shards of records in one layout."""

    def __init__(self, layout: Layout) -> None:
        self.layout = layout
        self._cache: dict[Route, int] = {}
        self._hits = 0  # Since the cache was empty.
        self._uncached_left = 0

    def shards_of(self, wave: Wave) -> list[int]:
        if not self.layout.ends:
            return [0] * len(wave.routes)
        if not wave.has_hash_keys:
            return self._shards_of_keys(wave.routes)
        hash_keys = (
            route.to_bytes(16) if isinstance(route, int) else _md5(route).digest()
            for route in wave.routes
        )
        return list(self._locate(hash_keys))

    def _shards_of_keys(self, keys: list[Route]) -> list[int]:
        if self._uncached_left > 0:
            self._uncached_left -= len(keys)
            return list(self._compute(keys))
        cache = self._cache
        try:
            shards = list(map(cache.__getitem__, keys))
        except KeyError:
            new = set(keys).difference(cache)
            cache.update(zip(new, self._compute(new), strict=True))
            self._hits -= len(new)
            shards = list(map(cache.__getitem__, keys))
        self._hits += len(keys)
        if len(cache) > _CACHED_KEYS_MAX:
            # With mostly unique keys, the cache costs more than it saves.
            self._uncached_left = _UNCACHED_KEYS if self._hits < len(cache) else 0
            self._cache, self._hits = {}, 0
        return shards

    def _compute(self, keys: Iterable[Route]) -> Iterator[int]:
        return self._locate(map(_digest, map(_md5, keys)))

    def _locate(self, hash_keys: Iterable[bytes]) -> Iterator[int]:
        return map(bisect.bisect, itertools.repeat(self.layout.ends), hash_keys)


def _by_shard(records: list[bytes], shards: list[int]) -> list[tuple[int, list[bytes]]]:
    lists = collections.defaultdict[int, list[bytes]](list)
    collections.deque(map(list.append, map(lists.__getitem__, shards), records), 0)
    return sorted(lists.items())


class Batcher:
    def __init__(self) -> None:
        self._router: Router | None = None
        self._next_number = 1

    @property
    def layout(self) -> Layout | None:
        return self._router.layout if self._router else None

    def use(self, layout: Layout | None) -> None:
        if layout != self.layout:
            self._router = Router(layout) if layout else None

    def cut(self, wave: Wave) -> list[PutBatch]:
        """Returns at least one batch."""
        records, router = wave.records, self._router
        wave.first_number = self._next_number
        wave.shards = router.shards_of(wave) if router else [0] * len(records)
        if router and wave.has_hash_keys:
            wave.routes = [wave.routes[place] for place in wave.places()]
        # The compact form has no hash keys.
        batches = [PutBatch(wave, None if wave.has_hash_keys else self.layout)]
        for shard, of_shard in _by_shard(records, wave.shards):
            self._add(batches, shard, of_shard)
        batches[-1].ends_wave = True
        return batches

    def _add(self, batches: list[PutBatch], shard: int, records: list[bytes]) -> None:
        offsets = list(itertools.accumulate(map(len, records), initial=0))
        batch, start = batches[-1], 0
        records_max = BATCH_RECORDS_MAX if batch.layout else ENTRIES_MAX
        while True:
            space = min(_PART_BYTES_MAX, BATCH_BYTES_MAX - batch.size)
            end = bisect.bisect(offsets, offsets[start] + space) - 1
            end = min(end, start + records_max - batch.count)
            if not batch.parts:
                end = max(end, start + 1)
            if end > start:
                numbers = range(self._next_number, self._next_number + end - start)
                batch.parts.append(Part(shard, numbers, records[start:end]))
                batch.count += len(numbers)
                batch.size += offsets[end] - offsets[start]
                self._next_number, start = numbers.stop, end
            if start == len(records):
                return
            batches.append(batch := PutBatch(batch.wave, batch.layout))
