"""A leader's campaign and term."""

from __future__ import annotations

import json
import logging
from collections.abc import Awaitable, Callable
from typing import TypeVar

from ._errors import LockError, LockLost
from ._held import AsyncHeld, Grant, Held
from ._lockspace import without_defaults
from ._recipes import Queued, check_finished
from ._retry import Retry
from ._waiting import Answer, Steps, now, run, run_async

T = TypeVar("T")

ABOUT_MAX = 980
#: The program has ended its term itself.
_STOPS = ("forked", "exit", "test")
#: Any other failure of a campaign is an outage: an agent or a cluster that was there may come back.
_FINAL = (None, "refused", "deadlock", "busy", *_STOPS)
_OUTAGE_PAUSE = 1.0


class lead(Queued):
    """A campaign. `run` leads until it is stopped. A `with` block is a single term.

    Followers see `about`. The lock's `token` is the number of the term.
    """

    def __init__(
        self,
        name: str | bytes,
        *,
        about: str = "",
        space: str | bytes = "default",
        timeout: float | None = None,
    ) -> None:
        super().__init__(name, without_defaults(space), timeout)
        self._about = about

    def run(self, work: Callable[[Held], T]) -> T:
        """Calls `work(term)` in each term, and campaigns again after a lost one.

        When `work` returns or raises within its term, the caller resigns, and `run` does the same.
        An interrupt, such as `KeyboardInterrupt`, stops it at any time.
        """
        run(Retry(self._name, self._timeout).connect())
        while True:
            term = None
            try:
                with self._anew() as term:
                    return check_finished(work(term))
            except Exception as error:
                run(self._recover(term, error))

    async def run_async(self, work: Callable[[AsyncHeld], Awaitable[T]]) -> T:
        """As `run`, for work that is awaited. Cancel its task to stop it."""
        await run_async(Retry(self._name, self._timeout).connect())
        while True:
            term = None
            try:
                async with self._anew() as term:
                    return check_finished(await work(term))
            except Exception as error:
                await run_async(self._recover(term, error))

    def _recover(self, term: Grant | None, error: Exception) -> Steps[None]:
        """Raises the error, unless another campaign is due."""
        if term is None:
            is_outage = isinstance(error, LockError) and error.reason not in _FINAL
            if not is_outage or self._timeout is not None:
                raise error
            yield Answer(), now() + _OUTAGE_PAUSE
        elif term._claim.loss() is None or (term._claim.cause or {}).get("reason") in _STOPS:
            raise error
        elif not isinstance(error, LockLost):
            logging.getLogger("holdfast").warning("work has failed after its term", exc_info=error)

    def _request(self) -> str:
        if len(self._about.encode()) > ABOUT_MAX:
            raise ValueError(f"`about` has at most {ABOUT_MAX} bytes")
        about = f',"about":{json.dumps(self._about)}' if self._about else ""
        return f'"kind":"lead"{self._resource}{about}'
