"""Decides which flush reports a failed record.

See docs/internals/client-libraries.md#failure-reports. Nothing here takes a lock. The
library's loop adds failures, and callers only ever mark them as reported, so a race can
report a failure twice but cannot lose it.
"""

import asyncio
import contextvars
import itertools
import threading
import weakref
from asyncio import _get_running_loop
from collections.abc import Iterable
from threading import get_ident
from typing import Any

from trireme._errors import DeliveryError, Error

_FAILURES_BEFORE_MERGING = 64

_Owner = threading.Thread | asyncio.Task[Any]
_ticks = itertools.count(1)  # They order the creation of callers and of failures.


class Caller:
    """A thread or a task. It lives as long as the context in which it has called."""

    def __init__(self, inherited: "Caller | None") -> None:
        self.tick = next(_ticks)
        self.thread = get_ident()
        loop = _get_running_loop()
        task = loop and asyncio.current_task(loop)
        self.loop = loop if task else None
        owner: _Owner = task or threading.current_thread()
        self.owner = weakref.ref(owner)
        self.parent = inherited and weakref.ref(inherited)
        self.has_put = False  # Otherwise it flushes for somebody else.


_caller = contextvars.ContextVar[Caller | None]("trireme_caller", default=None)
_inherited_caller = _caller.get


def current_caller() -> Caller:
    """Each put calls it."""
    caller = _inherited_caller()
    if caller is not None and caller.thread == get_ident():
        # With a loop, Python 3.11 makes a system call to find it.
        loop = caller.loop or _get_running_loop()
        if loop is None:
            return caller
        if asyncio.current_task(loop) is (caller.owner() if caller.loop else None):
            return caller
    _caller.set(caller := Caller(caller))
    return caller


class Failure:
    """Failed records that one caller has put."""

    def __init__(self, putter: weakref.ref[Caller], first: Error) -> None:
        self.putter = putter
        self.first = first
        self.tick = next(_ticks)
        self.count = 0
        self.is_told = False  # To its putter.
        self.is_relayed = False  # To a caller that has flushed for its putter.
        self.is_seen = False  # Through a Delivery.


class _Link:
    """The failures of one wave. Only the flushes that are waiting keep older links."""

    def __init__(self, failures: list[Failure]) -> None:
        self.failures = failures
        self.next: _Link | None = None


class Failures:
    """Those of one producer."""

    def __init__(self) -> None:
        # Only the loop changes these.
        self.untold: list[Failure] = []
        self.last_link = _Link([])
        self.before_last_wave = 0
        self._merge_at = _FAILURES_BEFORE_MERGING

        # Flushes change these ticks.
        self.reported_until = 0  # To anybody.
        self.told_until = weakref.WeakKeyDictionary[Caller | _Owner, int]()
        # A thread or task may have delegated the puts that have failed after this.
        self.involved_since = weakref.WeakKeyDictionary[_Owner, int]()

    def add_wave(self, failures: list[Failure]) -> None:
        self.before_last_wave = failures[0].tick - 1 if failures else next(_ticks)
        if not failures:
            return
        untold = [one for one in self.untold if not one.is_told]
        if len(untold) >= self._merge_at:
            untold = self._merged(untold)
            self._merge_at = 2 * len(untold) + _FAILURES_BEFORE_MERGING
        self.untold = untold + failures
        self.last_link.next = link = _Link(failures)
        self.last_link = link

    def _merged(self, failures: list[Failure]) -> list[Failure]:
        """It leaves a few for each living caller, and a few for all others together."""
        merged: dict[object, Failure] = {}
        for one in failures:
            is_reported = one.tick <= self.reported_until
            key = one.putter(), is_reported, one.is_relayed, one.is_seen
            total = merged.setdefault(key, Failure(one.putter, one.first))
            total.tick, total.count = one.tick, total.count + one.count
            total.is_relayed, total.is_seen = one.is_relayed, one.is_seen
        return list(merged.values())

    def unnoticed(self) -> list[Failure]:
        """No flush, close or `Delivery` has reported them."""
        since = self.reported_until
        return [one for one in self.untold if one.tick > since and not one.is_seen]


class Report:
    """What one flush or close raises. Create it before the wait."""

    def __init__(self, failures: Failures, me: Caller, *, is_close: bool) -> None:
        self._failures = failures
        self._caller = me
        self._parent = me.parent() if me.parent and not me.has_put else None
        self._link = failures.last_link
        since = self._since(is_close)
        self._earlier = [
            one for one in failures.untold if self._is_due(one, since, is_close)
        ]

    def _since(self, is_close: bool) -> int:
        """Later failures may be of records that others have put for this caller."""
        failures, me = self._failures, self._caller
        owner = me.owner() or threading.current_thread()
        if me in failures.told_until:
            return failures.told_until[me]
        if is_close:
            return failures.told_until.get(owner, 0)
        involved_since = failures.involved_since.get(owner, failures.reported_until)
        since = failures.told_until.get(owner, involved_since)
        if not me.has_put:
            since = min(since, failures.before_last_wave)
        return min(since, me.tick)

    def _is_due(self, failure: Failure, since: int, is_close: bool) -> bool:
        if failure.is_told:
            return False
        putter = failure.putter()
        if failure.is_relayed:
            return putter is self._caller and not is_close
        if putter and putter in (self._caller, self._parent):
            return True
        return failure.tick > since

    def take(self) -> list[Failure]:
        """Returns the failures to raise, and marks them as reported."""
        failures, me, link = self._failures, self._caller, self._link
        due = dict.fromkeys(self._earlier)
        while link.next:
            link = link.next
            due.update(dict.fromkeys(link.failures))
        if not due:
            return []
        since, until = failures.reported_until, max(one.tick for one in due)
        if any(one.tick > since and one.putter() is not me for one in due):
            tasks = asyncio.all_tasks(me.loop) if me.loop else ()
            owners: list[_Owner] = [*threading.enumerate(), *tasks]
            for owner in owners:
                failures.involved_since.setdefault(owner, since)
        failures.reported_until = max(failures.reported_until, until)
        for key in me, me.owner() or me:
            failures.told_until[key] = max(failures.told_until.get(key, 0), until)
        for one in failures.untold:  # The loop may have merged those that are due.
            if one.tick <= until and (putter := one.putter()):
                if putter is me:
                    one.is_told = True
                elif putter is self._parent:
                    one.is_relayed = True
        return sorted(due, key=lambda one: one.putter() is not me)


def error_of(failures: Iterable[Failure]) -> DeliveryError | None:
    if not (listed := list(failures)):
        return None
    error = DeliveryError(sum(one.count for one in listed), listed[0].first)
    error.__cause__ = error.first
    return error
