"""The outputs and dead letters of a worker, until the node has committed them."""

import collections
import dataclasses
import math
from collections.abc import Iterable

from trireme._encoding import GivenHeaders, bytes_of, check_headers, check_route
from trireme._errors import invalid
from trireme._records import Record
from trireme._shards import Shard
from trireme.v1 import consume_pb2 as pb

_UNCOMMITTED_BYTES_MAX = 16 << 20
_INPUT_BYTES_MAX = 15 << 20  # The outputs of one input must fit into one message.
_MESSAGE_BYTES = 1 << 20
_OVERHEAD_BYTES = 200  # Of an output, here and in the node.


@dataclasses.dataclass(slots=True)
class Output:
    """A record that a relay writes. Without a key, it has that of its input."""

    data: bytes | str
    key: str | None = None
    _: dataclasses.KW_ONLY
    hash_key: int | None = None
    headers: GivenHeaders | None = None


def message_of(output: Output | bytes | str, source: Record) -> pb.Output:
    message = pb.Output(
        sequence_number=source.sequence_number,
        sub_sequence_number=source.sub_sequence_number,
        # An input without a key needs one that is the same in every attempt.
        partition_key=source.key or source.sequence_number,
    )
    if isinstance(output, Output):
        check_route(output.key, output.hash_key)
        if output.key is not None:
            message.partition_key = output.key
        if output.hash_key is not None:
            message.explicit_hash_key = str(output.hash_key)
        for name, value in check_headers(output.headers) if output.headers else ():
            message.headers.add(name=name, value=value)
        output = output.data
    message.data = bytes_of(output, "an output's data")
    return message


def size_of(outputs: list[pb.Output]) -> int:
    size = sum(map(pb.Output.ByteSize, outputs)) + _OVERHEAD_BYTES * len(outputs)
    if size > _INPUT_BYTES_MAX:
        raise invalid(
            f"the outputs of one record have {size} bytes; the limit is "
            f"{_INPUT_BYTES_MAX}, and each counts {_OVERHEAD_BYTES} bytes more"
        )
    return size


@dataclasses.dataclass(eq=False)
class Report:
    """A message that each call sends again until the node has responded to it."""

    progress: pb.ConsumeProgress
    size: int = 0  # Of its outputs.
    number: float = math.inf  # Until the current call has sent it.


class Outbox:
    def __init__(self) -> None:
        self._added = collections.deque[tuple[Shard, Record, list[pb.Output], int]]()
        self._added_bytes = 0  # The user's own.
        self._committed_bytes = 0  # The loop's own, as is the rest.
        self.reports = collections.deque[Report]()

    def add(
        self, shard: Shard, source: Record, outputs: list[pb.Output], size: int
    ) -> None:
        """For the user's thread, before `source` counts as processed."""
        self._added_bytes += size
        self._added.append((shard, source, outputs, size))

    def is_full(self) -> bool:
        return self._added_bytes - self._committed_bytes >= _UNCOMMITTED_BYTES_MAX

    def has_uncommitted(self) -> bool:
        return self._added_bytes > self._committed_bytes

    def has_unsent(self) -> bool:
        return bool(self._added)

    def collect(self) -> Iterable[Report]:
        """Adds the new outputs to the reports, with the positions that cover them."""
        report, parts = None, dict[Shard, pb.ShardProgress]()
        for _ in range(len(self._added)):
            shard, source, outputs, size = self._added.popleft()
            if report is None or report.size + size > _MESSAGE_BYTES:
                self.reports.append(report := Report(pb.ConsumeProgress()))
                parts.clear()
            if (part := parts.get(shard)) is None:
                add = report.progress.shards.add
                part = parts[shard] = add(
                    shard_id=shard.id, lease_counter=shard.counter
                )
            # After an interrupt, a record may have been handled again.
            if (position := source.position) > part.position:
                part.position = position
                part.outputs.extend(outputs)
            report.size += size
        return self.reports

    def commit(self, number: int) -> None:
        while self.reports and self.reports[0].number <= number:
            self._committed_bytes += self.reports.popleft().size
