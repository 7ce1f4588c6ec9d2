"""Turns stored records into the records that their producer has put.

The formats are in docs/reference/contract.md#aggregated-records.
"""

import dataclasses
import datetime
import hashlib
import struct
from collections.abc import Iterator
from typing import Any

import zstandard
from google.protobuf.message import DecodeError

from trireme._encoding import (
    PREFIX,
    Decompressor,
    Headers,
    sequence_number_at,
    split_body,
)
from trireme._errors import Error, log
from trireme.v1 import records_pb2 as pb
from trireme.v1.aggregated_record_pb2 import AggregatedRecord

# A sub-sequence number after those of all records in an aggregate.
WHOLE_RECORD = 1 << 20
ALL_HASH_KEYS = range(1 << 128)

_AGGREGATE_MAGIC = b"\xf3\x89\x9a\xc2"
_AGGREGATE_KEY = "a"
_DIGEST_BYTES = 16
_ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
_MAGICS = _AGGREGATE_MAGIC, _ZSTD_MAGIC
_MAGIC_STARTS = frozenset(magic[0] for magic in _MAGICS)
_PRODUCER_MARK = b"\0\0\0"
_DECOMPRESSED_BYTES_MAX = 64 << 20
_COMPRESSION_RATIO_MAX = 1000
_EVENT_BYTES_MAX = 11 << 20
_PAGE_BYTES_MAX = 4 << 20
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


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


def hash_keys_of(keys: pb.HashKeyRange) -> range:
    if not keys.ending_hash_key:
        return ALL_HASH_KEYS
    return range(int(keys.starting_hash_key), int(keys.ending_hash_key) + 1)


def _md5(data: bytes) -> bytes:
    return hashlib.md5(data, usedforsecurity=False).digest()


def _parse_aggregate(data: bytes) -> list[tuple[str, int, bytes]] | None:
    """Returns each record's key, hash key and data, if `data` is an aggregate."""
    body = data[len(_AGGREGATE_MAGIC) : -_DIGEST_BYTES]
    if not body or _md5(body) != data[-_DIGEST_BYTES:]:
        return None
    try:
        message = AggregatedRecord.FromString(body)
        if not message.IsInitialized() or len(message.records) > WHOLE_RECORD:
            return None
        # Protobuf returns bytes for a string that is not UTF-8.
        table: list[str | bytes] = list(message.partition_key_table)
        encoded = [key if isinstance(key, bytes) else key.encode() for key in table]
        keys = [key.decode(errors="replace") for key in encoded]
        hashes = [int.from_bytes(_md5(key)) for key in encoded]
        explicit = [int(key) for key in message.explicit_hash_key_table]
        return [
            (
                keys[one.partition_key_index],
                explicit[one.explicit_hash_key_index]
                if one.HasField("explicit_hash_key_index")
                else hashes[one.partition_key_index],
                one.data,
            )
            for one in message.records
        ]
    except (DecodeError, IndexError, ValueError):
        return None


def _decompress(data: bytes, key: str, decompress_all: bool) -> bytes:
    """A frame that the user has made stays as it is."""
    limit = min(_DECOMPRESSED_BYTES_MAX, len(data) * _COMPRESSION_RATIO_MAX)
    is_marked = False
    try:
        is_marked = data.startswith(_PRODUCER_MARK, zstandard.frame_header_size(data))
        if not (is_marked or decompress_all or key == _AGGREGATE_KEY):
            return data
        if zstandard.frame_content_size(data) > limit:
            raise zstandard.ZstdError(f"it expands to more than {limit} bytes")
        decoder = zstandard.ZstdDecompressor(max_window_size=_DECOMPRESSED_BYTES_MAX)
        content = decoder.decompress(data, limit, allow_extra_data=False)
    except zstandard.ZstdError as error:
        if is_marked or decompress_all:
            log.warning("a record stays compressed: %s", error)
        return data
    # Producers up to release 0.3 did not mark their frames.
    if is_marked or decompress_all:
        return content
    is_aggregate = content.startswith(_AGGREGATE_MAGIC) and _parse_aggregate(content)
    return content if is_aggregate else data


def _members_of(
    stored: Record, hash_keys: range, decompress_all: bool
) -> Iterator[Record]:
    data, key = stored.data, stored.key
    if data.startswith(_ZSTD_MAGIC):
        data = _decompress(data, key, decompress_all)
    members = _parse_aggregate(data) if data.startswith(_AGGREGATE_MAGIC) else None
    origin = stored.shard_id, stored.sequence_number
    inherited = stored.arrival_ms, stored.headers
    if members is None:
        yield Record(data, key, *origin, 0, *inherited)
        return
    # After a reshard, the KPL puts the records of other shards again.
    is_of_kpl = key == _AGGREGATE_KEY and members and members[0][0] != key
    for place, (member_key, hash_key, member_data) in enumerate(members):
        if not is_of_kpl or hash_key in hash_keys:
            yield Record(member_data, member_key, *origin, place, *inherited)


def _record_of(stored: pb.Record, shard_id: str) -> Record:
    arrival, number = stored.approximate_arrival_timestamp, stored.sequence_number
    arrival_ms = arrival.seconds * 1000 + arrival.nanos // 1_000_000
    headers: Headers = ()
    if messages := stored.headers:
        headers = tuple([(one.name, one.value) for one in messages])
    key = stored.partition_key
    return Record(stored.data, key, shard_id, number, 0, arrival_ms, headers)


def _parse_block(
    block: pb.RecordBlock, encoded: bytes, shard_id: str, records: list[Record]
) -> bool:
    """Appends its records. Returns whether any is aggregated or compressed."""
    shared = shard_id, block.first_sequence_number, 0, block.arrival_ms, ()
    prefix_at, prefix_bytes, new = PREFIX.unpack_from, PREFIX.size, object.__new__
    needs_unpacking, end = False, 0
    for place in range(block.record_count):
        key_bytes, form, header_count, body_bytes = prefix_at(encoded, end)
        key_at = end + prefix_bytes
        body_at = key_at + key_bytes
        end = body_at + body_bytes
        record = new(Record)
        record.key = encoded[key_at:body_at].decode()
        record._shared, record._place = shared, place
        data = encoded[body_at:end]
        if form:
            raise ValueError(f"a record has the unknown form {form}")
        if header_count:
            headers, data = split_body(data, header_count)
            record._shared = (*shared[:-1], headers)
        if data and data[0] in _MAGIC_STARTS and data.startswith(_MAGICS):
            needs_unpacking = True
        record.data = data
        records.append(record)
    if end != len(encoded) or not end:
        raise ValueError(f"it does not have exactly {block.record_count} records")
    return needs_unpacking


class Unpacker:
    """Unpacks the events of one reader, in one thread at a time."""

    def __init__(self, decompress_all: bool) -> None:
        self._decompress_all = decompress_all
        self._decompressor = Decompressor()

    def pages_of(
        self, event: pb.SubscribeToShardEvent, shard_id: str, hash_keys: range
    ) -> Iterator[list[Record]]:
        """Any error comes before the first page. That can be a `DecompressionError`."""
        stored, needs_unpacking = self._parse(event, shard_id)
        if not needs_unpacking:
            yield stored
            return
        page, size = [], 0
        for one in stored:
            is_plain = not one.data.startswith(_MAGICS)
            for record in (
                [one] if is_plain else _members_of(one, hash_keys, self._decompress_all)
            ):
                page.append(record)
                size += len(record.data)
                if size >= _PAGE_BYTES_MAX:
                    yield page
                    page, size = [], 0
        yield page

    def _parse(
        self, event: pb.SubscribeToShardEvent, shard_id: str
    ) -> tuple[list[Record], bool]:
        records = [_record_of(one, shard_id) for one in event.records]
        needs_unpacking = any(one.data.startswith(_MAGICS) for one in records)
        bytes_left = _EVENT_BYTES_MAX
        for block in event.blocks:
            encoded = self._decompressor.expand(block, bytes_left)
            bytes_left -= len(encoded)
            try:
                int(block.first_sequence_number)
                needs_unpacking |= _parse_block(block, encoded, shard_id, records)
            except (ValueError, struct.error) as error:
                raise Error(
                    "CorruptBlock",
                    f"the block at {block.first_sequence_number} of {shard_id} is "
                    f"corrupt: {error}",
                ) from None
        return records, needs_unpacking
