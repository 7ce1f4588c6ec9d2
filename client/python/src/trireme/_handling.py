"""Calls a handler or a relay's function, with retries and dead letters."""

import dataclasses
from collections.abc import Awaitable, Callable, Iterable, Mapping
from types import AsyncGeneratorType, GeneratorType
from typing import Any

from trireme._encoding import GivenHeaders, bytes_of, check_headers, check_route
from trireme._errors import invalid
from trireme._reader import FunctionKindError, Reader
from trireme._reader_options import seconds_of
from trireme._records import Record
from trireme._shards import Batch, Fields

_OPTIONS = "dead_letter_stream", "max_attempts", "on_failure", "retry_backoff"
_OVERHEAD_BYTES = 200  # Of an output, here and in the node.
_BACKOFF_SECONDS_MAX = 10
_ERROR_CHARACTERS_MAX = 1024  # The node keeps no more.
_ATTEMPTS_BEFORE_DEAD_LETTER = 3


@dataclasses.dataclass(slots=True)
class Output:
    """A record that a relay writes. Without a key, it has that of its input."""

    data: bytes | str
    key: str | None = None
    _: dataclasses.KW_ONLY
    hash_key: int | None = None
    headers: GivenHeaders | None = None


Outputs = Output | bytes | str | Iterable[Output | bytes | str] | None
_SINGLE_OUTPUTS = (Output, bytes, str)
_NOT_AWAITABLE = (*_SINGLE_OUTPUTS, list, GeneratorType)


def listed(outputs: Any) -> Iterable[Output | bytes | str]:
    if isinstance(outputs, _SINGLE_OUTPUTS):
        return (outputs,)
    if isinstance(outputs, dict):  # Its keys would become the outputs.
        raise TypeError("an output must be bytes, a str or an Output, not a dict")
    return list(outputs)


def _fields_of(outputs: Any, source: Record) -> tuple[list[Fields], int]:
    """Checks them, and also returns an upper bound of their size."""
    result, size = [], 0
    for output in listed(outputs):
        # An input without a key needs one that is the same in every attempt.
        fields: Fields = {"partition_key": source.key or source.sequence_number}
        if isinstance(output, Output):
            check_route(output.key, output.hash_key)
            if output.key:
                fields["partition_key"] = bytes_of(output.key, "the key").decode()
            if output.hash_key is not None:
                fields["explicit_hash_key"] = str(int(output.hash_key))
            if headers := output.headers and check_headers(output.headers):
                fields["headers"] = [{"name": n, "value": v} for n, v in headers]
                size += sum(4 * len(name) + len(value) + 10 for name, value in headers)
            output = output.data
        fields["data"] = data = bytes_of(output, "an output's data")
        size += _OVERHEAD_BYTES + 4 * len(fields["partition_key"]) + len(data)
        result.append(fields)
    return result, size


class Handling:
    def __init__(self, reader: Reader, options: Mapping[str, Any]) -> None:
        self._reader = reader
        self._call = reader.call
        self._given = [name for name in _OPTIONS if name in options]
        self._has_dead_letters = bool(options.get("dead_letter_stream"))
        default = _ATTEMPTS_BEFORE_DEAD_LETTER if self._has_dead_letters else 1
        self._attempts_max = attempts = options.get("max_attempts", default)
        if type(attempts) is not int or attempts < 1:
            raise invalid(f"max_attempts is {attempts!r}; use an integer of at least 1")
        self._backoff = seconds_of(options, "retry_backoff", 0.1)
        self._failed: tuple[Record | None, int] = None, 0  # With its attempts.

    def check_iteration(self) -> None:
        if self._given:
            name = self._given[0]
            raise invalid(f"{name} has no effect on a loop; pass a handler to `run`")

    async def run(
        self,
        take: Callable[[int], Awaitable[list[Record]]],
        function: Callable[[Record], Any],
        has_outputs: bool,
    ) -> None:
        reader, call = self._reader, self._call
        reader.begin_loop()
        while taken := await take(1):
            record: Record | None = taken[0]
            while record and (batch := call.held):
                key, data = record.key, record.data
                try:
                    result = function(record)
                    if not (result is None or isinstance(result, _NOT_AWAITABLE)):
                        result = await reader.result_of(result)
                    if has_outputs and result is not None:
                        if isinstance(result, AsyncGeneratorType):
                            result = [one async for one in result]
                        outputs, size = _fields_of(result, record)
                        if outputs:
                            call.outbox.add(batch.shard, record, outputs, size)
                            call.counters.outputs += len(outputs)
                    elif isinstance(result, (GeneratorType, AsyncGeneratorType)):
                        raise FunctionKindError("only a relay's function can yield")
                except Exception as error:
                    record.key, record.data = key, data  # The function may change them.
                    await self._on_failure(batch, record, error)
                    break
                batch.processed = batch.taken
                record = reader.take_quickly()

    async def _on_failure(self, batch: Batch, record: Record, error: Exception) -> None:
        """The next `take` returns the record again, unless it is a dead letter."""
        reader, call, shard, taken = self._reader, self._call, batch.shard, batch.taken
        # A record that the handler has checkpointed cannot be retried.
        if batch.processed == taken or type(error) is FunctionKindError:
            raise error
        reader.begin_loop()
        attempts = self._failed[1] + 1 if self._failed[0] is record else 1
        self._failed = record, attempts
        call.counters.failed_attempts += 1
        await reader.hook("on_failure", record, error)
        failure = f"attempt {attempts} of {record.position} has failed: {error!r}"
        if attempts < self._attempts_max:
            call.warn(shard.id, f"{failure}; retrying")
            longest = max(_BACKOFF_SECONDS_MAX, self._backoff)
            seconds = min(self._backoff * 2 ** min(attempts - 1, 32), longest)
            pause = call.until(lambda: call.is_stopped or shard.is_revoked, seconds)
            await reader.on_loop(pause)
        elif self._has_dead_letters:
            call.warn(shard.id, f"{failure}; writing it to the dead-letter stream")
            whole = Output(record.data, headers=record.headers)
            (letter,), size = _fields_of(whole, record)
            text = (str(error) or type(error).__name__)[:_ERROR_CHARACTERS_MAX]
            letter |= {"error": text.encode(errors="replace"), "attempts": attempts}
            call.outbox.add(shard, record, [letter], size + 4 * len(text))
            call.counters.dead_letters += 1
            batch.processed = batch.taken = taken
        else:
            self._failed = None, 0
            raise error
