"""Sorts the records of a wave by shard, numbers them, and cuts them into batches."""

import bisect
import hashlib

from trireme._put_batch import Layout, PutBatch
from trireme._put_buffer import Message, Wave
from trireme.v1.streams_pb2 import ListShardsResponse

BATCH_BYTES_MAX = 768 << 10  # Below nginx's default limit for a request.
BATCH_RECORDS_MAX = 500
_KEYS_BEFORE_PRUNING = 20_000


def layout_of(listed: ListShardsResponse) -> Layout | None:
    shards = sorted(
        (int(one.hash_key_range.starting_hash_key or 0), one.shard_id, one.range_digest)
        for one in listed.shards
        if not one.sequence_number_range.ending_sequence_number
    )
    if not shards:
        return None
    starts, shard_ids, digests = zip(*shards, strict=True)
    keys = [start.to_bytes(16) for start in starts]
    return Layout(listed.stream_id, list(shard_ids), list(digests), keys)


def _shards_of(messages: list[Message], layout: Layout) -> list[int]:
    ends, md5 = layout.starts[1:], hashlib.md5
    return [
        bisect.bisect(
            ends,
            md5(key.encode(), usedforsecurity=False).digest()
            if hash_key is None
            else int(hash_key).to_bytes(16),
        )
        for _, key, hash_key, _, _ in messages
    ]


class Batcher:
    def __init__(self) -> None:
        self.layout: Layout | None = None
        self._last_number = 0
        self._last_numbers: dict[str | int, int] = {}  # By key or hash key.
        self._prune_at = _KEYS_BEFORE_PRUNING

    def cut(self, wave: Wave, oldest_number: int | None) -> list[PutBatch]:
        """Returns at least one batch. Records below `oldest_number` are settled."""
        self._prune(oldest_number or self._last_number + 1)
        messages, wave.messages = wave.messages, []
        layout = self.layout if len(messages) > BATCH_RECORDS_MAX else None
        shards = _shards_of(messages, layout) if layout else [0] * len(messages)
        batches = [batch := PutBatch(wave, layout)]
        last_numbers, number = self._last_numbers, self._last_number
        self._last_number += len(messages)
        for place in sorted(range(len(messages)), key=shards.__getitem__):
            data, key, hash_key, size, _ = messages[place]
            is_full = len(batch.entries) == BATCH_RECORDS_MAX
            if is_full or (batch.size and batch.size + size > BATCH_BYTES_MAX):
                batches.append(batch := PutBatch(wave, layout))
            route: str | int = key
            if hash_key is not None:
                route, batch.layout = hash_key, None  # The compact form has none.
            number += 1
            after, last_numbers[route] = last_numbers.get(route), number
            entry = shards[place], place, number, after, data, key, hash_key
            batch.entries.append(entry)
            batch.size += size
        batch.ends_wave = True
        return batches

    def _prune(self, oldest: int) -> None:
        if len(self._last_numbers) < self._prune_at:
            return
        numbers = self._last_numbers.items()
        self._last_numbers = {key: last for key, last in numbers if last >= oldest}
        self._prune_at = 2 * len(self._last_numbers) + _KEYS_BEFORE_PRUNING
