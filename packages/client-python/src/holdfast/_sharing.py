"""Whether the holder of a lock has put it where another thread or task can unlock it."""

from __future__ import annotations

import gc
import inspect
import sys
from types import FrameType
from typing import Any

from ._connection import Hold
from ._native import get_ident
from ._place import stack


class Grants(list[Hold]):
    """A list that `is_shared` can tell from those of the program."""


def is_shared(held: Hold, tasks_run: bool, waiting: list[FrameType]) -> bool:
    """Searches the heap, so it is only for a call that is about to fail.

    Neither the caller nor the `waiting` frames can unlock.
    """
    if held._is_async and not tasks_run:
        return False
    connection, watch = held._claim.connection, held._claim.drop
    group = connection and connection.owners.get(held._owner)
    ours = {id(group), *map(id, getattr(watch, "__closure__", ()))}
    ours.add(id(sys._getframe()))
    for frame in (*stack(sys._getframe(1)), *waiting):
        ours.add(id(frame))
        # Before Python 3.13, a look at the variables of a function leaves a copy of them.
        is_function = frame.f_code.co_flags & inspect.CO_OPTIMIZED
        if sys.version_info < (3, 13) and is_function and not _is_ours(frame):
            ours.add(id(frame.f_locals))
    others = (one for one in gc.get_referrers(held) if id(_frame_or_self(one)) not in ours)
    if any(_shares(one, tasks_run) for one in others):
        return True
    # The collector does not see the variables of running functions.
    tops = [top for thread, top in sys._current_frames().items() if thread != get_ident()]
    frames = [frame for top in tops for frame in stack(top) if not _is_ours(frame)]
    key = id(held)
    return any(key in map(id, one.f_locals.values()) for one in frames if id(one) not in ours)


def _frame_or_self(referrer: object) -> object:
    return referrer.cr_frame if inspect.iscoroutine(referrer) else referrer


def _is_ours(frame: FrameType) -> bool:
    return frame.f_globals.get("__package__") == __package__


def _shares(referrer: Any, tasks_run: bool) -> bool:
    if inspect.iscoroutine(referrer):
        return tasks_run and not referrer.cr_running
    if inspect.isframe(referrer):
        return tasks_run and bool(referrer.f_code.co_flags & inspect.CO_COROUTINE)
    if inspect.ismethod(referrer):
        return not referrer.__name__.startswith("_")
    if isinstance(referrer, dict):
        return "_unused" not in referrer  # The attributes of its block.
    is_manager = inspect.isgenerator(referrer) or inspect.isasyncgen(referrer)
    return not is_manager and not type(referrer).__module__.startswith(f"{__package__}.")
