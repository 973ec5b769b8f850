"""The errors. Tracebacks and pickles name them as `holdfast.LockError`."""

from __future__ import annotations

from ._terms import Fields


class LockError(Exception):
    """The lock was not granted, or a call on it has failed. The message says why."""

    __module__ = "holdfast"
    #: The cause as a word for programs, such as `revoked`, if there is one.
    reason: str | None = None


class LockBusy(LockError):
    """The call timed out. `reason` is `busy` if a holder or waiter was in the way."""

    __module__ = "holdfast"
    #: True if the call was not to wait, or its job has run elsewhere.
    _is_denied = False
    _why_skipped: object = None


class LockUnavailable(LockBusy):
    """The call timed out because the cluster could not grant. `reason` is `unavailable`."""

    __module__ = "holdfast"


class LockDeadlock(LockError):
    """The call would have waited for ever. Leave the block, and begin again."""

    __module__ = "holdfast"


class LockLost(LockError):
    """The lock is no longer valid: stop writing."""

    __module__ = "holdfast"
    # Logs and pickles take `__dict__`, and a result may be large or secret.
    __slots__ = ("_results",)
    _results: list[object]

    @property
    def has_result(self) -> bool:
        """True if the decorated function or the job has returned."""
        return bool(getattr(self, "_results", None))

    @property
    def result(self) -> object:
        """With `has_result`, what it has returned. Its last steps may have had no lock."""
        return self._results[0] if self.has_result else None


class CommandNotFound(LockError, FileNotFoundError):
    """The command is not installed. Programs for the copied file catch `FileNotFoundError`."""


class TimedDeadlock(LockDeadlock, LockBusy):
    """A deadlock of a call with a timeout. It is also a `LockBusy`."""


TimedDeadlock.__name__ = "LockDeadlock"  # Logs show the public name.


def failure(
    name: str | bytes, answer: Fields | None, verb: str = "granted", would_time_out: bool = False
) -> LockError:
    """The error for an answer that is no success. None stands for no answer in time."""
    error: LockError
    answer = answer or {"code": "unavailable", "reason": "it gives no answer"}
    reason = answer.get("outcome") or answer.get("reason")
    if answer.get("code") == "unavailable":
        reason, why = "unavailable", answer.get("reason") or "it gives no answer"
        # The error of a recipe is a whole sentence already.
        why = why.partition("within its timeout; ")[2] or why
        error = LockUnavailable(
            f"the lock {name!r} was not {verb} in time, because the cluster is unavailable: {why}"
        )
    elif reason in ("denied", "timed-out"):
        error = LockBusy(f"another program has the lock {name!r}")
        error._is_denied, reason = reason == "denied", "busy"
        error._why_skipped = answer.get("code") == "busy" and answer.get("reason")
    else:
        deadlock = TimedDeadlock if would_time_out else LockDeadlock
        kind = deadlock if reason == "deadlock" else LockError
        why = answer.get("detail") or answer.get("reason") or reason
        error = kind(f"the lock {name!r} was not {verb}: {why}")
    error.reason = reason
    return error


def loss(name: str | bytes, cause: Fields) -> LockLost:
    why = cause.get("detail") or cause.get("reason")
    error = LockLost(f"the lock {name!r} is lost" + (f": {why}" if why else ""))
    error.reason = "revoked" if cause.get("outcome") == "lost" else cause.get("reason")
    return error
