"""Holds a lock while the body of a function runs, also if that is only after its call.

The rule: the lock covers the body, however it is deferred, and a generator or coroutine that the
body returns. Anything else is a result, as after a `with` block.

Another decorator may run the body at any time, so a lock above one is refused.

Each kind of deferred body has a runner. It takes a factory of blocks, and a function that makes the
coroutine, generator or context manager.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import inspect
import sys
import threading
from collections.abc import AsyncGenerator, Callable, Generator, Iterator
from types import FunctionType, MethodType
from typing import Any, Protocol

from ._errors import LockLost
from ._place import loop_around
from ._waiting import running_loop


class Block(Protocol):
    """What a decorator needs of a `with` block."""

    def __enter__(self) -> object: ...
    def __exit__(self, kind: Any, error: Any, trace: Any) -> None: ...
    async def __aenter__(self) -> object: ...
    async def __aexit__(self, kind: Any, error: Any, trace: Any) -> None: ...
    def _suspend(self, needs_caller: Callable[[], bool] | None) -> None: ...


class Blocks:
    """Makes the block for each run of one body."""

    def __init__(self, anew: Callable[[], Block], function: Any) -> None:
        self._anew, self._name = anew, _name_of(function)

    def __call__(self) -> Block:
        return self._anew()

    def runner_for(self, result: object) -> Runner | None:
        """None for a mere result."""
        if _is_running(result):
            what = f"the {type(result).__name__} that {self._name} returns runs without the lock"
            advice = "finish it in the function, or use `with` there if that is intended"
            raise TypeError(f"{what}: {advice}")
        return runner_of_result(result)


class Results(list[object]):
    """Gives a loss the result of the work inside, and never that of an inner function."""

    def __enter__(self) -> Results:
        return self

    def __exit__(self, kind: object, error: object, trace: object) -> None:
        if isinstance(error, LockLost):
            error._results = [result for result in self if runner_of_result(result) is None]


Make = Callable[[], Any]
Runner = Callable[[Blocks, Make], Any]


def decorate(anew: Callable[[], Block], function: Any) -> Any:
    if isinstance(function, (staticmethod, classmethod)):
        return type(function)(decorate(anew, function.__func__))
    if not callable(function):
        raise TypeError(f"a lock cannot guard {function!r}: decorate its functions instead")
    _check_layers(function)
    if (runner := _runner_of_function(function)) in _FUNCTIONS:
        locked = _FUNCTIONS[runner](Blocks(anew, function), function)
    else:
        locked = _plain_function(Blocks(anew, function), function, runner)
    return functools.wraps(function)(locked)


def _check_layers(function: Any) -> None:
    """Refuses a class, and each declared wrapper that may run the body after its own end."""
    layer = function
    while layer is not None:
        if inspect.isclass(layer):
            raise TypeError(
                f"a lock cannot guard the methods of the class {_name_of(layer)}:\n"
                "put `@lock` on `__init__` or on each method"
            )
        if isinstance(layer, functools.partial):
            layer = layer.func
        elif isinstance(layer, (MethodType, staticmethod)):
            layer = layer.__func__
        elif not hasattr(layer, "__wrapped__"):
            call = type(layer).__call__
            layer = call if inspect.isfunction(call) else None
        elif _is_known(layer):
            layer = layer.__wrapped__
        else:
            raise TypeError(
                f"a lock cannot guard {_name_of(layer)} through another decorator:\n"
                "put `@lock` directly above `def`, or use `with` in the body"
            )


def _name_of(function: Any) -> str:
    return getattr(function, "__qualname__", type(function).__name__)


def _coroutine_function(blocks: Blocks, function: Any) -> Any:
    async def locked(*args: Any, **keywords: Any) -> Any:
        with Results() as results:
            async with blocks():
                result = function(*args, **keywords)
                results.append(result := await result if inspect.isawaitable(result) else result)
        runner = blocks.runner_for(result)
        return result if runner is None else runner(blocks, lambda: result)

    return locked


def _generator_function(blocks: Blocks, function: Any) -> Any:
    def locked(*args: Any, **keywords: Any) -> Generator[Any, Any, Any]:
        with (block := blocks()):
            block._suspend(loop_around(sys._getframe()))
            return (yield from function(*args, **keywords))

    return locked


def _async_generator_function(blocks: Blocks, function: Any) -> Any:
    async def locked(*args: Any, **keywords: Any) -> AsyncGenerator[Any, Any]:
        async with (block := blocks()):
            block._suspend(loop_around(sys._getframe()))
            inner = function(*args, **keywords)
            # The loop must not close the inner generator by itself, outside of this block.
            hooks = sys.get_asyncgen_hooks()
            try:
                sys.set_asyncgen_hooks(None, lambda _: None)
                step = inner.__anext__()
            finally:
                sys.set_asyncgen_hooks(*hooks)
            while True:
                try:
                    item = await step
                except StopAsyncIteration:
                    return
                try:
                    sent = yield item
                except GeneratorExit:
                    await inner.aclose()
                    return
                except BaseException as error:
                    step = inner.athrow(error)
                else:
                    step = inner.__anext__() if sent is None else inner.asend(sent)

    return locked


def _awaited(blocks: Blocks, make: Make) -> Any:
    return _coroutine_function(blocks, make)()


def _iterated(blocks: Blocks, make: Make) -> Any:
    return _generator_function(blocks, make)()


def _iterated_async(blocks: Blocks, make: Make) -> Any:
    return _async_generator_function(blocks, make)()


@contextlib.contextmanager
def _entered(blocks: Blocks, make: Make) -> Iterator[Any]:
    with blocks(), make() as value:
        yield value


@contextlib.asynccontextmanager
async def _entered_async(blocks: Blocks, make: Make) -> AsyncGenerator[Any, None]:
    async with blocks(), make() as value:
        yield value


#: Frameworks inspect a function, so these kinds keep their kind.
_FUNCTIONS: dict[Runner | None, Callable[[Blocks, Any], Any]] = {
    _awaited: _coroutine_function,
    _iterated: _generator_function,
    _iterated_async: _async_generator_function,
}
_ASYNC = (_awaited, _iterated_async, _entered_async)
#: All functions that `contextlib` has decorated share their code.
_MANAGERS: dict[object, Runner] = {
    _entered.__code__: _entered,
    _entered_async.__code__: _entered_async,
}
_ASYNC_MANAGER = vars(contextlib)["_AsyncGeneratorContextManager"]


def _is_known(layer: Any) -> bool:
    """Whether it is the wrapper of a context manager, or of another lock."""
    return type(layer) is FunctionType and (
        layer.__code__ in _MANAGERS or layer.__globals__ is globals()
    )


def _plain_function(blocks: Blocks, function: Any, certain: Runner | None) -> Any:
    likely: Runner | None = None

    def locked(*args: Any, **keywords: Any) -> Any:
        nonlocal likely
        # To wait here would stop the loop, and with it the task that holds the lock.
        runner = certain or (likely if likely in _ASYNC and running_loop() else None)
        if runner is not None:
            return runner(blocks, lambda: function(*args, **keywords))
        with Results() as results, blocks():
            results.append(result := function(*args, **keywords))
        runner = blocks.runner_for(result)
        likely = runner or likely
        return result if runner is None else runner(blocks, lambda: result)

    return locked


def is_future(result: object) -> bool:
    return hasattr(type(result), "add_done_callback")


def _is_running(result: Any) -> bool:
    if issubclass(type(result), threading.Thread):
        return bool(result.is_alive())
    return is_future(result) and hasattr(result, "done") and not result.done()


def _is_lazy(result: object, depth: int = 8) -> bool:
    """Whether it is a generator, also inside of `enumerate`, `zip` or `itertools`."""
    if isinstance(result, (Generator, map, filter)):
        return True
    is_standard = type(result).__module__ in ("builtins", "itertools")
    if not (depth and is_standard and isinstance(result, Iterator)):
        return False
    parts = gc.get_referents(result)
    parts += [item for part in parts if type(part) is tuple for item in part[:16]]
    return any(_is_lazy(part, depth - 1) for part in parts)


def _runner_of_function(function: Any) -> Runner | None:
    while isinstance(function, functools.partial):
        function = function.func
    if not hasattr(function, "__code__"):
        function = type(function).__call__
    if inspect.iscoroutinefunction(function):
        return _awaited
    if inspect.isasyncgenfunction(function):
        return _iterated_async
    if inspect.isgeneratorfunction(function):
        return _awaited if function.__code__.co_flags & inspect.CO_ITERABLE_COROUTINE else _iterated
    return _MANAGERS.get(getattr(function, "__code__", None))


def runner_of_result(result: object) -> Runner | None:
    """None for a result that has no body left to start."""
    # A client or a pool is often awaitable, too. Its caller needs the object itself.
    if inspect.isawaitable(result) and not is_future(result) and not hasattr(result, "__aenter__"):
        return _awaited
    if _is_lazy(result):
        return _iterated
    if isinstance(result, AsyncGenerator):
        return _iterated_async
    if isinstance(result, contextlib._GeneratorContextManager):
        return _entered
    return _entered_async if isinstance(result, _ASYNC_MANAGER) else None
