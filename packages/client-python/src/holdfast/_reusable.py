"""Lock objects in the manner of `threading.Lock` and `asyncio.Lock`."""

from __future__ import annotations

import os
import sys
import threading
import weakref
from collections.abc import Callable
from inspect import CO_ASYNC_GENERATOR, CO_GENERATOR
from types import FrameType
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, cast

from ._block import Block, F, G
from ._errors import LockBusy
from ._held import AsyncHeld, Grant, Held
from ._lock import lock
from ._lockspace import timeout_in
from ._place import OwnExit
from ._waiting import running_loop


class _Entry(NamedTuple):
    """One acquisition. Its frame stays alive, so that no other frame gets its id."""

    block: Block
    held: Grant
    taker: object
    pid: int
    frame: FrameType | None
    #: The id of the frame that has acquired. One thread may interleave generators and tasks.
    place: int


class _Reusable(Generic[G]):
    def __init__(
        self,
        name: str | bytes,
        *,
        mode: str = "EX",
        space: str | bytes = "default",
        timeout: float | None = None,
        label: str | None = None,
        range: tuple[int, int] | None = None,
        use_value: bool = False,
        on_blocking: Callable[[Any, str], object] | None = None,
    ) -> None:
        self.name = name
        self._template: Block = lock(
            name,
            mode=mode,
            space=space,
            timeout=timeout,
            label=label,
            range=range,
            use_value=use_value,
            on_blocking=on_blocking,
        )
        #: There are several in a shared mode, and after a loss.
        self._entries: dict[Block, _Entry] = {}
        #: The latest of them by its `place`, which saves most releases a search.
        self._latest: dict[int, weakref.ref[Block]] = {}
        #: See `OwnExit`: by the id of a frame that is entering, and then by its block.
        self._exits: dict[int, weakref.ref[Any]] = {}
        self._watches: dict[Block, weakref.ref[Any]] = {}

    def __call__(self, function: F) -> F:
        return self._template(function)

    @property
    def held(self) -> G:
        """The lock that `release` would release, with its `token` and `check`."""
        return cast(G, self._entry().held)

    def locked(self) -> bool:
        """Whether this object holds the lock now. `holders` tells about other programs."""
        claims = [entry.held._claim for entry in self._entries.copy().values()]
        return any(not claim.is_given_up and claim.loss() is None for claim in claims)

    def _caller(self) -> object:
        greenlet = sys.modules.get("greenlet")
        return greenlet.getcurrent() if greenlet else threading.current_thread()

    def _block(self, blocking: bool, timeout: float | None) -> tuple[Block, bool]:
        """A new block, and whether its caller has set a limit, and so looks at the result."""
        block, timeout = self._template._anew(), None if timeout == -1 else timeout
        if blocking and timeout is None:
            return block, False
        if not blocking and timeout is not None:
            raise ValueError("a call that does not block takes no timeout")
        block._timeout = timeout_in(block._space, timeout or 0)
        return block, True

    def _add(self, block: Block, held: G, frame: FrameType | None, is_call: bool = False) -> G:
        place = id(frame)
        # A function that acquires and never releases hands the lock to somebody else.
        if is_call and frame and held._taker and "release" in frame.f_code.co_names:
            held.hand_over()
            held._belong_to(id(frame))
        else:
            frame = None
        entry = _Entry(block, held, self._caller(), os.getpid(), frame, place)
        self._latest[place] = weakref.ref(block)
        self._entries[block] = entry
        if (ref := self._exits.pop(place, None)) and (leave := ref()) and not is_call:
            watch = weakref.ref(leave, lambda _: self._discard(block, entry.held))
            self._watches[block] = held._claim.watch = watch
        held._receipt.has_returned = True
        return held

    def _discard(self, block: Block, held: Grant | None) -> None:
        """Finishes whatever an interrupt has left of an acquisition. It never waits.

        Set `is_given_up` first, as `Block` does, because a second interrupt can prevent this call.
        """
        if held:
            held._claim.loss()
            held._give_up()
        if entry := self._entries.get(block):
            self._remove(entry)
        self._watches.pop(block, None)

    def _entry(self, frame: FrameType | None = None) -> _Entry:
        """The caller's latest, or else the oldest. Those from before a fork come last."""
        caller, pid, place = self._caller(), os.getpid(), id(frame)
        # A generator may have moved to another thread.
        is_resumable = frame and frame.f_code.co_flags & (CO_GENERATOR | CO_ASYNC_GENERATOR)
        block = ref() if (ref := self._latest.get(place)) else None
        latest = self._entries.get(block) if block else None
        if latest and latest.pid == pid and (is_resumable or latest.taker is caller):
            return latest
        entries = list(self._entries.copy().values())
        entries = [entry for entry in entries if entry.pid == pid] or entries
        if not entries:
            raise RuntimeError(f"the lock {self.name!r} is not acquired")
        own = [entry for entry in entries if entry.taker is caller]
        here = [entry for entry in (entries if is_resumable else own) if entry.place == place]
        return (here or own or entries[:1])[-1]

    def _remove(self, entry: _Entry) -> bool:
        """False if another thread was faster."""
        self._latest.pop(entry.place, None)
        return self._entries.pop(entry.block, None) is not None


class Lock(_Reusable[Held]):
    """A reusable lock that threads may share. It has the arguments of `lock`."""

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> bool:
        """Returns False if the lock is busy until this call's limit. That of the object raises."""
        block, is_limited = self._block(blocking, timeout)
        block._is_wrapped = True
        try:
            self._add(block, block.__enter__(), sys._getframe().f_back, True)
        except LockBusy as error:
            if not is_limited or error.reason != "busy":
                raise
            return False
        except BaseException:
            if block._requested:
                block._requested._claim.is_given_up = True
            self._discard(block, block._requested)
            raise
        return True

    def release(self) -> None:
        """Any thread may call it. It raises `LockLost` if the lock was lost meanwhile."""
        self._release(sys._getframe().f_back, None)

    def __enter__(self) -> Held:
        block = self._template._anew()
        block._is_wrapped = True
        try:
            return self._add(block, block.__enter__(), sys._getframe().f_back)
        except BaseException:
            if block._requested:
                block._requested._claim.is_given_up = True
            self._discard(block, block._requested)
            self._exits.pop(id(sys._getframe().f_back), None)
            raise

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: object) -> None:
        self._release(sys._getframe().f_back, kind)

    if not TYPE_CHECKING:
        __exit__ = OwnExit(__exit__)

    def _release(self, frame: FrameType | None, kind: type[BaseException] | None) -> None:
        entry = self._entry(frame)
        try:
            while not self._remove(entry):
                entry = self._entry(frame)
            entry.block.__exit__(kind, None, None)
            self._watches.pop(entry.block, None)
        except BaseException:
            entry.held._claim.is_given_up = True
            self._discard(entry.block, entry.held)
            raise


class AsyncLock(_Reusable[AsyncHeld]):
    """A reusable lock that tasks may share. It has the arguments of `lock`."""

    async def acquire(self, blocking: bool = True, timeout: float | None = None) -> bool:
        """As `Lock.acquire`."""
        block, is_limited = self._block(blocking, timeout)
        try:
            self._add(block, await block.__aenter__(), sys._getframe().f_back, True)
        except LockBusy as error:
            if not is_limited or error.reason != "busy":
                raise
            return False
        except BaseException:
            if block._requested:
                block._requested._claim.is_given_up = True
            self._discard(block, block._requested)
            raise
        return True

    async def release(self) -> None:
        """As `Lock.release`."""
        await self.__aexit__(None, None, None)

    async def __aenter__(self) -> AsyncHeld:
        block = self._template._anew()
        try:
            return self._add(block, await block.__aenter__(), sys._getframe().f_back)
        except BaseException:
            if block._requested:
                block._requested._claim.is_given_up = True
            self._discard(block, block._requested)
            raise

    async def __aexit__(
        self, kind: type[BaseException] | None, error: object, trace: object
    ) -> None:
        entry = self._entry(sys._getframe().f_back)
        try:
            while not self._remove(entry):
                entry = self._entry(sys._getframe().f_back)
            await entry.block.__aexit__(kind, error, trace)
        except BaseException:
            entry.held._claim.is_given_up = True
            self._discard(entry.block, entry.held)
            raise

    def _caller(self) -> object:
        return running_loop() and sys.modules["asyncio"].current_task()
