"""Locks whose body is not on the stack of a waiting caller, but cannot go on without it.

These are a decorated generator and its loop, and a task whose event loop the caller blocks.
"""

from __future__ import annotations

import math

from . import _deadlocks
from ._connection import Call, Connection, Hold, Suspended
from ._errors import failure
from ._terms import Rights
from ._waiting import Steps, now, running_loop

#: A waiting call looks after this time, and then ever more rarely.
FIRST_LOOK = 0.25


def watch_wait(
    connection: Connection, wanted: Hold, aim: Rights, call: Call, until: float
) -> Steps[None]:
    """Waits for the call, unless such a lock is in its way."""
    # After a `break`, the event loop or another thread may still close a generator.
    pause, graced = FIRST_LOOK, now() + _deadlocks.GRACE
    while call.fields is None and now() < until:
        for held, needs_caller in _rivals(connection, wanted):
            if not aim.conflicts_with(Rights(held.mode, held.range)) or not needs_caller():
                continue
            if until == math.inf and now() >= graced:
                detail = "a generator or task has it, and cannot go on during this call"
                raise failure(wanted.name, {"outcome": "deadlock", "detail": detail})
        pause *= 2
        yield call, min(until, now() + pause)


def _rivals(connection: Connection, wanted: Hold) -> list[Suspended]:
    found = list(connection.suspended.copy().values())
    if not wanted._is_async and (loop := running_loop()):
        tasks = connection.waiting_tasks.copy().items()
        found += [Suspended(held, lambda: True) for held, its_loop in tasks if its_loop is loop]
    found = [one for one in found if one.held._claim.resource == wanted._claim.resource]
    return [
        one
        for one in found
        if not (one.held._is_recipe or wanted._is_recipe or one.held._claim.is_lost)
    ]
