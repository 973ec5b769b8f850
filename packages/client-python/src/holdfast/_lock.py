"""The block that holds a lock: its request, the repetitions of that, and its end."""

from __future__ import annotations

import copy
import functools
import inspect
import itertools
import json
import math
import threading
import weakref
from collections.abc import Callable
from typing import Any, TypeVar, cast

from ._errors import LockError
from ._held import UNLOCK_WITHIN, AsyncHeld, Grant, Held, end_of_wait, failure
from ._program import present_connection
from ._terms import (
    LABEL_MAX,
    Fields,
    check_mode,
    check_seconds,
    check_text,
    hex_of_name,
    range_json,
    wait_json,
)
from ._waiting import Answer, Steps, call_in, now, run, run_async

#: A request fails after its session has ended for one of these reasons.
FINAL = ("refused", "unreachable", "revoked", "exit", "forked")
#: The pauses after sessions that have failed in a row.
PAUSES = (0.05, 0.1, 0.2, 0.4, 0.8, 1.6)
#: A session that has lasted this long begins a new row.
LASTING = 5.0
#: The least time for the greeting of a running agent, and for that of a child that must start.
GREETS_WITHIN, STARTS_WITHIN = 2.0, 30.0

G = TypeVar("G", bound=Grant)
F = TypeVar("F", bound=Callable[..., Any])
Notify = Callable[[Any, str], None]
#: The loop keeps only weak references to its tasks.
_callback_tasks: set[object] = set()


class lock:
    """Holds a lock for a `with` or `async with` block, or for each call of a decorated function.

    It waits at most `timeout` seconds, and then raises `LockBusy`. A block that has lost its lock
    ends with `LockLost`. Threads and tasks wait for each other like programs.
    """

    def __init__(
        self,
        name: str | bytes,
        *,
        mode: str = "EX",
        space: str | bytes = "default",
        timeout: float | None = None,
        label: str | None = None,
        range: tuple[int, int] | None = None,
        use_value: bool = False,
        on_blocking: Callable[[Any, str], object] | None = None,
    ) -> None:
        self._name, self._mode, self._space, self._label = name, mode, space, label
        self._timeout, self._range, self._use_value = timeout, range, use_value
        self._on_blocking = on_blocking
        self._held: Grant | None = None
        self._uses = itertools.count()

    def __enter__(self) -> Held:
        return run(self._acquire(Held, self._on_blocking and _in_threads(self._on_blocking)))

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: object) -> None:
        run(self._leave(kind))

    async def __aenter__(self) -> AsyncHeld:
        notify = self._on_blocking and _in_loop(self._on_blocking)
        return await run_async(self._acquire(AsyncHeld, notify))

    async def __aexit__(
        self, kind: type[BaseException] | None, error: object, trace: object
    ) -> None:
        await run_async(self._leave(kind))

    def __call__(self, function: F) -> F:
        def locked(*args: Any, **keywords: Any) -> Any:
            with self._anew():
                return function(*args, **keywords)

        async def locked_async(*args: Any, **keywords: Any) -> Any:
            async with self._anew():
                return await function(*args, **keywords)

        is_async = inspect.iscoroutinefunction(function)
        return cast(F, functools.wraps(function)(locked_async if is_async else locked))

    def _anew(self) -> lock:
        other = copy.copy(self)
        other._held, other._uses = None, itertools.count()
        return other

    def _request(self) -> str:
        mode, name, space = (
            check_mode(self._mode),
            hex_of_name(self._name),
            hex_of_name(self._space),
        )
        # With `alone`, two threads wait for each other like two programs.
        body = f',"mode":"{mode}","nameHex":"{name}","spaceHex":"{space}","alone":true'
        check_seconds(self._timeout)
        if self._label is not None:
            check_text(self._label, "label")
            if len(self._label) > LABEL_MAX:
                raise failure(self._name, {"reason": f"a label has at most {LABEL_MAX} characters"})
            body += f',"label":{json.dumps(self._label)}'
        if self._range is not None:
            body += range_json(self._range)
        if self._use_value:
            body += ',"useValue":true'
        if self._on_blocking is not None:
            body += ',"notify":true'
        return body

    def _acquire(self, kind: type[G], notify: Notify | None) -> Steps[G]:
        request, failures = self._request(), 0
        end = math.inf if self._timeout is None else now() + float(self._timeout)
        if next(self._uses):
            raise RuntimeError(f"this `lock` of {self._name!r} is used: make one for each block")
        while True:
            held, began = kind(self._name), now()
            held._uses_value = self._use_value
            if notify is not None:
                held._claim.on_blocking = functools.partial(notify, held)
            closed = yield from self._attempt(held, request, end, is_first=failures == 0)
            if closed is None:
                return held
            failures = 1 if now() > began + LASTING else failures + 1
            if closed["reason"] in FINAL or failures > len(PAUSES) or now() > end + 1:
                raise failure(self._name, closed)
            yield Answer(), min(end, now() + PAUSES[failures - 1])

    def _attempt(
        self, held: Grant, request: str, end: float, is_first: bool
    ) -> Steps[Fields | None]:
        """Returns None after a grant, or else the end of a session that was good at first."""
        try:
            connection = present_connection()
        except LockError as error:
            if is_first:
                raise
            return {"reason": "ended", "detail": str(error)}
        greeting = connection.greeting
        if greeting.fields is None:
            least = GREETS_WITHIN if connection.child is None else STARTS_WITHIN
            yield greeting, max(end, now() + least)
        if greeting.fields is None or (is_first and greeting.fields["kind"] != "hello"):
            raise failure(self._name, greeting.fields)
        left = None if end == math.inf else max(0, end - now())
        # An interrupt can come where no `finally` sees it. The block's object then unlocks.
        held._claim.watch = weakref.ref(self, lambda _: held._give_up())
        try:
            call = held._request(connection, request + wait_json(left))
            yield call, end_of_wait(left)
            answer = call.fields
            if answer and answer.get("outcome") == "granted" and not held.lost.is_set():
                self._held = held
                return None
            answer = held._claim.fields or answer
            if answer and answer["kind"] == "closed":
                return answer
            raise failure(self._name, answer)
        finally:
            if self._held is not held:
                held._give_up()
                held._claim.watch = None

    def _leave(self, kind: type[BaseException] | None) -> Steps[None]:
        held, self._held = self._held, None
        if held is None:
            return
        # Programs for the copied file may call `check` after the block.
        if isinstance(held, Held) and kind is not GeneratorExit and not held._claim.is_given_up:
            held._left_by = threading.current_thread()
        call = held._give_up()
        held._claim.watch = None
        # The garbage collector closes generators and coroutines where nothing may wait.
        if call is not None and kind is not GeneratorExit:
            yield call, now() + UNLOCK_WITHIN
        if kind is not None or held._claim.fields is None:
            return
        # The child of a fork leaves the lock to its parent, and the block without an error.
        if held._claim.fields.get("reason") != "forked":
            held.check()


def _in_threads(callback: Callable[[Any, str], object]) -> Notify:
    """Runs each notice in a thread of its own, one at a time, so that the callback may wait."""
    turn = threading.Lock()

    def notice(held: Held, mode: str) -> None:
        with turn:
            if not held._claim.is_given_up:
                callback(held, mode)

    return lambda held, mode: threading.Thread(
        target=notice, args=(held, mode), daemon=True
    ).start()


def _in_loop(callback: Callable[[Any, str], object]) -> Notify:
    """Runs each notice as a task of the running loop, one at a time."""
    import asyncio

    loop, turn = asyncio.get_running_loop(), asyncio.Lock()

    async def notice(held: AsyncHeld, mode: str) -> None:
        async with turn:
            result = None if held._claim.is_given_up else callback(held, mode)
            if inspect.isawaitable(result):
                await result

    def start(held: AsyncHeld, mode: str) -> None:
        task = loop.create_task(notice(held, mode))
        _callback_tasks.add(task)
        task.add_done_callback(_callback_tasks.discard)

    return lambda held, mode: call_in(loop, functools.partial(start, held, mode))
