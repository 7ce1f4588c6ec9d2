"""The records of one PutRecords request, and their outcomes."""

import copy
import itertools
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from trireme._encoding import COMPRESSED_BYTES_MIN, decode, has_headers
from trireme._errors import Error, OutcomeUnknownError, make_error, unknown
from trireme._put_buffer import Route, Wave
from trireme.v1 import records_pb2 as pb

ENTRIES_MAX = 500
OUT_OF_ORDER = "OutOfOrderProducerNumberException"
_RETRIED = {
    "InternalFailure",
    "LimitExceededException",
    OUT_OF_ORDER,
    "ProvisionedThroughputExceededException",
}

# The newest number in flight, of each shard ID for the compact form, and of each route
# for entries.
LastNumbers = dict[Route | str, int]


class Layout(NamedTuple):
    """The open shards of a stream, by their hash keys. It may be out of date."""

    stream_id: str
    shard_ids: list[str]
    range_digests: list[int]
    ends: list[bytes]  # The first hash key of each shard after the first.


class Part(NamedTuple):
    """The encoded records of one shard in the layout."""

    shard: int
    numbers: Sequence[int]
    records: list[bytes]

    def only(self, wanted: list[bool]) -> "Part":
        numbers = list(itertools.compress(self.numbers, wanted))
        return Part(self.shard, numbers, list(itertools.compress(self.records, wanted)))


def fill_columns(batch: pb.RecordBatch, records: list[bytes]) -> None:
    """For a node of release 0.4."""
    keys, _, data = zip(*map(decode, records), strict=True)
    batch.partition_keys, batch.data = "".join(keys), b"".join(data)
    batch.partition_key_bytes.extend(map(len, map(str.encode, keys)))
    batch.data_bytes.extend(map(len, data))


class PutBatch:
    def __init__(self, wave: Wave, layout: Layout | None) -> None:
        self.wave = wave
        self.layout = layout  # With one, it can be sent in the compact form.
        self.parts: list[Part] = []  # With the records that are not settled yet.
        self.count = 0  # Of those records.
        self.size = 0  # When it was cut.
        self.ends_wave = False
        self.may_be_written = False  # An attempt had an unknown outcome.

    def has_headers(self) -> bool:
        parts = self.parts if self.wave.has_headers else ()
        return any(any(map(has_headers, part.records)) for part in parts)

    def is_small(self) -> bool:
        """The compact form would gain little."""
        return self.count <= ENTRIES_MAX and self.size < COMPRESSED_BYTES_MIN

    def fill(self, request: pb.PutRecordsRequest, last_numbers: LastNumbers) -> None:
        add, wave = request.records.add, self.wave
        for _, numbers, records in self.parts:
            for number, record in zip(numbers, records, strict=True):
                key, headers, data = decode(record)
                entry = add(data=data, partition_key=key, number=number)
                for name, value in headers:
                    entry.headers.add(name=name, value=value)
                route = wave.has_hash_keys and wave.routes[number - wave.first_number]
                if type(route) is int:
                    entry.explicit_hash_key = str(route)
                else:
                    route = key.encode()
                entry.after_number = last_numbers.get(route, 0)
                last_numbers[route] = number

    def fill_compactly(
        self,
        request: pb.PutRecordsRequest,
        last_numbers: LastNumbers,
        fill_records: Callable[[pb.RecordBatch, list[bytes]], None],
    ) -> None:
        if self.layout is None:
            return self.fill(request, last_numbers)
        request.batches_stream_id = self.layout.stream_id
        for shard, numbers, records in self.parts:
            shard_id = self.layout.shard_ids[shard]
            batch = request.batches.add(
                shard_id=shard_id,
                range_digest=self.layout.range_digests[shard],
                numbers=numbers,
                after_number=last_numbers.get(shard_id),
            )
            fill_records(batch, records)
            last_numbers[shard_id] = numbers[-1]

    def settle(self, response: pb.PutRecordsResponse) -> Error | None:
        """Keeps the records that must be sent again, and returns the first reason."""
        if not self._is_covered_by(response):
            self.may_be_written = True
            return unknown("a response has the wrong number of results")
        retried: dict[int, Error] = {}
        if not response.batches:
            numbers = (number for part in self.parts for number in part.numbers)
            retried = self._settle_each(numbers, response.records)
        for part, run in zip(self.parts, response.batches, strict=False):
            if first := run.first_sequence_number:
                self.wave.runs.append((part.numbers, run.shard_id, first))
            else:
                retried |= self._settle_each(part.numbers, run.records)
        self._keep(
            part.only([number in retried for number in part.numbers])
            for part in (self.parts if retried else ())
        )
        return next(iter(retried.values()), None)

    def _is_covered_by(self, response: pb.PutRecordsResponse) -> bool:
        if not response.batches:
            return len(response.records) == self.count
        return len(response.batches) == len(self.parts) and all(
            run.first_sequence_number or len(run.records) == len(part.numbers)
            for part, run in zip(self.parts, response.batches, strict=True)
        )

    def _settle_each(
        self, numbers: Iterable[int], results: Iterable[pb.PutRecordsResult]
    ) -> dict[int, Error]:
        """Returns the errors of the records that must be sent again."""
        retried = {}
        for number, result in zip(numbers, results, strict=True):
            if not result.error_code:
                run = (number,), result.shard_id, result.sequence_number
                self.wave.runs.append(run)
                continue
            error = make_error(result.error_code, result.error_message)
            self.may_be_written |= isinstance(error, OutcomeUnknownError)
            if error.reason in _RETRIED:
                retried[number] = error.retry_after(0)
            else:
                self._fail([number], error)
        return retried

    def give_up(self, error: Error) -> None:
        for part in self.parts:
            self._fail(part.numbers, error)
        self._keep([])

    def give_up_headers(self, error: Error) -> list["PutBatch"]:
        """Fails records with headers, and returns the batches that replace this one."""
        # An earlier attempt could still write them behind their successors, unless they
        # are the oldest records when they are given up.
        if self.may_be_written and len(pieces := self._split_at_headers()) > 1:
            return pieces
        kept = []
        for part in self.parts:
            marks = list(map(has_headers, part.records))
            self._fail(part.only(marks).numbers, error)
            kept.append(part.only([not mark for mark in marks]))
        self._keep(kept)
        return [self]

    def _split_at_headers(self) -> list["PutBatch"]:
        pieces = []
        for shard, numbers, records in self.parts:
            end = 0
            for _, group in itertools.groupby(records, has_headers):
                start, end = end, end + len(list(group))
                pieces.append(piece := copy.copy(self))
                piece._keep([Part(shard, numbers[start:end], records[start:end])])
                piece.ends_wave = False
        pieces[-1].ends_wave = self.ends_wave
        return pieces

    def _keep(self, parts: Iterable[Part]) -> None:
        self.parts = [part for part in parts if part.numbers]
        self.count = sum(len(part.numbers) for part in self.parts)

    def _fail(self, numbers: Iterable[int], error: Error) -> None:
        if self.may_be_written and not isinstance(error, OutcomeUnknownError):
            error = unknown(f"an attempt may have succeeded, and then: {error}")
        self.wave.errors.update(dict.fromkeys(numbers, error))
