"""A deferred body makes nobody hang, and a wait that can end is no deadlock."""

import asyncio
import itertools
import queue
import threading
import time

import pytest
from conftest import PATIENCE, attempt, in_thread, is_held

from holdfast import Lock, LockDeadlock, lock


@pytest.fixture(autouse=True)
def _no_grace(monkeypatch):
    monkeypatch.setattr("holdfast._deadlocks.GRACE", 0)


def finish(function):
    return in_thread(function).result(PATIENCE)


@pytest.mark.parametrize("adapt", [enumerate, zip, lambda it: enumerate(itertools.chain([], it))])
def test_a_generator_inside_a_standard_iterator(name, adapt):
    (item,) = lock(name)(lambda: adapt(is_held(name) for _ in "a"))()
    assert item[-1] is True
    data = adapt([1])
    assert lock(name)(lambda: data)() is data


def test_a_loop_asks_for_the_lock_of_its_generator(name):
    @lock(name)
    def steps():
        yield

    @lock(name)
    async def async_steps():
        yield

    async def main():
        async for _ in async_steps():
            with pytest.raises(LockDeadlock):
                await lock(name)(asyncio.sleep)(0)

    assert finish(lambda: [attempt(name) for _ in steps()]) == ["LockDeadlock"]
    finish(lambda: asyncio.run(main()))


def test_a_blocking_call_behind_a_waiting_task_of_its_loop(name):
    async def main():
        with lock(name):
            task = asyncio.ensure_future(lock(name)(asyncio.sleep)(0))
            await asyncio.sleep(0)
        return attempt(name), await task

    assert finish(lambda: asyncio.run(main())) == ("LockDeadlock", None)


@pytest.mark.parametrize("how", ["method", "queue"])
def test_another_thread_unlocks_after_the_grace(name, how):
    def later():
        mine = box.get()
        box.task_done()
        time.sleep(0.2)
        mine.unlock()

    box = queue.Queue()
    with lock(name) as held:
        if how == "method":
            threading.Timer(0.2, held.unlock).start()
        else:
            box.put(held)
            in_thread(later)
            box.join()
        assert attempt(name) == "granted"


def test_another_task_unlocks_after_the_grace(name):
    async def later(held):
        await asyncio.sleep(0.2)
        await held.unlock()

    async def main():
        async with lock(name) as held:
            with pytest.raises(LockDeadlock):
                await lock(name)(asyncio.sleep)(0)
            task = asyncio.ensure_future(later(held))
            async with lock(name):
                await task

    finish(lambda: asyncio.run(main()))


def test_a_block_of_a_reusable_lock_releases_no_other_block(name):
    def steps():
        with mutex as held:
            yield held

    mutex, first = Lock(name), steps()
    next(first).unlock()
    with mutex:
        list(first)
        assert is_held(name)


def test_a_blocking_call_beside_a_task_that_holds(name):
    async def awaited(has_it):
        async with lock(name) as held:
            has_it.set_result(held.mode)
            await asyncio.sleep(PATIENCE)

    async def blocking(has_it):
        with lock(name) as held:
            has_it.set_result(held.mode)
            await asyncio.sleep(PATIENCE)

    async def main(hold):
        task = asyncio.ensure_future(hold(has_it := asyncio.Future()))
        return await has_it, attempt(name), task.cancel()

    assert finish(lambda: asyncio.run(main(awaited))) == ("EX", "LockDeadlock", True)
    assert finish(lambda: asyncio.run(main(blocking))) == ("EX", "LockDeadlock", True)


def test_each_call_starts_its_executor_job_at_once(name):
    @lock(name)
    def start(jobs):
        jobs.append(asyncio.get_running_loop().run_in_executor(None, attempt, name))

    async def main():
        for jobs in ([], []):
            start(jobs)
            assert await jobs[0] == "granted"

    finish(lambda: asyncio.run(main()))
