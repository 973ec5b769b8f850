"""A granted lock: what it allows, its loss, and the calls on it."""

from __future__ import annotations

import math
import sys
import threading
from functools import partial, reduce

from ._connection import Call, Claim, Connection
from ._deadlocks import Waiter
from ._errors import LockError, LockLost, failure, loss
from ._lockspace import timeout_in
from ._native import guarded
from ._terms import (
    MODES,
    WHOLE,
    Fields,
    Rights,
    check_mode,
    check_seconds,
    range_json,
    value_json,
    wait_json,
)
from ._waiting import Steps, now, run, run_async

#: A call is sent with what remains of its timeout, and gets at least this long for its answer.
ANSWER_WITHIN = 1.0
#: Longer than the cluster needs to replace a dead node.
UNLOCK_WITHIN = 5.0
_WHOLE_RIGHTS = {mode: Rights(mode, WHOLE) for mode in MODES}


def end_of_wait(seconds: float | None) -> float:
    """When the client stops waiting. Only a cluster that can grant enforces the timeout."""
    return math.inf if seconds is None else now() + max(seconds + 0.25, ANSWER_WITHIN)


class _Lost(threading.Event):
    """An event that reads the clock. It has no lock of its own, which a fork could leave taken."""

    def __init__(self, claim: Claim) -> None:
        self._claim = claim

    def __repr__(self) -> str:
        return f"<lost: {self.is_set()}>"

    def is_set(self) -> bool:
        return self._claim.loss() is not None or self._claim.is_given_up

    isSet = is_set

    def set(self) -> None:
        self._claim.give({})

    def clear(self) -> None:
        self._claim.fields = None

    def wait(self, timeout: float | None = None) -> bool:
        if not self.is_set():
            self._claim.wait(math.inf if timeout is None else now() + timeout)
        return self.is_set()


class Receipt:
    """Of a call that may be granted. The notices after that grant wait until it has returned."""

    has_returned = False


class Grant:
    """What `Held` and `AsyncHeld` have in common."""

    #: With `use_value`, the bytes that this lock has last read or written.
    value: bytes | None = None
    #: False without `use_value`, and after a writer has died or has used `invalidate`.
    value_valid = False
    #: In `on_blocking`, the range that the other call wants.
    wanted_range = WHOLE
    _number = 0
    _space: str | bytes = "default"
    _token: int | None = None
    _uses_value = _is_async = _is_in_task = _is_recipe = False
    #: For deadlock detection: the id of the owning frame, and the thread that
    #: has taken the lock. The last is None once another thread or task may unlock it.
    _owner = 0
    _taker: threading.Thread | None = None
    #: What was granted, and then the aim of each open conversion.
    _rights: tuple[Rights, ...] = (Rights("NL", WHOLE),)

    def __init__(self, name: str | bytes) -> None:
        self.name = name
        #: That of the last grant.
        self._receipt = Receipt()
        self._claim = Claim()
        #: Is set before anybody else can get the lock, after a loss or by the unlock.
        self.lost: threading.Event = _Lost(self._claim)

    @property
    def mode(self) -> str:
        """The mode that is certain. During a conversion, that is what both modes allow."""
        return reduce(Rights.shared_with, self._rights).mode

    @property
    def range(self) -> tuple[int, int]:
        """The first and the last number that the lock covers for certain."""
        return reduce(Rights.shared_with, self._rights).range

    @property
    def token(self) -> int | None:
        """The fencing token. It is None in a mode that only reads."""
        is_giving_way = len(self._rights) > 1 and self.mode not in ("CW", "PW", "EX")
        return None if is_giving_way else self._token

    @token.setter
    def token(self, token: int | None) -> None:
        self._token = token

    def check(self) -> None:
        """Reads the clock, and raises `LockLost` unless the program may rely on the lock now."""
        if self._taker is not threading.current_thread():
            self.hand_over()
        if self._claim.loss() is not None or self._claim.is_lost:
            raise loss(self.name, self._claim.cause or {})
        if self._claim.is_given_up:
            raise LockLost(f"the lock {self.name!r} is unlocked")

    def hand_over(self) -> None:
        """Says that another thread or task will unlock, so that to wait for it is no deadlock."""
        connection = self._claim.connection
        if connection is None or self._taker is None:
            return
        self._taker = None
        grants = connection.owners.get(self._owner, {})
        grants.pop(self, None)
        if not grants:
            connection.owners.pop(self._owner, None)

    def _belong_to(self, owner: int) -> None:
        if self._claim.connection is not None:
            self._owner, self._taker = owner, threading.current_thread()
            self._claim.connection.owners.setdefault(owner, {})[self] = None

    def _request(self, connection: Connection, body: str) -> Call:
        """Needs the guard."""
        self._number, self._claim.connection = connection.next_number(), connection
        connection.claims[self._number] = self._claim
        return connection.call(f'{body},"lock":{self._number}', self._apply)

    def _apply(self, answer: Fields, aim: Rights | None = None) -> None:
        """Takes in the completion of the request, or of the conversion to `aim`."""
        is_granted = answer["outcome"] == "granted"
        # A conversion can fail after a master that has died has carried it out.
        if is_granted or answer.get("mode") is not None:
            start, token = answer.get("start"), answer.get("token")
            rights = _WHOLE_RIGHTS[answer["mode"]]
            if start is not None:
                rights = Rights(rights.mode, (int(start), int(answer["end"])))
            if is_granted or token is not None or answer["mode"] != self._rights[0].mode:
                self._token = None if token is None else int(token)
            self._rights = (rights, *self._rights[1:])
        if is_granted:
            if answer.get("valid") is not None:
                self.value_valid = answer["valid"]
            if answer.get("value") is not None:
                self.value = bytes.fromhex(answer["value"])
            self._claim.is_granted = True
        elif answer["outcome"] == "lost":
            self._claim.lose(answer)
        if aim is not None:
            self._rights = tuple(rights for rights in self._rights if rights is not aim)

    def _begin_conversion(
        self, connection: Connection, body: str, aim: Rights, receipt: Receipt
    ) -> Call:
        """Needs the guard."""
        earlier = self._rights[1:]

        def apply(answer: Fields) -> None:
            self._apply(answer, aim)
            if answer["outcome"] == "granted":
                self._receipt = receipt
                # An interrupt may have left the aim of a conversion that gets no answer.
                self._rights = tuple(r for r in self._rights if not any(r is e for e in earlier))

        self._rights += (aim,)
        return connection.call(body, apply)

    def _trusted_connection(self) -> Connection:
        self.check()
        if self._claim.connection is None:
            raise LockError(f"the lock {self.name!r} was never requested: use `lock`")
        if sys.is_finalizing():
            raise LockError(f"the lock {self.name!r} cannot change: the interpreter shuts down")
        return self._claim.connection

    def _convert(
        self,
        aim: Rights,
        timeout: float | None,
        value: bytes | None,
        invalidate: bool,
        receipt: Receipt,
        reports_holds: bool = True,
    ) -> Steps[None]:
        # A conversion that only gives up must not fail because the cluster is slow.
        if self._rights[0].shared_with(aim) != aim:
            timeout = timeout_in(self._space, timeout)
        check_seconds(timeout)
        written = value_json(self.mode, value, invalidate)
        may_write = self.mode == "EX" or (self.mode == "PW" and aim.mode != "EX")
        if written and not may_write:
            raise ValueError("a conversion from PW to EX writes no value")
        body = f'"kind":"convert","lock":{self._number},"mode":"{aim.mode}"'
        body += range_json(aim.range) + wait_json(timeout) + written
        if value is not None or (self._uses_value and not may_write):
            body += ',"useValue":true'
        connection, call = self._trusted_connection(), None
        waiter, until = Waiter(connection, self, aim, reports_holds), end_of_wait(timeout)
        began = now()
        try:
            body += waiter.enter()
            call = guarded(connection.guard, self._begin_conversion, connection, body, aim, receipt)
            yield from waiter.refuse_own_lock(call, until)
            yield from connection.wait_for(call, until)
            asks_again = waiter.doubts(call.fields)
        finally:
            if call is None or call.fields is None:
                connection.call(f'"kind":"cancel","lock":{self._number}')
            waiter.leave()
        self.check()
        if asks_again:
            left = timeout and max(0, float(timeout) - (now() - began))
            again = self._convert(aim, left, value, invalidate, receipt, waiter.reports_holds)
            return (yield from again)
        if call.fields is None or call.fields.get("outcome") != "granted":
            raise failure(self.name, call.fields, "converted", bool(timeout and waiter.holds))
        if written:
            self.value_valid = value is not None
            self.value = self.value if value is None else bytes(value)

    def _unlock(self, written: str) -> Steps[None]:
        if written:
            self.check()
        self._claim.loss()
        call = self._give_up(written)
        if call is not None:
            yield call, now() + UNLOCK_WITHIN
        answer = call and call.fields
        if written and (not answer or answer.get("outcome") != "unlocked"):
            why = answer and (answer.get("detail") or answer.get("reason") or answer["outcome"])
            raise LockError(f"the value of {self.name!r} may not be written: {why or 'no answer'}")

    def _drop(self, why: Fields, more: str = "") -> None:
        """Unlocks without the holder's wish, and so tells it first. It never waits."""
        self._claim.lose(why)
        if sys is not None:  # The interpreter clears the modules at its end.
            self._claim.loss()
        self._give_up(more)

    def _give_up(self, written: str = "") -> Call | None:
        """Unlocks, or withdraws the request. After an interrupt, a second call finishes that.

        Ask for `loss` first, which notices a fork.
        """
        connection = self._claim.connection
        if connection is None:
            return None
        # The keepalive thread may have been halted with the guard. The exit frees the lock.
        if sys is None or sys.is_finalizing():
            self._claim.is_given_up = True
            return None
        return guarded(connection.guard, self._send_unlock, connection, written)

    def _send_unlock(self, connection: Connection, written: str) -> Call | None:
        # Under the guard, or the keepalive thread could unlock first, and without the value.
        self._claim.give_up()
        self.hand_over()
        connection.suspended.pop(self._number, None)
        body, call = f'"kind":"unlock","lock":{self._number}', None
        if self._number in connection.claims:
            insist = partial(_insist, connection, body) if written else None
            call = connection.call(body + written, insist)
            connection.claims.pop(self._number, None)
        self._claim.watch = self._claim.drop = None
        return call


def _insist(connection: Connection, body: str, answer: Fields) -> None:
    """A refused value must not leave the lock behind."""
    if answer["outcome"] == "refused":
        connection.call(body)


class Held(Grant):
    """The lock of a `with` block. Any thread may use it."""

    def convert(
        self,
        mode: str,
        *,
        timeout: float | None = None,
        range: tuple[int, int] | None = None,
        value: bytes | None = None,
        invalidate: bool = False,
    ) -> None:
        """Changes the mode or the range. After `LockBusy` or `LockDeadlock` the lock stays.

        From PW or EX it can write `value`, or mark the value as not valid.
        """
        aim, receipt = Rights(check_mode(mode), range or self.range), Receipt()
        try:
            run(self._convert(aim, timeout, value, invalidate, receipt))
        finally:
            receipt.has_returned = True

    def unlock(self, *, value: bytes | None = None, invalidate: bool = False) -> None:
        """Unlocks before the end of the block. From PW or EX it can write the value."""
        run(self._unlock(value_json(self.mode, value, invalidate)))


class AsyncHeld(Grant):
    """The lock of an `async with` block."""

    _is_async = _is_in_task = True

    async def convert(
        self,
        mode: str,
        *,
        timeout: float | None = None,
        range: tuple[int, int] | None = None,
        value: bytes | None = None,
        invalidate: bool = False,
    ) -> None:
        """As `Held.convert`."""
        aim, receipt = Rights(check_mode(mode), range or self.range), Receipt()
        try:
            await run_async(self._convert(aim, timeout, value, invalidate, receipt))
        finally:
            receipt.has_returned = True

    async def unlock(self, *, value: bytes | None = None, invalidate: bool = False) -> None:
        """As `Held.unlock`."""
        await run_async(self._unlock(value_json(self.mode, value, invalidate)))

    async def wait_lost(self) -> None:
        """Returns when the lock is lost or unlocked."""
        if not self.lost.is_set():
            await self._claim.wait_async(math.inf)
