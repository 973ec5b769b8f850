"""Runs `on_blocking` outside the keepalive thread, one notice at a time, so that it may wait.

Invariant: a callback starts only after the call with the grant before its notice has returned.
"""

from __future__ import annotations

import functools
import inspect
import signal
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ._green import present_mailbox
from ._held import AsyncHeld, Held, Receipt
from ._native import start_thread
from ._terms import WHOLE, Fields
from ._waiting import Answer, call_in, now

Notify = Callable[[Any, Fields], None]
#: The caller only sets a flag, because to wake a thread could let that one run first.
_POLL = 0.001
#: How many turns of the loop a grant gets, to pass through `wait_for`, `gather` and other tasks.
_TURNS = 32
#: The loop keeps only weak references to its tasks.
_callback_tasks: set[object] = set()


def _call(callback: Callable[[Any, str], object], held: Held | AsyncHeld, line: Fields) -> object:
    held.wanted_range = (int(line["start"]), int(line["end"])) if line.get("start") else WHOLE
    return callback(held, line["mode"])


def in_threads(callback: Callable[[Any, str], object]) -> Notify:
    """Runs each notice in a thread or greenlet of its own."""
    mailbox = present_mailbox()
    turn = mailbox.new_semaphore(1) if mailbox else threading.Lock()
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())

    due: deque[tuple[Fields, Receipt | None]] = deque()

    def notice(held: Held) -> None:
        with turn:
            line, receipt = due.popleft()  # The threads may come in any order.
            while receipt and not held._claim.is_given_up:
                # One more pause after the return lets the caller go on first.
                receipt = None if receipt.has_returned else receipt
                Answer().wait(now() + _POLL)
            if not held._claim.is_given_up:
                _call(callback, held, line)

    def launch(held: Held) -> None:
        # The callback and its child processes must not inherit the keepalive thread's mask.
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        thread = threading.Thread(target=notice, args=(held,), daemon=True)
        thread.start()
        thread.join()  # After a late patch, it is a greenlet of this thread.

    def notify(held: Held, line: Fields) -> None:
        due.append((line, None if held._receipt.has_returned else held._receipt))
        if mailbox:
            return mailbox.post(functools.partial(mailbox.spawn, notice, held))
        with suppress(RuntimeError):  # A lack of threads must not cost the locks.
            start_thread(functools.partial(launch, held))

    return notify


def in_loop(callback: Callable[[Any, str], object]) -> Notify:
    """Runs each notice as a task of the running loop."""
    import asyncio

    loop, turn = asyncio.get_running_loop(), asyncio.Lock()

    async def notice(held: AsyncHeld, line: Fields, receipt: Receipt) -> None:
        async with turn:
            while not receipt.has_returned and not held._claim.is_given_up:
                await asyncio.sleep(_POLL)
            for _ in range(_TURNS):
                await asyncio.sleep(0)
            result = None if held._claim.is_given_up else _call(callback, held, line)
            if inspect.isawaitable(result):
                await result

    def start(held: AsyncHeld, line: Fields, receipt: Receipt) -> None:
        task = loop.create_task(notice(held, line, receipt))
        _callback_tasks.add(task)
        task.add_done_callback(_callback_tasks.discard)

    return lambda held, line: call_in(loop, functools.partial(start, held, line, held._receipt))
