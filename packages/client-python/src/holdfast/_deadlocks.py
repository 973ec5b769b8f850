"""Finds the locks that a caller cannot release while it waits.

A lock belongs to the frame of its `with` statement, and so to whoever has that frame on the stack.
The identity of a thread would not do: a pool may enter a block in one thread, leave it in another,
and meanwhile give other work to the first.
"""

from __future__ import annotations

import math
import sys
import threading
import weakref
from collections.abc import Iterable
from itertools import islice
from types import FrameType

from ._connection import Call, Connection, Hold
from ._errors import failure
from ._green import present_mailbox
from ._native import is_only_thread
from ._place import RESUMABLE
from ._sharing import Grants, is_shared
from ._terms import Fields, Rights
from ._waiting import Steps, now, running_loop

#: The agent uses no more locks than this.
HOLDS_MAX = 64
#: A caller waits this long for its own lock, which it may have passed to another thread or task.
GRACE = 4.0


class Waiter:
    """A call for `aim` on the lock `wanted`, with the other locks of its caller."""

    # `is_shared` would take a dictionary of attributes for one of the program.
    __slots__ = (
        "__weakref__",
        "_aim",
        "_connection",
        "_frames",
        "_in_the_way",
        "_others",
        "_wanted",
        "holds",
        "reports_holds",
    )

    def __init__(
        self, connection: Connection, wanted: Hold, aim: Rights, reports_holds: bool
    ) -> None:
        self._connection, self._wanted, self._aim = connection, wanted, aim
        self._frames = _callers(wanted._is_async)
        held = _latest(connection.owners.get(id(frame)) for frame in self._frames)
        if not wanted._is_async:
            held += _behind_thread(connection, held)
        held = Grants(one for one in held if one is not self._wanted and one._taker is not None)
        self._in_the_way = Grants(filter(self._is_blocked_by, held))
        self._others = Grants(one for one in held if one not in self._in_the_way)
        numbers = ",".join(str(one._number) for one in islice(self._others, HOLDS_MAX))
        self.reports_holds = reports_holds
        #: The field with which the cluster finds longer cycles.
        self.holds = f',"holds":"{numbers}"' if numbers and self.reports_holds else ""

    def enter(self) -> str:
        """Shows the wait to the other callers, and returns `holds`."""
        # Weakly: after an interrupt, its frames must not keep a block alive, and so locked.
        self._connection.waiters[weakref.ref(self)] = None
        return self.holds

    def leave(self) -> None:
        self._connection.waiters.pop(weakref.ref(self), None)
        self._frames = []

    def doubts(self, answer: Fields | None) -> bool:
        """Whether to ask again, because a third thread or task can unlock a part of the cycle.

        Each new call reports fewer locks, so that ends.
        """
        if not (self.holds and answer and answer.get("outcome") == "deadlock"):
            return False
        if not self._wanted._is_async and _is_alone():
            return False
        # The other calls cannot take back what they have reported, so this one leaves the cycle.
        if any(self._shared(locks, frames) for locks, frames in self._ahead()):
            self.reports_holds = False
            return True
        shared = self._shared(Grants(islice(self._others, HOLDS_MAX)), [])
        for one in shared:
            one.hand_over()
        return bool(shared)

    def _ahead(self) -> list[tuple[Grants, list[FrameType]]]:
        """The locks of waiting callers for which this one waits, also indirectly."""
        chain, found = [self], []
        waiters = [ref() for ref in self._connection.waiters.copy()]
        others = [one for one in waiters if one and one is not self]
        for waiter in chain:
            for other in others:
                if locks := Grants(filter(waiter._conflicts_with, other._others)):
                    found.append((locks, other._frames))
                    chain += [] if other in chain else [other]
        return found

    def _shared(self, locks: Grants, frames: list[FrameType]) -> Grants:
        is_own = not frames
        tasks_run = self._wanted._is_async or not (is_own and running_loop())
        return Grants(one for one in locks if is_shared(one, tasks_run, frames) or not one._taker)

    def refuse_own_lock(self, call: Call, until: float) -> Steps[None]:
        """Raises if the call would wait forever for a lock of its caller."""
        if until < math.inf or not self._in_the_way:
            return
        if self._wanted._is_async or not _is_alone():
            yield call, now() + GRACE
            if call.fields is None:
                shared = self._shared(self._in_the_way, [])
                self._in_the_way = Grants(one for one in self._in_the_way if one not in shared)
        if call.fields is None and any(map(self._is_blocked_by, self._in_the_way)):
            who = "task" if self._wanted._is_async else "thread"
            detail = f"this {who} holds it already. If another will unlock it, call hand_over()"
            raise failure(self._wanted.name, {"outcome": "deadlock", "detail": detail})

    def _conflicts_with(self, other: Hold) -> bool:
        wanted = self._wanted
        if other._claim.resource != wanted._claim.resource or other._is_recipe or wanted._is_recipe:
            return False
        return self._aim.conflicts_with(Rights(other.mode, other.range))

    def _is_blocked_by(self, other: Hold) -> bool:
        is_own = other._taker is not None and not (other._claim.is_given_up or other._claim.is_lost)
        return is_own and self._conflicts_with(other)


def _callers(is_async: bool) -> list[FrameType]:
    frames = []
    frame = sys._getframe(2).f_back  # Beyond the step that keeps the waiter.
    # Below a task lies its loop, or the task that has started it eagerly.
    while frame is not None and (not is_async or frame.f_code.co_flags & RESUMABLE):
        frames.append(frame)
        frame = frame.f_back
    return frames


def _latest(groups: Iterable[dict[Hold, None] | None]) -> Grants:
    held = Grants()
    for group in filter(None, groups):
        held += islice(reversed(group), HOLDS_MAX)
    return held


def _behind_thread(connection: Connection, known: Grants) -> Grants:
    """A thread that waits holds up its tasks. If it is the only one, nobody can unlock anything."""
    thread = threading.current_thread()
    recent = _latest(list(islice(reversed(connection.owners.values()), HOLDS_MAX)))
    taken = Grants(one for one in recent if one._taker is thread and one not in known)
    return taken if taken and _is_alone() else Grants(one for one in taken if one._is_in_task)


def _is_alone() -> bool:
    return present_mailbox() is None and is_only_thread()
