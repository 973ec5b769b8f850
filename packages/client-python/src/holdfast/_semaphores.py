"""Semaphore objects that serve any number of blocks."""

from __future__ import annotations

from functools import partial

from ._block import G
from ._held import AsyncHeld, Held
from ._queries import count_slots
from ._recipes import semaphore
from ._reusable import AsyncLock, Lock, _Reusable
from ._waiting import run, run_async


class _Slots(_Reusable[G]):
    def __init__(
        self,
        name: str,
        slots: int,
        *,
        weight: int = 1,
        space: str | bytes = "default",
        timeout: float | None = None,
    ) -> None:
        super().__init__(name)
        self._template = semaphore(name, slots, weight=weight, space=space, timeout=timeout)
        self._count = partial(count_slots, name, slots, space, timeout)


class Semaphore(_Slots[Held], Lock):
    """For threads to share. It has the arguments of `semaphore`, and the methods of `Lock`."""

    def in_use(self) -> int:
        """How many slots all programs hold."""
        return run(self._count())


class AsyncSemaphore(_Slots[AsyncHeld], AsyncLock):
    """For tasks to share. It has the arguments of `semaphore`, and the methods of `AsyncLock`."""

    async def in_use(self) -> int:
        """As `Semaphore.in_use`."""
        return await run_async(self._count())
