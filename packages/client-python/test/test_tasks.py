"""asyncio, with a real cluster."""

import asyncio
import time

import pytest
from conftest import PATIENCE, attempt, command

from holdfast import LockBusy, LockLost, lock


def run(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, PATIENCE))


def test_more_tasks_than_a_socket_has_room_for_take_turns_in_order(name):
    order = []

    @lock(name)
    async def add(number):
        seen = len(order)
        await asyncio.sleep(0)
        order.append((seen, number))

    async def main():
        async with lock(name):
            tasks = asyncio.gather(*(add(number) for number in range(600)))
            await asyncio.sleep(0)
        await tasks

    run(main())
    assert order == [(number, number) for number in range(600)]


def test_calls(name):
    async def give_way(held, wanted):
        await held.convert("NL", value=wanted.encode())

    async def main():
        async with (
            lock(name, on_blocking=give_way) as writer,
            lock(name, mode="PR", use_value=True) as reader,
        ):
            assert reader.value == b"PR"
            with pytest.raises(LockBusy):
                await writer.convert("EX", timeout=0.01)
            await reader.unlock()
            await writer.convert("EX")

    run(main())


def test_a_cancellation_at_any_step_leaves_no_lock(name):
    async def work():
        async with lock(name, mode="PR") as held:
            await held.convert("EX")
            await asyncio.sleep(PATIENCE)

    async def main():
        cancelled = []  # Their tracebacks keep the blocks from the garbage collector.
        for step in range(60):
            tasks = [asyncio.ensure_future(work()) for _ in range(2)]
            await asyncio.sleep(0)
            time.sleep(step % 10 / 5000)
            for _ in range(step // 10):
                await asyncio.sleep(0)
            for _ in range(1 + step % 2):
                for task in tasks:
                    task.cancel()
                await asyncio.sleep(0)
            cancelled += await asyncio.gather(*tasks, return_exceptions=True)
            async with lock(name):
                pass

    run(main())


def test_a_loss_can_be_awaited(name):
    async def main():
        async with lock(name) as held:
            release = asyncio.to_thread(command, "release", name, "--force", "--yes")
            await asyncio.gather(held.wait_lost(), release)

    with pytest.raises(LockLost):
        run(main())


def test_a_blocked_loop_keeps_its_lock(name):
    async def main():
        async with lock(name) as held:
            assert attempt(name, timeout=4) == "LockBusy"
            held.check()

    run(main())
