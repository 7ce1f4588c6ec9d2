"""The records of one PutRecords request, and their outcomes."""

import itertools
import operator
from typing import NamedTuple

from trireme._errors import Error, OutcomeUnknownError, make_error, unknown
from trireme._put_buffer import Stored, Wave
from trireme.v1 import records_pb2 as pb

OUT_OF_ORDER = "OutOfOrderProducerNumberException"
_RETRIED = {
    "InternalFailure",
    "LimitExceededException",
    OUT_OF_ORDER,
    "ProvisionedThroughputExceededException",
}

# Its shard in the layout, its place in the wave, its number, the previous number of its
# key, and its data, key and hash key. A class would cost a tenth of the throughput.
Entry = tuple[int, int, int, int | None, bytes, str, int | None]


class Layout(NamedTuple):
    """The open shards of a stream, by their first hash keys. It may be out of date."""

    stream_id: str
    shard_ids: list[str]
    range_digests: list[int]
    starts: list[bytes]


def _outcome_of(result: pb.PutRecordsResult) -> Stored | Error:
    if result.error_code:
        return make_error(result.error_code, result.error_message)
    return result.shard_id, result.sequence_number, 0


class PutBatch:
    def __init__(self, wave: Wave, layout: Layout | None) -> None:
        self.wave = wave
        self.layout = layout  # With one, it can be sent in the compact form.
        self.entries: list[Entry] = []  # Those that are not settled yet.
        self.size = 0
        self.ends_wave = False
        self.may_be_written = False  # An attempt had an unknown outcome.
        self._run_lengths: list[int] = []

    def has_lost_layout(self) -> bool:
        """An attempt in the compact form may still arrive, with other predecessors."""
        return self.layout is None and bool(self._run_lengths)

    def fill(self, request: pb.PutRecordsRequest) -> pb.PutRecordsRequest:
        add = request.records.add
        for _, _, number, after, data, key, hash_key in self.entries:
            entry = add(data=data, partition_key=key, number=number, after_number=after)
            if hash_key is not None:
                entry.explicit_hash_key = f"{hash_key:d}"
        return request

    def fill_compactly(
        self, request: pb.PutRecordsRequest, last_numbers: dict[str, int]
    ) -> pb.PutRecordsRequest:
        """`last_numbers` has each shard's newest number that is in flight."""
        if self.layout is None:
            return self.fill(request)
        request.batches_stream_id = self.layout.stream_id
        self._run_lengths = []
        for shard, run in itertools.groupby(self.entries, operator.itemgetter(0)):
            _, _, numbers, _, data, keys, _ = zip(*run, strict=True)
            shard_id = self.layout.shard_ids[shard]
            request.batches.add(
                shard_id=shard_id,
                range_digest=self.layout.range_digests[shard],
                partition_keys="".join(keys),
                partition_key_bytes=list(map(len, map(str.encode, keys))),
                data=b"".join(data),
                data_bytes=list(map(len, data)),
                numbers=numbers,
                after_number=last_numbers.get(shard_id),
            )
            last_numbers[shard_id] = numbers[-1]
            self._run_lengths.append(len(numbers))
        return request

    def settle(self, response: pb.PutRecordsResponse) -> Error | None:
        """Keeps the records that must be sent again, and returns the first reason."""
        outcomes = list(map(_outcome_of, response.records))
        for run, length in zip(response.batches, self._run_lengths, strict=False):
            shard_id, first = run.shard_id, run.first_sequence_number
            outcomes += map(_outcome_of, run.records)
            outcomes += [(shard_id, first, at) for at in range(length if first else 0)]
        if len(outcomes) != len(self.entries):
            self.may_be_written = True
            return unknown("a response has the wrong number of results")
        entries, self.entries, reason = self.entries, [], None
        for entry, outcome in zip(entries, outcomes, strict=True):
            if isinstance(outcome, tuple):
                self.wave.results[entry[1]] = outcome
                continue
            self.may_be_written |= isinstance(outcome, OutcomeUnknownError)
            if outcome.reason in _RETRIED:
                self.entries.append(entry)
                reason = reason or outcome.retry_after(0)
            else:
                self._fail([entry], outcome)
        return reason

    def give_up(self, error: Error) -> None:
        self._fail(self.entries, error)
        self.entries = []

    def _fail(self, entries: list[Entry], error: Error) -> None:
        if self.may_be_written and not isinstance(error, OutcomeUnknownError):
            error = unknown(f"an attempt may have succeeded, and then: {error}")
        self.wave.errors.update((entry[1], error) for entry in entries)
