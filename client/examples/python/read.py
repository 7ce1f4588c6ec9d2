"""Print the records that a stream has now, in order for each partition key."""

import argparse
import time
from collections.abc import Iterator

from connection import Connection, TriremeError, print_record, run
from trireme.v1 import records_pb2
from trireme.v1.streams_pb2 import ListShardsRequest, Shard

POLL_SECONDS = 0.2


def list_shards(connection: Connection, stream: str) -> Iterator[Shard]:
    request = ListShardsRequest(stream_name=stream)
    while True:
        response = connection.call(lambda node: node.streams.ListShards, request)
        yield from response.shards
        if not response.next_token:
            return
        request = ListShardsRequest(next_token=response.next_token)


def read_shard(
    connection: Connection, stream: str, shard_id: str, has_children: bool
) -> Iterator[records_pb2.Record]:
    """Reads a parent to its end, and any other shard to its newest record."""
    position = records_pb2.GetShardIteratorRequest(
        stream_name=stream,
        shard_id=shard_id,
        shard_iterator_type=records_pb2.TRIM_HORIZON,
    )

    def new_iterator() -> str:
        return connection.call(
            lambda node: node.records.GetShardIterator, position
        ).shard_iterator

    iterator = new_iterator()
    while iterator:
        try:
            response = connection.call(
                lambda node: node.records.GetRecords,
                records_pb2.GetRecordsRequest(shard_iterator=iterator),
            )
        except TriremeError as error:
            if error.reason != "ExpiredIteratorException":
                raise
            iterator = new_iterator()
            continue
        yield from response.records
        if response.millis_behind_latest == 0 and not has_children:
            return
        iterator = response.next_shard_iterator
        if response.records:
            position.shard_iterator_type = records_pb2.AFTER_SEQUENCE_NUMBER
            position.starting_sequence_number = response.records[-1].sequence_number
        elif iterator:
            time.sleep(POLL_SECONDS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stream")
    stream = parser.parse_args().stream
    connection = Connection()
    shards = list(list_shards(connection, stream))
    parents = {shard.parent_shard_id for shard in shards}
    parents |= {shard.adjacent_parent_shard_id for shard in shards}
    # Shards are listed by ID, and a child has a higher ID than its parents.
    for shard in shards:
        has_children = shard.shard_id in parents
        for record in read_shard(connection, stream, shard.shard_id, has_children):
            print_record(shard.shard_id, record)


if __name__ == "__main__":
    run(main)
