"""Interrupts, forks, exits and a blocked interpreter, with a real cluster."""

import os
import signal

import pytest
from conftest import PATIENCE, attempt, output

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
            with lock({name!r}, timeout=0) as held:
                granted.set()
                held.lost.wait()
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


def test_the_default_may_block_keeps_a_lock_while_the_interpreter_stands_still(name, program):
    text = """
        import ctypes
        configure(may_block=%s)
        with lock(%r, mode="PR") as held:
            ctypes.PyDLL(None).sleep(4)
            print(held.lost.is_set())
    """
    processes = [program(text % (may_block, name)) for may_block in (0, None)]
    assert [process.stdout.readline() for process in processes] == ["True\n", "False\n"]


def test_a_lock_lasts_through_late_threads_exit_handlers_and_destructors(name, program):
    text = f"""if True:
        import atexit, contextlib, threading
        atexit.register(lambda: print("handler", held.check()))
        from holdfast import lock
        stack = contextlib.ExitStack()
        held = stack.enter_context(lock({name!r}))
        def late():
            threading.main_thread().join()
            with lock({name!r} + "-late"): print("thread", held.check())
        threading.Thread(target=late).start()
        class Last:
            def __del__(self): print("destructor", held.check(), stack.close())
        last = Last()
    """
    process = program(f"os.execl(sys.executable, sys.executable, '-Xdev', '-c', {text!r})")
    assert output(process) == "thread None\nhandler None\ndestructor None None\n"
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_a_blocked_signal_stays_pending_and_a_callback_has_the_programs_mask(name, program):
    process = program(f"""
        from signal import *
        with lock({name!r}):
            pthread_sigmask(SIG_BLOCK, [SIGTERM])
            os.kill(os.getpid(), SIGTERM)
        print(sigwait([SIGTERM]).name)
        def give_way(held, wanted):
            print(pthread_sigmask(SIG_BLOCK, []) == {{SIGTERM}})
            held.unlock()
        with lock({name!r}, on_blocking=give_way), lock({name!r}): pass
    """)
    assert output(process) == "SIGTERM\nTrue\n"


def test_a_fork_gets_no_warning_of_threads(name, program):
    process = program(f"""
        def fork():
            os.waitpid(os.fork() or os._exit(0), 0)
        for _ in range(3):
            with lock({name!r}):
                # Early releases of 3.13 count the threads when ours runs again.
                if sys.version_info[:2] != (3, 13): fork()
            fork()
            fork()
    """)
    assert output(process) == ""


def test_one_agent_for_the_address_in_code_even_if_killed_at_its_start(name, program, tmp_path):
    script = f'echo >> {tmp_path}/starts; mkdir {tmp_path}/x 2>&- && kill $$; exec holdfast "$@"'
    process = program(f"""
        from concurrent.futures import ThreadPoolExecutor
        holdfast.COMMAND = ["sh", "-c", {script!r}, "sh"]
        configure(address=os.environ.pop("HOLDFAST_ADDRESS").split(","))
        print(sum(ThreadPoolExecutor(5).map(lock({name!r})(abs), range(5))))
    """)
    assert (output(process), (tmp_path / "starts").read_text()) == ("10\n", "\n\n")
