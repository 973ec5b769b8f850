"""The block that holds a lock or a recipe: its request, and its end."""

from __future__ import annotations

import copy
import functools
import sys
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar, cast

from ._connection import EXITING, Connection, Runner, Suspended, run_in_progress
from ._deadlocks import Waiter
from ._decorator import decorate
from ._errors import failure
from ._held import UNLOCK_WITHIN, AsyncHeld, Grant, Held, Receipt, end_of_wait
from ._lockspace import timeout_in
from ._native import get_ident, guarded
from ._notices import Notify, in_loop, in_threads
from ._place import OwnExit, Place, place_of
from ._program import ready_connection
from ._retry import Retry
from ._suspended import FIRST_LOOK, watch_wait
from ._terms import WHOLE, Fields, Rights, resource_json, wait_json
from ._waiting import Steps, now, run, run_async, running_loop

G = TypeVar("G", bound=Grant)
B = TypeVar("B", bound="Block")
F = TypeVar("F", bound=Callable[..., Any])

_DROPPED = {"reason": "dropped", "detail": "its block was abandoned, as by a closed generator"}


class Block:
    """Serves one `with` or `async with` block, or each call of a decorated function."""

    _is_recipe = True
    #: The class that serves many blocks.
    _reusable = ""
    _mode = "EX"
    _range: tuple[int, int] | None = None
    _resource = ""
    _use_value = False
    _on_blocking: Callable[[Any, str], object] | None = None
    _held: Grant | None = None
    #: The latest attempt, granted or not.
    _requested: Grant | None = None
    _reports_holds = True
    _must_finish = False
    #: Whether a reusable lock enters it, which has more to do before it returns.
    _is_wrapped = False

    def __init__(self, name: str | bytes, space: str | bytes, timeout: float | None) -> None:
        if callable(name):
            raise TypeError('a lock needs a name: write @lock("name")')
        self._name, self._space, self._timeout = name, space, timeout_in(space, timeout)
        self._unused = [True]
        #: See `OwnExit`.
        self._exits: dict[int, weakref.ref[Any]] = {}

    # Each `except` below first sets a flag, which no second interrupt can prevent: see `_sweep`.
    def __enter__(self) -> Held:
        notify, receipt = self._on_blocking and in_threads(self._on_blocking), Receipt()
        try:
            own_exit = self._exits.pop(id(sys._getframe().f_back), None)
            held = run(self._acquire(Held, notify, place_of(sys._getframe().f_back), receipt))
            if own_exit and (leave := own_exit()):
                held._claim.watch = weakref.ref(leave, held._claim.drop)
        except BaseException:
            if self._requested is not None and self._requested._receipt is receipt:
                self._requested._claim.is_given_up = True
                self._requested._drop(_DROPPED)
            raise
        receipt.has_returned = not self._is_wrapped
        return held

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: object) -> None:
        held = self._held
        try:
            for answer, until in self._leave(kind):
                answer.wait(until)
        except BaseException:
            if held is not None:
                held._claim.is_given_up = True
                held._drop(_DROPPED)
            raise

    if not TYPE_CHECKING:
        __exit__ = OwnExit(__exit__)

    async def __aenter__(self) -> AsyncHeld:
        notify, receipt = self._on_blocking and in_loop(self._on_blocking), Receipt()
        try:
            place = place_of(sys._getframe().f_back)
            held = await run_async(self._acquire(AsyncHeld, notify, place, receipt))
        except BaseException:
            if self._requested is not None and self._requested._receipt is receipt:
                self._requested._claim.is_given_up = True
                self._requested._drop(_DROPPED)
            raise
        receipt.has_returned = True
        return held

    async def __aexit__(
        self, kind: type[BaseException] | None, error: object, trace: object
    ) -> None:
        held = self._held
        try:
            await run_async(self._leave(kind))
        except BaseException:
            if held is not None:
                held._claim.is_given_up = True
                held._drop(_DROPPED)
            raise

    def __call__(self, function: F) -> F:
        return cast(F, decorate(self._anew, function))

    def _request(self) -> str:
        """Checks the arguments, and returns the fields of the call."""
        raise NotImplementedError

    _wait_json = staticmethod(wait_json)

    def _anew(self: B) -> B:
        other = copy.copy(self)
        other._held, other._unused, other._reports_holds = None, [True], True
        other._requested = None
        return other

    def _suspend(self, needs_caller: Callable[[], bool] | None) -> None:
        held = self._held
        if held and held._claim.connection and needs_caller and not self._on_blocking:
            held._claim.connection.suspended[held._number] = Suspended(held, needs_caller)

    def _acquire(
        self, kind: type[G], notify: Notify | None, place: Place, receipt: Receipt
    ) -> Steps[G]:
        self._resource = resource_json(self._name, self._space)
        request, retry = self._request(), Retry(self._name, self._timeout)
        try:
            self._unused.pop()  # Atomic, should two threads share this object.
        except IndexError:
            what = f"this `{type(self).__name__}` of {self._name!r}"
            other = f", or use `{self._reusable}`" if self._reusable else ""
            raise RuntimeError(f"{what} is used: make one for each block{other}") from None
        is_statement, owner, managers = place
        while True:
            connection = ready_connection() or (yield from retry.connect())
            held = self._requested = kind(self._name)
            held._uses_value, held._claim.resource = self._use_value, self._resource
            held._is_recipe, held._receipt, held._space = self._is_recipe, receipt, self._space
            held._claim.must_finish, held._claim.run = self._must_finish, run_in_progress()
            if owner:
                held._claim.runner = Runner(self._name, get_ident(), running_loop())
            if notify is not None:
                held._claim.on_blocking = functools.partial(notify, held)
                connection.has_callbacks = True
            setback = yield from self._attempt(connection, held, request, retry.left())
            if setback is None:
                break
            if setback["kind"] == "closed":
                yield from retry.pause(setback)
        held._claim.managers = managers
        if notify is None:  # Otherwise the callback may unlock while the caller waits.
            held._belong_to(owner)
        if owner and "asyncio" in sys.modules and running_loop():
            held._is_in_task = True
        # Nothing has to call `__exit__` of an `ExitStack`, so its end is no reason to unlock.
        if not is_statement:
            held._claim.watch = None
        return held

    def _attempt(
        self, connection: Connection, held: Grant, request: str, left: float | None
    ) -> Steps[Fields | None]:
        """Returns None after a grant, or else the end of the session or a doubtful deadlock."""
        waiter, until = None, end_of_wait(left)
        if connection.owners and left != 0:
            waiter = Waiter(
                connection, held, Rights(self._mode, self._range or WHOLE), self._reports_holds
            )
        # An interrupt can come where no `finally` sees it. The block's object then unlocks.
        held._claim.drop = lambda _=None: held._drop(_DROPPED)
        held._claim.watch = weakref.ref(self, held._claim.drop)
        try:
            if held._is_async:
                connection.waiting_tasks[held] = running_loop()
            holds = waiter.enter() if waiter else ""
            body = request + ',"scoped":true' + holds + self._wait_json(left)
            call = guarded(connection.guard, held._request, connection, body)
            if waiter:
                yield from waiter.refuse_own_lock(call, until)
            # No body can come to need a task that waits already, so most tasks save the timer.
            is_watched = not held._is_async or connection.suspended
            yield call, min(until, now() + FIRST_LOOK) if is_watched else until
            if call.fields is None:
                aim = Rights(self._mode, self._range or WHOLE)
                yield from watch_wait(connection, held, aim, call, until)
                yield from connection.wait_for(call, until)
            answer = call.fields
            if answer and answer.get("outcome") == "granted" and held._claim.loss() is None:
                self._held = held
                return None
            answer = held._claim.fields or answer
            if answer and answer["kind"] == "closed":
                return answer
            if waiter and waiter.doubts(answer):
                self._reports_holds = waiter.reports_holds
                return answer
            raise failure(self._name, answer, would_time_out=left is not None)
        finally:
            if self._held is not held:
                # The grant of a run may be on its way, and others must still do that run.
                held._drop(_DROPPED, ',"unused":true' if self._must_finish else "")
            connection.waiting_tasks.pop(held, None)
            if waiter:
                waiter.leave()

    def _leave(
        self, kind: type[BaseException] | None, more: str = "", within: float = UNLOCK_WITHIN
    ) -> Steps[None]:
        held, self._held = self._held, None
        if held is None:
            return
        # The garbage collector closes generators and coroutines where nothing may wait.
        if kind is GeneratorExit:
            return held._drop(_DROPPED)
        claim = held._claim
        try:
            claim.loss()
        finally:
            call = held._give_up(more)
        if call is not None:
            yield call, now() + within
        # The child of a fork leaves the lock to its parent, and the exit keeps it for the block.
        cause = claim.loss()
        is_harmless = cause is None or cause is EXITING or cause.get("reason") == "forked"
        if kind is None and not is_harmless:
            held.check()
        if more and call is not None:
            self._check_unlock(call.fields)

    def _check_unlock(self, answer: Fields | None) -> None:
        """Gets the answer to an unlock with further fields, if it came in time."""
