"""The workload's producers. Each works on one batch at a time."""

import asyncio
import base64
import contextlib
import itertools
import random
import subprocess
import time

from calls import Failed
from history import REJECTIONS, STREAM, checksum, data_of
from trireme.v1 import records_pb2

KEYS = 2000
PAUSE_SECONDS = 0.35


class Producer:
    name = ""
    batch_size = 8
    is_exactly_once = False

    def __init__(self, calls):
        self.calls = calls
        self.history = calls.history
        self.numbers = itertools.count(1)
        self.batches = 0  # Acknowledged in full.
        self.is_idle = False

    async def run(self):
        while True:
            await asyncio.sleep(random.uniform(0, 2 * PAUSE_SECONDS))
            self.is_idle = not self.calls.plan["produces"]
            if not self.is_idle:
                batch = {
                    f"{self.name}/{number}": f"customer-{random.randrange(KEYS)}"
                    for number in itertools.islice(self.numbers, self.batch_size)
                }
                await self.put(batch)
                self.batches += not batch

    async def put(self, batch):
        """Retries until `batch`, which maps ids to keys, is empty."""
        while batch:
            await self.attempt(batch)

    async def attempt(self, batch):
        """Removes from `batch` what is acknowledged."""
        self.history.add(
            "sent",
            at=time.monotonic(),
            once=self.is_exactly_once,
            records=[[i, key, checksum(key, data_of(i))] for i, key in batch.items()],
        )
        try:
            outcomes = await self.send(batch)
        except Failed as failure:
            outcomes = [(None, failure.reason)] * len(batch)
        acked, rejected = [], []
        for record_id, (number, error) in zip(list(batch), outcomes, strict=True):
            if not error:
                acked.append([record_id, number and int(number)])
                del batch[record_id]
            elif error in REJECTIONS and not self.is_exactly_once:
                rejected.append(record_id)
        if acked:
            self.history.add("acked", at=time.monotonic(), records=acked)
        if rejected:
            self.history.add("rejected", ids=rejected)
        if batch:
            await asyncio.sleep(PAUSE_SECONDS)

    async def send(self, batch):
        """For each record, its sequence number and its error."""
        raise NotImplementedError


class ExactlyOnceProducer(Producer):
    """It sends each batch as concurrent requests, and names each predecessor."""

    name = "once"
    is_exactly_once = True
    request_size = 2
    is_enforced = False

    async def put(self, batch):
        keys = list(batch.values())[:3]
        batch.update((record_id, random.choice(keys)) for record_id in list(batch))
        self.history.add("submitted", producer=self.name, ids=list(batch))
        await super().put(batch)

    async def send(self, batch):
        entries, previous = [], {}
        for record_id, key in batch.items():
            number = int(record_id.split("/")[1])
            entries.append(
                records_pb2.PutRecordsEntry(
                    data=data_of(record_id),
                    partition_key=key,
                    number=number,
                    after_number=previous.get(key, 0),
                )
            )
            previous[key] = number
        # A cluster that does not enforce the order gets one request at a time.
        size = self.request_size if self.is_enforced else len(entries)
        parts = await asyncio.gather(
            *(
                self.send_request(entries[first : first + size], entries[0].number)
                for first in range(0, len(entries), size)
            )
        )
        return list(itertools.chain(*parts))

    async def send_request(self, entries, oldest_number):
        request = records_pb2.PutRecordsRequest(stream_name=STREAM, records=entries)
        request.producer.producer_id = self.name
        request.producer.epoch = 1
        request.producer.oldest_number = oldest_number
        try:
            response = await self.calls.grpc(
                "producer",
                "Records/PutRecords",
                request,
                records_pb2.PutRecordsResponse,
            )
        except Failed as failure:
            return [(None, failure.reason)] * len(entries)
        self.is_enforced = response.enforces_order
        return [(one.sequence_number, one.error_code) for one in response.records]


class SinglePutProducer(Producer):
    """It never retries, so each of its records is stored once at most."""

    name = "single"
    batch_size = 1

    async def put(self, batch):
        await self.attempt(batch)

    async def send(self, batch):
        ((record_id, key),) = batch.items()
        request = records_pb2.PutRecordRequest(
            stream_name=STREAM, data=data_of(record_id), partition_key=key
        )
        response = await self.calls.grpc(
            "producer", "Records/PutRecord", request, records_pb2.PutRecordResponse
        )
        return [(response.sequence_number, "")]


class AwsProducer(Producer):
    """It retries as the AWS SDKs do, so a record may be stored again."""

    name = "aws"

    async def send(self, batch):
        records = [
            {"Data": base64.b64encode(data_of(i)).decode(), "PartitionKey": key}
            for i, key in batch.items()
        ]
        response = await self.calls.aws(
            "producer", "PutRecords", StreamName=STREAM, Records=records
        )
        return [
            (one.get("SequenceNumber"), one.get("ErrorCode"))
            for one in response["Records"]
        ]


class LibraryProducer(Producer):
    """The C++ producer, through `trireme put`. It retries exactly once by itself."""

    name = "library"
    batch_size = 40
    is_exactly_once = True

    async def put(self, batch):
        batch.update(dict.fromkeys(batch, next(iter(batch.values()))))
        # Each run of the command is a producer of its own.
        self.history.add("submitted", producer=next(iter(batch)), ids=list(batch))
        await self.attempt(batch)

    async def send(self, batch):
        process = await self.calls.command(
            "producer",
            *("--timeout", "20s", "put", STREAM, "--lines", "-"),
            *("--key", next(iter(batch.values()))),
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        for record_id in batch:
            if not process.stdin.is_closing():
                process.stdin.write(data_of(record_id) + b"\n")
                await asyncio.sleep(0.1)
        process.stdin.close()
        with contextlib.suppress(ConnectionError):
            await process.stdin.wait_closed()
        await process.wait()
        return [(None, process.returncode and "Unknown")] * len(batch)


PRODUCERS = (ExactlyOnceProducer, SinglePutProducer, AwsProducer, LibraryProducer)
