"""Put each "KEY DATA" line of standard input into a stream, exactly once."""

import argparse
import sys
import time
import uuid
from collections.abc import Iterable, Iterator

from connection import RETRY_SECONDS, Connection, TriremeError, backoff, run
from trireme.v1.records_pb2 import Producer, PutRecordsEntry, PutRecordsRequest

BATCH_RECORDS = 500
BATCH_BYTES = 5 << 20
TRANSIENT_ERRORS = {"ProvisionedThroughputExceededException", "InternalFailure"}


def batches(lines: Iterable[bytes]) -> Iterator[list[PutRecordsEntry]]:
    """Numbers the records and groups them into requests.

    A batch has each key at most once. Otherwise a record that is retried could
    be written after a later record with the same key.
    """
    batch: dict[bytes, PutRecordsEntry] = {}
    size = 0
    for number, line in enumerate(lines, start=1):
        key, _, data = line.rstrip(b"\n").partition(b" ")
        is_full = len(batch) == BATCH_RECORDS or size + len(line) > BATCH_BYTES
        if batch and (is_full or key in batch):
            yield list(batch.values())
            batch, size = {}, 0
        batch[key] = PutRecordsEntry(
            partition_key=key.decode(), data=data, number=number
        )
        size += len(line)
    if batch:
        yield list(batch.values())


def put_batch(
    connection: Connection, stream: str, producer_id: str, batch: list[PutRecordsEntry]
) -> None:
    """Returns once every record is written. The numbers make retries safe."""
    deadline = time.monotonic() + RETRY_SECONDS
    failures = 0
    while True:
        producer = Producer(
            producer_id=producer_id, epoch=1, oldest_number=batch[0].number
        )
        response = connection.call(
            lambda node: node.records.PutRecords,
            PutRecordsRequest(stream_name=stream, records=batch, producer=producer),
        )
        # The call can succeed although some of its records have failed.
        failed = []
        for entry, result in zip(batch, response.records, strict=True):
            if not result.error_code:
                continue
            if result.error_code not in TRANSIENT_ERRORS or time.monotonic() > deadline:
                raise TriremeError(result.error_code, result.error_message)
            failed.append(entry)
        if not failed:
            return
        batch = failed
        failures += 1
        time.sleep(backoff(failures))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stream")
    arguments = parser.parse_args()
    connection = Connection()
    producer_id = str(uuid.uuid4())
    count = 0
    for batch in batches(sys.stdin.buffer):
        put_batch(connection, arguments.stream, producer_id, batch)
        count += len(batch)
    print(f"put {count} records")


if __name__ == "__main__":
    run(main)
