"""A semaphore and run-once. The agent runs the recipes of Node.js for them."""

from __future__ import annotations

import json
import logging
import math
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from datetime import date, timedelta
from typing import TypeVar

from ._block import Block
from ._connection import current_run
from ._decorator import Results, is_future, runner_of_result
from ._errors import LockBusy, LockError
from ._held import UNLOCK_WITHIN, AsyncHeld, Grant, Held
from ._lockspace import without_defaults
from ._terms import Fields, check_seconds, hex_of_name, wait_json
from ._waiting import Steps

T = TypeVar("T")

SLOTS_MAX = 1000
#: An election and a run have no call that only tries. They get this long for their round trips.
LEAST_WAIT = 0.5
#: With `take_over`, the end of a job waits so much longer for its marker.
MARKER_WITHIN = 60.0


class semaphore(Block):
    """Holds `weight` of the `slots` of a semaphore. Use it like `lock`."""

    _reusable = "Semaphore"

    def __init__(
        self,
        name: str,
        slots: int,
        *,
        weight: int = 1,
        space: str | bytes = "default",
        timeout: float | None = None,
    ) -> None:
        super().__init__(name, space, timeout)
        self._slots, self._weight = slots, weight

    def _request(self) -> str:
        if not 1 <= self._weight <= self._slots <= SLOTS_MAX:
            raise ValueError(f"a semaphore needs 1 <= weight <= slots <= {SLOTS_MAX}")
        place = f'"name":{json.dumps(self._name)},"spaceHex":"{hex_of_name(self._space)}"'
        return f'"kind":"slot",{place},"slots":{self._slots:d},"weight":{self._weight:d}'


class Queued(Block):
    @staticmethod
    def _wait_json(seconds: float | None) -> str:
        return wait_json(None if seconds is None else max(seconds, LEAST_WAIT))


class Run(Queued):
    """Not public, because a `with` statement cannot skip its body."""

    #: How many were made. The test kit cleans up after them.
    count = 0

    def __init__(
        self,
        name: str | bytes,
        space: str | bytes,
        timeout: float | None,
        every: float | timedelta | None,
        tick: str | int | date | None,
        at_least: float | None,
        due_at: float | None,
        take_over: bool,
    ) -> None:
        super().__init__(name, without_defaults(space), timeout)
        if [every, tick, at_least].count(None) != 2:
            raise TypeError("a job needs exactly one of `every`, `tick` and `at_least`")
        if tick is not None and due_at is not None:
            raise TypeError("`due_at` does not go with `tick`: leave it out")
        fields: dict[str, object] = {"takeOver": take_over}
        if every is not None:
            seconds = every.total_seconds() if isinstance(every, timedelta) else every
            check_seconds(seconds, "period of every")
            if seconds < 0.001:
                raise ValueError("the period of every is a millisecond or more")
            fields["everyMs"] = round(seconds * 1000)
        if at_least is not None:
            check_seconds(at_least, "time of at_least")
            fields["atLeastMs"] = math.ceil(at_least * 1000)
        if tick is None:
            fields["dueAt"] = int((time.time() if due_at is None else due_at) * 1000)
        else:
            fields["tick"] = _text_of_tick(tick)
        Run.count += 1
        self._must_finish = not take_over
        self._fields = json.dumps(fields)

    def _request(self) -> str:
        return f'"kind":"run-once"{self._resource},{self._fields[1:-1]}'

    def _leave(
        self, kind: type[BaseException] | None, more: str = "", within: float = UNLOCK_WITHIN
    ) -> Steps[None]:
        is_interrupt = kind is not None and not issubclass(kind, Exception)
        within = 0 if is_interrupt else within + MARKER_WITHIN
        return super()._leave(kind, more if kind else ',"done":true', within)

    def _check_unlock(self, answer: Fields | None) -> None:
        if self._must_finish or (answer and answer.get("outcome") == "unlocked"):
            return
        why = (answer and (answer.get("reason") or answer.get("detail"))) or "no answer"
        raise LockError(f"the job {self._name!r} is done, but its marker is not confirmed: {why}")


@contextmanager
def _within(job: Grant) -> Iterator[None]:
    outer = current_run.get()
    current_run.set(job._claim if job._claim.must_finish else outer)
    try:
        yield
    finally:
        current_run.set(outer)  # `reset` would fail where the collector closes a coroutine.


def _log_skip(name: str | bytes, denial: LockBusy) -> None:
    if denial._why_skipped:
        logger = logging.getLogger("holdfast")
        logger.warning("the job %r has missed a run: %s", name, denial._why_skipped)


def _text_of_tick(tick: object) -> str:
    if isinstance(tick, date):
        return tick.isoformat()
    if isinstance(tick, (str, int)) and tick != "":
        return str(tick)
    raise TypeError(f"a tick is a date, a datetime, an int or a text, not {tick!r}")


def run_once(
    name: str | bytes,
    job: Callable[[Held], object],
    *,
    every: float | timedelta | None = None,
    tick: str | int | date | None = None,
    at_least: float | None = None,
    due_at: float | None = None,
    take_over: bool = False,
    space: str | bytes = "default",
    timeout: float | None = None,
) -> bool:
    """Runs the job once in each period of `every` seconds, or once for each `tick`.

    That holds whatever becomes of the program that has begun it: only `take_over` repeats a job.
    Returns whether it ran here, as soon as it has ended. An error of the job is raised at once.
    False means that this very run has begun elsewhere. A period or planned time is also skipped,
    and logged, while an earlier run is still at work. Any other call waits for its turn.
    With `take_over`, a job that is done but has no marker raises `LockError`: it may run again.
    """
    terms = (every, tick, at_least, due_at, take_over)
    held = None
    try:
        with Results() as results, Run(name, space, timeout, *terms) as held, _within(held):
            results.append(check_finished(job(held)))
    except LockBusy as error:
        if held is not None or not error._is_denied:
            raise
        _log_skip(name, error)
    return held is not None


async def run_once_async(
    name: str | bytes,
    job: Callable[[AsyncHeld], Awaitable[object]],
    *,
    every: float | timedelta | None = None,
    tick: str | int | date | None = None,
    at_least: float | None = None,
    due_at: float | None = None,
    take_over: bool = False,
    space: str | bytes = "default",
    timeout: float | None = None,
) -> bool:
    """As `run_once`, for a job that is awaited."""
    terms = (every, tick, at_least, due_at, take_over)
    held = None
    try:
        with Results() as results:
            async with Run(name, space, timeout, *terms) as held:
                with _within(held):
                    results.append(check_finished(await job(held)))
    except LockBusy as error:
        if held is not None or not error._is_denied:
            raise
        _log_skip(name, error)
    return held is not None


def check_finished(result: T) -> T:
    if runner_of_result(result) or is_future(result):
        advice = "finish the work in the job, or use the `_async` form for a coroutine"
        raise TypeError(f"the job has returned {result!r}: {advice}")
    return result
