"""Turns stored records into the records that their producer has put.

The formats are in docs/reference/contract.md#aggregated-records.
"""

import dataclasses
import datetime
import hashlib
from collections.abc import Iterator

import zstandard
from google.protobuf.message import DecodeError

from trireme._errors import log
from trireme.v1 import records_pb2 as pb
from trireme.v1.aggregated_record_pb2 import AggregatedRecord

# A sub-sequence number after those of all records in an aggregate.
WHOLE_RECORD = 1 << 20
ALL_HASH_KEYS = range(1 << 128)

_AGGREGATE_MAGIC = b"\xf3\x89\x9a\xc2"
_AGGREGATE_KEY = "a"
_DIGEST_BYTES = 16
_ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
_PRODUCER_MARK = b"\0\0\0"
_DECOMPRESSED_BYTES_MAX = 64 << 20
_COMPRESSION_RATIO_MAX = 1000
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


@dataclasses.dataclass(slots=True)
class Record:
    data: bytes
    key: str
    shard_id: str
    sequence_number: str
    # The records of an aggregate share their sequence number.
    sub_sequence_number: int
    arrival_ms: int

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


def unpack(
    event: pb.SubscribeToShardEvent,
    shard_id: str,
    hash_keys: range,
    decompress_all: bool,
) -> Iterator[Record]:
    for stored in event.records:
        data, key, number = stored.data, stored.partition_key, stored.sequence_number
        arrival = stored.approximate_arrival_timestamp
        arrival_ms = arrival.seconds * 1000 + arrival.nanos // 1_000_000
        if data.startswith(_ZSTD_MAGIC):
            data = _decompress(data, key, decompress_all)
        members = _parse_aggregate(data) if data.startswith(_AGGREGATE_MAGIC) else None
        if members is None:
            yield Record(data, key, shard_id, number, 0, arrival_ms)
            continue
        # After a reshard, the KPL puts the records of other shards again.
        is_of_kpl = key == _AGGREGATE_KEY and members and members[0][0] != key
        for place, (member_key, hash_key, member_data) in enumerate(members):
            if not is_of_kpl or hash_key in hash_keys:
                yield Record(
                    member_data, member_key, shard_id, number, place, arrival_ms
                )
