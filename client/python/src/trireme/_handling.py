"""Calls a handler or a relay's function, with retries and dead letters."""

import random
import types
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Mapping
from typing import Any

from trireme._errors import invalid
from trireme._outputs import Output, message_of, size_of
from trireme._reader import FunctionKindError, Reader
from trireme._reader_options import seconds_of
from trireme._records import Record
from trireme._shards import Batch
from trireme.v1 import consume_pb2 as pb

Outputs = Output | bytes | str | Iterable[Output | bytes | str] | None
SINGLE_OUTPUTS = (Output, bytes, str)
_GENERATORS = (types.GeneratorType, types.AsyncGeneratorType)
_OPTIONS = "dead_letter_stream", "max_attempts", "on_failure", "retry_backoff"
_BACKOFF_SECONDS_MAX = 10
_ATTEMPTS_BEFORE_DEAD_LETTER = 3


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
                try:
                    outputs = await self._attempt(function, record, has_outputs)
                    if outputs:
                        call.outbox.add(batch.shard, record, outputs, size_of(outputs))
                        call.counters.outputs += len(outputs)
                except FunctionKindError:
                    raise
                except Exception as error:
                    await self._on_failure(batch, record, error)
                    break
                batch.processed = batch.taken
                record = reader.take_quickly()

    async def _attempt(
        self, function: Callable[[Record], Any], record: Record, has_outputs: bool
    ) -> list[pb.Output]:
        # The function may assign to these, but a later attempt needs the original.
        key, data = record.key, record.data
        try:
            result = function(record)
            if not (result is None or isinstance(result, SINGLE_OUTPUTS)):
                result = await self._reader.result_of(result)
            if not has_outputs and isinstance(result, _GENERATORS):
                raise FunctionKindError("only a relay's function can yield")
            if result is None or not has_outputs:
                return []
            if isinstance(result, SINGLE_OUTPUTS):
                result = [result]
            elif isinstance(result, AsyncIterable):
                result = [one async for one in result]
            elif isinstance(result, Mapping):  # Its keys would become the outputs.
                raise TypeError("an output must be bytes, a str or an Output")
            return [message_of(one, record) for one in result]
        finally:
            record.key, record.data = key, data

    async def _on_failure(self, batch: Batch, record: Record, error: Exception) -> None:
        """The next `take` returns the record again, unless it is a dead letter."""
        reader, call, shard = self._reader, self._call, batch.shard
        # The handler may have checkpointed the record, which then is not retried.
        if batch.processed == (taken := batch.taken):
            raise error
        reader.begin_loop()
        if batch.failed is not record:
            batch.failed, batch.attempts = record, 0
        batch.attempts = attempts = batch.attempts + 1
        call.counters.failed_attempts += 1
        await reader.hook("on_failure", record, error)
        failure = (
            f"record {record.position} has failed in attempt {attempts}: {error!r}"
        )
        if attempts < self._attempts_max:
            call.warn(shard.id, f"{failure}; retrying")
            longest = max(_BACKOFF_SECONDS_MAX, self._backoff)
            seconds = min(self._backoff * 2 ** min(attempts - 1, 32), longest)
            pause = call.until(
                lambda: call.is_stopped or shard.is_revoked,
                seconds * random.uniform(0.8, 1.2),
            )
            await reader.on_loop(pause)
        elif self._has_dead_letters:
            call.warn(shard.id, f"{failure}; writing it to the dead-letter stream")
            letter = message_of(Output(record.data, headers=record.headers), record)
            text = str(error) or type(error).__name__
            letter.error = text.encode(errors="replace")[:4096].decode(errors="ignore")
            letter.attempts = attempts
            call.outbox.add(shard, record, [letter], size_of([letter]))
            call.counters.dead_letters += 1
            batch.processed = batch.taken = taken
        else:
            batch.failed = None
            raise error
