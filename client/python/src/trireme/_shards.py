"""What a reader's call and the user's thread share about shards and their records.

There is no lock, because a signal handler could block on it. Each field has one writer.
"""

import functools
import math
import time
from collections.abc import Callable

from trireme._records import Record
from trireme.v1 import consume_pb2 as pb

END = "end"  # The start of a finished shard's position.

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
        self.failed: Record | None = None
        self.attempts = 0  # Of that record.

    def is_processed(self) -> bool:
        return self.begun_at is not None and self.processed == len(self.records)


class Shard:
    """One lease of a shard."""

    def __init__(self, assigned: pb.ShardAssigned, is_started: bool) -> None:
        self.id = assigned.shard_id
        self.counter = assigned.lease_counter

        # The loop's own.
        self.is_revoked = False  # The user gets no more of its records.
        self.deadline = math.inf  # By lease_clock.
        self.is_given_up = False  # It was reported as released or finished.
        self.is_lost = False

        # The user's own.
        self.is_started = is_started  # Otherwise the program chooses its position.
        self.has_had_hook = False  # The program's `before_release`.
        self.batch: Batch | None = None  # The user is busy with it.
        self.passed = assigned.position  # Before that batch.
        self.last_passed = ""  # The last record before that batch.
        self.mark = ""  # The program's manual checkpoint.
        self.lag = 0.0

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

    def progress(self, is_manual: bool, needs_hook: bool) -> pb.ShardProgress:
        """The user may continue meanwhile, so the order of these reads matters."""
        is_free = not self.batch and (self.has_had_hook or not needs_hook)
        release = self.is_revoked and is_free
        checkpoint = position = self.position()
        if is_manual and (mark := self.mark) < self.last_processed():
            checkpoint = mark
        self.is_given_up = release or checkpoint.startswith(END)
        return pb.ShardProgress(
            shard_id=self.id,
            lease_counter=self.counter,
            position=position,
            checkpoint=checkpoint if is_manual else None,
            release=release,
        )
