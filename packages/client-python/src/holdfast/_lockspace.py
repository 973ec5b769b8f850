"""The name of a lockspace, with defaults for its calls."""

from __future__ import annotations

import math

from ._terms import check_seconds, check_text, hex_of_name


class Lockspace(bytes):
    """Give it as `space`. Each call that has no `timeout` or `label` then takes these.

    With `timeout=math.inf` a call has no limit. `lead`, `follow` and `run_once` take no default.
    """

    timeout: float | None
    label: str | None

    def __new__(
        cls, name: str | bytes, *, timeout: float | None = None, label: str | None = None
    ) -> Lockspace:
        check_seconds(timeout)
        check_text(label, "label")
        space = super().__new__(cls, bytes.fromhex(hex_of_name(name)))
        space.timeout, space.label = timeout, label
        return space


def timeout_in(space: str | bytes, timeout: float | None) -> float | None:
    """The call's own timeout, or else the default."""
    if not isinstance(space, Lockspace):
        return timeout
    if timeout is None:
        return space.timeout
    return None if timeout == math.inf else timeout


def without_defaults(space: str | bytes) -> str | bytes:
    """For a wait that lasts until it is stopped."""
    return bytes(space) if isinstance(space, Lockspace) else space
