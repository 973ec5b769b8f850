"""Distributed locks of Holdfast, for threads and for asyncio.

    with lock("order/42", timeout=5) as held:       # or: async with
        held.check()                                # raises LockLost
        database.write(row, held.token)             # the database refuses a lower token

The program uses the agent at the socket `HOLDFAST_AGENT`, or starts `COMMAND` as its own agent.
"""

import os
import shutil

from ._election import lead
from ._errors import LockBusy, LockDeadlock, LockError, LockLost, LockUnavailable
from ._held import AsyncHeld, Held
from ._lock import lock
from ._lockspace import Lockspace
from ._program import configure
from ._queries import Holder, Leader, follow, holders, holders_async, leader, leader_async
from ._recipes import run_once, run_once_async, semaphore
from ._reusable import AsyncLock
from ._reusable import Lock as Lock
from ._semaphores import AsyncSemaphore
from ._semaphores import Semaphore as Semaphore
from ._terms import MODES

#: A platform wheel carries the command.
_BUNDLED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "_runtime", "bin", "holdfast")
#: The arguments that start the command `holdfast`. Replace them before the first lock.
COMMAND: list[str] = [
    _BUNDLED if os.path.isfile(_BUNDLED) else shutil.which("holdfast") or "holdfast"
]

# `Lock` and `Semaphore` are left out: `import *` must not replace those of `threading`.
__all__ = [
    "COMMAND",
    "MODES",
    "AsyncHeld",
    "AsyncLock",
    "AsyncSemaphore",
    "Held",
    "Holder",
    "Leader",
    "LockBusy",
    "LockDeadlock",
    "LockError",
    "LockLost",
    "LockUnavailable",
    "Lockspace",
    "configure",
    "follow",
    "holders",
    "holders_async",
    "lead",
    "leader",
    "leader_async",
    "lock",
    "run_once",
    "run_once_async",
    "semaphore",
]
