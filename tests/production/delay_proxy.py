"""Forwards TCP connections to loopback, with a delay in both directions.

Usage: delay_proxy.py ROUND_TRIP_MS LISTEN_HOST:LISTEN_PORT:TARGET_PORT...

It prints "ready" once it listens. A new connection waits for one more round
trip, as the TCP handshake would.
"""

import asyncio
import contextlib
import sys

# A direction holds at most this many chunks before it stops reading.
CHUNKS_MAX = 64
CHUNK_BYTES = 256 * 1024


async def forward(source, target, delay):
    loop = asyncio.get_running_loop()
    chunks = asyncio.Queue(CHUNKS_MAX)

    async def receive():
        with contextlib.suppress(OSError):
            while chunk := await source.read(CHUNK_BYTES):
                await chunks.put((loop.time() + delay, chunk))
        await chunks.put((loop.time() + delay, b""))

    receiver = asyncio.create_task(receive())
    with contextlib.suppress(OSError):
        while True:
            due, chunk = await chunks.get()
            await asyncio.sleep(due - loop.time())
            if not chunk:
                break
            target.write(chunk)
            await target.drain()
    receiver.cancel()
    target.close()


async def listen(host, port, target_port, round_trip):
    async def serve(caller_reader, caller_writer):
        await asyncio.sleep(round_trip)
        try:
            reader, writer = await asyncio.open_connection("127.0.0.1", target_port)
        except OSError:
            caller_writer.close()
            return
        await asyncio.gather(
            forward(caller_reader, writer, round_trip / 2),
            forward(reader, caller_writer, round_trip / 2),
        )

    return await asyncio.start_server(serve, host, port)


async def main(round_trip_ms, *routes):
    servers = [
        await listen(*route.split(":"), float(round_trip_ms) / 1000) for route in routes
    ]
    print("ready", flush=True)
    await asyncio.gather(*(server.serve_forever() for server in servers))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
