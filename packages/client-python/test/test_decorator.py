"""Code that looks locked is locked, or raises at once."""

import asyncio
import functools
import gc
import inspect
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager

import pytest
from conftest import PATIENCE, attempt, is_held

from holdfast import Lock, LockLost, lock, semaphore


def opaque(function):
    return lambda *args: function(*args)


def wrapped(function):
    return functools.wraps(function)(opaque(function))


def instance(function):
    return type("Callable", (), {"__call__": staticmethod(function)})()


@contextmanager
def around(block):
    with block:
        yield


def same(function):
    return function


@pytest.fixture(params=[same, opaque, instance, functools.partial])
def locked(request, name):
    """The lock on a callable that declares no wrapper. It must be free at the end."""
    yield lambda function: lock(name)(request.param(function))
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_a_generator(locked, name):
    @locked
    def steps():
        try:
            yield (yield is_held(name))
        finally:
            seen.append(is_held(name))

    seen, one, two = [], steps(), steps()
    assert (next(one), one.send(7), one.close()) == (True, 7, None)
    assert (list(two), seen) == ([True, None], [True, True])


def test_coroutines_take_turns(locked, name):
    @locked
    async def work():
        await asyncio.sleep(0.01)
        return is_held(name)

    async def caller(delay):
        await asyncio.sleep(delay)
        return await work()

    async def main():
        return await asyncio.gather(work(), work(), caller(0.005), caller(0.015))

    assert (asyncio.run(main()), asyncio.run(work())) == ([True] * 4, True)


def test_an_async_generator(locked, name):
    @locked
    async def steps():
        try:
            yield (yield is_held(name))
        except KeyError:
            yield "caught"
        finally:
            await asyncio.sleep(0.01)
            seen.append(is_held(name))

    async def main():
        assert [item async for item in steps()] == [True, None]
        one = steps()
        said = [await one.asend(None), await one.asend(7), await one.athrow(KeyError())]
        assert said == [True, 7, "caught"]
        return one  # The loop closes it.

    seen = []
    asyncio.run(main())
    assert seen == [True, True]


def test_context_managers(locked, name):
    @locked
    @contextmanager
    def manager():
        yield is_held(name)
        assert is_held(name)

    @locked
    @asynccontextmanager
    async def async_manager():
        yield is_held(name)
        assert is_held(name)

    async def main():
        async with async_manager() as before:
            return before, is_held(name)

    with manager() as before:
        assert (before, is_held(name)) == (True, True)
    assert asyncio.run(main()) == (True, True)


def test_a_result_that_still_runs_is_refused(locked, name):
    refused = pytest.raises(TypeError, match="runs without the lock")

    def start():
        async def endless():
            await asyncio.Event().wait()

        return asyncio.ensure_future(endless())

    async def start_async():
        return start()

    async def main():
        with refused:
            locked(start)()
        with refused:
            await locked(start_async)()

    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        with refused:
            locked(lambda: pool.submit(stop.wait, PATIENCE))()
        stop.set()
    asyncio.run(main())
    with locked(lambda: ExitStack())():
        assert not is_held(name)


def rows(name):
    yield is_held(name)


async def fetch(name):
    return is_held(name)


def test_a_function_that_delegates_to_a_generator_or_coroutine(locked, name):
    assert list(locked(lambda: rows(name))()) == [True]
    assert asyncio.run(locked(lambda: fetch(name))())


class Task:
    def __init__(self, function):
        functools.update_wrapper(self, function)

    def __call__(self):
        return self.__wrapped__()


class Service:
    @wrapped
    def __call__(self):
        pass


@pytest.mark.parametrize("function", [rows, fetch, is_held])
@pytest.mark.parametrize(
    "below",
    [
        wrapped,
        functools.cache,
        functools.singledispatch,
        Task,
        lambda work: functools.partial(wrapped(work)),
        lambda work: staticmethod(wrapped(work)),
        lambda work: contextmanager(wrapped(work)),
        lambda _: Service(),
        lambda _: Service().__call__,
    ],
)
def test_above_a_declared_wrapper_it_is_refused(below, function):
    for guard in (lock("a"), Lock("a"), semaphore("a", 1)):
        with pytest.raises(TypeError, match="directly above `def`"):
            guard(below(function))


def test_directly_above_def_it_is_silent(name):
    def sibling():
        return is_held(name)

    @wrapped
    @semaphore(name, 1)
    @Lock(name)
    def work(*_):
        return sibling()

    @lock(name)
    @contextmanager
    def manager():
        yield sibling()

    warnings.simplefilter("error")
    assert work()
    assert lock(name)(functools.partial(is_held, name))()
    with manager() as was_held:
        assert was_held


def test_a_class_is_refused():
    for kind in (Service, functools.partial(Service)):
        with pytest.raises(TypeError, match="methods of the class Service"):
            lock("a")(kind)


def test_methods_keep_their_kind(name):
    class Job:
        @lock(name)
        @classmethod
        def steps(cls):
            yield cls, is_held(name)

    assert (inspect.isgeneratorfunction(Job.steps), list(Job.steps())) == (True, [(Job, True)])


def test_what_cannot_be_locked_raises():
    with pytest.raises(TypeError, match="cannot guard"):
        lock("a")(property(print))
    with pytest.raises(TypeError, match="needs a name"):
        lock(print)


@pytest.mark.parametrize(
    "enter",
    [
        lambda block: ExitStack().enter_context(block),
        lambda block: asyncio.run(AsyncExitStack().enter_async_context(block)),
        lambda block: block.__enter__(),
        lambda block: ExitStack().enter_context(around(around(block))),
        lambda block: ExitStack().enter_context(block(contextmanager(lambda: (yield)))()),
    ],
)
def test_the_garbage_collector_unlocks_nothing(name, enter):
    enter(lock(name))
    gc.collect()
    assert is_held(name)


def test_the_holder_is_told_when_its_generator_is_collected(name):
    def own():
        with lock(name) as held:
            yield held

    held = next(own())
    assert held.lost.is_set()
    with pytest.raises(LockLost, match="abandoned"):
        held.check()
