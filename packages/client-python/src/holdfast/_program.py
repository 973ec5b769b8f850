"""What a process has once: its settings and its connection. Also its forks and its exit."""

from __future__ import annotations

import _socket
import atexit
import os
import sys
from collections.abc import Sequence
from typing import NamedTuple

import holdfast

from ._child import Child
from ._connection import EXITING, Connection, Runner, run_in_progress
from ._errors import LockError
from ._native import get_ident, guarded, is_only_thread, keepers, new_rlock, sleep
from ._settings import Settings
from ._terms import check_seconds, check_text
from ._waiting import now

_settings = Settings()
#: The socket of the test kit. It wins over the settings, so that no test reaches production.
_test_agent: str | None = None
#: The last one serves new locks. An earlier one may still have locks, or a child to wait for.
connections: list[Connection] = []
#: A fork waits for this lock, so that its child inherits no socket that the list lacks.
#: Nothing under it may switch to another greenlet, which it would not keep out.
_opening = new_rlock()
_is_exiting = False
#: When an exit that waits for blocks first says so, and how often after that.
FIRST_REPORT, REPORT_EVERY = 5.0, 30.0


def configure(
    *,
    name: str | None = None,
    token: str | None = None,
    may_block: float | None = None,
    address: str | Sequence[str] | None = None,
    agent: str | os.PathLike[str] | None = None,
) -> None:
    """Replaces all settings for later locks. Existing locks stay as they are.

    Operators see `name`. `token` is a user's secret. The program keeps its locks while the whole
    interpreter stalls for up to `may_block` seconds. By default it keeps them while its agent sees
    it run, and for 30 s otherwise. It starts an agent for the nodes at `address`, or uses the one
    at the socket `agent`.
    """
    nodes = address if address is None or isinstance(address, str) else ",".join(address)
    path = None if agent is None else os.fspath(agent)
    for text, word in ((name, "name"), (token, "token"), (nodes, "address"), (path, "agent")):
        check_text(text, word)
    check_seconds(may_block, "time of may_block")
    if nodes and path:
        raise ValueError("give either address or agent: a running agent has its own nodes")
    settings = Settings(name, token, may_block, nodes, path)
    guarded(_opening, _use_settings, settings)


def _use_settings(settings: Settings) -> None:
    global _settings
    if settings != _settings:
        _retire_all()
    _settings = settings


def use_test_agent(path: str | None) -> None:
    guarded(_opening, _use_test_agent, path)


def _use_test_agent(path: str | None) -> None:
    global _test_agent
    _retire_all()
    _test_agent = path


def _retire_all() -> None:
    for connection in connections:
        connection.is_retired = True
        connection.resume()


def _refuses_calls() -> bool:
    return sys.is_finalizing() or (_is_exiting and run_in_progress() is None)


def ready_connection() -> Connection | None:
    """The connection for a new lock, if it exists and its agent has greeted."""
    last = open_connection()
    return last if last and last.is_greeted else None


def open_connection() -> Connection | None:
    for last in connections[-1:]:
        is_open = last.end is None and not last.is_retired and last.pid == os.getpid()
        if is_open and not _refuses_calls():
            return last
    return None


def present_connection() -> Connection:
    """Opens that connection if need be. Its greeting may still be to come."""
    if _refuses_calls():
        raise LockError("no lock is granted while the interpreter shuts down: use `atexit`")
    unstarted: list[_ChildStart] = []
    try:
        connection = guarded(_opening, _find_or_open, unstarted)
        # Other callers find the connection already, and wait for its greeting.
        for _, child, theirs, flags in unstarted:
            theirs.setblocking(True)
            child.start([*holdfast.COMMAND, "agent", *flags], theirs.fileno())
    except BaseException as error:
        for start in unstarted:
            start.connection.abort(error)
        raise
    finally:
        for start in unstarted:
            start.theirs.close()
    connection.start()
    return connection


class _ChildStart(NamedTuple):
    connection: Connection
    child: Child
    theirs: _socket.socket
    flags: list[str]


def _find_or_open(unstarted: list[_ChildStart]) -> Connection:
    if connections and connections[-1].pid != os.getpid():
        _leave_all_to_parent()  # A fork in C code runs no hook.
    if last := open_connection():
        return last
    settings = _settings
    if _test_agent:
        settings = settings._replace(agent=_test_agent, address=None, token=None)
    hello, watch, path = settings.hello(), settings.watch(), settings.socket_path()
    ours, theirs = (_dial(path), None) if path else _socket.socketpair()
    connection = Connection(ours, None if path else Child(), hello, watch)
    if theirs and connection.child:
        flags = [f"--address={settings.address}"] if settings.address else []
        unstarted.append(_ChildStart(connection, connection.child, theirs, flags))
    connections[:] = [*(one for one in connections if not one.is_finished), connection]
    return connection


def _dial(path: str) -> _socket.socket:
    channel = _socket.socket(_socket.AF_UNIX)
    try:
        channel.settimeout(1)
        channel.connect(path)
    except OSError as error:
        channel.close()
        advice = "start `holdfast agent --socket` there, or unset HOLDFAST_AGENT"
        failure = LockError(f"no agent answers at {path!r} ({error}): {advice}")
        is_final = isinstance(error, (PermissionError, NotADirectoryError))
        if not is_final and "too long" not in str(error):
            failure.reason = "no-agent"
        raise failure from error
    return channel


def _leave_all_to_parent() -> None:
    for connection in connections:
        connection.leave_to_parent()
    connections.clear()


def _before_fork() -> None:
    _opening.acquire()
    # From 3.12 on, Python warns of a fork with several threads. Ours must not be the cause.
    if connections and sys.version_info >= (3, 12) and is_only_thread():
        for connection in connections:
            connection.pause()


def _after_fork_in_parent() -> None:
    if _opening._is_owned():
        _opening.release()
    for connection in connections[:]:
        # Some releases of 3.13 count the threads after this hook, so an idle connection resumes
        # with its next call. Not so in 3.12, where that could start no thread during the exit.
        if not connection.is_idle or sys.version_info < (3, 13):
            connection.resume()


def _after_fork_in_child() -> None:
    global _opening
    _opening = new_rlock()
    _leave_all_to_parent()


class _Drain:
    """Tells the blocks of daemon threads to end, and waits for them.

    Python releases its `atexit` handlers when all have run, and halts daemon threads after that.
    So each handler may still take locks, or end such a thread by itself.
    """

    _is_due = False

    def __call__(self) -> None:
        self._is_due = True  # Not so for a handler that `multiprocessing` drops after a fork.

    def __del__(self) -> None:
        if self._is_due:
            _drain()


def _drain() -> None:
    global _is_exiting
    _is_exiting, report_at = True, now() + FIRST_REPORT
    if _signal_blocks():  # One of them may be waiting for another lock.
        for connection in _own_connections():
            guarded(connection.guard, connection.end_calls, EXITING)
    while names := _signal_blocks():
        if now() >= report_at:
            report_at = now() + REPORT_EVERY
            more = f" and {len(names) - 1} more" if names[1:] else ""
            what = f"holdfast: the exit waits for the block of {names[0]!r}{more}."
            print(what, "Let a daemon thread call `held.check()`.", sep="\n", file=sys.stderr)
        sleep(0.005)


def _own_connections() -> list[Connection]:
    return [one for one in connections if one.pid == os.getpid()]


def _signal_blocks() -> list[str | bytes]:
    """Returns the names of those that still run. Those of this thread never will."""
    names: list[str | bytes] = []
    threads = sys._current_frames().keys() - keepers - {get_ident()}

    def runs(runner: Runner) -> bool:
        return runner.thread in threads and (not runner.loop or runner.loop.is_running())

    for connection in _own_connections():
        for claim in list(connection.claims.values()):
            if claim.runner and runs(claim.runner):
                guarded(connection.guard, claim.signal_exit)
                names += [claim.runner.name] if claim.has_work else []
    return names


class _Exit:
    """Frees the locks and waits for a child agent, when no code of the program can run any more.

    `atexit` would be too early: other handlers, daemon threads and destructors run after it.
    The attributes of `sys` are cleared after all of these, and after the globals of this module.
    """

    def __init__(self) -> None:
        self._connections, self._getpid, self._both = connections, os.getpid, _socket.SHUT_RDWR

    def __del__(self) -> None:
        for connection in self._connections:
            if connection.pid != self._getpid():
                continue
            try:  # noqa: SIM105
                connection.wire.channel.shutdown(self._both)
            except OSError:
                pass
            connection.wire.channel.close()
            if connection.child:
                connection.child.reap()


atexit.register(_Drain())
vars(sys).setdefault("_holdfast_exits", []).append(_Exit())
os.register_at_fork(
    before=_before_fork,
    after_in_parent=_after_fork_in_parent,
    after_in_child=_after_fork_in_child,
)
# The handler of a signal that came during the fork runs in the first hook, and may end it.
os.register_at_fork(after_in_parent=_after_fork_in_parent)
