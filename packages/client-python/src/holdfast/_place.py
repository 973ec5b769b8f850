"""Tells a `with` statement, which must leave its block, from an `ExitStack`, which need not."""

from __future__ import annotations

import inspect
import sys
import weakref
from collections.abc import Callable, Iterator
from functools import partial
from opcode import opmap
from types import FrameType
from typing import Any

#: Whether a `with` statement enters the block, the id of the frame that will own its lock, and the
#: context managers that must stay alive with it.
Place = tuple[bool, int, object]


def _opcodes(names: str) -> set[int]:
    return {opmap[name] for name in names.split() if name in opmap}


# With other opcodes in a later Python, a block is treated like that of an `ExitStack`.
_WITH = _opcodes("SETUP_WITH BEFORE_WITH BEFORE_ASYNC_WITH LOAD_SPECIAL")
_ENTERING = _opcodes(
    "CACHE CALL GET_AWAITABLE PUSH_NULL LOAD_CONST LOAD_COMMON_CONSTANT EXTENDED_ARG"
    " SEND YIELD_FROM YIELD_VALUE"
)
_LOOP = _opcodes("FOR_ITER GET_ANEXT")
_ENTER_METHODS = ("__enter__", "__aenter__")
_GENERATOR = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
RESUMABLE = _GENERATOR | inspect.CO_COROUTINE


class OwnExit:
    """Gives each `with` statement an `__exit__` of its own, whose end shows that the block is over.

    A signal handler can raise before the first line of `__exit__`, where no `try` sees it.
    """

    def __init__(self, function: Callable[..., None]) -> None:
        self._function = function

    def __get__(self, owner: Any, kind: object = None) -> Callable[..., None]:
        if owner is None:
            return self._function
        leave, frame = partial(self._function, owner), sys._getframe().f_back
        # The collector clears the weak references of a generator before it runs its last lines.
        if frame and not frame.f_code.co_flags & RESUMABLE and is_at_with(frame):
            owner._exits[id(frame)] = weakref.ref(leave)
        return leave


def place_of(caller: FrameType | None) -> Place:
    if caller is None:
        return False, 0, None
    is_statement = is_at_with(caller)
    if is_statement and not caller.f_code.co_flags & _GENERATOR:
        return True, id(caller), None
    return is_statement, _owner_of(caller, is_statement), _loose_managers(caller)


def stack(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def loop_around(generator: FrameType) -> Callable[[], bool] | None:
    """If a `for` statement drives the generator: a test of whether its function is calling."""
    frame = next((one for one in stack(generator) if not one.f_code.co_flags & _GENERATOR), None)
    if frame is None or _opcode_at(frame) not in _LOOP:
        return None
    # The frame itself would keep the generator alive.
    key = id(frame), frame.f_code
    return lambda: any((id(one), one.f_code) == key for one in stack(sys._getframe(1)))


def is_at_with(frame: FrameType) -> bool:
    """Whether the frame is entering a `with` statement, as opposed to calling `__enter__`."""
    return _opcode_at(frame) in _WITH


def _opcode_at(frame: FrameType) -> int:
    code, at = frame.f_code.co_code, frame.f_lasti
    while at > 0 and code[at] in _ENTERING:
        at -= 2
    return code[at]


def _owner_of(frame: FrameType, is_statement: bool) -> int:
    """The id of the frame whose `with` holds the lock, through other context managers; or 0."""
    code, outer = frame.f_code, 0
    is_wrapper = code.co_flags & _GENERATOR if is_statement else code.co_name in _ENTER_METHODS
    back = frame.f_back if is_wrapper else None
    if back is not None:
        outer = _owner_of(back, is_at_with(back))
    return outer or (id(frame) if is_statement else 0)


def _loose_managers(frame: FrameType) -> list[object]:
    """Those of `contextlib` that something other than a `with` statement is entering now."""
    managers = []
    while (back := frame.f_back) is not None:
        is_entry = frame.f_code.co_name in _ENTER_METHODS
        if is_entry and frame.f_globals.get("__name__") == "contextlib" and not is_at_with(back):
            managers.append(frame.f_locals.get("self"))
        frame = back
    return managers
