"""Tells the body of a decorated function, which the lock covers, from its result."""

from __future__ import annotations

import contextlib
import functools
import gc
import inspect
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from types import CellType, CodeType, FrameType, FunctionType, MappingProxyType, MethodType
from typing import Any

from ._place import RESUMABLE

#: The functions with which a decorator starts a thread, a job of a pool, or a task.
_STARTERS = ("start", "submit", "create_task")
_CODE_ATTRIBUTES = ("gi_code", "cr_code", "ag_code")
_CARRIERS = (tuple, CellType, FrameType, MethodType, functools.partial)
_MANAGER = vars(contextlib)["_GeneratorContextManagerBase"]
#: Bounds each search through the program's objects.
_SEARCH_MAX = 256


class Body:
    """The innermost function below a stack of decorators."""

    def __init__(self, function: Any) -> None:
        #: From the outermost decorator to the body.
        self.layers = _reach([function], _wrapped_by)
        codes = [one.__code__ for one in self.layers if inspect.isfunction(one)]
        self.code = codes[-1] if codes else None
        is_wrapped = len(codes) > 1 or any(hasattr(one, "__wrapped__") for one in self.layers)
        #: The code through which a decorator can start the body. What the body starts is a result.
        self._entries = {*_reach(codes[:-1], _nested), *codes} if is_wrapped else set()
        #: Whether the body is known to start within the call.
        self.is_direct = not is_wrapped
        #: Calls are watched only until it is clear what the decorators do with the body.
        self.is_understood = not is_wrapped

    def call(self, make: Callable[[], Any], started: list[Any]) -> Any:
        """Adds to `started` each future or thread to which a decorator gives the body."""
        if self.is_understood or sys.getprofile() is not None:
            return make()

        def watch(frame: FrameType, event: str, value: object) -> None:
            if frame.f_code is self.code:
                self.is_direct = self.is_understood = not frame.f_code.co_flags & RESUMABLE
                sys.setprofile(None)
            elif event == "return" and frame.f_code.co_name in _STARTERS:
                work = frame.f_locals.get("self") if value is None else value
                if is_running(work) and self.is_run_by(work, frame.f_locals.get("fn")):
                    started.append(work)

        try:
            sys.setprofile(watch)
            return make()
        finally:
            if sys.getprofile() is watch:
                sys.setprofile(None)

    def is_run_by(self, *work: object) -> bool:
        return not self._entries.isdisjoint(_code_in(_reach(work, _parts)))


def may_defer(layer: Any) -> bool:
    """Whether this layer is somebody's wrapper, which may run the body at any time."""
    if isinstance(layer, functools.partial):
        return any(map(callable, (*layer.args, *layer.keywords.values())))
    if inspect.ismethod(layer):
        return not inspect.isclass(layer.__self__) and bool(_enclosed(layer.__self__))
    if not inspect.isfunction(layer) or hasattr(layer, "__wrapped__"):
        return not inspect.isbuiltin(layer)
    # A wrapper without `wraps` encloses a function that is not its sibling.
    own = layer.__qualname__
    names = [getattr(one, "__qualname__", "") for one in _enclosed(layer)]
    return any(one == own or one.rpartition(".")[0] != own.rpartition(".")[0] for one in names)


def is_future(result: object) -> bool:
    return hasattr(type(result), "add_done_callback")


def is_running(result: Any) -> bool:
    if issubclass(type(result), threading.Thread):
        return bool(result.is_alive())
    return is_future(result) and hasattr(result, "done") and not result.done()


def _reach(roots: Iterable[Any], step: Callable[[Any], Iterable[Any]]) -> list[Any]:
    found = list(roots)
    seen = set(map(id, found))
    for one in found:
        for other in step(one):
            if len(found) >= _SEARCH_MAX:
                return found
            if id(other) not in seen:
                seen.add(id(other))
                found.append(other)
    return found


def _wrapped_by(function: Any) -> list[Any]:
    if isinstance(function, functools.partial):
        return [function.func]
    if inspect.ismethod(function):
        return [function.__func__]
    if hasattr(function, "__wrapped__"):
        return [function.__wrapped__]
    own = [] if inspect.isfunction(function) else [type(function).__call__]
    code = getattr((own or [function])[0], "__code__", None)
    if code is None:
        return []
    return own + (_enclosed(function) if code.co_flags & inspect.CO_VARARGS else [])


def _enclosed(function: Any) -> list[Any]:
    """The functions in a closure, in attributes, or in the registry of `singledispatch`."""
    values = gc.get_referents(*getattr(function, "__closure__", None) or ())
    values += getattr(function, "__dict__", {}).values()
    values += [item for one in values if type(one) is MappingProxyType for item in one.values()]
    return [one for one in values if type(one) in (FunctionType, MethodType, functools.partial)]


def _nested(code: CodeType) -> list[CodeType]:
    return [one for one in code.co_consts if isinstance(one, CodeType)]


def _parts(work: Any) -> list[Any]:
    """What deferred work will run. It asks only for types, which wakes no lazy proxy."""
    kind = type(work)
    if issubclass(kind, threading.Thread):
        return list(vars(work).values())
    if issubclass(kind, _MANAGER):
        return [work.gen]
    if hasattr(kind, "get_coro"):
        return [work.get_coro()]
    is_deferred = issubclass(kind, Iterator) or any(hasattr(kind, one) for one in _CODE_ATTRIBUTES)
    return gc.get_referents(work) if is_deferred or kind in _CARRIERS else []


def _code_in(objects: list[Any]) -> list[CodeType]:
    names = ("__code__", *_CODE_ATTRIBUTES)
    return [getattr(one, name) for one in objects for name in names if hasattr(type(one), name)]
