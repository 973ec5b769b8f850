"""Interrupts, forks, exits and a blocked interpreter, with a real cluster."""

import os
import signal

import pytest
from conftest import PATIENCE, attempt

from holdfast import lock


def test_ctrl_c_withdraws_a_request_and_spares_the_other_locks(name, program):
    with lock(name, on_blocking=lambda *_: process.send_signal(signal.SIGINT)):
        process = program(f"""
            with lock({name!r} + "-other") as other:
                input()
                try:
                    with lock({name!r}): pass
                except KeyboardInterrupt as error:
                    with lock("after-ctrl-c", mode="NL"): print(other.check())
                    input()
        """)
        print(file=process.stdin, flush=True)
        assert process.stdout.readline() == "None\n"
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_an_interrupt_at_any_call_leaves_no_lock(name, program):
    process = program(f"""
        import itertools
        def interrupt_at(count):
            places = itertools.count()
            # Python handles signals on entry to a function, and after a call into C.
            def profile(frame, event, argument):
                is_ours = frame.f_globals["__name__"].startswith("holdfast")
                if is_ours and event in ("call", "c_return") and next(places) == count:
                    raise KeyboardInterrupt
            sys.setprofile(profile)
        def work():
            with lock({name!r}, mode="PR") as held:
                held.convert("EX")
        with lock({name!r} + "-other") as other:
            whole = 0
            for count in itertools.count():
                try:
                    interrupt_at(count)
                    work()
                    whole += 1
                except KeyboardInterrupt:
                    whole = 0
                sys.setprofile(None)
                with lock({name!r}, timeout=30): other.check()
                if whole == 5: break
        print(count)
    """)
    said, errors = process.communicate(timeout=PATIENCE)
    assert errors == ""
    assert int(said) > 100


def test_a_forked_worker_trusts_no_lock_of_its_parent(name, program):
    """As in filelock's report 634. The worker's own locks work."""
    process = program(f"""
        import multiprocessing
        def work():
            try:
                held.check()
            except LockLost:
                print("lost", held.lost.wait())
            try:
                with lock({name!r}, timeout=0): pass
            except LockBusy:
                with lock({name!r} + "-own") as own: print(own.check())
        with lock({name!r}) as held:
            worker = multiprocessing.get_context("fork").Process(target=work)
            worker.start()
            worker.join()
        print(worker.exitcode)
    """)
    assert process.communicate(timeout=PATIENCE)[0] == "lost True\nNone\n0\n"


def test_a_fork_in_c_trusts_no_lock_either(name, program):
    process = program(f"""
        import ctypes
        with lock({name!r}) as held:
            if ctypes.PyDLL(None).fork() == 0:
                os._exit(7 if held.lost.is_set() else 1)
            print(os.waitstatus_to_exitcode(os.wait()[1]))
    """)
    assert process.communicate(timeout=PATIENCE) == ("7\n", "")


def test_a_killed_parent_frees_its_lock_though_its_child_lives(name, program):
    # With `may_block`, only the end of the connection can free the lock in time.
    process = program(f"""
        configure(may_block={PATIENCE * 10})
        with lock({name!r}):
            if os.fork() == 0: print("forked")
            sys.stdin.read()
    """)
    assert process.stdout.readline() == "forked\n"
    process.kill()
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_a_slow_child_agent_makes_no_lock_look_busy_and_ends_first(name, program):
    text = f"""
        import threading
        del os.environ["HOLDFAST_AGENT"]
        holdfast.COMMAND = ["sh", "-c", 'echo $$ >&2; sleep 2; exec holdfast "$0"']
        def hold():
            with lock({name!r}, timeout=0):
                granted.set()
                time.sleep({PATIENCE})
        granted = threading.Event()
        threading.Thread(target=hold, daemon=True).start()
        print(granted.wait(60))
    """
    process = program(text, "-X", "dev")
    assert process.wait(PATIENCE) == 0
    with pytest.raises(ProcessLookupError):
        os.kill(int(process.stderr.readline()), 0)
    assert process.communicate() == ("True\n", "")
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_only_may_block_keeps_a_lock_while_the_interpreter_stands_still(name, program):
    text = """
        import ctypes
        configure(may_block=%s)
        with lock(%r, mode="PR") as held:
            ctypes.PyDLL(None).sleep(4)
            print(held.lost.is_set())
    """
    processes = [program(text % (may_block, name)) for may_block in (None, PATIENCE)]
    assert [process.stdout.readline() for process in processes] == ["True\n", "False\n"]
