"""Print a stream's records as one worker of a consumer group.

SIGINT or SIGTERM makes the worker checkpoint and leave the group.
"""

import argparse
import logging
import signal
import threading
import time
import uuid
from collections.abc import Callable

from connection import RETRY_SECONDS, Connection, TriremeError, print_record, run
from subscribe import Subscription, after
from trireme.v1 import consumer_groups_pb2 as groups
from trireme.v1 import records_pb2
from trireme.v1.consumer_groups_pb2 import ShardPosition

LEASES_PER_CALL = 500
# Processes one record of a shard. It runs on a separate thread for each shard.
Process = Callable[[str, records_pb2.Record], None]


def starting_position(checkpoint: ShardPosition) -> records_pb2.StartingPosition:
    match checkpoint.kind:
        case ShardPosition.SEQUENCE_NUMBER:
            return after(checkpoint.sequence_number)
        case ShardPosition.AT_TIMESTAMP:
            return records_pb2.StartingPosition(
                type=records_pb2.AT_TIMESTAMP, timestamp=checkpoint.timestamp
            )
        case ShardPosition.LATEST:
            return records_pb2.StartingPosition(type=records_pb2.LATEST)
        case _:
            return records_pb2.StartingPosition(type=records_pb2.TRIM_HORIZON)


def at(sequence_number: str) -> ShardPosition:
    return ShardPosition(
        kind=ShardPosition.SEQUENCE_NUMBER, sequence_number=sequence_number
    )


class ShardReader(threading.Thread):
    """Processes one shard for as long as its lease is valid."""

    def __init__(self, worker: "Worker", lease: groups.WorkerLease, until: float):
        super().__init__(daemon=True)
        self.shard_id = lease.shard_id
        self.lease_counter = lease.lease_counter
        self.valid_until = until
        self.processed = self.checkpointed = lease.details.checkpoint
        self._worker = worker
        self.subscription = Subscription(
            worker.connection,
            worker.stream,
            lease.shard_id,
            starting_position(lease.details.checkpoint),
        )

    def run(self) -> None:
        try:
            self._read()
        except Exception as error:
            self._worker.failure = error
            self._worker.stop()

    def _read(self) -> None:
        for event in self.subscription:
            for record in event.records:
                is_valid = time.monotonic() < self.valid_until
                if not is_valid or self.subscription.cancelled.is_set():
                    return
                self._worker.process(self.shard_id, record)
                self.processed = at(record.sequence_number)
            if not event.continuation_sequence_number:
                self.processed = ShardPosition(kind=ShardPosition.SHARD_END)
            elif self.processed.kind == ShardPosition.LATEST:
                # Without a checkpoint, the next owner would start later.
                self.processed = at(event.continuation_sequence_number)


class Worker:
    """Sends the heartbeats and checkpoints, and starts a reader for each lease."""

    def __init__(
        self,
        connection: Connection,
        stream: str,
        group: str,
        settings: groups.ConsumerGroupSettings,
        process: Process,
    ) -> None:
        self.connection = connection
        self.stream = stream
        self.process = process
        self.failure: Exception | None = None
        self._join_request = groups.JoinConsumerGroupRequest(
            stream_name=stream,
            group_name=group,
            worker_id=str(uuid.uuid4()),
            settings=settings,
        )
        self._readers: dict[str, ShardReader] = {}
        self._draining = False

    def stop(self) -> None:
        self._draining = True

    def run(self) -> None:
        """Returns after stop(). Raises the exception of a reader that failed."""
        self._join()
        while not self._draining or any(r.is_alive() for r in self._readers.values()):
            started = time.monotonic()
            if self._draining:
                self._cancel_readers()
            self._tolerate_outage(lambda: self._checkpoint(self._interval))
            self._tolerate_outage(self._heartbeat)
            time.sleep(max(0, started + min(1, self._interval) - time.monotonic()))
        self._checkpoint(RETRY_SECONDS)
        self.connection.call(
            lambda node: node.groups.LeaveConsumerGroup,
            groups.LeaveConsumerGroupRequest(worker=self._handle),
        )
        if self.failure:
            raise self.failure

    def _tolerate_outage(self, step: Callable[[], None]) -> None:
        try:
            step()
        except TriremeError as error:
            if error.reason == "WorkerExpiredException":
                logging.warning("%s", error)
                self._cancel_readers()
                for reader in self._readers.values():
                    reader.join()
                self._readers.clear()
                self._join()
            elif not error.transient:
                raise

    def _cancel_readers(self) -> None:
        for reader in self._readers.values():
            reader.subscription.cancel()

    def _join(self) -> None:
        joined = self.connection.call(
            lambda node: node.groups.JoinConsumerGroup, self._join_request
        )
        # If the group is deleted from now on, do not create it again.
        self._join_request.existing_only = True
        self._handle = joined.worker
        self._lease_seconds = joined.settings.lease_duration_ms / 1000
        self._interval = self._lease_seconds / 3

    def _checkpoint(self, seconds: float) -> None:
        """Saves the readers' progress, and then forgets those that had ended."""
        ended = [r for r in self._readers.values() if not r.is_alive()]
        positions = [(r, r.processed) for r in self._readers.values()]
        due = [(r, position) for r, position in positions if position != r.checkpointed]
        for first in range(0, len(due), LEASES_PER_CALL):
            batch = due[first : first + LEASES_PER_CALL]
            request = groups.CheckpointRequest(worker=self._handle)
            for reader, position in batch:
                request.checkpoints.add(
                    shard_id=reader.shard_id,
                    lease_counter=reader.lease_counter,
                    checkpoint=position,
                )
            response = self.connection.call(
                lambda node: node.groups.Checkpoint, request, seconds
            )
            for (reader, position), result in zip(batch, response.results, strict=True):
                if result.error_code == "LeaseLostException":
                    reader.subscription.cancel()
                elif result.error_code:
                    raise TriremeError(result.error_code, result.error_message)
                reader.checkpointed = position
        for reader in ended:
            del self._readers[reader.shard_id]

    def _heartbeat(self) -> None:
        request = groups.HeartbeatRequest(worker=self._handle, draining=self._draining)
        for reader in self._readers.values():
            request.leases.add(
                shard_id=reader.shard_id, lease_counter=reader.lease_counter
            )
        # Leases count from before the request, however late the response is.
        valid_until = time.monotonic() + self._lease_seconds
        response = self.connection.call(
            lambda node: node.groups.Heartbeat, request, self._interval
        )
        leases = {lease.shard_id: lease for lease in response.leases}
        for reader in self._readers.values():
            # A shard gets no second reader until its first one has ended.
            lease = leases.pop(reader.shard_id, None)
            if lease is None or lease.lease_counter != reader.lease_counter:
                reader.subscription.cancel()  # The lease is lost.
            elif lease.hand_off:
                reader.subscription.cancel()  # A later heartbeat releases it.
            else:
                reader.valid_until = valid_until
        unwanted = []
        for lease in leases.values():
            if lease.hand_off or self._draining:
                unwanted.append(lease)
            else:
                self._readers[lease.shard_id] = ShardReader(self, lease, valid_until)
                self._readers[lease.shard_id].start()
        if unwanted:
            self._release(unwanted[:LEASES_PER_CALL])

    def _release(self, leases: list[groups.WorkerLease]) -> None:
        """A lease that is not released now is in the next heartbeat's response."""
        request = groups.ReleaseLeasesRequest(worker=self._handle)
        for lease in leases:
            request.leases.add(
                shard_id=lease.shard_id, lease_counter=lease.lease_counter
            )
        self.connection.call(
            lambda node: node.groups.ReleaseLeases, request, self._interval
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--lease-ms", type=int, default=10_000, help="the lease duration of a new group"
    )
    parser.add_argument("stream")
    parser.add_argument("group")
    arguments = parser.parse_args()
    settings = groups.ConsumerGroupSettings(lease_duration_ms=arguments.lease_ms)
    worker = Worker(
        Connection(), arguments.stream, arguments.group, settings, print_record
    )
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: worker.stop())
    worker.run()


if __name__ == "__main__":
    run(main)
