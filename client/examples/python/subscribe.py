"""Print the records of one shard as they arrive, until the shard ends."""

import argparse
import logging
import threading
from collections.abc import Iterator

import grpc
from connection import (
    Connection,
    authorization,
    backoff,
    decode_error,
    print_record,
    run,
)
from trireme.v1.records_pb2 import (
    AFTER_SEQUENCE_NUMBER,
    TRIM_HORIZON,
    StartingPosition,
    SubscribeToShardEvent,
    SubscribeToShardRequest,
)


def after(sequence_number: str) -> StartingPosition:
    return StartingPosition(type=AFTER_SEQUENCE_NUMBER, sequence_number=sequence_number)


class Subscription:
    """The events of a shard. It resumes whenever a call ends or fails."""

    def __init__(
        self,
        connection: Connection,
        stream: str,
        shard_id: str,
        start: StartingPosition,
    ) -> None:
        self._connection = connection
        self._request = SubscribeToShardRequest(
            stream_name=stream, shard_id=shard_id, starting_position=start
        )
        self._call: grpc.RpcContext | None = None
        self.cancelled = threading.Event()

    def cancel(self) -> None:
        """Ends the iteration. Any thread can call it."""
        self.cancelled.set()
        if self._call:
            self._call.cancel()

    def __iter__(self) -> Iterator[SubscribeToShardEvent]:
        failures = 0
        while not self.cancelled.is_set():
            node = self._connection.node
            self._call = events = node.records.SubscribeToShard(
                self._request, metadata=authorization()
            )
            try:
                # The node ends each call after five minutes, without an error.
                for event in events:
                    if self.cancelled.is_set():
                        return
                    yield event
                    if not event.continuation_sequence_number:
                        return  # This was the last event of a closed shard.
                    position = after(event.continuation_sequence_number)
                    self._request.starting_position.CopyFrom(position)
                    failures = 0
            except grpc.RpcError as cause:
                if self.cancelled.is_set():
                    return
                error = decode_error(cause)
                if not error.transient:
                    raise error from None
                self._connection.fail_over(node, error)
                failures += 1
                self.cancelled.wait(backoff(failures, error.delay))
            finally:
                events.cancel()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--after", help="the sequence number to resume after")
    parser.add_argument("stream")
    parser.add_argument("shard")
    arguments = parser.parse_args()
    start = StartingPosition(type=TRIM_HORIZON)
    if arguments.after:
        start = after(arguments.after)
    for event in Subscription(Connection(), arguments.stream, arguments.shard, start):
        for record in event.records:
            print_record(arguments.shard, record)
        for child in event.child_shards:
            logging.info("the shard has ended and continues in %s", child.shard_id)


if __name__ == "__main__":
    run(main)
