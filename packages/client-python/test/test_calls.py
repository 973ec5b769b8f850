"""Conversions, values, ranges, callbacks and settings, with a real cluster."""

import os
import queue
from contextlib import suppress

import pytest
from conftest import PATIENCE, attempt, command, in_thread, until

from holdfast import LockBusy, LockDeadlock, LockError, LockLost, configure, lock


def test_conversions(name):
    with lock(name, mode="PR") as held:
        with lock(name, mode="PR"):
            for timeout in (0, 0.05):
                with pytest.raises(LockBusy):
                    held.convert("EX", timeout=timeout)
                until(lambda: held.mode == "PR")
        held.convert("EX")
        first = held.token
        assert (held.mode, attempt(name, mode="CR", timeout=0)) == ("EX", "LockBusy")
        held.convert("NL")
        assert (held.mode, held.token, attempt(name)) == ("NL", None, "granted")
        held.convert("PW")
        assert held.token > first


def test_a_waiting_conversion_allows_what_both_modes_allow(name):
    with lock(name, mode="PR") as held:
        with lock(name, mode="PR"):
            converted = in_thread(lambda: held.convert("CW"))
            until(lambda: held.mode == "CR")
        converted.result(PATIENCE)
        assert held.mode == "CW"


def test_two_readers_cannot_both_become_the_writer(name):
    def upgrade(held):
        try:
            held.convert("EX")
        except LockDeadlock:
            held.convert("NL")

    with lock(name, mode="PR") as one, lock(name, mode="PR") as two:
        other = in_thread(lambda: upgrade(one))
        upgrade(two)
        other.result(PATIENCE)
        assert {one.mode, two.mode} == {"EX", "NL"}


def test_values(name):
    with lock(name, mode="NL", use_value=True) as reader:
        assert (reader.value, reader.value_valid) == (b"", True)
        with lock(name) as writer:
            writer.unlock(value=bytes(range(256)) * 4)
        reader.convert("EX")
        assert reader.value == bytes(range(256)) * 4
        reader.convert("PW", value=b"two")
        assert (reader.value, reader.value_valid) == (b"two", True)
        reader.convert("NL")
        with lock(name, use_value=True) as writer:
            assert writer.value == b"two"
            writer.convert("PR", invalidate=True)
        reader.convert("PR")
        assert (reader.value, reader.value_valid) == (b"two", False)


def test_a_wrong_call_changes_nothing(name):
    with lock(name, mode="PW") as held, lock(name, mode="CR") as reader:
        for message, wrong in [
            ("only a lock in PW or EX", lambda: reader.unlock(value=b"a")),
            ("at most 1024", lambda: held.unlock(value=bytes(20_000))),
            ("either", lambda: held.unlock(value=b"a", invalidate=True)),
            ("from PW to EX", lambda: held.convert("EX", value=b"a")),
            ("the mode", lambda: held.convert('"')),
            ("a range", lambda: held.convert("PW", range=(2, 1))),
            ("a range", lambda: held.convert("PW", range=(0, 2**64))),
            ("the timeout", lambda: held.convert("PW", timeout=-1)),
            ("may_block", lambda: configure(may_block=-1)),
        ]:
            with pytest.raises(ValueError, match=message):
                wrong()
        assert (held.check(), held.mode) == (None, "PW")
        assert attempt("a", label="x" * 20_000) == "LockError"


def test_ranges(name):
    with lock(name, range=(0, 9)) as head, lock(name, range=(10, 2**64 - 1)) as tail:
        assert (head.range, tail.range) == ((0, 9), (10, 2**64 - 1))
        assert attempt(name, range=(9, 9), timeout=0) == "LockBusy"
        head.convert("EX", range=(0, 4))
        head.convert("PW")
        assert (head.range, attempt(name, range=(5, 9))) == ((0, 4), "granted")


def test_an_unlocked_lock_is_not_trusted(name):
    block = lock(name)
    with block as held:
        held.unlock()
        held.unlock()
        assert attempt(name) == "granted"
    for late in (held.check, lambda: held.convert("NL")):
        with pytest.raises(LockLost, match="is unlocked"):
            late()
    with pytest.raises(RuntimeError, match="one for each block"), block:
        pass


def test_a_holder_gives_up_the_wanted_range(name):
    def give_way(held, _):
        with suppress(LockLost):  # A repeated notice may cross the end of the block.
            held.convert("EX", range=(0, held.wanted_range[0] - 1))

    with lock(name, on_blocking=give_way) as first, lock(name, range=(50, 99), timeout=10):
        assert (first.wanted_range, first.range) == ((50, 99), (0, 49))


def test_a_blocking_callback_may_wait(name):
    heard = queue.SimpleQueue()

    def give_way(held, wanted):
        held.convert("NL")
        heard.put((wanted, held.mode))

    with lock(name, mode="PR", on_blocking=give_way), lock(name, mode="PW"):
        assert heard.get(timeout=PATIENCE) == ("PW", "NL")


def test_settings_apply_to_later_locks(name):
    try:
        with lock(name, mode="PR"):
            configure(name="billing")
            with lock(name, mode="PR"):
                programs = [one["program"] for one in command("sessions")["sessions"]]
            configure(token="not-the-token-of-this-node")
            with pytest.raises(LockError, match="token"), lock(name, mode="PR"):
                pass
    finally:
        configure()
    # Another test's session has no pid until its program has introduced itself.
    names = {one["name"] for one in programs if one.get("pid") == os.getpid()}
    assert {"billing", "pytest"} <= names
