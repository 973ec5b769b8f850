"""A program that keeps the GIL keeps its locks while its process runs, and only then."""

import ctypes
import os
import signal
import sys
import time
from contextlib import contextmanager

import pytest
from conftest import PATIENCE, attempt, is_held

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")

#: A shorter default than 30 s keeps these tests short. Less than 7 s would cap the session timeout.
HOLDER = """
    import ctypes
    holdfast._settings.MAY_BLOCK = 7
    configure(may_block=%s)
    with lock(%r) as held:
        ctypes.PyDLL(None).write(1, b"granted\\n", 8)
        ctypes.PyDLL(None).read(0, ctypes.create_string_buffer(1), 1)
        print(held.lost.is_set())
"""


def start(program, name, may_block=None):
    process = program(HOLDER % (may_block, name))
    assert process.stdout.readline() == "granted\n"
    return process


def has_lost(process):
    return process.communicate("\n", PATIENCE)[0] == "True\n"


def test_only_a_running_program_without_may_block_keeps_its_lock(name, program):
    running = start(program, name)
    limited, stopped = start(program, name + "-limited", 7), start(program, name + "-stopped")
    time.sleep(2.5)  # The agent has seen it run.
    stopped.send_signal(signal.SIGSTOP)
    assert attempt(name + "-limited", timeout=PATIENCE) == "granted"
    assert attempt(name + "-stopped", timeout=PATIENCE) == "granted"
    stopped.send_signal(signal.SIGCONT)
    assert is_held(name)
    assert [has_lost(process) for process in (running, limited, stopped)] == [False, True, True]


@contextmanager
def traced(pid):
    """Holds the main thread alone, so that the keepalive thread goes on waiting for the GIL."""
    seize, interrupt, detach, ptrace = 0x4206, 0x4207, 17, ctypes.CDLL(None).ptrace
    if ptrace(seize, pid, None, None) != 0:
        pytest.skip("needs ptrace")
    ptrace(interrupt, pid, None, None)
    os.waitpid(pid, 0)
    try:
        yield
    finally:
        ptrace(detach, pid, None, None)


def test_a_program_in_a_debugger_loses_its_lock(name, program):
    process = start(program, name)
    time.sleep(1)  # Now it is in its long call.
    with traced(process.pid):
        assert attempt(name, timeout=PATIENCE) == "granted"
    assert has_lost(process)
