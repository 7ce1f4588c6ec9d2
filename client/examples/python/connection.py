"""A connection to a Trireme cluster, with TLS, authentication and failover.

docs/guides/grpc.md explains it, and lists the environment variables.
"""

from __future__ import annotations

import atexit
import gc
import hashlib
import hmac
import json
import logging
import os
import pathlib
import random
import sys
import threading
import time
from collections.abc import Callable
from typing import TypeVar

import grpc
from google.rpc import error_details_pb2
from grpc_status import rpc_status
from trireme.v1 import (
    consumer_groups_pb2_grpc,
    records_pb2,
    records_pb2_grpc,
    streams_pb2_grpc,
)

Request = TypeVar("Request")
Response = TypeVar("Response")

ATTEMPT_SECONDS = 5.0
RETRY_SECONDS = 60.0
TOKEN_SECONDS = 1800
CHANNEL_OPTIONS = [
    # A record can have 10 MiB, and gRPC's default limit is 4 MiB.
    ("grpc.max_receive_message_length", 11 << 20),
    # Pings detect a node that stops responding during a subscription.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_reconnect_backoff_ms", 2_000),
]
TRANSIENT_CODES = {
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.CANCELLED,
    grpc.StatusCode.INTERNAL,
    grpc.StatusCode.UNKNOWN,
}

# grpcio can hang if Python frees a canceled streaming call after it has stopped
# all threads. A call that has failed earlier keeps it alive until then.
atexit.register(gc.collect)


class TriremeError(Exception):
    """A failed call. `reason` is empty if the error did not come from a node."""

    def __init__(
        self, reason: str, message: str, transient: bool = False, delay: float = 0
    ) -> None:
        super().__init__(f"{reason}: {message}" if reason else message)
        self.reason = reason
        self.transient = transient
        self.delay = delay  # The seconds that the node asks you to wait.


def decode_error(error: grpc.RpcError) -> TriremeError:
    assert isinstance(error, grpc.Call)
    info = error_details_pb2.ErrorInfo()
    retry = error_details_pb2.RetryInfo()
    if status := rpc_status.from_call(error):
        for detail in status.details:
            # Unpack does nothing if the detail has another type.
            detail.Unpack(info)
            detail.Unpack(retry)
    transient = (
        error.code() in TRANSIENT_CODES
        or retry.HasField("retry_delay")
        # A node that is short of memory can abort a call without a reason.
        or (error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and not info.reason)
    )
    delay = retry.retry_delay.ToMilliseconds() / 1000
    return TriremeError(info.reason, error.details(), transient, delay)


def backoff(failures: int, at_least: float = 0) -> float:
    """The seconds to wait after so many failures in a row."""
    return max(at_least, min(0.05 * 2 ** min(failures, 6), 2)) * random.uniform(1, 1.5)


def authorization() -> tuple[tuple[str, str], ...]:
    """The metadata of a call. Each call gets a new token, so none expires."""
    key_id = os.environ.get("AWS_ACCESS_KEY_ID")
    if not key_id:
        return ()
    secret = os.environ["AWS_SECRET_ACCESS_KEY"]
    text = f"trireme-v1.{key_id}.{int(time.time())}.{TOKEN_SECONDS}"
    mac = hmac.new(secret.encode(), text.encode(), hashlib.sha256).hexdigest()
    token = f"{text}.{mac}"
    session = os.environ.get("AWS_SESSION_TOKEN", "")
    if session.startswith("trireme-session."):
        token += f"~{session}"
    return (("authorization", f"Bearer {token}"),)


class Node:
    def __init__(self, endpoint: str) -> None:
        self.address = endpoint.removeprefix("https://").removeprefix("http://")
        if endpoint.startswith("https://"):
            ca_file = os.environ.get("TRIREME_TLS_CA")
            ca = pathlib.Path(ca_file).read_bytes() if ca_file else None
            credentials = grpc.ssl_channel_credentials(ca)
            channel = grpc.secure_channel(self.address, credentials, CHANNEL_OPTIONS)
        else:
            channel = grpc.insecure_channel(self.address, CHANNEL_OPTIONS)
        self.records = records_pb2_grpc.RecordsStub(channel)
        self.streams = streams_pb2_grpc.StreamsStub(channel)
        self.groups = consumer_groups_pb2_grpc.ConsumerGroupsStub(channel)


class Connection:
    """Uses one node until it fails, and then the next. Threads can share it."""

    def __init__(self) -> None:
        endpoints = os.environ.get("TRIREME_ENDPOINT", "127.0.0.1:7420")
        self._nodes = [Node(endpoint) for endpoint in endpoints.split(",")]
        self.node = self._nodes[0]

    def fail_over(self, failed: Node, error: TriremeError) -> None:
        logging.warning("%s: %s", failed.address, error)
        # Many calls fail together, and they must all choose the same next node.
        if self.node is failed:
            self.node = self._nodes[(self._nodes.index(failed) + 1) % len(self._nodes)]

    def call(
        self,
        method: Callable[[Node], grpc.UnaryUnaryMultiCallable[Request, Response]],
        request: Request,
        seconds: float = RETRY_SECONDS,
    ) -> Response:
        """Retries for up to `seconds`, so the request must be safe to repeat."""
        deadline = time.monotonic() + seconds
        failures = 0
        while True:
            node = self.node
            timeout = min(ATTEMPT_SECONDS, deadline - time.monotonic())
            try:
                return method(node)(request, timeout=timeout, metadata=authorization())
            except grpc.RpcError as cause:
                error = decode_error(cause)
            if not error.transient:
                raise error
            self.fail_over(node, error)
            failures += 1
            pause = backoff(failures, error.delay)
            if time.monotonic() + pause >= deadline:
                raise error
            time.sleep(pause)


_output_lock = threading.Lock()


def print_record(shard_id: str, record: records_pb2.Record) -> None:
    fields = {
        "shard": shard_id,
        "sequence_number": record.sequence_number,
        "key": record.partition_key,
        "data": record.data.decode(errors="replace"),
    }
    with _output_lock:
        sys.stdout.write(json.dumps(fields) + "\n")
        sys.stdout.flush()


def run(main: Callable[[], None]) -> None:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    try:
        main()
    except TriremeError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
