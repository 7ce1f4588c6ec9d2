"""Decides whether an idle worker may leave the other shards to its peers."""

import collections
import contextlib
from collections.abc import Mapping

from trireme._connection import Connection
from trireme._records import ALL_HASH_KEYS, Unpacker
from trireme._subscription import Position, resume_at, subscribe
from trireme.v1 import consumer_groups_pb2 as pb

POLL_SECONDS = 0.25
_Row = pb.LeaseDescription


class Peers:
    """Call `find_unread` at most once in `POLL_SECONDS`.

    Another worker's shard needs no reader if it has nothing after its checkpoint, or if
    that worker is alive. The cluster does not know that before the worker's leases
    expire, so the evidence is a checkpoint that moves or a lease that does not expire.
    """

    def __init__(
        self,
        connection: Connection,
        stream: str,
        group: str,
        worker_id: str,
        lease_seconds: float,
    ) -> None:
        self._connection = connection
        self._stream = stream
        self._group = group
        self._worker_id = worker_id
        # Polls do not count an outage. After one, a lease's time begins again.
        self._polls_until_alive = 2 * lease_seconds / POLL_SECONDS
        self._polls = collections.Counter[str]()  # By worker.
        self._alive: set[str] = set()
        self._earlier: dict[str, _Row] = {}

    async def find_unread(self, own: Mapping[str, object]) -> str | None:
        """Returns a shard outside `own` that this worker may have to read."""
        rows = await self._describe()
        self._observe(rows)
        # Their parents must be finished, even if those have no more records.
        has_waiting = any(row.state == _Row.WAITING for row in rows)
        unattended = [row for row in rows if not self._is_attended(row, own)]
        for row in unattended:
            if has_waiting or row.millis_behind or not row.HasField("millis_behind"):
                return row.shard_id
        for row in unattended:
            if await self._is_inside_aggregate(row):
                return row.shard_id
        return None

    async def _describe(self) -> list[_Row]:
        rows: list[_Row] = []
        request = pb.DescribeConsumerGroupRequest(
            stream_name=self._stream, group_name=self._group
        )
        while True:
            page = await self._connection.call(
                "/trireme.v1.ConsumerGroups/DescribeConsumerGroup",
                request,
                pb.DescribeConsumerGroupResponse.FromString,
            )
            rows += page.leases
            if not page.next_token:
                return rows
            request.next_token = page.next_token

    def _observe(self, rows: list[_Row]) -> None:
        for row in rows:
            was = self._earlier.get(row.shard_id, row)
            if was.worker_id == row.worker_id and was.checkpoint != row.checkpoint:
                self._alive.add(row.worker_id)
        self._earlier = {row.shard_id: row for row in rows}
        for worker_id in {row.worker_id for row in rows}:
            self._polls[worker_id] += 1
            if self._polls[worker_id] > self._polls_until_alive:
                self._alive.add(worker_id)

    def _is_attended(self, row: _Row, own: Mapping[str, object]) -> bool:
        if row.state in (_Row.WAITING, _Row.ENDED):
            return True
        if row.worker_id == self._worker_id:
            return row.shard_id in own
        return row.state == _Row.OWNED and row.worker_id in self._alive

    async def _is_inside_aggregate(self, row: _Row) -> bool:
        """The cluster reports no lag for a checkpoint inside the newest record."""
        stored = row.checkpoint
        if stored.kind != pb.ShardPosition.SEQUENCE_NUMBER:
            return False
        done = Position(int(stored.sequence_number), stored.sub_sequence_number)
        start, shard_id = resume_at(done), row.shard_id
        events = subscribe(
            self._connection, self._stream, shard_id, start, accepts_blocks=False
        )
        async with contextlib.aclosing(events):
            event = await anext(events)
        pages = Unpacker(decompress_all=False).pages_of(event, shard_id, ALL_HASH_KEYS)
        return any(page and Position.of(page[-1]) > done for page in pages)
