"""A lock outlasts its block: at a revocation, and at the end of the interpreter."""

import time
from contextlib import suppress

import pytest
from conftest import PATIENCE, attempt, command, in_thread, is_held, output

from holdfast import Lock, LockLost, holders, lead, lock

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
