"""Decides which flush reports a failed record.

See docs/internals/client-libraries.md#failure-reports. Nothing here takes a
lock. The library's loop adds failures, and callers only ever mark them as reported, so
a race can report a failure twice but cannot lose it.
"""

import asyncio
import contextvars
import itertools
import threading
import weakref
from collections.abc import Iterable
from typing import Any

from trireme._errors import DeliveryError, Error

_ANCESTORS_MAX = 8
_FAILURES_BEFORE_MERGING = 64

_Owner = threading.Thread | asyncio.Task[Any]
_ticks = itertools.count(1)  # They identify callers, and order failures.


class Caller:
    """A thread or a task. Its ancestors are those whose context it has inherited."""

    def __init__(self, inherited: "Caller | None") -> None:
        self.id = next(_ticks)
        self.thread = threading.get_ident()
        loop = asyncio._get_running_loop()
        task = loop and asyncio.current_task(loop)
        self.loop = loop if task else None
        owner: _Owner = task or threading.current_thread()
        self.owner = weakref.ref(owner)
        ancestors = (inherited, *inherited.ancestors) if inherited else ()
        self.ancestors: tuple[Caller, ...] = ancestors[:_ANCESTORS_MAX]
        if len(ancestors) > _ANCESTORS_MAX:  # A chain of tasks must not grow forever.
            ancestors[-1].ancestors = ()
        self.put_to: object = None  # Its last producer, until it flushes that.

    def may_flush(self) -> bool:
        """Asking a thread whether it has ended can take a lock."""
        owner = self.owner()
        return not owner.done() if isinstance(owner, asyncio.Task) else bool(owner)


_caller = contextvars.ContextVar[Caller | None]("trireme_caller", default=None)


def current_caller() -> Caller:
    caller = _caller.get()
    if caller is not None and caller.thread == threading.get_ident():
        # With a loop, Python 3.11 makes a system call to find it.
        loop = caller.loop or asyncio._get_running_loop()
        task = loop and asyncio.current_task(loop)
        if task is (caller.owner() if caller.loop else None):
            return caller
    _caller.set(caller := Caller(caller))
    return caller


class Failure:
    """Failed records that one caller has put."""

    def __init__(self, caller: Caller | None, count: int, first: Error) -> None:
        self.caller = caller  # None stands for callers that have ended.
        self.tick = next(_ticks)
        self.count = count
        self.first = first
        self.is_told = False  # To its caller.
        self.is_relayed = False  # To a descendant that has flushed for its caller.
        self.is_seen = False  # Through a Delivery.
        # Weak references. Threads replace it, so that the loop can iterate over it.
        self.told_to: frozenset[weakref.ref[Any]] = frozenset()
        # The threads and tasks that existed at its first report. One of them may have
        # delegated the puts. It is None until then.
        self.witnesses: weakref.WeakSet[_Owner] | None = None

    def absorb(self, later: "Failure") -> None:
        self.tick = later.tick
        self.count += later.count
        self.is_seen &= later.is_seen
        self.told_to &= later.told_to
        self.witnesses = later.witnesses


class _Link:
    """The failures of one wave. Only the flushes that are waiting keep older links."""

    def __init__(self, failures: list[Failure]) -> None:
        self.failures = failures
        self.next: _Link | None = None


class Failures:
    """Those of one producer."""

    def __init__(self) -> None:
        self.untold: list[Failure] = []
        self.last_link = _Link([])
        self.of_last_wave: list[Failure] = []
        self.flushed_at = weakref.WeakKeyDictionary[Caller, int]()
        self._merge_at = _FAILURES_BEFORE_MERGING

    def add_wave(self, failures: list[Failure]) -> None:
        self.of_last_wave = failures
        if not failures:
            return
        untold = [one for one in self.untold if not one.is_told]
        if len(untold) >= self._merge_at:
            untold = _merged(untold)
            self._merge_at = 2 * len(untold) + _FAILURES_BEFORE_MERGING
        self.untold = untold + failures
        self.last_link.next = link = _Link(failures)
        self.last_link = link


def _merged(failures: list[Failure]) -> list[Failure]:
    """It leaves at most a few for each caller that still runs."""
    merged: dict[tuple[_Owner | None, bool, bool], Failure] = {}
    for one in failures:
        lineage = (one.caller, *one.caller.ancestors) if one.caller else ()
        heir = next((caller for caller in lineage if caller.may_flush()), None)
        key = heir.owner() if heir else None, one.witnesses is None, one.is_relayed
        if key not in merged:
            merged[key] = new = Failure(heir, 0, one.first)
            new.is_relayed, new.is_seen = one.is_relayed, True
            new.told_to = one.told_to
        merged[key].absorb(one)
    return list(merged.values())


class Report:
    """What one flush or close raises. Create it before the wait."""

    def __init__(self, failures: Failures, *, is_close: bool) -> None:
        self._failures = failures
        self._is_close = is_close
        self._caller = current_caller()
        self._link = failures.last_link
        self._earlier = failures.untold
        self._unreported = {one for one in self._earlier if one.witnesses is None}

    def _is_due(self, failure: Failure) -> bool:
        me, putter = self._caller, failure.caller
        if failure in self._unreported:
            return True
        if failure.is_told or weakref.ref(me) in failure.told_to:
            return False
        if putter is me:
            return not (self._is_close and failure.is_relayed)
        if putter and me in putter.ancestors:
            return True
        if failure.is_relayed:
            return False
        owner = me.owner()
        is_news = me.owner not in failure.told_to
        if self._is_close or (putter and putter.owner() is owner and is_news):
            return is_news
        if me.put_to is self._failures:
            return False
        if failure.tick <= self._failures.flushed_at.get(me, 0):
            return False
        # It has put nothing itself, so it flushes what others have put for it.
        if putter in me.ancestors or failure in self._failures.of_last_wave:
            return True
        return is_news and owner in (failure.witnesses or ())

    def take(self) -> list[Failure]:
        """Returns the failures to raise, and marks them as reported."""
        me, link = self._caller, self._link
        due = dict.fromkeys(filter(self._is_due, self._earlier))
        while link.next:
            link = link.next
            due.update(dict.fromkeys(link.failures))
        witnesses = weakref.WeakSet[_Owner]()
        if any(one.witnesses is None and one.caller is not me for one in due):
            witnesses.update(threading.enumerate())
            witnesses.update(asyncio.all_tasks(me.loop) if me.loop else ())
        for one in due:
            alive = (told for told in one.told_to if told())
            one.told_to = frozenset((*alive, weakref.ref(me), me.owner))
            one.is_told |= one.caller is me
            if me.put_to is not self._failures and one.caller in me.ancestors:
                one.is_relayed = True
            if one.witnesses is None:
                one.witnesses = witnesses
        if me.put_to is self._failures:
            me.put_to = None
        if due or self._earlier:
            self._failures.flushed_at[me] = max(o.tick for o in (*due, *self._earlier))
        return sorted(due, key=lambda one: one.caller is not me)


def error_of(failures: Iterable[Failure]) -> DeliveryError | None:
    if not (listed := list(failures)):
        return None
    error = DeliveryError(sum(one.count for one in listed), listed[0].first)
    error.__cause__ = error.first
    return error
