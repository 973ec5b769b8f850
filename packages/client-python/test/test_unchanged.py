"""Programs for the copied file holdfast.py. They run against that file, and against the package."""

import contextlib
import os
import pickle
import signal
import threading
import time
from decimal import Decimal

import pytest
from conftest import PATIENCE, attempt, command, in_thread

import holdfast
from holdfast import MODES, Held, LockBusy, LockError, LockLost, lock


def test_is_the_wanted_module():
    assert holdfast.__file__.endswith(os.environ.get("WANTED_MODULE", "__init__.py"))


def test_names():
    assert MODES == ("NL", "CR", "CW", "PR", "PW", "EX")
    assert [os.path.basename(word) for word in holdfast.COMMAND] == ["holdfast"]
    for kind in (LockBusy, LockLost):
        assert (kind.__bases__, kind.__module__) == ((LockError,), "holdfast")
        assert repr(pickle.loads(pickle.dumps(kind("why")))) == repr(kind("why"))


def test_a_held_of_a_unit_test():
    held = Held("fake")
    assert (held.name, held.token, held.check(), held.lost.wait(0)) == ("fake", None, None, False)
    held.token = 7
    held.lost.set()
    with pytest.raises(LockLost, match=r"^the lock 'fake' is lost$"):
        held.check()


def test_a_block(name):
    with lock(name, timeout=PATIENCE, label='for "a" tëst\\') as held:
        assert (type(held), held.name, type(held.token)) == (Held, name, int)
        assert isinstance(held.lost, threading.Event)
        held.note = "a program's own attribute"
        with pytest.raises(LockBusy) as busy, lock(name, timeout=0):
            pass
        assert str(busy.value) == f"another program has the lock {name!r}"
        assert attempt(name.encode(), timeout=0.01) == "LockBusy"
        assert attempt(name, timeout=Decimal("0.01")) == "LockBusy"
        assert attempt(bytearray(name.encode()), timeout=1e-9) == "LockBusy"
        assert attempt(name, space="other") == attempt(name, space=b"\xff") == "granted"
        assert not held.lost.is_set()


@pytest.mark.parametrize("mode", MODES)
def test_modes(name, mode):
    with lock(name, mode=mode) as held:
        assert (held.token is None) == (mode in ("NL", "CR", "PR"))
        shares = attempt(name, mode="PR", timeout=0.05 if held.token else None) == "granted"
        assert shares == (held.token is None)


@pytest.mark.parametrize("given", ["hex:ü", b"\xff\x00", 'a"\\\n', "ü" * 127])
def test_any_name(given):
    assert attempt(given, space=given, timeout=9e8) == "granted"


@pytest.mark.parametrize(
    "options",
    [
        {"name": ""},
        {"name": "ü" * 128},
        {"name": "\ud800"},
        {"space": ""},
        {"mode": "ex"},
        *({"timeout": wrong} for wrong in (-1, 1e9, float("nan"), float("inf"))),
        *({"label": wrong} for wrong in ("", " ", "a\n", "\ufffd")),
    ],
)
def test_a_wrong_argument_raises_on_entry(options):
    block = lock(**{"name": "a", **options})
    with pytest.raises(ValueError), block:  # noqa: PT011
        pass


def test_a_long_label_costs_no_lock(name):
    with lock(name):
        assert attempt("a", label="x" * 65) == "LockError"


def test_an_error_passes_and_unlocks(name):
    with pytest.raises(StopIteration), lock(name):
        next(iter(()))
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_a_decorator_and_an_exit_stack(name):
    @lock(name)
    def inner(timeout):
        """Its docs."""
        return attempt(name, timeout=timeout)

    assert [inner(0), inner(timeout=0), inner.__doc__] == ["LockBusy", "LockBusy", "Its docs."]
    with contextlib.ExitStack() as stack:
        assert stack.enter_context(lock(name)).token > 0


def test_threads_take_turns(name):
    count, tokens = [0], []

    def add():
        for _ in range(10):
            with lock(name) as held:
                seen = count[0]
                time.sleep(0.001)
                count[0] = seen + 1
                tokens.append(held.token)

    for future in [in_thread(add) for _ in range(4)]:
        future.result(PATIENCE)
    assert (count, tokens) == ([40], sorted(set(tokens)))


def test_an_operator_takes_one_lock(name):
    with lock(f"{name}-other"), contextlib.ExitStack() as stack:
        held = stack.enter_context(lock(name))
        command("release", name, "--force", "--yes")
        assert held.lost.wait(PATIENCE)
        with pytest.raises(LockLost) as lost:
            stack.close()
        assert str(lost.value).startswith(f"the lock {name!r} is lost")


def test_the_child_of_a_fork_leaves_the_block_and_the_lock(name, program):
    process = program(f"""
        with lock({name!r}) as held:
            pid = os.fork()
            if pid:
                print(os.waitpid(pid, 0)[1], held.check())
                input()
    """)
    assert process.stdout.readline() == "0 None\n"
    assert attempt(name, timeout=0) == "LockBusy"
    process.send_signal(signal.SIGINT)
    assert attempt(name, timeout=PATIENCE) == "granted"


def test_the_command_and_its_variables(program):
    process = program("""
        os.environ.update(HOLDFAST_CLIENT_TOKEN="not-the-token-of-this-node", HOLDFAST_AGENT="")
        right, holdfast.COMMAND = holdfast.COMMAND, ["./no-such-command"]
        try:
            with lock("a"): pass
        except FileNotFoundError:
            holdfast.COMMAND = right
        try:
            with lock("a"): pass
        except LockError as error:
            print(type(error).__name__, holdfast.COMMAND is right, error)
    """)
    said = process.communicate(timeout=PATIENCE)[0]
    assert said.startswith("LockError True the lock 'a' was not granted: ")
    assert "token" in said
