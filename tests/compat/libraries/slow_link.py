"""A link of limited throughput from a client to the nodes, on loopback."""

import contextlib
import math
import socket
import threading
import time

CHUNK_BYTES = 4096


class SlowLink:
    """All its connections share the rate towards the nodes.

    The first node falls silent once `silent_after` bytes have crossed. One connection
    breaks when `broken_after` bytes have.
    """

    def __init__(
        self, nodes, rate=math.inf, silent_after=math.inf, broken_after=math.inf
    ):
        self.bytes = 0
        self._rate = rate  # In bytes per second.
        self._silent_after, self._broken_after = silent_after, broken_after
        self._wire = threading.Lock()
        self._sockets = [socket.create_server(("127.0.0.1", 0)) for _ in nodes]
        self.addresses = [f"127.0.0.1:{one.getsockname()[1]}" for one in self._sockets]
        for listener, node in zip(self._sockets, nodes, strict=True):
            if silent_after < math.inf:  # Then the client's socket is soon full.
                listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16_000)
            self._start(self._accept, listener, node.address, node is nodes[0])

    def close(self):
        for one in self._sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
            one.close()

    @staticmethod
    def _start(function, *arguments):
        def run():
            with contextlib.suppress(OSError):
                function(*arguments)

        threading.Thread(target=run, daemon=True).start()

    def _accept(self, listener, address, is_first):
        while True:
            client = listener.accept()[0]
            node = socket.create_connection(address.rsplit(":", 1))
            self._sockets += client, node
            self._start(self._copy, client, node, is_first, True)
            self._start(self._copy, node, client, is_first, False)

    def _copy(self, source, target, is_first, is_upload):
        while data := source.recv(CHUNK_BYTES):
            if is_first and self.bytes >= self._silent_after:
                return
            if is_upload:
                with self._wire:
                    self.bytes += len(data)
                    if self.bytes >= self._broken_after and len(data) == CHUNK_BYTES:
                        self._broken_after = math.inf
                        break
                    time.sleep(len(data) / self._rate)
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
