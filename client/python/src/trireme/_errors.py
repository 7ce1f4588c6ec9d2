"""The library's exceptions, and how gRPC's errors become those."""

from typing import Self

import grpc
from google.protobuf.message import DecodeError
from google.rpc import error_details_pb2, status_pb2

from trireme._log import log as log


class Error(Exception):
    """The base of all errors. docs/reference/errors.md lists the reasons."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(reason, message)
        self.reason = reason
        self.message = message
        self.request_id = ""
        # In seconds. None means that a retry would fail again, or is not safe.
        self.retry_delay: float | None = None

    def __str__(self) -> str:
        request = f" (request {self.request_id})" if self.request_id else ""
        return f"{self.reason}: {self.message}{request}"

    def retry_after(self, seconds: float) -> Self:
        self.retry_delay = seconds
        return self


class InvalidArgumentError(Error, ValueError):
    """A value is malformed or out of range."""


class NotFoundError(Error):
    """The stream, group or other resource does not exist."""


class InUseError(Error):
    """The name is taken, or the resource's state does not allow the request."""


class AccessDeniedError(Error):
    """The access key is missing or invalid, or lacks a permission."""


class LimitExceededError(Error):
    """The request was throttled, or exceeds a limit or the cluster's capacity."""


class UnavailableError(Error):
    """No node could serve the request in time. Nothing was done."""


class OutcomeUnknownError(Error):
    """The request may or may not have taken effect."""


class LeaseLostError(Error):
    """Another worker may own the shard now."""


class WorkerReplacedError(Error):
    """Another process has joined the group with this worker's ID."""


class ClosedError(Error):
    """The client or the producer is closed."""


class BufferFullError(Error):
    """The producer had no space for the record, and has not accepted it."""


class DeliveryError(Error):
    """Records have failed. `first` is the first one's error."""

    def __init__(self, count: int, first: Error) -> None:
        message = f"{count} of the records failed; the first: {first.message}"
        super().__init__(first.reason, message)
        self.args = (count, first)
        self.count = count
        self.first = first


_CLASSES: dict[str, type[Error]] = {
    "AccessDeniedException": AccessDeniedError,
    "Cancelled": OutcomeUnknownError,
    "DiskFull": LimitExceededError,
    "ExpiredTokenException": AccessDeniedError,
    "InternalFailure": OutcomeUnknownError,
    "InternalFailureException": OutcomeUnknownError,
    "InvalidArgumentException": InvalidArgumentError,
    "LeaseLostException": LeaseLostError,
    "LimitExceededException": LimitExceededError,
    "OutcomeUnknown": OutcomeUnknownError,
    "Overloaded": LimitExceededError,
    "ProvisionedThroughputExceededException": LimitExceededError,
    "ResourceInUseException": InUseError,
    "ResourceNotFoundException": NotFoundError,
    "UnrecognizedClientException": AccessDeniedError,
    "ValidationException": InvalidArgumentError,
    "WorkerReplacedException": WorkerReplacedError,
}
# Without a reason, these come from gRPC or from a proxy.
_BROKEN_CALL = {
    grpc.StatusCode.CANCELLED,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.INTERNAL,
    grpc.StatusCode.RESOURCE_EXHAUSTED,
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.UNKNOWN,
}


def make_error(reason: str, message: str) -> Error:
    return _CLASSES.get(reason, Error)(reason, message)


def invalid(message: str) -> Error:
    return make_error("InvalidArgumentException", message)


def unknown(message: str) -> Error:
    return make_error("OutcomeUnknown", message)


def is_transient(error: Error) -> bool:
    return error.retry_delay is not None or isinstance(error, OutcomeUnknownError)


def _status_of(failure: grpc.aio.AioRpcError) -> status_pb2.Status:
    trailer = (failure.trailing_metadata() or grpc.aio.Metadata()).get(
        "grpc-status-details-bin"
    )
    try:
        return status_pb2.Status.FromString(
            trailer if isinstance(trailer, bytes) else b""
        )
    except DecodeError:
        return status_pb2.Status()


def decode(failure: grpc.aio.AioRpcError, address: str) -> Error:
    info = error_details_pb2.ErrorInfo()
    request = error_details_pb2.RequestInfo()
    retry = error_details_pb2.RetryInfo()
    for detail in _status_of(failure).details:
        for known in (info, request, retry):
            detail.Unpack(known)  # It does nothing if the types differ.
    code, message = failure.code(), failure.details() or ""
    if not info.reason:
        text = f"the call to {address} failed: {message}"
        return unknown(text) if code in _BROKEN_CALL else Error(code.name, text)
    error = make_error(info.reason, message)
    # Another node may have the master key that this one lacks.
    if code == grpc.StatusCode.UNAVAILABLE or info.reason == "KMSNotFoundException":
        error = UnavailableError(info.reason, message).retry_after(0)
    if retry.HasField("retry_delay"):
        error.retry_after(retry.retry_delay.ToMilliseconds() / 1000)
    error.request_id = request.request_id
    return error
