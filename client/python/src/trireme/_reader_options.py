"""The options of a reader, and the message with which they open its call."""

import dataclasses
import datetime
import json
import math
import os
import secrets
import socket
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from typing import Any, Literal, TypedDict

from trireme._encoding import GivenHeaders, check_headers
from trireme._errors import invalid
from trireme._metrics import BatchMetrics
from trireme._records import Record
from trireme.v1 import consume_pb2 as pb
from trireme.v1.records_pb2 import AT_TIMESTAMP

_HOUR_MS = 3_600_000
_FOREVER_MS = 1 << 53


@dataclasses.dataclass(frozen=True, kw_only=True)
class Filter:
    """A record needs one of the keys, all of the headers and one of the patterns."""

    keys: Collection[str] | None = None
    headers: GivenHeaders | None = None
    patterns: Sequence[Mapping[str, object] | str] | None = None


class ReaderOptions(TypedDict, total=False):
    start: Literal["trim_horizon", "latest"] | datetime.datetime
    until: datetime.datetime | None
    until_end: bool
    idle_timeout: float | None
    filter: Filter | None
    decompress_all: bool
    on_records_expired: Callable[[str], object]
    on_batch: Callable[[BatchMetrics], object]


class SubscriberOptions(ReaderOptions, total=False):
    positions: Mapping[str, str] | None


class RelayOptions(ReaderOptions, total=False):
    worker_id: str
    lease_duration: float
    checkpoint_interval: float
    stall_warning: float
    stall_timeout: float
    max_attempts: int
    retry_backoff: float
    dead_letter_stream: str
    on_failure: Callable[[Record, Exception], object]
    on_lease_lost: Callable[[str], object]


class ConsumerOptions(RelayOptions, total=False):
    manual_checkpoints: bool
    before_release: Callable[[str], object]
    choose_position: Callable[[str], str | None | Awaitable[str | None]]


def seconds_of(options: Mapping[str, Any], name: str, default: float) -> float:
    value = options.get(name, default)
    if isinstance(value, bool) or not isinstance(value, int | float) or not value >= 0:
        raise invalid(f"{name} is {value!r}; use a number of seconds, or leave it out")
    return value


def _ms_of(options: Mapping[str, Any], name: str, default: float) -> int:
    if not (seconds := seconds_of(options, name, default)):
        raise invalid(f"{name} must be greater than 0")
    return math.ceil(min(seconds * 1000, _FOREVER_MS))


def _fill_filter(message: pb.RecordFilter, given: Filter) -> None:
    for name, values in (("keys", given.keys), ("patterns", given.patterns)):
        # The node would take an empty list for no condition.
        if values is not None and (not values or isinstance(values, str | Mapping)):
            raise invalid(f"the filter's {name} are {values!r}; use a non-empty list")
    message.partition_keys.extend(given.keys or ())
    for name, value in check_headers(given.headers or ()):
        message.headers.add(name=name, value=value)
    for one in given.patterns or ():
        message.patterns.append(one if isinstance(one, str) else json.dumps(one))


def opening_of(stream: str, options: Mapping[str, Any]) -> pb.ConsumeOpen:
    """For a reader without a group."""
    opening = pb.ConsumeOpen(
        stream_name=stream,
        instance=secrets.randbits(64),
        until_end=options.get("until_end", False),
        decompress_all=options.get("decompress_all", False),
    )
    start = options.get("start", "trim_horizon")
    position = opening.settings.starting_position
    if isinstance(start, datetime.datetime):
        position.type = AT_TIMESTAMP
        position.timestamp.FromDatetime(start.astimezone(datetime.UTC))
    elif start in ("trim_horizon", "latest"):
        position.type = start.upper()
    else:
        raise invalid(f"start is {start!r}; use 'trim_horizon', 'latest' or a datetime")
    if isinstance(until := options.get("until"), datetime.datetime):
        opening.until.FromDatetime(until.astimezone(datetime.UTC))
    elif until is not None:
        raise invalid(f"until is {until!r}; use a datetime")
    _fill_filter(opening.filter, options.get("filter", Filter()))
    for shard_id, saved in options.get("positions", {}).items():
        if not isinstance(saved, str):
            raise invalid(f"the position of {shard_id} is malformed: {saved!r}")
        opening.positions[shard_id] = saved
    return opening


def worker_opening_of(
    stream: str, group: str, options: Mapping[str, Any], target: str | None = None
) -> pb.ConsumeOpen:
    if "" in (group, target, options.get("dead_letter_stream")):
        raise invalid("the name of the group, target or dead-letter stream is empty")
    if not 1 <= (lease := seconds_of(options, "lease_duration", 10)) <= 3600:
        raise invalid(f"lease_duration is {lease}; use 1 to 3600")
    if (interval_ms := _ms_of(options, "checkpoint_interval", 1)) == _FOREVER_MS:
        raise invalid("checkpoint_interval must be finite; use manual_checkpoints")
    opening = opening_of(stream, options)
    opening.group_name = group
    opening.worker_id = options.get("worker_id") or (
        f"{socket.gethostname()}-{os.getpid()}-{secrets.token_hex(8)}"
    )
    opening.settings.lease_duration_ms = round(lease * 1000)
    opening.checkpoint_interval_ms = min(interval_ms, _HOUR_MS)
    opening.stall_warning_ms = _ms_of(options, "stall_warning", 60)
    opening.stall_timeout_ms = _ms_of(options, "stall_timeout", 1200)
    opening.output_stream_name = target or ""
    opening.dead_letter_stream_name = options.get("dead_letter_stream", "")
    opening.manual_checkpoints = options.get("manual_checkpoints", False)
    opening.chooses_positions = "choose_position" in options
    return opening
