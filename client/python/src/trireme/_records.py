"""Records, and how a reader takes them from the batches of its call."""

import dataclasses
import datetime
import itertools
import struct
from typing import Any

from trireme._encoding import Decompressor, Headers, sequence_number_at, split_body
from trireme._errors import Error
from trireme.v1 import consume_pb2 as pb
from trireme.v1 import records_pb2

# Of aggregates and zstd frames (docs/reference/contract.md#aggregated-records).
_MAGICS = b"\xf3\x89\x9a\xc2", b"\x28\xb5\x2f\xfd"
_MAGIC_STARTS = frozenset(magic[0] for magic in _MAGICS)
# The second field has a record's form in its low byte, and its number of headers.
_PREFIX = struct.Struct("<HHI")
_BATCH_BYTES_MAX = 11 << 20
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


class NeedsUnpacking(Exception):
    """A record may be aggregated or compressed. The node unpacks those much faster."""


def position_of(sequence_number: str, sub_sequence_number: int) -> str:
    return f"{sequence_number}/{str(sub_sequence_number).zfill(7)}"


def _shared_field(index: int) -> Any:
    return property(lambda record: record._shared[index])


def _sequence_number_field() -> Any:
    return property(lambda record: sequence_number_at(record._shared[1], record._place))


@dataclasses.dataclass(init=False)
class Record:
    # The records of a block share their other fields, and differ in their place in it.
    __slots__ = ("_place", "_shared", "data", "key")

    data: bytes
    key: str
    shard_id: str = _shared_field(0)
    sequence_number: str = _sequence_number_field()
    # The records of an aggregate share their sequence number.
    sub_sequence_number: int = _shared_field(2)
    arrival_ms: int = _shared_field(3)
    headers: Headers = _shared_field(4)

    def __init__(
        self,
        data: bytes,
        key: str,
        shard_id: str,
        sequence_number: str,
        sub_sequence_number: int,
        arrival_ms: int,
        headers: Headers = (),
    ) -> None:
        self.data = data
        self.key = key
        self._shared = (
            shard_id,
            sequence_number,
            sub_sequence_number,
            arrival_ms,
            headers,
        )
        self._place = 0

    @property
    def arrival_time(self) -> datetime.datetime:
        return _EPOCH + datetime.timedelta(milliseconds=self.arrival_ms)

    @property
    def position(self) -> str:
        """A reader that starts from it gets the shard's records after this one."""
        return position_of(self.sequence_number, self.sub_sequence_number)


def _record_of(
    message: records_pb2.Record | pb.UnpackedRecord, shard_id: str, place: int
) -> Record:
    arrival, number = message.approximate_arrival_timestamp, message.sequence_number
    arrival_ms = arrival.seconds * 1000 + arrival.nanos // 1_000_000
    headers: Headers = ()
    if messages := message.headers:
        headers = tuple([(one.name, one.value) for one in messages])
    key = message.partition_key
    return Record(message.data, key, shard_id, number, place, arrival_ms, headers)


def _parse_block(
    block: records_pb2.RecordBlock, encoded: bytes, shard_id: str
) -> list[Record]:
    """It takes most of a reader's CPU time, so its loop avoids calls."""
    count = block.record_count
    int(block.first_sequence_number)
    if not 0 < count <= len(encoded) // _PREFIX.size:
        raise ValueError(f"it cannot have {count} records")
    shared = shard_id, block.first_sequence_number, 0, block.arrival_ms, ()
    records = list(map(object.__new__, itertools.repeat(Record, count)))
    prefix_at, prefix_bytes, magic_starts = (
        _PREFIX.unpack_from,
        _PREFIX.size,
        _MAGIC_STARTS,
    )
    end = 0
    for place, record in enumerate(records):
        key_bytes, extras, body_bytes = prefix_at(encoded, end)
        key_at = end + prefix_bytes
        body_at = key_at + key_bytes
        end = body_at + body_bytes
        record.key = encoded[key_at:body_at].decode()
        record._shared, record._place = shared, place
        data = encoded[body_at:end]
        if extras:
            if extras & 0xFF:
                raise ValueError(f"a record has the unknown form {extras & 0xFF}")
            headers, data = split_body(data, extras >> 8)
            record._shared = (*shared[:-1], headers)
        if data and data[0] in magic_starts and data.startswith(_MAGICS):
            raise NeedsUnpacking
        record.data = data
    if end != len(encoded):
        raise ValueError(f"it does not have exactly {count} records")
    return records


def records_of(batch: pb.ConsumeBatch, decompressor: Decompressor) -> list[Record]:
    """It can also raise `NeedsUnpacking` or `DecompressionError`."""
    shard_id, bytes_left = batch.shard_id, _BATCH_BYTES_MAX
    records = [_record_of(one, shard_id, 0) for one in batch.records]
    if any(one.data.startswith(_MAGICS) for one in records):
        raise NeedsUnpacking
    for one in batch.user_records:
        records.append(_record_of(one, shard_id, one.sub_sequence_number))
    for block in batch.blocks:
        encoded = decompressor.expand(block, bytes_left)
        bytes_left -= len(encoded)
        try:
            records += _parse_block(block, encoded, shard_id)
        except (ValueError, struct.error) as error:
            raise Error(
                "CorruptBlock",
                f"the block at {block.first_sequence_number} of {shard_id} is "
                f"corrupt: {error}",
            ) from None
    return records
