"""The shards, batches and outputs that a reader's call and the user's thread share.

There is no lock, because a signal handler could block on it. Each field has one writer.
"""

import collections
import functools
import math
import time
from collections.abc import Callable, Collection
from typing import Any

from trireme._errors import invalid
from trireme._records import Record, position_of
from trireme.v1 import consume_pb2 as pb

END = "end"  # The start of a finished shard's position.
_INPUT_BYTES_MAX = 15 << 20  # The outputs of one input must fit into one report.
_REPORT_BYTES = 1 << 20

Fields = dict[str, Any]  # Of a `pb.Output`, which is cheaper to build in its place.

# It also counts the time for which the machine is suspended, on Linux.
lease_clock: Callable[[], float] = time.monotonic
if boot_time := getattr(time, "CLOCK_BOOTTIME", None):
    lease_clock = functools.partial(time.clock_gettime, boot_time)


class Batch:
    """Only the user's thread changes it."""

    def __init__(self, shard: "Shard", message: pb.ConsumeBatch) -> None:
        self.shard = shard
        self.message = message
        self.records: list[Record] = []
        self.begun_at: float | None = None  # It has its records from then on.
        self.taken = 0  # The user has got so many.
        self.processed = 0

    def is_processed(self) -> bool:
        return self.begun_at is not None and self.processed == len(self.records)


class Shard:
    """One lease of a shard."""

    def __init__(
        self,
        assigned: pb.ShardAssigned,
        opening: pb.ConsumeOpen,
        hooks: Collection[str],
    ) -> None:
        self.id = assigned.shard_id
        self.counter = assigned.lease_counter
        self._is_manual = opening.manual_checkpoints

        # The loop's own.
        self.is_revoked = False  # The user gets no more of its records.
        self.deadline = math.inf  # By lease_clock.
        self.is_given_up = False  # It was reported as released or finished.
        self.is_lost = False  # It was taken away before that.
        self.lag = 0.0

        # The user's own.
        self.is_started = not opening.chooses_positions
        self.awaits_hook = "before_release" in hooks
        self.batch: Batch | None = None  # The user is busy with it.
        self.passed = assigned.position  # Before that batch.
        self.last_passed = ""  # The last record before that batch.
        self.mark = ""  # The program's manual checkpoint.

    def last_processed(self) -> str:
        """The position of the last record that the program has processed."""
        if (batch := self.batch) and (count := batch.processed):
            return batch.records[count - 1].position
        return self.last_passed

    def position(self) -> str:
        """It passes the shard's end only once the user has left the last batch."""
        if (batch := self.batch) and batch.is_processed():
            if not batch.message.position.startswith(END):
                return max(self.passed, batch.message.position)
        return max(self.last_processed(), self.passed)

    def leave_batch(self, batch: Batch) -> None:
        self.last_passed = self.last_processed()
        end = batch.message.position if batch.is_processed() else ""
        self.passed = max(self.passed, self.last_passed, end)
        self.batch = None

    def progress(self) -> pb.ShardProgress:
        """The user may continue meanwhile, so the order of these reads matters."""
        release = self.is_revoked and not (self.batch or self.awaits_hook)
        checkpoint = position = self.position()
        if self._is_manual and (mark := self.mark) < self.last_processed():
            checkpoint = mark
        self.is_given_up = release or checkpoint.startswith(END)
        return pb.ShardProgress(
            shard_id=self.id,
            lease_counter=self.counter,
            position=position,
            checkpoint=checkpoint if self._is_manual else None,
            release=release,
        )


class Outbox:
    """The outputs and dead letters of a worker, until the node has committed them."""

    def __init__(self) -> None:
        self._added = collections.deque[tuple[Shard, Record, list[Fields], int]]()
        self._added_bytes = 0  # The user's own.
        self._committed_bytes = 0  # The loop's own, as is the rest.
        # With their sizes. Those that the current call has sent have a number.
        self._reports = collections.deque[tuple[pb.ConsumeProgress, list[int]]]()

    def add(
        self, shard: Shard, source: Record, outputs: list[Fields], size: int
    ) -> None:
        """For the user's thread, before `source` counts as processed."""
        if size > _INPUT_BYTES_MAX:
            raise invalid(f"a record's outputs take {size} bytes; the limit is 15 MiB")
        self._added_bytes += size
        self._added.append((shard, source, outputs, size))

    def size(self) -> int:
        return self._added_bytes - self._committed_bytes

    def take_unsent(self) -> list[pb.ConsumeProgress]:
        """Each report has the positions that cover its outputs."""
        total, last_shard, last_source = _REPORT_BYTES, None, None
        for _ in range(len(self._added)):
            shard, source, outputs, size = self._added.popleft()
            if (total := total + size) > _REPORT_BYTES:
                report, sizes, total, last_shard = pb.ConsumeProgress(), [0], size, None
                self._reports.append((report, sizes))
            if shard is not last_shard:
                part = report.shards.add(shard_id=shard.id, lease_counter=shard.counter)
            number, place = source.sequence_number, source.sub_sequence_number
            # After an interrupt, a record may have been handled again.
            for one in () if source is last_source else outputs:
                part.outputs.add(
                    sequence_number=number, sub_sequence_number=place, **one
                )
            part.position = position_of(number, place)
            last_shard, last_source = shard, source
            sizes.append(size)
        return [report for report, _ in self._reports if not report.number]

    def send_again(self) -> None:
        for report, _ in self._reports:
            report.number = 0

    def commit(self, number: int) -> None:
        while self._reports and 0 < self._reports[0][0].number <= number:
            self._committed_bytes += sum(self._reports.popleft()[1])
