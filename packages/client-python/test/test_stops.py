"""A lock outlasts its block: at a revocation, and at the end of the interpreter."""

import asyncio
import time
from contextlib import nullcontext, suppress

import pytest
from conftest import PATIENCE, attempt, command, in_thread, is_held, output

from holdfast import Lock, LockLost, holders, lead, lock, run_once

#: Far less than the lease, after which a lost lock would be free anyway.
SOON = 6


def revoke(what, name):
    if what == "lock":
        return in_thread(lambda: command("release", name, "--force", "--yes"))
    return in_thread(lambda: command("end-session", holders(name)[0].session, "--yes"))


@pytest.mark.parametrize("what", ["lock", "session"])
@pytest.mark.parametrize("kind", [lock, Lock, lead])
def test_a_revoked_lock_is_free_when_its_block_has_ended(name, what, kind):
    with suppress(LockLost), kind(name) as held:
        revoked = revoke(what, name)
        assert held.lost.wait(PATIENCE)
        time.sleep(0.3)
        assert (attempt(name + "-beside", timeout=SOON), is_held(name)) == ("granted", True)
    assert attempt(name, timeout=SOON) == "granted"
    revoked.result(PATIENCE)


def test_a_hung_block_keeps_a_revoked_lock_for_one_lease(name):
    with suppress(LockLost), lock(name) as held:
        asked_at = time.monotonic()
        revoke("lock", name)
        assert held.lost.wait(PATIENCE)
        assert in_thread(lambda: attempt(name)).result(PATIENCE) == "granted"
        assert time.monotonic() - asked_at > 5


def in_block(name, work):
    with lock(name) as held:
        work(held)


@pytest.mark.parametrize("fails", [False, True])
@pytest.mark.parametrize(
    "hold",
    [
        in_block,
        lambda name, work: lead(name).run(work),
        lambda name, work: run_once(name, work, tick="a"),
    ],
    ids=["block", "leader", "job"],
)
def test_lost_is_set_before_the_lock_passes_on(name, hold, fails):
    others = []

    def rival(held):
        with lock(name):
            return held.lost.is_set()

    def work(held):
        others.extend([in_thread(lambda: rival(held)), in_thread(held.lost.wait)])
        assert not held.lost.wait(0.05)
        if fails:
            raise KeyError

    with pytest.raises(KeyError) if fails else nullcontext():
        hold(name, work)
    assert [other.result(PATIENCE) for other in others] == [True, True]


def test_the_task_that_a_leader_has_left_behind_is_woken(name):
    async def work(term):
        return [asyncio.ensure_future(term.wait_lost()), await asyncio.sleep(0)]

    async def main():
        task, _ = await lead(name).run_async(work)
        await asyncio.wait([task], timeout=PATIENCE)
        return task.done()

    assert asyncio.run(main())


IN_THREAD = """
def work():
    with lock(NAME) as held:
        granted.set()
        held.lost.wait()
        roll_back()
"""
IN_TASK = """
async def task():
    async with lock(NAME) as held:
        granted.set()
        await held.wait_lost()
        roll_back()
def work(): asyncio.run(task())
"""
IN_A_WAIT = """
def work():
    with lock(NAME):
        holdfast.Lock(NAME + "-busy").acquire()
        busy = lock(NAME + "-busy", timeout=999)
        threading.Timer(0.5, granted.set).start()
        try:
            with busy: pass
        except LockError: roll_back()
"""
EXIT = """
def roll_back():
    try:
        with lock("new", mode="NL"): pass
    except LockError: print("refused")
    os.read(0, 1)
    print("rolled back")
granted = threading.Event()
threading.Thread(target=work, daemon=True).start()
granted.wait()
"""


@pytest.mark.parametrize("work", [IN_THREAD, IN_TASK, IN_A_WAIT], ids=["thread", "task", "wait"])
def test_the_exit_signals_the_block_of_a_daemon_thread_and_waits(name, program, work):
    process = program(f"import asyncio, threading\nNAME = {name!r}{work}{EXIT}")
    assert process.stdout.readline() == "refused\n"
    assert process.stderr.readline().startswith(
        f"holdfast: the exit waits for the block of {name!r}"
    )
    assert is_held(name)
    assert (process.communicate("\n", PATIENCE)[0], process.returncode) == ("rolled back\n", 0)
    assert attempt(name, timeout=PATIENCE) == "granted"


JOB_IN_THREAD = """
def job(held):
    with lock(NAME + "-early") as early:
        begun.set()
        signalled.wait()
        time.sleep(0.1)
        print(held.lost.is_set(), early.lost.is_set())
    try:
        with lock(NAME + "-late"): print("granted")
    except LockError: print("refused")
def work(): run_once(NAME, job, tick="a", take_over=TAKE_OVER)
"""
JOB_IN_TASK = """
async def step():
    async with lock(NAME + "-late"): print("granted")
async def job(held):
    async with lock(NAME + "-early") as early:
        begun.set()
        while not signalled.is_set(): await asyncio.sleep(0.1)
        await asyncio.sleep(0.1)
        print(held.lost.is_set(), early.lost.is_set())
    try: await asyncio.create_task(step())
    except LockError: print("refused")
def work(): asyncio.run(run_once_async(NAME, job, tick="a", take_over=TAKE_OVER))
"""
EXIT_IN_JOB = """
def other():
    with lock(NAME + "-other") as held:
        threading.Thread(target=work, daemon=True).start()
        held.lost.wait()
        signalled.set()
begun, signalled = threading.Event(), threading.Event()
threading.Thread(target=other, daemon=True).start()
begun.wait()
"""


@pytest.mark.parametrize("work", [JOB_IN_THREAD, JOB_IN_TASK], ids=["thread", "task"])
@pytest.mark.parametrize("take_over", [False, True])
def test_the_exit_lets_a_job_finish_that_nobody_would_repeat(name, program, work, take_over):
    head = f"import asyncio, threading\nNAME, TAKE_OVER = {name!r}, {take_over}"
    said = program(head + work + EXIT_IN_JOB).communicate(timeout=PATIENCE)[0]
    assert said == ("True True\nrefused\n" if take_over else "False False\ngranted\n")


def test_the_exit_waits_for_no_lock_without_a_running_block(name, program):
    process = program(f"""
        import asyncio, threading
        async def task():
            async with lock({name!r}, mode="PR"):
                asyncio.get_running_loop().stop()
                await asyncio.Event().wait()
        def work():
            holdfast.Lock({name!r}, mode="PR").acquire()
            loop = asyncio.new_event_loop()
            kept = loop.create_task(task())
            loop.run_forever()
            ready.set()
            time.sleep({PATIENCE * 2})
        def steps():
            with lock({name!r}, mode="PR"): yield
        ready, suspended = threading.Event(), steps()
        next(suspended)
        threading.Thread(target=work, daemon=True).start()
        print(ready.wait())
    """)
    assert output(process) == "True\n"
