"""What a process has once: its settings and its connection. Also its forks and its exit."""

from __future__ import annotations

import atexit
import math
import os
import socket
import subprocess
import sys
import threading

import holdfast

from ._connection import Connection
from ._errors import CommandNotFound, LockError
from ._terms import Fields, check_seconds, check_text

_settings: Fields = {}
#: The last one serves new locks. An earlier one may still have locks, or a child to wait for.
_connections: list[Connection] = []
#: A fork waits for this lock, so that its child inherits no socket that the list lacks.
_opening = threading.RLock()


def configure(
    *, name: str | None = None, token: str | None = None, may_block: float | None = None
) -> None:
    """Replaces all settings for later locks. Existing locks stay as they are.

    Operators see `name`. The program has the rights of `token`, or else those of its agent.
    It keeps its locks while the whole interpreter stalls for up to `may_block` seconds.
    """
    global _settings
    check_text(name, "name")
    check_text(token, "token")
    check_seconds(may_block, "time of may_block")
    settings = {"name": name, "token": token, "mayBlockMs": math.ceil((may_block or 0) * 1000)}
    settings = {field: value for field, value in settings.items() if value}
    with _opening:
        for connection in _connections if settings != _settings else []:
            connection.is_retired = True
        _settings = settings


def present_connection() -> Connection:
    """The connection for a new lock. Its greeting may still be to come."""
    with _opening:
        last = _connections[-1] if _connections else None
        if last and last.pid != os.getpid():
            _leave_all_to_parent()  # A fork in C code runs no hook.
        elif last and last.end is None and not last.is_retired and last.keeper.ident:
            return last
        path = os.environ.get("HOLDFAST_AGENT")
        channel, child = (_dial(path), None) if path else _start_child()
        hello = {"kind": "hello", "version": 1, "name": _own_name(), "pid": os.getpid()}
        connection = Connection(channel, child, {**hello, **_settings})
        _connections[:] = [*(one for one in _connections if one.keeper.is_alive()), connection]
        connection.keeper.start()
        return connection


def _dial(path: str) -> socket.socket:
    channel = socket.socket(socket.AF_UNIX)
    try:
        channel.settimeout(1)
        channel.connect(path)
    except OSError as error:
        channel.close()
        advice = "start `holdfast agent --socket` there, or unset HOLDFAST_AGENT"
        raise LockError(f"no agent answers at {path!r} ({error}): {advice}") from error
    return channel


def _start_child() -> tuple[socket.socket, subprocess.Popen[bytes]]:
    ours, theirs = socket.socketpair()
    args, end = [*holdfast.COMMAND, "agent"], theirs.fileno()
    try:
        with theirs:
            theirs.setblocking(True)
            # In a session of its own, Ctrl-C does not take the locks from a block that cleans up.
            return ours, subprocess.Popen(args, stdin=end, stdout=end, start_new_session=True)
    except FileNotFoundError as error:
        ours.close()
        advice = "put it on the PATH, or set HOLDFAST_AGENT to the socket of an agent"
        raise CommandNotFound(f"the command {args[0]!r} is not found: {advice}") from error


def _own_name() -> str:
    script = os.path.basename((sys.argv or [""])[0])
    if script == "__main__.py":
        script = os.path.basename(os.path.dirname(sys.argv[0]))
    is_plain = script.isprintable() and 0 < len(script.encode()) <= 64 and script[0] != "-"
    return script if is_plain else "python"


def _leave_all_to_parent() -> None:
    for connection in _connections:
        connection.leave_to_parent()
    _connections.clear()


def _after_fork() -> None:
    global _opening
    _opening = threading.RLock()
    _leave_all_to_parent()


@atexit.register
def _close_all() -> None:
    """Notifies the threads that still hold locks, and leaves no child behind."""
    own = [one for one in _connections if one.pid == os.getpid() and one.keeper.is_alive()]
    for connection in own:
        connection.close("exit", "the program is ending")
    for connection in own:
        connection.keeper.join()


os.register_at_fork(
    before=lambda: _opening.acquire(),
    after_in_parent=lambda: _opening.release(),
    after_in_child=_after_fork,
)
