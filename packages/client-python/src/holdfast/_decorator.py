"""Holds a lock while the body of a function runs, also if that is only after its call.

The rule: the lock covers the body, however it is deferred, and a generator or coroutine that the
body returns. Anything else is a result, as after a `with` block.

That is certain only directly above `def`. No call shows what another decorator will do in the next
one, so above one the lock is a best effort, with a warning.

Each kind of deferred body has a runner. It takes a factory of blocks, and a function that makes the
coroutine, generator or context manager.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import inspect
import itertools
import sys
import threading
import warnings
from collections.abc import AsyncGenerator, Callable, Generator, Iterator
from types import FunctionType
from typing import Any, Protocol

from ._body import Body, is_future, is_running, may_defer
from ._place import loop_around
from ._waiting import running_loop


class Block(Protocol):
    """What a decorator needs of a `with` block."""

    def __enter__(self) -> object: ...
    def __exit__(self, kind: Any, error: Any, trace: Any) -> None: ...
    async def __aenter__(self) -> object: ...
    async def __aexit__(self, kind: Any, error: Any, trace: Any) -> None: ...
    def _is_wanted_here(self) -> bool: ...
    def _suspend(self, needs_caller: Callable[[], bool] | None) -> None: ...
    def _keep_for(self, futures: list[Any]) -> None: ...


class Blocks:
    """Makes the block for each run of one body."""

    def __init__(self, anew: Callable[[], Block], function: Any) -> None:
        self._anew, self.body = anew, Body(function)
        self._name = getattr(function, "__qualname__", type(function).__name__)
        self._is_unsure = any(may_defer(one) for one in self.body.layers if not _is_known(one))
        #: Makes the default filter warn once for each function, wherever it is called.
        self._warned: dict[Any, Any] = {}

    def __call__(self) -> Block:
        if self._is_unsure:
            self._warn()
        return self._anew()

    def _warn(self) -> None:
        text = (
            f"the body of {self._name} may run without the lock, which seems to be on a wrapper:\n"
            "put `@lock` directly above `def`, or use `with` in the body"
        )
        code = self.body.code
        file, line = (code.co_filename, code.co_firstlineno) if code else ("<unknown>", 0)
        warnings.warn_explicit(text, RuntimeWarning, file, line, "holdfast", self._warned)

    def runner_for(self, result: object) -> Runner | None:
        """None for a mere result."""
        if is_running(result):
            what = f"the {type(result).__name__} that {self._name} returns runs without the lock"
            advice = "finish it in the function, or use `with` there if that is intended"
            warnings.warn(f"{what}: {advice}", RuntimeWarning, stacklevel=3)
        return runner_of_result(result)


Make = Callable[[], Any]
Runner = Callable[[Blocks, Make], Any]


def decorate(anew: Callable[[], Block], function: Any) -> Any:
    if isinstance(function, (staticmethod, classmethod)):
        return type(function)(decorate(anew, function.__func__))
    if not callable(function):
        raise TypeError(f"a lock cannot guard {function!r}: decorate its functions instead")
    if inspect.isclass(function):
        locked = _constructor(anew, function)
    elif (runner := _runner_of_function(function)) in _FUNCTIONS:
        locked = _FUNCTIONS[runner](Blocks(anew, function), function)
    else:
        locked = _plain_function(Blocks(anew, function), function, runner)
    return functools.wraps(function)(locked)


def _constructor(anew: Callable[[], Block], kind: type) -> Any:
    """On a class, the lock covers only the constructor."""

    def locked(*args: Any, **keywords: Any) -> Any:
        with anew():
            return kind(*args, **keywords)

    what = f"the lock covers only the constructor of {kind.__qualname__}, and no method"
    warnings.warn(f"{what}: decorate `__init__` or the methods", RuntimeWarning, stacklevel=4)
    return locked


def _coroutine_function(blocks: Blocks, function: Any) -> Any:
    async def locked(*args: Any, **keywords: Any) -> Any:
        async with (block := blocks()):
            result = function(*args, **keywords)
            result = await result if inspect.isawaitable(result) else result
            if is_running(result) and blocks.body.is_run_by(result):
                block._keep_for([_future_of(result)])
                return result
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


def _scheduled(blocks: Blocks, make: Make) -> Any:
    def start() -> Any:
        started: list[Any] = []
        result = blocks.body.call(make, started)
        return started[-1] if started and not inspect.isawaitable(result) else result

    return sys.modules["asyncio"].ensure_future(_awaited(blocks, start))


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
_PROTOCOLS: list[tuple[str, Runner]] = [
    ("__enter__", _entered),
    ("__aenter__", _entered_async),
    ("__next__", _iterated),
    ("__anext__", _iterated_async),
]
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
    body = blocks.body
    # A guess, because another decorator may also run the inner function to its end.
    inner = next(filter(None, map(_runner_of_function, body.layers)), None)
    likely: Runner | None = None
    guess = inner if inner in _ASYNC else None

    def locked(*args: Any, **keywords: Any) -> Any:
        nonlocal likely, guess
        block = blocks()
        # To wait here would stop the loop, and with it the task that holds the lock.
        runner = certain or (likely if likely in _ASYNC and running_loop() else None)
        # A wrong guess returns a coroutine that nobody awaits, so it is the last resort.
        if runner is None and guess and running_loop() and block._is_wanted_here():
            runner = guess
        if runner is not None:
            return runner(blocks, lambda: function(*args, **keywords))
        started: list[Any] = []
        with block:
            try:
                result = body.call(functools.partial(function, *args, **keywords), started)
                if is_running(result) and (not body.is_direct or body.is_run_by(result)):
                    started.append(result)
            finally:  # A decorator with a timeout raises while the body runs on.
                if running := list(filter(is_running, started)):
                    block._keep_for(list(map(_future_of, running)))
        guess = _scheduled if any(map(inspect.isawaitable, running)) else None
        if running:
            likely = None
            return result
        runner = blocks.runner_for(result) or _runner_of_adapter(inner, result)
        body.is_understood |= runner is not None
        likely = runner or likely
        fresh = object()
        if inspect.isgenerator(result) and sys.getrefcount(result) > sys.getrefcount(fresh):
            result = _Borrowed(result) if runner is _iterated else result
        return result if runner is None else runner(blocks, itertools.repeat(result).__next__)

    return locked


class _Borrowed(Iterator[Any]):
    """A generator that others keep, too. It has no `close`, so it outlives its locked wrapper."""

    def __init__(self, generator: Generator[Any, Any, Any]) -> None:
        self.send, self.throw = generator.send, generator.throw

    def __next__(self) -> Any:
        return self.send(None)


def _future_of(work: Any) -> Any:
    if is_future(work):
        return work
    from concurrent.futures import Future  # Most programs start faster without this module.

    future: Future[None] = Future()
    threading.Thread(target=lambda: future.set_result(work.join()), daemon=True).start()
    return future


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


def _runner_of_adapter(inner: Runner | None, result: object) -> Runner | None:
    """Another decorator may put the inner generator into an object of its own class."""
    if inner in (None, _awaited):
        return None
    return next((runner for name, runner in _PROTOCOLS if hasattr(type(result), name)), None)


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
