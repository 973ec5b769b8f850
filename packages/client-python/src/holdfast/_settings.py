"""The settings of a program, and what the environment adds to them."""

from __future__ import annotations

import math
import os
import sys
from typing import NamedTuple

from ._errors import LockError
from ._terms import Fields

MAY_BLOCK = 30.0
#: The first that is set gives the token, as for the command.
TOKEN_VARIABLES = (
    "HOLDFAST_ACCESS_TOKEN_FILE",
    "HOLDFAST_ACCESS_TOKEN",
    "HOLDFAST_CLIENT_TOKEN_FILE",
    "HOLDFAST_CLIENT_TOKEN",
)


class Settings(NamedTuple):
    name: str | None = None
    token: str | None = None
    may_block: float | None = None
    address: str | None = None
    agent: str | None = None

    def socket_path(self) -> str | None:
        """None stands for a child agent."""
        return None if self.address else self.agent or os.environ.get("HOLDFAST_AGENT") or None

    def hello(self) -> Fields:
        fields = {
            "name": self.name or _own_name(),
            "token": self.token or self._token_of_environment(),
            "mayBlockMs": math.ceil(
                1000 * (MAY_BLOCK if self.may_block is None else self.may_block)
            ),
        }
        given = {field: value for field, value in fields.items() if value}
        return {"kind": "hello", "version": 1, "pid": os.getpid(), **given}

    def watch(self) -> Fields | None:
        """Asks the agent to keep the locks while this process runs, even without its pings."""
        if self.may_block is not None:
            return None
        try:
            with open("/proc/self/stat", "rb") as file:
                start_time = int(file.read().rpartition(b")")[2].split()[19])
            namespace = os.stat("/proc/self/ns/pid").st_ino
        except OSError:
            return None  # Only Linux shows its processes.
        process = {"pid": os.getpid(), "pidNamespace": namespace, "startTime": start_time}
        return {"kind": "watch", **process}

    def _token_of_environment(self) -> str | None:
        variable = next(filter(os.environ.get, TOKEN_VARIABLES), None)
        # A child agent inherits the variables. One that only the code names may be a stranger.
        path = self.socket_path()
        if variable is None or not path or path != os.environ.get("HOLDFAST_AGENT"):
            return None
        token = os.environ[variable]
        if variable.endswith("_FILE"):
            try:
                with open(token, encoding="utf-8-sig") as file:
                    token = file.read(1024)
            except (OSError, ValueError) as error:
                raise LockError(f"the file of {variable} cannot be read: {error}") from error
        if not token.strip():
            raise LockError(f"{variable} gives an empty token: correct it, or unset it")
        return token.strip()


def _own_name() -> str:
    script = os.path.basename((sys.argv or [""])[0])
    if script == "__main__.py":
        script = os.path.basename(os.path.dirname(sys.argv[0]))
    is_plain = script.isprintable() and 0 < len(script.encode()) <= 64 and script[0] != "-"
    return script if is_plain else "python"
