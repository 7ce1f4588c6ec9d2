"""The client library of Trireme (docs/guides/python.md).

The classes here block. `trireme.aio` has the same ones for asyncio, and
`trireme.v1` has the generated messages and stubs of the whole API.
"""

from trireme._blocking import Client, Consumer, Producer, Relay, Subscriber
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
from trireme._handling import Output
from trireme._metrics import (
    BatchMetrics,
    DeliveryMetrics,
    ProducerMetrics,
    ReaderMetrics,
)
from trireme._put_buffer import Delivery, PutResult
from trireme._reader_options import Filter
from trireme._records import Record

__all__ = [
    "AccessDeniedError",
    "AccessKey",
    "BatchMetrics",
    "BufferFullError",
    "Client",
    "ClosedError",
    "Consumer",
    "Delivery",
    "DeliveryError",
    "DeliveryMetrics",
    "Error",
    "Filter",
    "InUseError",
    "InvalidArgumentError",
    "LeaseLostError",
    "LimitExceededError",
    "NotFoundError",
    "OutcomeUnknownError",
    "Output",
    "Producer",
    "ProducerMetrics",
    "PutResult",
    "ReaderMetrics",
    "Record",
    "Relay",
    "Subscriber",
    "UnavailableError",
    "WorkerReplacedError",
]
