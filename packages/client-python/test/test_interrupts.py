"""Signal handlers that raise, with real signals. Python 3.14 runs them at more points."""

import pytest
from conftest import PATIENCE, command, output

HEAD = """
        import asyncio, contextlib, random, signal, threading
        from holdfast import Lock
        class Limit(BaseException): pass
        # The package itself catches errors of these classes.
        KINDS = [type("Limit", (kind, Limit), {{}}) for kind in (ValueError, OSError, RuntimeError)]
        def on_alarm(*_):
            global raises
            if raises:
                raises -= 1
                raise random.choice([Limit, *KINDS])
        raises = 0
        signal.signal(signal.SIGALRM, on_alarm)
        sys.unraisablehook = lambda _: None  # Python drops what a handler raises in a callback.
        def in_thread(function):
            results = []
            thread = threading.Thread(target=lambda: results.append(function()), daemon=True)
            thread.start()
            thread.join({patience})
            assert results, "another thread hangs"
        def take(name):
            with lock(name, timeout={patience}): pass
"""

WAYS = {
    "block": "with lock(NAME, mode='PR') as held: held.convert('EX'); held.check()",
    "unlock": "with lock(NAME) as held: held.unlock(value=b'1')",
    "decorator": "lock(NAME)(len)('')",
    "reusable": "with mutex: pass",
    "semaphore": "with semaphore(NAME, 1): pass",
    "query": "holders(NAME)",
    "conversion": "kept.convert('NL'); kept.convert('EX')",
    "connection": "holdfast.configure(name=str(random.random())); take(NAME)",
}


@pytest.mark.parametrize("way", WAYS)
def test_keepalives_and_other_threads_go_on(name, program, way):
    rounds = 25 if way == "connection" else 300
    process = program(
        HEAD.format(patience=PATIENCE / 4)
        + f"""
        NAME = {name!r}
        mutex = Lock(NAME)
        def work():
            {WAYS[way]}
        with contextlib.suppress(LockLost), lock(NAME + "-kept") as kept:
            began = time.monotonic()
            work()
            took = time.monotonic() - began
            for _ in range({rounds}):
                try:
                    try:
                        raises = random.choice([1, 1, 2])
                        signal.setitimer(signal.ITIMER_REAL, random.uniform(1e-6, took), 2e-5)
                        began = time.monotonic()
                        work()
                        took = time.monotonic() - began
                    finally:
                        raises = 0
                except Limit:
                    took *= 1.05
                except LockError as failure:
                    assert isinstance(failure.__cause__, Limit), failure
                signal.setitimer(signal.ITIMER_REAL, 0)
                in_thread(lambda: take(NAME))
                assert not signal.pthread_sigmask(signal.SIG_BLOCK, ())
            kept.convert("EX")
            print(kept.mode)
            print(kept.lost.wait({PATIENCE}))
        """
    )
    assert process.stdout.readline() == "EX\n", process.stderr.read()
    command("release", name + "-kept", "--force", "--yes")
    assert output(process) == "True\n"


def test_a_block_unlocks_while_its_exception_still_lives(name, program):
    process = program(
        HEAD.format(patience=PATIENCE / 4)
        + f"""
        def interrupt(frame, event, _):
            global left
            if event in ("call", "c_return") and (left := left - 1) == 0:
                raise Limit
        take({name!r})
        errors = []
        for point in range(1, 10_000):
            left, block = point, lock({name!r})
            try:
                sys.setprofile(interrupt)
                with block: pass
                sys.setprofile(None)
            except Limit as error:
                errors.append(error)
            in_thread(lambda: take({name!r}))
            if left > 0: break
        print(len(errors) > 50)
        """
    )
    assert output(process) == "True\n"


def test_a_signal_during_a_fork_leaves_the_keepalive_thread_running(name, program):
    process = program(
        f"""
        import functools, _thread, signal
        def on_signal(*_): raise TimeoutError
        signal.signal(signal.SIGUSR1, on_signal)
        sys.unraisablehook = lambda _: None
        # As during the system call: the last hook before it, and one that runs no handler.
        for module in [one for one in sys.modules if one.startswith("holdfast")]:
            del sys.modules[module]
        signal_now = functools.partial(_thread.interrupt_main, signal.SIGUSR1)
        os.register_at_fork(after_in_parent=signal_now)
        from holdfast import lock, LockLost
        try:
            with lock({name!r}) as held:
                if os.fork() == 0: os._exit(0)
                print(flush=True)
                print(held.lost.wait({PATIENCE / 4}))
        except LockLost:
            pass
        """,
        "-Wignore",
    )
    assert process.stdout.readline() == "\n"
    command("release", name, "--force", "--yes")
    assert output(process) == "True\n"
