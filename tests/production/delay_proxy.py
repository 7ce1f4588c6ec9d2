"""Forwards TCP connections to loopback, with a delay in both directions.

Usage: delay_proxy.py ROUND_TRIP_MS LISTEN_HOST:LISTEN_PORT:TARGET_PORT...

It prints "ready" once it listens. A new connection waits for one more round
trip, as the TCP handshake would.
"""

import asyncio
import collections
import sys

# A direction holds at most this many chunks before it stops reading.
CHUNKS_MAX = 64
CHUNK_BYTES = 256 * 1024
# All connections read into it, one at a time.
BUFFER = memoryview(bytearray(CHUNK_BYTES))


class End(asyncio.BufferedProtocol):
    """One socket of a connection. What it receives goes to `other` later."""

    def __init__(self, delay, on_connected):
        self.loop = asyncio.get_running_loop()
        self.delay = delay
        self.on_connected = on_connected
        self.other = None
        self.chunks = collections.deque()
        self.is_other_full = False

    def connection_made(self, transport):
        self.transport = transport
        self.on_connected(self)

    def pair(self, other):
        self.other, other.other = other, self
        for _ in self.chunks:
            self.loop.call_later(self.delay, self.forward_oldest)

    def get_buffer(self, size_hint):
        return BUFFER

    def buffer_updated(self, count):
        self.delay_chunk(bytes(BUFFER[:count]))

    def connection_lost(self, error):
        self.delay_chunk(b"")

    def pause_writing(self):
        self.other.is_other_full = True
        self.other.regulate()

    def resume_writing(self):
        self.other.is_other_full = False
        self.other.regulate()

    def delay_chunk(self, chunk):
        self.chunks.append(chunk)
        if self.other:
            self.loop.call_later(self.delay, self.forward_oldest)
        self.regulate()

    def forward_oldest(self):
        chunk = self.chunks.popleft()
        if not self.other.transport.is_closing():
            if chunk:
                self.other.transport.write(chunk)
            else:
                self.other.transport.close()
        self.regulate()

    def regulate(self):
        if self.is_other_full or len(self.chunks) >= CHUNKS_MAX:
            self.transport.pause_reading()
        else:
            self.transport.resume_reading()


async def listen(host, port, target_port, round_trip):
    loop = asyncio.get_running_loop()
    connecting = set()

    async def connect(caller):
        await asyncio.sleep(round_trip)
        try:
            await loop.create_connection(
                lambda: End(round_trip / 2, caller.pair), "127.0.0.1", target_port
            )
        except OSError:
            caller.transport.close()

    def accept(caller):
        task = asyncio.create_task(connect(caller))
        connecting.add(task)
        task.add_done_callback(connecting.discard)

    return await loop.create_server(lambda: End(round_trip / 2, accept), host, port)


async def main(round_trip_ms, *routes):
    servers = [
        await listen(*route.split(":"), float(round_trip_ms) / 1000) for route in routes
    ]
    print("ready", flush=True)
    await asyncio.gather(*(server.serve_forever() for server in servers))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
