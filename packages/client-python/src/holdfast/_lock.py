"""The request for a plain lock."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from ._block import Block
from ._errors import failure
from ._lockspace import Lockspace
from ._terms import LABEL_MAX, check_mode, check_text, range_json


class lock(Block):
    """Holds a lock for a `with` or `async with` block, or for each call of a decorated function.

    It waits at most `timeout` seconds, and then raises `LockBusy`. A block that has lost its lock
    ends with `LockLost`. Threads and tasks wait for each other like programs.
    """

    _is_recipe = False
    _reusable = "Lock"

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
        Block.__init__(self, name, space, timeout)
        if label is None and isinstance(space, Lockspace):
            label = space.label
        self._mode, self._label, self._range = mode, label, range
        self._use_value, self._on_blocking = use_value, on_blocking

    def _request(self) -> str:
        self._mode = check_mode(self._mode)
        # With `alone`, two threads wait for each other like two programs.
        body = f'"kind":"request","mode":"{self._mode}"{self._resource},"alone":true'
        if self._label is not None:
            check_text(self._label, "label")
            if len(self._label) > LABEL_MAX:
                detail = f"a label has at most {LABEL_MAX} characters"
                raise failure(self._name, {"reason": "refused", "detail": detail})
            body += f',"label":{json.dumps(self._label)}'
        if self._range is not None:
            body += range_json(self._range)
        if self._use_value:
            body += ',"useValue":true'
        if self._on_blocking is not None:
            body += ',"notify":true'
        return body
