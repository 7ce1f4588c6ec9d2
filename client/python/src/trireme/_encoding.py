"""Encoded records and their compression (docs/guides/grpc.md#encoded-records)."""

import operator
import struct
from collections.abc import Iterable, Mapping

import zstandard

from trireme._errors import invalid
from trireme.v1 import records_pb2 as pb

Headers = tuple[tuple[str, bytes], ...]
GivenHeaders = Mapping[str, bytes | str] | Iterable[tuple[str, bytes | str]]

# The key's length, a zero, the number of headers, and the length of the headers and the
# data together.
PREFIX = struct.Struct("<HBBI")
PREFIX_WITHOUT_HEADERS = struct.Struct("<H2xI")
COMPRESSED_BYTES_MIN = 8 << 10
KEY_CHARACTERS_MAX = 256

_HEADER_PREFIX = struct.Struct("<HH")
_HEADERS_MAX = 100
_HEADER_NAME_BYTES_MAX = 256
_HEADERS_BYTES_MAX = 32 << 10
_LEVEL_MAX = 19
_SKIPPED_BATCHES = 31
_SEQUENCE_STEP = 1 << 80
_WINDOW_BYTES_MAX = 32 << 20


def sequence_number_at(first: str, distance: int) -> str:
    """Of the record that was stored `distance` records after `first`."""
    return f"{int(first) + distance * _SEQUENCE_STEP:056d}" if distance else first


def bytes_of(value: object, what: str) -> bytes:
    if type(value) is bytes:
        return value
    if isinstance(value, str):
        try:
            return value.encode()
        except UnicodeEncodeError as error:
            raise invalid(f"{what} is not valid text: {error}") from None
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value)
    raise TypeError(f"{what} must be bytes or a str, not {type(value).__name__}")


def check_route(key: str | None, hash_key: int | None) -> None:
    if not (key is None or isinstance(key, str)):
        raise TypeError(f"the key must be a str, not {type(key).__name__}")
    if not (key is None or 0 < len(key) <= KEY_CHARACTERS_MAX):
        raise invalid(f"the key has {len(key)} characters; it must have 1 to 256")
    if not (hash_key is None or 0 <= operator.index(hash_key) < 1 << 128):
        raise invalid(f"the hash key is {hash_key}; it must be 0 to 2**128 - 1")


def check_headers(headers: GivenHeaders) -> Headers:
    return split_body(b"".join(encoded := encode_headers(headers)), len(encoded))[0]


def encode_headers(headers: GivenHeaders) -> list[bytes]:
    """Checks them against their limits, and returns one element for each."""
    encoded: list[bytes] = []
    size = 0
    for pair in headers.items() if isinstance(headers, Mapping) else headers:
        is_pair = isinstance(pair, (tuple, list)) and len(pair) == 2
        if not (is_pair and isinstance(pair[0], str)):
            raise TypeError("each header must be a pair of a str and a value")
        name = bytes_of(pair[0], "a header's name")
        value = bytes_of(pair[1], "a header's value")
        if not 0 < len(name) <= _HEADER_NAME_BYTES_MAX:
            raise invalid(
                f"the name of header {len(encoded) + 1} has {len(name)} bytes; it must "
                f"have 1 to {_HEADER_NAME_BYTES_MAX}"
            )
        size += _HEADER_PREFIX.size + len(name) + len(value)
        if size > _HEADERS_BYTES_MAX:
            raise invalid(
                f"the record's headers have at least {size} bytes, which exceeds the "
                f"limit of {_HEADERS_BYTES_MAX}; each counts as its name, its value "
                f"and {_HEADER_PREFIX.size} bytes"
            )
        encoded.append(_HEADER_PREFIX.pack(len(name), len(value)) + name + value)
    if len(encoded) > _HEADERS_MAX:
        raise invalid(
            f"the record has {len(encoded)} headers, which exceeds the limit of "
            f"{_HEADERS_MAX}"
        )
    return encoded


def split_body(body: bytes, header_count: int) -> tuple[Headers, bytes]:
    """Returns the headers and the data. Raises ValueError or struct.error."""
    headers, end = [], 0
    for _ in range(header_count):
        name_bytes, value_bytes = _HEADER_PREFIX.unpack_from(body, end)
        name_at = end + _HEADER_PREFIX.size
        value_at = name_at + name_bytes
        end = value_at + value_bytes
        headers.append((body[name_at:value_at].decode(), body[value_at:end]))
    if end > len(body):
        raise ValueError("a record ends within its headers")
    return tuple(headers), body[end:]


def has_headers(record: bytes) -> bool:
    return record[3] != 0


def decode(record: bytes) -> tuple[str, Headers, bytes]:
    """Returns the key, the headers and the data of a record that was encoded here."""
    key_bytes, _, header_count, _ = PREFIX.unpack_from(record)
    body_at = PREFIX.size + key_bytes
    key, body = record[PREFIX.size : body_at].decode(), record[body_at:]
    return (key, *split_body(body, header_count)) if header_count else (key, (), body)


class Compressor:
    """Compresses the batches of one producer, if that is worth its CPU time."""

    def __init__(self, level: int) -> None:
        if type(level) is not int or not 0 <= level <= _LEVEL_MAX:
            raise invalid(
                f"compression_level is {level!r}; use 1 to {_LEVEL_MAX}, or 0 for no "
                "compression"
            )
        self._zstd = level and zstandard.ZstdCompressor(level, write_checksum=True)
        self._skips_left = 0

    def fill(self, batch: pb.RecordBatch, records: list[bytes]) -> None:
        encoded = b"".join(records)
        if frame := self._compress(encoded):
            batch.compression = pb.COMPRESSION_ZSTD
        batch.encoded_records, batch.record_count = frame or encoded, len(records)

    def _compress(self, encoded: bytes) -> bytes | None:
        if not self._zstd or len(encoded) < COMPRESSED_BYTES_MIN:
            return None
        if self._skips_left:
            self._skips_left -= 1
            return None
        frame = self._zstd.compress(encoded)
        if len(frame) <= len(encoded) - len(encoded) // 8:
            return frame
        self._skips_left = _SKIPPED_BATCHES
        return None


class DecompressionError(Exception):
    """The node may still be able to decompress the block."""


class Decompressor:
    """Decompresses the blocks of one reader."""

    def __init__(self) -> None:
        self._zstd = zstandard.ZstdDecompressor(max_window_size=_WINDOW_BYTES_MAX)

    def expand(self, block: pb.RecordBlock, bytes_max: int) -> bytes:
        stored = block.encoded_records
        if block.compression == pb.COMPRESSION_UNSPECIFIED:
            return stored
        if block.compression != pb.COMPRESSION_ZSTD:
            raise DecompressionError(f"compression {block.compression} is unknown")
        try:
            if not 0 < (size := zstandard.frame_content_size(stored)) <= bytes_max:
                raise DecompressionError(f"its size is {size}, not 1 to {bytes_max}")
            return self._zstd.decompress(stored, allow_extra_data=False)
        except zstandard.ZstdError as error:
            raise DecompressionError(str(error)) from None
