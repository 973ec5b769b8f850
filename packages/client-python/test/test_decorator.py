"""Code that looks locked is locked, or raises at once."""

import asyncio
import cProfile
import functools
import gc
import inspect
import threading
import warnings
from concurrent.futures import Future, ThreadPoolExecutor
from concurrent.futures import TimeoutError as FutureTimeout
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, closing, contextmanager

import pytest
from conftest import PATIENCE, attempt, is_held

from holdfast import Lock, LockLost, lock, semaphore

pytestmark = pytest.mark.filterwarnings("ignore:the body of")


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


@pytest.fixture(params=[same, opaque, wrapped, instance, functools.partial])
def locked(request, name):
    """The lock on top of another decorator. It must be free at the end."""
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


def test_what_the_body_starts_or_returns_is_a_result(locked, name, recwarn):
    warnings.simplefilter("always")

    def start():
        async def endless():
            await asyncio.Event().wait()

        return asyncio.ensure_future(endless())

    async def start_async():
        return start()

    async def main():
        tasks = [locked(start)(), await locked(start_async)()]
        return is_held(name), [task.done() for task in tasks]

    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        future = locked(lambda: pool.submit(stop.wait, PATIENCE))()
        assert (is_held(name), future.done(), stop.set()) == (False, False, None)
        assert asyncio.run(main()) == (False, [False, False])
        with locked(lambda: ExitStack())():
            assert not is_held(name)
    assert sum("runs without the lock" in str(one.message) for one in recwarn) == 3


def rows(name):
    yield is_held(name)


async def fetch(name):
    return is_held(name)


def test_a_function_that_delegates_to_a_generator_or_coroutine(locked, name):
    assert list(locked(lambda: rows(name))()) == [True]
    assert asyncio.run(locked(lambda: fetch(name))())


def threaded(function):
    thread = threading.Thread(target=function)
    thread.start()
    return thread


@pytest.mark.parametrize("answer", [same, bool])
@pytest.mark.parametrize("start", [threaded, lambda work: ThreadPoolExecutor().submit(work)])
def test_a_decorator_runs_the_body_in_another_thread(locked, name, start, answer):
    def work():
        seen.set_result(go.wait(PATIENCE) and is_held(name))

    go, seen = threading.Event(), Future()
    locked(functools.wraps(work)(lambda: answer(start(work))))()
    go.set()
    assert seen.result(PATIENCE)


@pytest.mark.parametrize("answer", [same, bool])
def test_a_decorator_runs_the_body_as_a_task(locked, name, answer):
    async def work(seen):
        await asyncio.sleep(0.01)
        seen.set_result(is_held(name))

    async def spawn(*args):
        return asyncio.ensure_future(work(*args))

    async def main():
        seen = [asyncio.Future() for _ in range(3)]
        start = locked(functools.wraps(work)(lambda one: answer(asyncio.ensure_future(work(one)))))
        start(seen[0])
        start(seen[1])
        await lock(name)(spawn)(seen[2])
        return await asyncio.gather(*seen)

    assert asyncio.run(main()) == [True] * 3


def test_a_decorator_gives_up_on_its_body(locked, name):
    def work():
        seen.set_result(go.wait(PATIENCE) and is_held(name))

    go, seen = threading.Event(), Future()
    with pytest.raises(FutureTimeout):
        locked(functools.wraps(work)(lambda: ThreadPoolExecutor().submit(work).result(0)))()
    go.set()
    assert seen.result(PATIENCE)


def detached(function):
    """It has neither `wraps` nor `*args`, and does not return its thread."""
    return lambda later: bool(threaded(function)) if later else function()


class Detached:
    def __init__(self, function):
        self.function = function

    def __call__(self, later):
        return detached(self.function)(later)


@pytest.mark.parametrize("history", ["none", "profiled", "direct call"])
@pytest.mark.parametrize(
    "below",
    [
        detached,
        lambda work: functools.wraps(work)(detached(work)),
        lambda work: opaque(detached(work)),
        lambda work: functools.partial(lambda one, later: detached(one)(later), work),
        Detached,
        lambda work: Detached(work).__call__,
    ],
)
def test_above_another_decorator_it_warns_once(name, below, history, recwarn):
    warnings.simplefilter("default")
    ran = threading.Event()
    work = lock(name)(below(lambda: ran.set()))
    if history == "direct call":
        work(False)
    cProfile.Profile().runcall(work, True) if history == "profiled" else work(True)
    assert ran.wait(PATIENCE)
    assert [one.filename for one in recwarn if "above `def`" in str(one.message)] == [__file__]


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
    assert cProfile.Profile().runcall(work)
    assert lock(name)(functools.partial(is_held, name))()
    with manager() as was_held:
        assert was_held


def test_each_variant_of_a_generic_function(name):
    generic = lock(name)(functools.singledispatch(lambda _: is_held(name)))
    generic.register(int, lambda _: (yield is_held(name)))
    assert (generic(""), list(generic(1))) == (True, [True])


def test_a_class_locks_its_constructor_and_warns(name):
    class Job:
        def __init__(self):
            self.was_held = is_held(name)

    with pytest.warns(RuntimeWarning, match="only the constructor") as said:
        make = lock(name)(Job)
    assert (make().was_held, said[0].filename) == (True, __file__)


def test_a_decorator_that_runs_its_coroutine(name):
    async def work():
        return is_held(name)

    assert lock(name)(functools.wraps(work)(lambda: asyncio.run(work())))() is True


def test_a_generator_inside_an_object_of_another_decorator(name):
    def steps():
        yield is_held(name)

    def adapted(adapter):
        return lock(name)(functools.wraps(steps)(lambda: adapter(steps())))()

    assert list(adapted(enumerate)) == [(0, True)]
    with adapted(closing) as inner:
        assert next(inner)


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
