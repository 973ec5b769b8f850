"""Threads and waits of the operating system, whatever gevent or eventlet have patched.

A keepalive greenlet would stand still during each C call. These names are bound at the import,
so a later patch does not reach them either.
"""

from __future__ import annotations

import importlib
import os
import signal
import sys
from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")


def _original(module: str, name: str) -> Any:
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    if gevent and gevent.is_object_patched(module, name):
        return gevent.get_original(module, name)
    load = eventlet.original if eventlet and eventlet.already_patched else importlib.import_module
    return getattr(load(module), name)


new_poll = _original("select", "poll")
new_rlock = _original("_thread", "RLock")
sleep: Callable[[float], None] = _original("time", "sleep")
get_ident: Callable[[], int] = _original("_thread", "get_ident")
_start_new_thread = _original("_thread", "start_new_thread")
#: The function of `signal` is a wrapper, whose first line an interrupt can precede.
_set_mask = importlib.import_module("_signal").pthread_sigmask
#: A fault of the thread itself must still reach `faulthandler`.
_BLOCKED = signal.valid_signals() - {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL}

#: The identifiers of the keepalive threads.
keepers: set[int] = set()


def guarded(guard: Any, function: Callable[..., T], *args: Any) -> T:
    """Calls the function under an `RLock`, which no exception of a signal handler leaves taken.

    A `with` statement would: Python 3.14 runs handlers between `__enter__` and the block.
    """
    if guard._is_owned():
        return function(*args)
    try:
        guard.acquire()
        result = function(*args)
        guard.release()
    except BaseException:
        # This must be the first call, because another handler can run at any call.
        try:  # noqa: SIM105
            guard.release()
        except RuntimeError:
            pass  # It was not taken yet, or is released already.
        raise
    return result


def start_thread(function: Callable[[], object]) -> None:
    """Starts a daemon thread that takes no signal, so one that the program blocks stays pending."""
    mask = _set_mask(signal.SIG_BLOCK, ())
    try:
        _set_mask(signal.SIG_BLOCK, _BLOCKED)
        _start_new_thread(function, ())
    finally:
        _set_mask(signal.SIG_SETMASK, mask)


def is_only_thread() -> bool:
    """Whether no other thread runs code of the program."""
    return len(sys._current_frames().keys() - keepers) == 1


os.register_at_fork(after_in_child=keepers.clear)
