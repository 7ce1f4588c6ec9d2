"""Persistent HTTP/1.1 and HTTP/2 connections that send any bytes as they are."""

import contextlib
import dataclasses
import re
import socket
import ssl
import struct

from clients import as_bytes
from text_fields import varint

RESPONSE_SECONDS = 60
DATA, HEADERS, RST_STREAM, SETTINGS = 0, 1, 3, 4
PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 6, 7, 8, 9
END_STREAM, ACK, END_HEADERS = 1, 1, 4
HEADER_TABLE_SIZE, INITIAL_WINDOW_SIZE = 1, 4
ENDLESS = re.compile("SubscribeToShard|Watch")
FRAME_BYTES = 16_384
FIRST_WINDOW_BYTES = 65_535
WINDOW_BYTES = 2**30


@dataclasses.dataclass
class Response:
    """`status` is that of gRPC or HTTP/1.1, or None if the server gave neither."""

    status: int | None = None
    head: bytes = b""
    body: bytes = b""


class Connection:
    """It connects again after the server has closed it."""

    def __init__(self, address, authority, certificate=()):
        self.address = address
        self.context = ssl.create_default_context(cafile=authority)
        self.context.set_alpn_protocols([self.PROTOCOL])
        if certificate:
            self.context.load_cert_chain(*certificate)
        self.socket = None

    def connect(self):
        host, port = self.address.split(":")
        plain = socket.create_connection((host, port), RESPONSE_SECONDS)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = self.context.wrap_socket(plain, server_hostname=host)
        self.input = self.socket.makefile("rb")

    def close(self):
        if self.socket:
            self.input.close()
            self.socket.close()
        self.socket = None

    def read(self, count):
        data = self.input.read(count)
        if len(data) < count:
            raise ConnectionError("the server closed the connection")
        return data

    def send(self, headers, body):
        """`headers` has the pseudo-headers of HTTP/2, and "host" for the authority."""
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            if not self.socket:
                self.connect()
            return self.exchange(headers, body)
        self.close()
        return Response()


class Http1(Connection):
    PROTOCOL = "http/1.1"

    def exchange(self, headers, body):
        lines = [f"{headers[':method']} {headers[':path']} HTTP/1.1"]
        for name, value in {"content-length": len(body), **headers}.items():
            if not name.startswith(":"):
                lines.append(f"{name}: {value}")
        self.socket.sendall(as_bytes("\r\n".join([*lines, "", ""])) + body)
        head = self.read(len("HTTP/1.1 200"))
        response = Response(int(head[-3:]), head)
        while not response.head.endswith(b"\r\n\r\n"):
            response.head += self.input.readline() or self.read(1)
        length = re.search(rb"\ncontent-length: (\d+)", response.head)
        if length:
            response.body = self.read(int(length[1]))
        if not length or b"\nconnection: close" in response.head:
            self.close()
        return response


def frame(kind, flags, stream, payload):
    size = len(payload).to_bytes(3, "big")
    return size + struct.pack(">BBI", kind, flags, stream) + payload


def frames(first_kind, kind, last_flag, stream, payload):
    for start in range(0, len(payload) or 1, FRAME_BYTES):
        flags = last_flag if start + FRAME_BYTES >= len(payload) else 0
        piece = payload[start : start + FRAME_BYTES]
        yield frame(kind if start else first_kind, flags, stream, piece)


def hpack_literal(text):
    data = as_bytes(text)
    if len(data) < 127:
        return bytes([len(data)]) + data
    return b"\x7f" + varint(len(data) - 127) + data


class Http2(Connection):
    """It waits for one call at a time, and never extends a call's window."""

    PROTOCOL = "h2"

    def __init__(self, *arguments, window_bytes=WINDOW_BYTES):
        super().__init__(*arguments)
        self.window_bytes = window_bytes

    def connect(self):
        super().connect()
        self.stream = -1
        self.window = self.first_window = FIRST_WINDOW_BYTES
        # Without a table, gRPC's status can be found without decoding the headers.
        settings = (HEADER_TABLE_SIZE, 0, INITIAL_WINDOW_SIZE, self.window_bytes)
        self.socket.sendall(
            b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
            + frame(SETTINGS, 0, 0, struct.pack(">HIHI", *settings))
            + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW_BYTES))
        )

    def receive(self):
        size = int.from_bytes(self.read(3), "big")
        kind, flags, stream = struct.unpack(">BBI", self.read(6))
        payload = self.read(size)
        if kind == GOAWAY:
            raise ConnectionError("the server sent GOAWAY")
        if kind in (SETTINGS, PING) and not flags & ACK:
            self.socket.sendall(frame(kind, ACK, 0, payload if kind == PING else b""))
        if kind == WINDOW_UPDATE and stream == 0:
            self.window += int.from_bytes(payload, "big")
        if kind == WINDOW_UPDATE and stream == self.stream:
            self.credit += int.from_bytes(payload, "big")
        if kind == SETTINGS:
            settings = dict(struct.iter_unpack(">HI", payload))
            self.first_window = settings.get(INITIAL_WINDOW_SIZE, self.first_window)
        return kind, flags, stream, payload

    def request(self, headers, body):
        """It stops sending, and returns the frame, if the server responds early."""
        self.stream += 2
        self.credit = 0  # What the call may send beyond its first window.
        fields = {":scheme": "https", ":authority": headers["host"], **headers}
        del fields["host"]
        block = b"".join(
            b"\0" + hpack_literal(name) + hpack_literal(fields[name])
            for name in sorted(fields, key=lambda name: not name.startswith(":"))
        )
        self.socket.sendall(
            b"".join(frames(HEADERS, CONTINUATION, END_HEADERS, self.stream, block))
        )
        rest = memoryview(body)
        while True:
            size = min(
                len(rest), FRAME_BYTES, self.window, self.first_window + self.credit
            )
            if size > 0 or not rest:
                size = max(size, 0)
                piece, rest = rest[:size], rest[size:]
                self.window -= size
                self.credit -= size
                self.socket.sendall(
                    frame(DATA, 0 if rest else END_STREAM, self.stream, piece)
                )
                if not rest:
                    return None
            elif (early := self.receive())[0] != WINDOW_UPDATE and early[
                2
            ] == self.stream:
                return early

    def exchange(self, headers, body):
        early = self.request(headers, body)
        is_endless = ENDLESS.search(headers[":path"])
        response = Response()
        while True:
            kind, flags, stream, payload = early or self.receive()
            early = None
            if stream != self.stream:
                continue
            if kind == HEADERS:
                response.head += payload
            if kind == DATA:
                response.body += payload
            if kind == DATA and is_endless:
                self.close()
                return Response(0, response.head, response.body)
            if kind == RST_STREAM or (kind in (HEADERS, DATA) and flags & END_STREAM):
                status = re.search(rb"grpc-status[\1\2](\d\d?)", response.head)
                response.status = status and int(status[1])
                return response
