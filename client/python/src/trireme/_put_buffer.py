"""Numbers a producer's records, and holds them in batches until they are settled.

Any thread may add records. Only the sender seals and removes batches.
"""

import collections
import concurrent.futures
import threading
import uuid
from collections.abc import Callable

from trireme._errors import ClosedError, DeliveryError, Error, invalid, log
from trireme._put_batch import Delivery, PutBatch
from trireme.v1 import records_pb2 as pb

BATCH_BYTES_MAX = 768 << 10  # Below nginx's default limit for a request.
_BATCH_RECORDS_MAX = 500
_RECORD_BYTES_MAX = 10 << 20
_RECORD_OVERHEAD_BYTES = 128
_KEY_CHARACTERS_MAX = 256
_KEYS_BEFORE_PRUNING = 20_000


def _size_of(data: bytes, key: str, hash_key: int | None) -> int:
    if not 0 < len(key) <= _KEY_CHARACTERS_MAX:
        raise invalid(f"the key has {len(key)} characters; it must have 1 to 256")
    if hash_key is not None and not 0 <= hash_key < 1 << 128:
        raise invalid(f"the hash key is {hash_key}; it must be 0 to 2**128 - 1")
    try:
        size = len(data) + len(key.encode())
    except UnicodeEncodeError:
        raise invalid(f"the key {key!r} cannot be encoded as UTF-8") from None
    if size > _RECORD_BYTES_MAX:
        raise invalid(f"the record has {size} bytes; the limit is {_RECORD_BYTES_MAX}")
    return size + _RECORD_OVERHEAD_BYTES


class PutBuffer:
    def __init__(self, stream: str, bytes_max: int, wake: Callable[[], None]) -> None:
        """It calls `wake` when there is a new batch."""
        self._stream = stream
        self._bytes_max = bytes_max
        self._wake = wake
        self._producer = pb.Producer(producer_id=str(uuid.uuid4()), epoch=1)
        self._lock = threading.Lock()  # It guards the rest.
        self._batches = collections.deque[PutBatch]()
        self._bytes = 0
        self._next_number = 1
        self._last_numbers: dict[str | int, int] = {}  # By key or hash key.
        self._prune_at = _KEYS_BEFORE_PRUNING
        self._is_closed = False
        self._failures = 0
        self._first_failure: Error | None = None

    def add(
        self, data: bytes | str, key: str | None, hash_key: int | None
    ) -> Delivery | concurrent.futures.Future[None]:
        """If it is full, it returns what to wait for before the next attempt."""
        if type(data) is not bytes:
            data = data.encode() if isinstance(data, str) else bytes(memoryview(data))
        with self._lock:
            number = self._next_number
            if key is None:
                key = f"{number}.{self._producer.producer_id[:8]}"
            size = _size_of(data, key, hash_key)
            if self._is_closed:
                raise ClosedError("Cancelled", "the producer is closed")
            if self._batches and self._bytes + size > self._bytes_max:
                return self._batches[0].done
            batch = self._open_batch(size)
            # In this order, a KeyboardInterrupt cannot give two records one number.
            self._next_number += 1
            batch.count = self._next_number - batch.first_number
            batch.size += size
            self._bytes += size
            route = key if hash_key is None else hash_key
            batch.request.records.add(
                data=data,
                partition_key=key,
                explicit_hash_key=None if hash_key is None else f"{hash_key:d}",
                number=number,
                after_number=self._last_numbers.get(route, 0),
            )
            self._last_numbers[route] = number
            return Delivery(batch, batch.count - 1)

    def _open_batch(self, size: int) -> PutBatch:
        if self._batches:
            batch = self._batches[-1]
            has_space = batch.size + size <= BATCH_BYTES_MAX
            if has_space and not batch.is_sealed and batch.count < _BATCH_RECORDS_MAX:
                return batch
            batch.is_sealed = True
        request = pb.PutRecordsRequest(
            stream_name=self._stream, producer=self._producer
        )
        self._batches.append(PutBatch(request, self._next_number))
        self._wake()
        return self._batches[-1]

    def seal(self, place: int, *, only_if_full: bool = False) -> PutBatch | None:
        """Returns a batch, counted from the oldest, with its request ready to send."""
        with self._lock:
            if place >= len(self._batches) or not self._batches[0].request.records:
                return None
            batch = self._batches[place]
            if only_if_full and not batch.is_sealed:
                return None
            batch.is_sealed = True
            oldest = self._batches[0].request.records[0].number
            batch.request.producer.oldest_number = oldest
            return batch

    def remove_settled(self) -> None:
        while True:
            with self._lock:
                if not self._batches or self._batches[0].request.records:
                    return
                batch = self._batches.popleft()
                self._bytes -= batch.size
                self._prune(batch.first_number + batch.count)
                error = next(iter(batch.errors.values()), None)
                self._first_failure = self._first_failure or error
                self._failures += len(batch.errors)
            if error:
                count, stream = len(batch.errors), self._stream
                log.error("%d records for %s have failed: %s", count, stream, error)
            batch.done.set_result(None)

    def _prune(self, oldest: int) -> None:
        if len(self._last_numbers) < self._prune_at:
            return
        numbers = self._last_numbers.items()
        self._last_numbers = {key: last for key, last in numbers if last >= oldest}
        self._prune_at = 2 * len(self._last_numbers) + _KEYS_BEFORE_PRUNING

    def batches(self) -> list[PutBatch]:
        with self._lock:
            return list(self._batches)

    def close(self) -> None:
        with self._lock:
            self._is_closed = True

    def raise_failures(self) -> None:
        """Those since the last call."""
        with self._lock:
            count, first = self._failures, self._first_failure
            self._failures, self._first_failure = 0, None
        if first:
            raise DeliveryError(count, first) from first
