"""Repeats a call on a new connection when its session fails, or its agent restarts."""

from __future__ import annotations

import math

from ._connection import Connection
from ._errors import LockError, failure
from ._program import present_connection
from ._terms import Fields, check_seconds
from ._waiting import Answer, Steps, now

#: A call fails after its session has ended for one of these reasons.
FINAL = ("refused", "unreachable", "revoked", "forked", "exit", "test")
#: The pauses after sessions that have failed in a row. A call without a timeout then fails.
PAUSES = (0.05, 0.1, 0.2, 0.4, 0.8, 1.6)
#: A call with a timeout tries at least this often, until its time is up.
TRY_EVERY = 0.25
#: A session that has lasted this long begins a new row.
LASTING = 5.0
#: The least time for the greeting of a running agent, and for that of a child that must start.
GREETS_WITHIN, STARTS_WITHIN = 2.0, 30.0


class Retry:
    """The attempts of one call."""

    _failures = 0

    def __init__(self, name: str | bytes, timeout: float | None, verb: str = "granted") -> None:
        check_seconds(timeout)
        self._name, self._verb, self._began = name, verb, now()
        self._end = math.inf if timeout is None else self._began + float(timeout)

    def left(self) -> float | None:
        return None if self._end == math.inf else max(0, self._end - now())

    def connect(self) -> Steps[Connection]:
        """Returns a connection whose agent has greeted."""
        while True:
            try:
                connection = present_connection()
            except LockError as error:
                # Without a timeout, a wrong path would look like a busy lock.
                may_wait = self._failures if self._end == math.inf else self.left()
                if error.reason != "no-agent" or not may_wait:
                    raise
                yield from self.pause({"reason": error.reason, "detail": str(error)})
                continue
            if connection.is_greeted:
                return connection
            least = GREETS_WITHIN if connection.child is None else STARTS_WITHIN
            yield from connection.wait_for(connection.greeting, max(self._end, now() + least))
            greeting = connection.greeting.fields
            if greeting is None:
                raise failure(self._name, None, self._verb)
            if greeting["kind"] == "hello":
                return connection
            yield from self.pause(greeting)

    def pause(self, closed: Fields) -> Steps[None]:
        """Waits until the next attempt is due, or raises if there is none."""
        self._failures = 1 if now() > self._began + LASTING else self._failures + 1
        is_spent = self._failures > len(PAUSES) and not self.left()
        if closed["reason"] in FINAL or is_spent or now() > self._end + 1:
            raise failure(self._name, closed, self._verb)
        seconds = PAUSES[: self._failures][-1]
        left = self.left()
        yield Answer(), now() + (seconds if left is None else min(seconds, left, TRY_EVERY))
        self._began = now()
