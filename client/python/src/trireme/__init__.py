"""The client library of Trireme (docs/guides/python.md).

The classes here block. `trireme.aio` has the same ones for asyncio, and
`trireme.v1` has the generated messages and stubs of the whole API.
"""

from trireme._blocking import Client, Consumer, Producer, Subscriber
from trireme._config import AccessKey
from trireme._errors import (
    AccessDeniedError,
    BufferFullError,
    ClosedError,
    DeliveryError,
    Error,
    InUseError,
    InvalidArgumentError,
    LeaseLostError,
    LimitExceededError,
    NotFoundError,
    OutcomeUnknownError,
    UnavailableError,
    WorkerReplacedError,
)
from trireme._put_buffer import Delivery, PutResult
from trireme._records import Record

__all__ = [
    "AccessDeniedError",
    "AccessKey",
    "BufferFullError",
    "Client",
    "ClosedError",
    "Consumer",
    "Delivery",
    "DeliveryError",
    "Error",
    "InUseError",
    "InvalidArgumentError",
    "LeaseLostError",
    "LimitExceededError",
    "NotFoundError",
    "OutcomeUnknownError",
    "Producer",
    "PutResult",
    "Record",
    "Subscriber",
    "UnavailableError",
    "WorkerReplacedError",
]
