"""A worker of a consumer group (docs/guides/grpc.md#write-a-consumer-group-worker)."""

import asyncio
import contextlib
import math
import os
import secrets
import socket
import time
from collections.abc import Callable

from trireme._connection import Connection, Retries
from trireme._errors import (
    Error,
    InUseError,
    LeaseLostError,
    NotFoundError,
    OutcomeUnknownError,
    invalid,
    is_transient,
    log,
    make_error,
)
from trireme._peers import POLL_SECONDS, Peers
from trireme._reader import Reader, ReaderOptions, Shard, lease_clock, seconds_of
from trireme._records import hash_keys_of
from trireme._subscription import Position
from trireme.v1 import consumer_groups_pb2 as pb
from trireme.v1.records_pb2 import StartingPosition

_GROUPS = "/trireme.v1.ConsumerGroups/"
_HEARTBEAT_SECONDS_MAX = 2
_CHECKPOINTS_MAX = 500  # In one call.


class ConsumerOptions(ReaderOptions, total=False):
    worker_id: str
    lease_duration: float
    checkpoint_interval: float
    on_lease_lost: Callable[[str], object]


class _Lease(Shard):
    task: asyncio.Task[None]

    def __init__(self, granted: pb.WorkerLease) -> None:
        stored, done = granted.details.checkpoint, None
        kind = pb.ShardPosition.Kind.Name(stored.kind)
        start = StartingPosition()
        if stored.kind == pb.ShardPosition.SEQUENCE_NUMBER:
            done = Position(int(stored.sequence_number), stored.sub_sequence_number)
        elif stored.kind == pb.ShardPosition.AT_TIMESTAMP:
            start = StartingPosition(type=kind, timestamp=stored.timestamp)
        else:
            start = StartingPosition(type=kind)
        hash_keys = hash_keys_of(granted.details.hash_key_range)
        super().__init__(granted.shard_id, hash_keys, start, done)
        self.counter = granted.lease_counter
        self.checkpointed = done
        self.is_finished = False  # The user has processed the whole shard.
        self.is_releasing = False
        self.ends_at = math.inf  # Of a hand-off, by lease_clock.

    def reference(self) -> pb.LeaseRef:
        return pb.LeaseRef(shard_id=self.id, lease_counter=self.counter)

    def checkpoint(self, done: Position | None) -> pb.ShardCheckpoint:
        position = pb.ShardPosition(kind=pb.ShardPosition.SHARD_END)
        if done and not self.is_finished:
            position.kind = pb.ShardPosition.SEQUENCE_NUMBER
            position.sequence_number = str(done.sequence_number)
            position.sub_sequence_number = done.sub_sequence_number
        return pb.ShardCheckpoint(
            shard_id=self.id, lease_counter=self.counter, checkpoint=position
        )


class Worker(Reader):
    def __init__(
        self, connection: Connection, stream: str, group: str, options: ConsumerOptions
    ) -> None:
        super().__init__(connection, stream, options)
        self._on_lost = options.get("on_lease_lost")
        self._checkpoint_interval = seconds_of(
            "checkpoint_interval", options.get("checkpoint_interval", 1)
        )
        self._lease_seconds = seconds_of(
            "lease_duration", options.get("lease_duration", 10)
        )
        if not 0 < self._checkpoint_interval < math.inf:
            raise invalid("checkpoint_interval must be finite, and greater than 0")
        if not 1 <= self._lease_seconds <= 3600:
            raise invalid(f"lease_duration is {self._lease_seconds}; use 1 to 3600")
        self.id = options.get("worker_id") or (
            f"{socket.gethostname()}-{os.getpid()}-{secrets.token_hex(8)}"
        )
        self._join_request = pb.JoinConsumerGroupRequest(
            stream_name=stream,
            group_name=group,
            worker_id=self.id,
            settings=pb.ConsumerGroupSettings(
                lease_duration_ms=round(self._lease_seconds * 1000),
                starting_position=self._start,
            ),
        )
        self._hand_off_seconds = 0.0
        self._handle: pb.WorkerHandle | None = None
        self._leases: dict[str, _Lease] = {}
        self._checkpointing = asyncio.Lock()
        self._beat_now = asyncio.Event()

    async def open(self) -> None:
        await self._join()
        self._spawn(self._beat())
        self._spawn(self._checkpoint_regularly())

    async def close(self) -> None:
        await super().close()
        # After this time, the group has dropped the worker anyway.
        deadline = time.monotonic() + self._lease_seconds
        try:
            await self._checkpoint(*self._leases.values(), timeout=self._lease_seconds)
        except Error:
            if not self._failure:  # The user knows that one.
                raise
        finally:
            handle, self._handle, self._leases = self._handle, None, {}
        try:
            if handle:
                await self._connection.call(
                    _GROUPS + "LeaveConsumerGroup",
                    pb.LeaveConsumerGroupRequest(worker=handle),
                    pb.LeaveConsumerGroupResponse.FromString,
                    timeout=deadline - time.monotonic(),
                )
        except Error as error:
            if not self._failure:
                log.warning("worker %s cannot leave its group: %s", self.id, error)

    def begin_loop(self) -> None:
        # An exception or a break has left the current records unprocessed.
        self._page.taken = self._page.processed

    def holds_current(self) -> bool:
        """For the user's thread."""
        lease = self._held
        if not isinstance(lease, _Lease) or self._leases.get(lease.id) is not lease:
            return False
        return lease_clock() < min(self._valid_until, lease.ends_at)

    async def checkpoint(self, current: Shard | None) -> None:
        await self._checkpoint(*self._leases.values())
        if isinstance(current, _Lease) and current.checkpointed != current.done:
            message = f"this worker no longer holds the lease on {current.id}"
            raise LeaseLostError("LeaseLostException", message)

    async def _confirm_caught_up(self) -> None:
        group, lease = self._join_request.group_name, self._lease_seconds
        peers = Peers(self._connection, self._stream, group, self.id, lease)
        # A lease can take so long to expire, or to be handed to this worker.
        patience = 3 * lease + self._hand_off_seconds + self._connection.timeout
        while True:
            own, unread = dict(self._leases), None
            try:
                async with asyncio.timeout(patience):
                    while unread := await peers.find_unread(own):
                        await asyncio.sleep(POLL_SECONDS)
                        own = dict(self._leases)
            except TimeoutError:
                cause = f"no live worker of group {group} is known to read it"
                raise self._not_caught_up(unread or "a shard", cause) from None
            except OutcomeUnknownError as error:
                raise self._not_caught_up(unread or "a shard", error) from None
            await self._confirm_shards(self._leases)
            if own == self._leases:
                return

    # --- membership ---

    async def _join(self) -> None:
        joined = await self._connection.call(
            _GROUPS + "JoinConsumerGroup",
            self._join_request,
            pb.JoinConsumerGroupResponse.FromString,
        )
        self._handle = joined.worker
        self._lease_seconds = joined.settings.lease_duration_ms / 1000
        self._hand_off_seconds = joined.settings.hand_off_timeout_ms / 1000
        # A group that has been deleted must not begin again.
        self._join_request.existing_only = True

    async def _beat(self) -> None:
        retries = Retries(f"the heartbeat of worker {self.id}")
        while True:
            self._beat_now.clear()
            try:
                if not self._handle:
                    await self._join()
                await self._send_heartbeat()
            except Error as error:
                if error.reason == "WorkerExpiredException":
                    self._handle = None
                    for lease in list(self._leases.values()):
                        self._drop(lease)
                # A join gets InUseError until the deletion of the stream has ended.
                elif not (is_transient(error) or isinstance(error, InUseError)):
                    self._valid_until = -math.inf
                    raise
                await retries.pause(error)
                continue
            retries.reset()
            with contextlib.suppress(TimeoutError):
                pause = min(self._lease_seconds / 5, _HEARTBEAT_SECONDS_MAX)
                # The first responses of a new worker are empty.
                async with asyncio.timeout(pause if self._leases else pause / 4):
                    await self._beat_now.wait()

    async def _send_heartbeat(self) -> None:
        known = [lease.reference() for lease in self._leases.values()]
        sent = lease_clock()
        response = await self._connection.attempt(
            _GROUPS + "Heartbeat",
            pb.HeartbeatRequest(worker=self._handle, leases=known),
            pb.HeartbeatResponse.FromString,
            min(self._lease_seconds / 3, 5),
        )
        counters = {one.shard_id: one.lease_counter for one in response.leases}
        for lease in list(self._leases.values()):
            if counters.get(lease.id) != lease.counter:
                self._drop(lease)
        self._valid_until = sent + self._lease_seconds
        self._renewed.set()
        for granted in response.leases:
            if granted.shard_id not in self._leases:
                if not granted.HasField("details"):
                    continue  # It has ended since the heartbeat was sent.
                new = self._leases[granted.shard_id] = _Lease(granted)
                new.task = self._spawn(self._process(new))
            lease = self._leases[granted.shard_id]
            if granted.hand_off and not (lease.is_revoked or lease.is_finished):
                lease.ends_at = sent + self._hand_off_seconds
                self._revoke(lease)
                lease.task.cancel()
                lease.task = self._spawn(self._hand_off(lease))

    # --- leases ---

    def _drop(self, lease: _Lease) -> None:
        if self._leases.get(lease.id) is not lease:
            return
        del self._leases[lease.id]
        self._revoke(lease)
        lease.task.cancel()
        if lease.is_finished or lease.is_releasing:
            self._beat_now.set()
        else:
            self._notify(self._on_lost, lease.id, "this worker has lost the lease")

    async def _process(self, lease: _Lease) -> None:
        retries = Retries(f"the subscription to {lease.id} of {self._stream}")
        while not lease.is_finished:
            try:
                await self._read(lease)
                lease.is_finished = True
            except NotFoundError as error:
                # The heartbeats tell whether the shard or the stream is gone.
                await retries.pause(error)
        await self._try_checkpoint(lease)

    async def _hand_off(self, lease: _Lease) -> None:
        await lease.is_idle.wait()
        retries = Retries(f"the hand-off of {lease.id} of {self._stream}")
        while True:
            try:
                await self._checkpoint(lease)
                lease.is_releasing = True
                await self._connection.call(
                    _GROUPS + "ReleaseLeases",
                    pb.ReleaseLeasesRequest(
                        worker=self._handle, leases=[lease.reference()]
                    ),
                    pb.ReleaseLeasesResponse.FromString,
                )
                return self._drop(lease)
            except Error as error:
                if not is_transient(error):
                    raise
                await retries.pause(error)

    # --- checkpoints ---

    async def _checkpoint_regularly(self) -> None:
        while True:
            await asyncio.sleep(self._checkpoint_interval)
            await self._try_checkpoint(*self._leases.values())

    async def _try_checkpoint(self, *leases: _Lease) -> None:
        try:
            await self._checkpoint(*leases)
        except Error as error:
            # The heartbeats tell whether the group is gone.
            if not (is_transient(error) or isinstance(error, NotFoundError)):
                raise
            log.warning("a checkpoint of worker %s has failed: %s", self.id, error)

    async def _checkpoint(self, *leases: _Lease, timeout: float | None = None) -> None:
        for first in range(0, len(leases), _CHECKPOINTS_MAX):
            # One at a time, because a checkpoint must not move backward.
            async with self._checkpointing:
                due = [
                    (lease, lease.done)
                    for lease in leases[first : first + _CHECKPOINTS_MAX]
                    if self._leases.get(lease.id) is lease
                    and (lease.is_finished or lease.done != lease.checkpointed)
                ]
                if due:
                    await self._store(due, timeout)

    async def _store(
        self, due: list[tuple[_Lease, Position | None]], timeout: float | None
    ) -> None:
        checkpoints = [lease.checkpoint(done) for lease, done in due]
        response = await self._connection.call(
            _GROUPS + "Checkpoint",
            pb.CheckpointRequest(worker=self._handle, checkpoints=checkpoints),
            pb.CheckpointResponse.FromString,
            timeout=timeout,
        )
        for (lease, done), sent, result in zip(
            due, checkpoints, response.results, strict=True
        ):
            if result.error_code not in ("", "LeaseLostException"):
                raise make_error(result.error_code, result.error_message)
            if not result.error_code:
                lease.checkpointed = done
            if result.error_code or sent.checkpoint.kind == pb.ShardPosition.SHARD_END:
                self._drop(lease)
