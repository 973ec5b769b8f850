"""The errors. Tracebacks and pickles name them as `holdfast.LockError`."""

from __future__ import annotations

from ._terms import Fields


class LockError(Exception):
    """The lock was not granted, or a call on it has failed. The message says why."""

    __module__ = "holdfast"
    #: The cause as a word for programs, such as `revoked`, if there is one.
    reason: str | None = None


class LockBusy(LockError):
    """The call timed out: another program had the lock, or the cluster could not grant."""

    __module__ = "holdfast"


class LockDeadlock(LockError):
    """The call would have waited for ever. Leave the block, and begin again."""

    __module__ = "holdfast"


class LockLost(LockError):
    """The lock is no longer valid: stop writing."""

    __module__ = "holdfast"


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
    reason = "no-answer" if answer is None else answer.get("outcome") or answer.get("reason")
    if answer is None:
        error = LockBusy(f"the lock {name!r} was not {verb} in time: the cluster gives no answer")
    elif reason in ("denied", "timed-out"):
        error = LockBusy(f"another program has the lock {name!r}")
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
