"""Locks whose body is not on the stack of a waiting caller, but cannot go on without it.

These are a decorated generator and its loop, a body that a decorator runs as a future, and a
task whose event loop the caller blocks.
"""

from __future__ import annotations

import gc
import math
import sys
from typing import Any

from . import _deadlocks
from ._connection import Call, Connection, Hold, Suspended
from ._errors import failure
from ._place import stack
from ._terms import Rights
from ._waiting import Steps, now, running_loop

#: A waiting call looks after this time, and then ever more rarely.
FIRST_LOOK = 0.25


def is_work_of(future: object) -> bool:
    """Whether the caller is that task, or runs in a thread pool for that future."""
    if running_loop() and sys.modules["asyncio"].current_task() is future:
        return True
    pool = "concurrent.futures.thread"
    frames = (one for one in stack(sys._getframe(1)) if one.f_globals.get("__name__") == pool)
    return any(
        _completes(getattr(one.f_locals.get("self"), "future", None), future) for one in frames
    )


def _completes(source: Any, future: object) -> bool:
    """`run_in_executor` ties its future to that of the pool with a callback."""
    callbacks = getattr(source, "_done_callbacks", ())
    cells = [cell for one in callbacks for cell in getattr(one, "__closure__", None) or ()]
    return any(one is future for one in [source, *gc.get_referents(*cells)])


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
                detail = "a generator, task or future has it, and cannot go on during this call"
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
