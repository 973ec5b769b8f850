"""`Lock` and `AsyncLock`, with a real cluster."""

import asyncio
import gc
import itertools
import sys

import pytest
from conftest import PATIENCE, attempt, in_thread, is_held

from holdfast import AsyncLock, Lock, LockBusy


def test_acquire_and_release(name):
    mutex = Lock(name)
    for _ in range(2):
        assert (mutex.acquire(), mutex.locked(), is_held(name)) == (True, True, True)
        assert (mutex.acquire(False), mutex.acquire(timeout=0.01)) == (False, False)
        with pytest.raises(LockBusy):
            Lock(name, timeout=0).acquire()
        in_thread(mutex.release).result(PATIENCE)
        assert not mutex.locked()
    with pytest.raises(RuntimeError, match="not acquired"):
        mutex.release()


def test_each_reader_releases_its_own_lock(name):
    shared = Lock(name, mode="PR")
    with shared as first:
        second = in_thread(shared.__enter__).result(PATIENCE)
        assert shared.held is first
    assert (shared.held, second.check()) == (second, None)
    shared.release()


def test_tasks_share_one_object(name):
    mutex, tokens = AsyncLock(name), []

    async def work():
        async with mutex as held:
            assert not await mutex.acquire(blocking=False)
            tokens.append(held.token)
        await mutex.acquire()
        tokens.append(mutex.held.token)
        await mutex.release()

    async def main():
        await asyncio.gather(work(), work(), work())

    asyncio.run(main())
    assert (len(tokens), tokens) == (6, sorted(set(tokens)))


@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
def test_an_interrupt_at_any_point_of_a_with_statement(name):
    def interrupt(frame, event, _):
        nonlocal left
        # CPython runs signal handlers at the start of a function, and after a call into C.
        if event in ("call", "c_return") and (left := left - 1) == 0:
            raise KeyboardInterrupt

    mutex, errors = Lock(name), []
    assert attempt(name) == "granted"
    for point in itertools.count(1):
        left = point
        try:
            sys.setprofile(interrupt)
            with mutex:
                pass
            sys.setprofile(None)
        except KeyboardInterrupt as error:
            errors.append(error)  # Its traceback keeps the frames alive.
        with pytest.raises(RuntimeError, match="not acquired"):
            mutex.release()
        assert attempt(name, timeout=PATIENCE) == "granted"
        if left > 0:
            break
    assert len(errors) > 50


def test_the_work_of_a_release_does_not_grow_with_the_other_holders(name):
    shared = AsyncLock(name, mode="PR")

    async def lines_of_one_block():
        lines = itertools.count()

        def trace(frame, _event, _argument):
            if frame.f_code.co_filename.endswith("_reusable.py"):
                next(lines)
                return trace

        gc.collect()  # Otherwise the finalizers of earlier tests could count.
        sys.settrace(trace)
        try:
            async with shared:
                pass
        finally:
            sys.settrace(None)
        return next(lines)

    async def main():
        alone = await lines_of_one_block()
        await asyncio.gather(*(shared.acquire() for _ in range(50)))
        crowded = await lines_of_one_block()
        for _ in range(50):
            await shared.release()
        assert crowded == alone

    asyncio.run(main())
