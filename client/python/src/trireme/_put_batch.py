"""The records of one PutRecords request, and their outcomes."""

import asyncio
import concurrent.futures
import copy
import time
from collections.abc import Generator, Sequence
from typing import Any, NamedTuple

from trireme._errors import Error, OutcomeUnknownError, make_error, unknown
from trireme.v1 import records_pb2 as pb

_RETRIED = {
    "InternalFailure",
    "LimitExceededException",
    "OutOfOrderProducerNumberException",
    "ProvisionedThroughputExceededException",
}


class PutResult(NamedTuple):
    shard_id: str
    sequence_number: str


class PutBatch:
    def __init__(self, request: pb.PutRecordsRequest, first_number: int) -> None:
        self.request = request  # It has the records that are not settled yet.
        self.first_number = first_number
        self.created = time.monotonic()
        self.count = 0
        self.size = 0
        self.is_sealed = False
        self.may_be_written = False  # An attempt had an unknown outcome.
        # By the place in the batch. Usually, the first response has all results.
        self.results: Sequence[pb.PutRecordsResult] | dict[int, pb.PutRecordsResult]
        self._retried_results: dict[int, pb.PutRecordsResult] = {}
        self.results = self._retried_results
        self.errors: dict[int, Error] = {}
        self.done = concurrent.futures.Future[None]()
        self.done.set_running_or_notify_cancel()  # No waiter can cancel it now.

    def settle(self, response: pb.PutRecordsResponse) -> Error | None:
        """Keeps the records that must be sent again, and returns the first reason."""
        entries = self.request.records
        if len(response.records) != len(entries):
            self.may_be_written = True
            return unknown("a response has the wrong number of results")
        if not response.failed_record_count and len(entries) == self.count:
            self.results = response.records
            self._keep([])
            return None
        kept, first = [], None
        for entry, result in zip(entries, response.records, strict=True):
            if not result.error_code:
                self._retried_results[entry.number - self.first_number] = result
                continue
            error = make_error(result.error_code, result.error_message)
            self.may_be_written |= isinstance(error, OutcomeUnknownError)
            if result.error_code in _RETRIED:
                kept.append(entry)
                first = first or error.retry_after(0)
            else:
                self._fail(entry, error)
        self._keep(kept)
        return first

    def give_up(self, error: Error) -> None:
        for entry in self.request.records:
            self._fail(entry, error)
        self._keep([])

    def _fail(self, entry: pb.PutRecordsEntry, error: Error) -> None:
        if self.may_be_written and not isinstance(error, OutcomeUnknownError):
            error = unknown(
                f"an attempt may have written the record, and then: {error}"
            )
        self.errors[entry.number - self.first_number] = error

    def _keep(self, entries: list[pb.PutRecordsEntry]) -> None:
        # A message frees the memory of its parts only as a whole.
        self.request = pb.PutRecordsRequest(
            stream_name=self.request.stream_name,
            producer=self.request.producer,
            records=entries,
        )


class Delivery:
    """The outcome of one put. Call `result`, or await it."""

    __slots__ = ("_batch", "_place")

    def __init__(self, batch: PutBatch, place: int) -> None:
        self._batch = batch
        self._place = place

    def done(self) -> bool:
        return self._batch.done.done()

    def result(self, timeout: float | None = None) -> PutResult:
        """Raises the record's `Error`, or `TimeoutError` if it is not done in time."""
        self._batch.done.result(timeout)
        if error := self._batch.errors.get(self._place):
            raise copy.copy(error)  # Each raise would add to a shared traceback.
        result = self._batch.results[self._place]
        return PutResult(result.shard_id, result.sequence_number)

    def __await__(self) -> Generator[Any, None, PutResult]:
        if not self.done():
            yield from asyncio.wrap_future(self._batch.done).__await__()
        return self.result()
