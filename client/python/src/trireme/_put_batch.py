"""Cuts waves into numbered PutRecords requests, and notes their outcomes."""

import bisect
import hashlib
import uuid
from collections.abc import Sequence

from trireme._errors import Error, OutcomeUnknownError, make_error, unknown
from trireme._put_buffer import Message, Wave
from trireme.v1 import records_pb2 as pb

BATCH_BYTES_MAX = 768 << 10  # Below nginx's default limit for a request.
BATCH_RECORDS_MAX = 500
_KEYS_BEFORE_PRUNING = 20_000
_RETRIED = {
    "InternalFailure",
    "LimitExceededException",
    "OutOfOrderProducerNumberException",
    "ProvisionedThroughputExceededException",
}


class PutBatch:
    def __init__(self, wave: Wave, request: pb.PutRecordsRequest) -> None:
        self.wave = wave
        self.request = request  # It has the records that are not settled yet.
        self.places: list[int] = []  # Where those are in the wave.
        self.size = 0
        self.ends_wave = False
        self.may_be_written = False  # An attempt had an unknown outcome.

    def settle(self, response: pb.PutRecordsResponse) -> Error | None:
        """Keeps the records that must be sent again, and returns the first reason."""
        if len(response.records) != len(self.places):
            self.may_be_written = True
            return unknown("a response has the wrong number of results")
        results = zip(self.places, response.records, strict=True)
        self.places, first = [], None
        if not response.failed_record_count:
            self.wave.results.update(results)
            return None
        kept = []
        for entry, (place, result) in zip(self.request.records, results, strict=True):
            if not result.error_code:
                self.wave.results[place] = result
                continue
            error = make_error(result.error_code, result.error_message)
            self.may_be_written |= isinstance(error, OutcomeUnknownError)
            if result.error_code in _RETRIED:
                kept.append(entry)
                self.places.append(place)
                first = first or error.retry_after(0)
            else:
                self._fail([place], error)
        # A message frees the memory of its parts only as a whole.
        self.request = pb.PutRecordsRequest(
            stream_name=self.request.stream_name,
            producer=self.request.producer,
            records=kept,
        )
        return first

    def give_up(self, error: Error) -> None:
        self._fail(self.places, error)
        self.places = []

    def _fail(self, places: list[int], error: Error) -> None:
        if self.may_be_written and not isinstance(error, OutcomeUnknownError):
            error = unknown(f"an attempt may have succeeded, and then: {error}")
        self.wave.errors.update(dict.fromkeys(places, error))


class Batcher:
    def __init__(self, stream: str) -> None:
        # The first hash keys of the open shards, ascending. They may be out of date.
        self.shard_starts: Sequence[bytes] = ()
        self._stream = stream
        self._producer = pb.Producer(producer_id=str(uuid.uuid4()), epoch=1)
        self._last_number = 0
        self._last_numbers: dict[str | int, int] = {}  # By key or hash key.
        self._prune_at = _KEYS_BEFORE_PRUNING

    def cut(self, wave: Wave, oldest_number: int | None) -> list[PutBatch]:
        """Returns at least one batch. Records below `oldest_number` are settled."""
        self._prune(oldest_number or self._last_number + 1)
        messages, wave.messages = wave.messages, []
        batches = [batch := self._new_batch(wave)]
        add, last_numbers = batch.request.records.add, self._last_numbers
        for place in self._order_of(messages):
            data, key, hash_key, size = messages[place]
            is_full = len(batch.places) == BATCH_RECORDS_MAX
            if is_full or (batch.size and batch.size + size > BATCH_BYTES_MAX):
                batches.append(batch := self._new_batch(wave))
                add = batch.request.records.add
            route = key if hash_key is None else hash_key
            number = self._last_number = self._last_number + 1
            after = last_numbers.get(route)
            entry = add(data=data, partition_key=key, number=number, after_number=after)
            if hash_key is not None:
                entry.explicit_hash_key = f"{hash_key:d}"
            last_numbers[route] = number
            batch.places.append(place)
            batch.size += size
        batch.ends_wave = True
        return batches

    def _new_batch(self, wave: Wave) -> PutBatch:
        request = pb.PutRecordsRequest(
            stream_name=self._stream, producer=self._producer
        )
        return PutBatch(wave, request)

    def _order_of(self, messages: list[Message]) -> Sequence[int]:
        """The cluster pays for each shard of a request, so it sorts by shard."""
        places, starts = range(len(messages)), self.shard_starts
        if len(starts) < 2 or len(messages) <= BATCH_RECORDS_MAX:
            return places
        shards = [
            bisect.bisect(
                starts,
                hashlib.md5(key.encode(), usedforsecurity=False).digest()
                if hash_key is None
                else int(hash_key).to_bytes(16),
            )
            for _, key, hash_key, _ in messages
        ]
        return sorted(places, key=shards.__getitem__)

    def _prune(self, oldest: int) -> None:
        if len(self._last_numbers) < self._prune_at:
            return
        numbers = self._last_numbers.items()
        self._last_numbers = {key: last for key, last in numbers if last >= oldest}
        self._prune_at = 2 * len(self._last_numbers) + _KEYS_BEFORE_PRUNING
