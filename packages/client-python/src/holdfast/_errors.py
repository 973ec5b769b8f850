"""The errors. Tracebacks and pickles name them as `holdfast.LockError`."""


class LockError(Exception):
    """The lock was not granted, or a call on it has failed. The message says why."""

    __module__ = "holdfast"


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
