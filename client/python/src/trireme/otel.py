"""Carries OpenTelemetry traces in record headers (docs/guides/python.md#tracing).

It needs the extra `otel`. The headers are those of the configured propagator, which by
default are the W3C's `traceparent` and `tracestate`.
"""

import contextlib
import dataclasses
import inspect
from collections.abc import AsyncIterable, Callable, Iterator, Mapping
from typing import Any

from opentelemetry import context, propagate, trace

from trireme._encoding import GivenHeaders
from trireme._handling import Output, listed
from trireme._reader import FunctionKindError
from trireme._records import Record

__all__ = ["inject", "processing", "traced_handler", "traced_relay"]

_tracer = trace.get_tracer("trireme")
_Function = Callable[[Record], Any]


def inject(headers: GivenHeaders | None = None) -> list[tuple[str, bytes | str]]:
    """Returns the headers with the current trace context instead of an earlier one."""
    carrier: dict[str, str] = {}
    propagate.inject(carrier)
    replaced = propagate.get_global_textmap().fields if carrier else ()
    pairs = headers.items() if isinstance(headers, Mapping) else headers or ()
    return [*(pair for pair in pairs if pair[0] not in replaced), *carrier.items()]


@contextlib.contextmanager
def processing(record: Record) -> Iterator[trace.Span]:
    """Runs a block in a span whose parent is the one in which `record` was put."""
    carrier = {name: value.decode(errors="replace") for name, value in record.headers}
    attributes = {
        "messaging.system": "trireme",
        "messaging.operation.type": "process",
        "messaging.destination.partition.id": record.shard_id,
        "messaging.message.id": record.position,
    }
    token = context.attach(propagate.extract(carrier, context.get_current()))
    try:
        with _tracer.start_as_current_span(
            "process", kind=trace.SpanKind.CONSUMER, attributes=attributes
        ) as span:
            yield span
    finally:
        context.detach(token)


def _is_async(function: _Function) -> bool:
    return any(
        inspect.iscoroutinefunction(one) or inspect.isasyncgenfunction(one)
        for one in (function, type(function).__call__)
    )


def _traced(function: _Function, finish: Callable[[Any], Any]) -> _Function:
    def call(record: Record) -> Any:
        with processing(record):
            result = function(record)
            if inspect.isawaitable(result):
                raise FunctionKindError("define a traced coroutine with `async def`")
            return finish(result)

    async def call_async(record: Record) -> Any:
        with processing(record):
            result = function(record)
            if finish is _with_context and isinstance(result, AsyncIterable):
                return finish([one async for one in result])
            return finish(await result if inspect.isawaitable(result) else result)

    return call_async if _is_async(function) else call


def _with_context(outputs: Any) -> Any:
    given = () if outputs is None else listed(outputs)
    whole = (one if isinstance(one, Output) else Output(one) for one in given)
    return [dataclasses.replace(one, headers=inject(one.headers)) for one in whole]


def traced_handler(handler: _Function) -> _Function:
    """Wraps a handler for `Consumer.run`, so that each attempt has a span."""
    return _traced(handler, lambda result: result)


def traced_relay(function: _Function) -> _Function:
    """Wraps a function for `Relay.run`. The outputs continue their input's trace."""
    return _traced(function, _with_context)
