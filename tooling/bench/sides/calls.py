"""`calls.py CALL LANES KEPT`: keeps that many locks or markers, and reads a time in ms from each
line. It repeats the call for that long in each lane, and writes the ms per call."""

import asyncio
import os
import sys
import threading
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, AbstractContextManager, ExitStack
from itertools import count
from time import perf_counter

from holdfast import AsyncLock, Lock, holders, lead, leader, lock, run_once, semaphore

call, lanes, kept = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
own, fresh, stack = f"py{os.getpid()}", count(), ExitStack()
keep = stack.enter_context


def enter(block: AbstractContextManager[object]) -> None:
    with block:
        pass


async def enter_async(block: AbstractAsyncContextManager[object]) -> None:
    async with block:
        pass


def convert(lane: int) -> None:
    with lock(f"{own}/{lane}", mode="PR") as held:
        held.convert("EX")


def write_value(lane: int) -> None:
    with lock(f"{own}/{lane}", use_value=True) as held:
        held.unlock(value=b"x" * 32)


def run_job(name: str) -> None:
    run_once(name, lambda _: None, tick="once")


def keep_lock(at: int) -> None:
    keep(lock(f"{own}/kept/{at}"))


def keep_marker(at: int) -> None:
    run_job(f"{own}/{at}")


reusable, readers = Lock(own), AsyncLock(own, mode="PR")
#: The call of a lane, and what is kept meanwhile.
CALLS: dict[str, tuple[Callable[[int], object], Callable[[int], object]]] = {
    "lock": (lambda lane: enter(lock(f"{own}/{lane}")), keep_lock),
    "queue": (lambda _: enter(lock(own)), keep_lock),
    "async": (lambda lane: enter_async(lock(f"{own}/{lane}")), keep_lock),
    "async-queue": (lambda _: enter_async(lock(own)), keep_lock),
    "async-readers": (lambda _: enter_async(readers), lambda _: asyncio.run(readers.acquire())),
    "callback": (lock(own)(lambda _: None), keep_lock),
    "reusable": (lambda _: enter(reusable), keep_lock),
    "try": (lambda lane: enter(lock(f"{own}/{lane}", timeout=0)), keep_lock),
    "try-busy": (lambda _: Lock(f"{own}/kept/0").acquire(blocking=False), keep_lock),
    "convert": (convert, keep_lock),
    "value": (write_value, keep_lock),
    "range": (
        lambda lane: enter(lock(own, range=(kept + lane, kept + lane))),
        lambda at: keep(lock(own, range=(at, at))),
    ),
    "semaphore": (
        lambda _: enter(semaphore(own, kept + 3)),
        lambda _: keep(semaphore(own, kept + 3)),
    ),
    "once": (lambda _: run_job(f"{own}/new/{next(fresh)}"), keep_marker),
    "once-again": (lambda _: run_job(f"{own}/0"), keep_marker),
    "lead": (lambda _: enter(lead(own)), keep_lock),
    "leader": (lambda _: leader(own), lambda _: keep(lead(own))),
    "holders": (lambda _: holders(own), lambda _: keep(lock(own, mode="PR"))),
}
make_call, keep_one = CALLS[call]


def in_threads(seconds: float) -> float:
    begin, calls = [], count()
    ready = threading.Barrier(lanes, lambda: begin.append(perf_counter()))

    def repeat(lane: int) -> None:
        ready.wait()
        while True:
            make_call(lane)
            next(calls)
            if perf_counter() > begin[0] + seconds:
                return

    others = [threading.Thread(target=repeat, args=(lane,)) for lane in range(1, lanes)]
    for thread in others:
        thread.start()
    repeat(0)
    for thread in others:
        thread.join()
    return (perf_counter() - begin[0]) / next(calls)


async def in_tasks(seconds: float) -> float:
    begin, calls = perf_counter(), count()

    async def repeat(lane: int) -> None:
        while True:
            await make_call(lane)
            next(calls)
            if perf_counter() > begin + seconds:
                return

    await asyncio.gather(*map(repeat, range(lanes)))
    return (perf_counter() - begin) / next(calls)


# A call that fails in a thread must not count as a fast one.
threading.excepthook = lambda failure: (print(failure, file=sys.stderr), os._exit(1))
for at in range(kept):
    keep_one(at)
for line in sys.stdin:
    seconds = float(line) / 1000
    each = asyncio.run(in_tasks(seconds)) if "async" in call else in_threads(seconds)
    print(each * 1000, flush=True)
