"""Lets the generated stubs call through a client's connection."""

import asyncio
import functools
import sys
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterator
from typing import Any

import grpc

from trireme import _loop
from trireme._session import Session

_Parse = Callable[[bytes], Any]
_Responses = AsyncGenerator[Any, None]
_READS = ("Describe", "Get", "List")


async def _next(responses: _Responses) -> Any:
    return await anext(responses, None)


async def _close(responses: _Responses) -> None:
    # A read that was canceled closes it by itself.
    if not getattr(responses, "ag_running", False):
        await responses.aclose()


def _end(session: Session, responses: _Responses) -> None:
    if session.origin.is_here() and not sys.is_finalizing():
        _loop.submit(_close(responses))


def _iterate(session: Session, responses: _Responses) -> Iterator[Any]:
    try:
        while (response := session.run(_next(responses))) is not None:
            yield response
    finally:
        _end(session, responses)


async def _iterate_async(session: Session, responses: _Responses) -> AsyncIterator[Any]:
    try:
        while (response := await session.run_async(_next(responses))) is not None:
            yield response
    finally:
        _end(session, responses)


async def _serialize(
    requests: Any, users_loop: asyncio.AbstractEventLoop | None
) -> AsyncIterator[bytes]:
    """The user's iterator may block, so it does not run on the library's loop."""
    is_async = users_loop is not None and hasattr(requests, "__aiter__")
    requests = aiter(requests) if is_async else iter(requests)
    while True:
        if users_loop is not None and is_async:
            taken = asyncio.run_coroutine_threadsafe(_next(requests), users_loop)
            request = await asyncio.wrap_future(taken)
        else:
            request = await asyncio.to_thread(next, requests, None)
        if request is None:
            return
        yield request.SerializeToString()


class StubChannel:
    """The part of gRPC's Channel that generated stubs use."""

    def __init__(self, session: Session, *, is_async: bool) -> None:
        self._session = session
        self._connection = session.connection
        self._is_async = is_async

    def unary_unary(self, method: str, response_deserializer: _Parse, **_: Any) -> Any:
        def call(request: Any, timeout: float | None = None) -> Any:
            work = self._connection.call(
                method,
                request,
                response_deserializer,
                is_repeatable=method.rpartition("/")[2].startswith(_READS),
                timeout=timeout,
            )
            run = self._session.run_async if self._is_async else self._session.run
            return run(work)

        return call

    def unary_stream(self, method: str, response_deserializer: _Parse, **_: Any) -> Any:
        return functools.partial(self._stream, method, response_deserializer, False)

    def stream_stream(
        self, method: str, response_deserializer: _Parse, **_: Any
    ) -> Any:
        return functools.partial(self._stream, method, response_deserializer, True)

    def _stream(
        self,
        method: str,
        parse: _Parse,
        has_many: bool,
        request: Any,
        timeout: float | None = None,
    ) -> Any:
        self._session.origin.check()
        users_loop = asyncio.get_running_loop() if self._is_async else None
        connection = self._connection

        async def responses() -> _Responses:
            await connection.find_node()
            async with connection.channel(for_stream=True) as channel:
                start: Any = channel.stream_stream if has_many else channel.unary_stream
                call = start(method)(
                    _serialize(request, users_loop)
                    if has_many
                    else request.SerializeToString(),
                    timeout=timeout,
                    metadata=connection.metadata(),
                )
                try:
                    while (data := await call.read()) is not grpc.aio.EOF:
                        yield parse(data)
                finally:
                    call.cancel()

        iterate = _iterate_async if self._is_async else _iterate
        return iterate(self._session, responses())
