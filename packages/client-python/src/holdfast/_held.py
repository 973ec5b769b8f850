"""A granted lock: what it allows, its loss, and the calls on it."""

from __future__ import annotations

import math
import threading
from functools import partial, reduce

from ._connection import Call, Claim, Connection
from ._errors import LockBusy, LockDeadlock, LockError, LockLost
from ._terms import (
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


def end_of_wait(seconds: float | None) -> float:
    """When the client stops waiting. Only a cluster that can grant enforces the timeout."""
    return math.inf if seconds is None else now() + max(seconds + 0.25, ANSWER_WITHIN)


def failure(name: str | bytes, answer: Fields | None, verb: str = "granted") -> LockError:
    """The error for an answer that is no success. None stands for no answer in time."""
    if answer is None:
        return LockBusy(f"the lock {name!r} was not {verb} in time: the cluster gives no answer")
    outcome = answer.get("outcome")
    if outcome in ("denied", "timed-out"):
        return LockBusy(f"another program has the lock {name!r}")
    why = answer.get("detail") or answer.get("reason") or outcome
    kind = LockDeadlock if outcome == "deadlock" else LockError
    return kind(f"the lock {name!r} was not {verb}: {why}")


class _Lost(threading.Event):
    """An event that reads the clock. It has no lock of its own, which a fork could leave taken."""

    def __init__(self, claim: Claim) -> None:
        self._claim = claim

    def __repr__(self) -> str:
        return f"<lost: {self.is_set()}>"

    def is_set(self) -> bool:
        return self._claim.loss() is not None

    isSet = is_set

    def set(self) -> None:
        self._claim.give({"reason": "the program has said so"})

    def clear(self) -> None:
        self._claim.fields = None

    def wait(self, timeout: float | None = None) -> bool:
        if not self.is_set():
            self._claim.wait(math.inf if timeout is None else now() + timeout)
        return self.is_set()


class Grant:
    """What `Held` and `AsyncHeld` have in common."""

    #: With `use_value`, the bytes that this lock has last read or written.
    value: bytes | None = None
    #: False without `use_value`, and after a writer has died or has used `invalidate`.
    value_valid = False
    _number = 0
    _token: int | None = None
    #: The thread whose `with` block has unlocked.
    _left_by: threading.Thread | None = None
    _uses_value = False
    #: What was granted, and then the aim of each open conversion.
    _rights: tuple[Rights, ...] = (Rights("NL", WHOLE),)

    def __init__(self, name: str | bytes) -> None:
        self.name = name
        self._claim = Claim()
        #: Is set before anybody else can get the lock. An unlock does not set it.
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
        """Reads the clock, and raises `LockLost` unless the program may rely on the lock now.

        The thread that has left the block learns only whether the lock was lost in it.
        """
        if self._left_by is not threading.current_thread() or self.lost.is_set():
            self._check_now()

    def _check_now(self) -> None:
        if self.lost.is_set() or self._claim.is_lost:
            raise LockLost(f"the lock {self.name!r} is lost")
        if self._claim.is_given_up:
            raise LockLost(f"the lock {self.name!r} is unlocked")

    def _request(self, connection: Connection, body: str) -> Call:
        with connection.guard:
            self._number, self._claim.connection = connection.next_number(), connection
            connection.claims[self._number] = self._claim
            return connection.call(f'"kind":"request","lock":{self._number}{body}', self._apply)

    def _apply(self, answer: Fields, aim: Rights | None = None) -> None:
        """Takes in the completion of the request, or of the conversion to `aim`."""
        is_granted = answer["outcome"] == "granted"
        # A conversion can fail after a master that has died has carried it out.
        if is_granted or answer.get("mode") is not None:
            start, token = answer.get("start"), answer.get("token")
            ends = WHOLE if start is None else (int(start), int(answer["end"]))
            if is_granted or token is not None or answer["mode"] != self._rights[0].mode:
                self._token = None if token is None else int(token)
            self._rights = (Rights(answer["mode"], ends), *self._rights[1:])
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

    def _trusted_connection(self) -> Connection:
        self._check_now()
        if self._claim.connection is None:
            raise LockError(f"the lock {self.name!r} was never requested: use `lock`")
        return self._claim.connection

    def _convert(
        self, aim: Rights, timeout: float | None, value: bytes | None, invalidate: bool
    ) -> Steps[None]:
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
        try:
            with connection.guard:
                self._rights += (aim,)
                call = connection.call(body, partial(self._apply, aim=aim))
            yield call, end_of_wait(timeout)
        finally:
            if call is None or call.fields is None:
                connection.call(f'"kind":"cancel","lock":{self._number}')
        self._check_now()
        if call.fields is None or call.fields.get("outcome") != "granted":
            raise failure(self.name, call.fields, "converted")
        if written:
            self.value_valid = value is not None
            self.value = self.value if value is None else bytes(value)

    def _back_up(self, timeout: float) -> Steps[bool]:
        check_seconds(timeout)
        call = self._trusted_connection().call('"kind":"back-up"')
        yield call, now() + timeout
        self._check_now()
        return call.fields is not None and call.fields.get("outcome") == "done"

    def _unlock(self, written: str) -> Steps[None]:
        if written:
            self._check_now()
        call = self._give_up(written)
        if call is not None:
            yield call, now() + UNLOCK_WITHIN
        answer = call and call.fields
        if written and (not answer or answer.get("outcome") != "unlocked"):
            why = answer and (answer.get("detail") or answer.get("reason") or answer["outcome"])
            raise LockError(f"the value of {self.name!r} may not be written: {why or 'no answer'}")

    def _give_up(self, written: str = "") -> Call | None:
        """Unlocks, or withdraws the request. After an interrupt, a second call finishes that."""
        connection = self._claim.connection
        if connection is None:
            return None
        connection.look_at_clock()
        body = f'"kind":"unlock","lock":{self._number}'

        def insist(answer: Fields) -> None:
            # A refused value must not leave the lock behind.
            if answer["outcome"] == "refused":
                connection.call(body)

        with connection.guard:
            self._claim.is_given_up = True
            if self._number not in connection.claims:
                return None
            call = connection.call(body + written, insist if written else None)
            connection.claims.pop(self._number, None)
            return call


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
        aim = Rights(check_mode(mode), range or self.range)
        run(self._convert(aim, timeout, value, invalidate))

    def unlock(self, *, value: bytes | None = None, invalidate: bool = False) -> None:
        """Unlocks before the end of the block. From PW or EX it can write the value."""
        run(self._unlock(value_json(self.mode, value, invalidate)))

    def back_up(self, timeout: float = 1) -> bool:
        """Whether the program's locks are now ready for the crash of a single-node cluster."""
        return run(self._back_up(timeout))


class AsyncHeld(Grant):
    """The lock of an `async with` block."""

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
        aim = Rights(check_mode(mode), range or self.range)
        await run_async(self._convert(aim, timeout, value, invalidate))

    async def unlock(self, *, value: bytes | None = None, invalidate: bool = False) -> None:
        """As `Held.unlock`."""
        await run_async(self._unlock(value_json(self.mode, value, invalidate)))

    async def back_up(self, timeout: float = 1) -> bool:
        """As `Held.back_up`."""
        return await run_async(self._back_up(timeout))

    async def wait_lost(self) -> None:
        """Returns when the lock is lost. After an unlock it never returns."""
        if not self.lost.is_set():
            await self._claim.wait_async(math.inf)
