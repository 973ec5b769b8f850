"""One session with an agent: its lines, its pings and its deadline.

A keepalive thread pings and handles the lines. To avoid a thread switch, the caller
of the only open call reads its own completion. It touches no line about other locks, because a
KeyboardInterrupt could make it drop one.

A signal handler can raise at any point of a caller, but never in the keepalive thread. So that
thread finishes what a caller has left half done: a line, an unlock, or the end of the connection.
"""

from __future__ import annotations

import _socket
import itertools
import json
import math
import os
import sys
import threading
import weakref
from _queue import Empty, SimpleQueue
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from typing import Any, NamedTuple, Protocol

from ._child import Child
from ._errors import LockError
from ._green import present_mailbox
from ._lease import PING_EVERY, Lease
from ._native import get_ident, guarded, keepers, new_rlock, sleep, start_thread
from ._terms import Fields
from ._waiting import Answer, Steps, now
from ._wire import CHUNK, READABLE, WRITABLE, Wire, new_urgent_wire

#: How long a caller reads for itself, and the keepalive thread leaves the socket to such callers.
TURN = 0.005
#: The latter, in a program without `on_blocking`, to which no unasked line is that urgent.
LONG_NAP = 0.025
#: How long a check in doubt keeps the GIL while it waits for a pong.
PROBE = 0.05
#: For how long a lost lock stays with a block that has not ended: one lease.
WORK_WITHIN = 10.0
#: Tells a block to end, while the agent still keeps its lock.
EXITING: Fields = {"kind": "closed", "reason": "exit", "detail": "the program is ending"}
#: Sets the event of a lock that was not lost, but unlocked.
UNLOCKED: Fields = {"kind": "unlocked"}

#: The claim of the job that the caller is part of, unless `take_over` would repeat that job.
current_run: ContextVar[Claim | None] = ContextVar("holdfast_run", default=None)
_decode = json.JSONDecoder().raw_decode


class Runner(NamedTuple):
    """Where the `with` statement of a lock runs."""

    name: str | bytes
    thread: int
    loop: Any


class Claim(Answer):
    """A lock or a request, as its connection sees it. Its answer reports its end."""

    connection: Connection | None = None
    is_granted = is_given_up = is_lost = False
    #: Its lockspace and name, as fields.
    resource = ""
    cause: Fields | None = None
    on_blocking: Callable[[Fields], None] | None = None
    #: Unlocks without waiting.
    drop: Callable[..., None] | None = None
    #: Calls `drop` when the lock's block is gone.
    watch: Callable[[], object] | None = None
    #: The context managers around the block. Were they collected, they would unlock.
    managers: object = None
    runner: Runner | None = None
    #: Whether it is a job that nobody would repeat, and such a job in which it is nested.
    must_finish = False
    run: Claim | None = None
    _kept_until = math.inf

    @property
    def has_work(self) -> bool:
        """Whether to free the lock now would do so under running work."""
        return self.is_granted and not self.is_given_up and now() < self._kept_until

    def lose(self, why: Fields) -> None:
        if not self.is_given_up and (not self.is_lost or self.cause is EXITING):
            self._kept_until = math.inf if why is EXITING else now() + WORK_WITHIN
            self.cause = why
            self.give(why)
            self.is_lost = True

    def signal_exit(self) -> None:
        """Needs the guard. A begun run that nobody would repeat may finish, with its locks."""
        if not _is_at_work(self) and not _is_at_work(self.run):
            self.lose(EXITING)

    def give_up(self) -> None:
        """Comes before the unlock, so that `lost` is set before the lock passes on."""
        self.is_given_up = True
        self.give(UNLOCKED if self.fields is None else self.fields)

    def loss(self) -> Fields | None:
        """Reads the clock first, because the keepalive thread may be late."""
        if self.connection is not None:
            self.connection.look_at_clock(not self.is_given_up and not self.is_lost)
        fields = self.fields
        return None if fields is UNLOCKED else fields


def _is_at_work(run: Claim | None) -> bool:
    return run is not None and run.must_finish and run.has_work and not run.is_lost


def run_in_progress() -> Claim | None:
    run = current_run.get()
    return run if _is_at_work(run) else None


class Call(Answer):
    """An open call. `apply` sees its completion in the order of the lines, perhaps twice."""

    #: The lines that have come before the completion.
    parts: tuple[Fields, ...] = ()

    def __init__(self, connection: Connection, apply: Callable[[Fields], None] | None) -> None:
        self.wakers = []
        self.number = connection.next_number()
        self.apply, self.run = apply, current_run.get()
        self._connection = connection

    def wait(self, until: float) -> None:
        if "greenlet" not in sys.modules or present_mailbox() is None:
            self._connection.read_for(self)
        else:
            self._connection.wake_keeper()
        if self.fields is None:
            super().wait(until)

    async def wait_async(self, until: float) -> None:
        self._connection.wake_keeper()
        await super().wait_async(until)


class Hold(Protocol):
    """A lock, as far as the search for a program's own deadlocks needs it."""

    name: str | bytes
    _claim: Claim
    _number: int
    _owner: int
    _taker: threading.Thread | None
    _is_async: bool
    _is_in_task: bool
    _is_recipe: bool

    @property
    def mode(self) -> str: ...
    @property
    def range(self) -> tuple[int, int]: ...
    def hand_over(self) -> None: ...


class Suspended(NamedTuple):
    """A lock whose body is on no stack."""

    held: Hold
    needs_caller: Callable[[], bool]


class Connection:
    """All threads and tasks of a program share one."""

    # eventlet's patch swaps each RLock in a `__dict__` for one that is not thread-safe.
    __slots__ = (
        "_bell",
        "_callers_read",
        "_calls",
        "_guard_pid",
        "_has_keeper",
        "_is_napping",
        "_is_paused",
        "_keeper",
        "_keeper_id",
        "_lease",
        "_may_block",
        "_swept_at",
        "_turn_until",
        "_unread",
        "_unsent",
        "_urgent",
        "_watch",
        "child",
        "claims",
        "end",
        "greeting",
        "guard",
        "has_callbacks",
        "is_finished",
        "is_greeted",
        "is_retired",
        "next_number",
        "owners",
        "pid",
        "suspended",
        "waiters",
        "waiting_tasks",
        "wire",
    )

    def __init__(
        self, channel: _socket.socket, child: Child | None, hello: Fields, watch: Fields | None
    ) -> None:
        self.pid = self._guard_pid = os.getpid()
        self.wire, self._urgent, self.child = Wire(channel), new_urgent_wire(channel), child
        self.guard = new_rlock()
        self.next_number = itertools.count(1).__next__
        self.claims: dict[int, Claim] = {}
        #: The granted locks by the id of their frame, for deadlock detection.
        self.owners: dict[int, dict[Hold, None]] = {}
        #: The locks of deferred bodies by number, and the requests of tasks with their loop.
        self.suspended: dict[int, Suspended] = {}
        self.waiting_tasks: dict[Hold, object] = {}
        #: The waiting calls whose callers may hold other locks.
        self.waiters: dict[weakref.ref[Any], None] = {}
        self.is_greeted = False
        #: The field with which the agent keeps a revoked lock until its unlock, if it knows that.
        #: The agent's `hello`, or `end`.
        self.greeting = Answer()
        #: Why the connection has ended, as a line `closed`.
        self.end: Fields | None = None
        #: The keepalive thread closes a retired connection after its last lock.
        self.is_retired = False
        self.has_callbacks = False
        #: Whether the socket is closed, and a child has ended.
        self.is_finished = False
        self._is_paused, self._has_keeper = True, False
        #: Identifies the newest keepalive thread. An interrupted start may have left another.
        self._keeper: object = None
        self._keeper_id = 0
        self._calls: dict[int, Call] = {}
        self._unread = b""
        self._unsent = bytearray()
        self._may_block = bool(hello.get("mayBlockMs"))
        self._watch = watch
        self._lease = Lease()
        self._turn_until = self._swept_at = 0.0
        self._callers_read = self._is_napping = False
        self._bell: SimpleQueue[None] = SimpleQueue()
        self._send(json.dumps(hello), self.wire)

    @property
    def is_idle(self) -> bool:
        return not self.claims and not self._calls

    def start(self) -> None:
        """Starts the keepalive thread of a new or paused connection."""
        if self._is_paused and self.pid == os.getpid():
            guarded(self.guard, self._start)

    def _start(self) -> None:
        if self._is_paused and not self._has_keeper and not self.is_finished:
            self._keeper = object()
            try:
                start_thread(partial(self._keep, self._keeper))
            except RuntimeError as error:
                if "new thread" not in str(error):
                    raise  # A signal handler has raised it.
                failure = LockError(f"the keepalive thread cannot start: {error}")
                self.abort(failure)
                raise failure from error
            self._has_keeper = True
        self._is_paused = False  # Last, so that the next call repeats an interrupted start.

    def abort(self, error: BaseException) -> None:
        """Ends a connection whose agent or thread could not start."""
        self.close("failed", str(error) or "the start was interrupted")
        if not self._has_keeper:
            self._finish()

    def pause(self) -> None:
        """Ends the keepalive thread until `resume`, or the next call."""
        if not self.is_greeted or self.end is not None or self.pid != os.getpid():
            return
        if not guarded(self.guard, self._ask_to_pause):
            return
        self.wake_keeper()
        until = now() + 2 * PING_EVERY
        while now() < until and (
            self._has_keeper or os.path.exists(f"/proc/self/task/{self._keeper_id}")
        ):
            sleep(0.0002)

    def _ask_to_pause(self) -> bool:
        if self._is_paused:
            return False
        self._is_paused = True
        self._ping()  # Its pong wakes the thread.
        return True

    def resume(self) -> None:
        with suppress(LockError):  # The connection has ended with it.
            self.start()

    def call(self, body: str, apply: Callable[[Fields], None] | None = None) -> Call:
        """`body` has its fields as JSON. It gets `end` if the connection ends first."""
        if self._is_paused:
            self.resume()
        return guarded(self.guard, self._open, Call(self, apply), body)

    def _open(self, call: Call, body: str) -> Call:
        if self.end is not None:
            call.give(self.end)
            return call
        self._ping_if_due()
        self._send(f'{{"call":{call.number},{body}}}', self.wire)
        self._calls[call.number] = call
        return call

    def wait_for(self, answer: Answer, until: float) -> Steps[None]:
        """An answer that busy threads have kept the keepalive thread from reading is not late."""
        yield answer, until
        for _ in range(50):
            if guarded(self.guard, lambda: answer.fields or not self._urgent.has_data()):
                return
            yield answer, now() + 0.001

    def look_at_clock(self, needs_proof: bool) -> None:
        """Notices a fork. With `needs_proof`, returns when the locks are valid or lost."""
        if self.pid != os.getpid():
            self.leave_to_parent()  # A fork in C code runs no hook.
        if needs_proof and self._is_paused and not sys.is_finalizing():
            self.resume()
        while needs_proof and self.end is None and now() >= self._lease.deadline:
            if sys.is_finalizing():
                self.guard = new_rlock()  # The keepalive thread may have been halted with it.
                return self.close("exit", "the program is ending")
            # A destructor or a signal handler that has interrupted this package cannot wait.
            can_wait = not self.guard._is_owned() and get_ident() not in keepers
            if not guarded(self.guard, self._probe, can_wait):
                return
            sleep(0.001)

    def _probe(self, can_wait: bool) -> bool:
        """Returns True while the locks are in doubt."""
        if not self._judge(can_wait):
            return False
        while self._urgent.has_data(PROBE) and self._take_line_for(None, self._urgent):
            if not self._judge():
                return False
        return True

    def close(self, reason: str, detail: str) -> None:
        """Marks all locks as lost. The agent learns of it only when their work has ended."""
        guarded(self.guard, self._close, {"kind": "closed", "reason": reason, "detail": detail})

    def _close(self, why: Fields) -> None:
        end = self.end or why
        for claim in list(self.claims.values()):
            claim.lose(end)
        self.end = end  # From here on, no thread looks at the clock.
        if not self._has_work():
            self.hang_up()
        self.end_calls(end)

    def end_calls(self, why: Fields) -> None:
        """Needs the guard. The exit leaves a begun run its calls."""
        self.greeting.give(self.greeting.fields or why)
        for call in list(self._calls.values()):
            if why is not EXITING or not _is_at_work(call.run):
                call.give(call.fields or why)

    def _has_work(self) -> bool:
        return any(claim.has_work for claim in list(self.claims.values()))

    def hang_up(self) -> None:
        """Lets the agent free all locks."""
        with suppress(OSError):
            self.wire.channel.shutdown(_socket.SHUT_RDWR)

    def leave_to_parent(self) -> None:
        """In the child of a fork: drops the copy of the socket, and tells the agent nothing."""
        if self._guard_pid == os.getpid():
            return
        self.wire.channel.close()
        self.guard = new_rlock()  # A thread of the parent may have held it.
        self.close("forked", "it belongs to the parent of this process")
        self._guard_pid = os.getpid()

    def read_for(self, call: Call) -> None:
        """Lets the caller read its own completion, if that comes soon."""
        if len(self._calls) == 1:
            self._turn_until = until = now() + TURN
            self._callers_read = True
            try:
                while call.fields is None and self.wire.wait(READABLE, until - now()):
                    if not self._take_line_for(call, self.wire):
                        break
            finally:
                self._turn_until = 0.0
        if self._calls:
            self.wake_keeper()

    def wake_keeper(self) -> None:
        if self._is_napping and not self._turn_until:
            self._is_napping = False
            self._bell.put(None)

    def _take_line_for(self, call: Call | None, wire: Wire) -> bool:
        """Handles the next line if it is a pong or the call's completion.

        The line stays in the socket until then. After an interrupt, it is handled again.
        """
        try:
            return guarded(self.guard, self._take_line, call, wire)
        except (ValueError, KeyError, TypeError):
            # A wrong line, which the keepalive thread reports, fails again. A handler does not.
            try:
                guarded(self.guard, self._take_line, call, wire)
            except (ValueError, KeyError, TypeError):
                return False
            raise

    def _take_line(self, call: Call | None, wire: Wire) -> bool:
        if self._unread or self.end is not None:
            return False
        data = wire.receive(4096, _socket.MSG_PEEK) or b""
        length = data.find(b"\n") + 1
        if not length:
            return False
        fields = _decode(data[:length].decode())[0]
        if fields["kind"] == "completion" and call and fields["call"] == call.number:
            self._complete(fields)
        elif fields["kind"] == "pong":
            self._handle(fields)
        else:
            return False
        wire.receive(length)
        return True

    def _keep(self, own: object) -> None:
        try:
            keepers.add(get_ident())
            self._keeper_id = threading.get_native_id()
            while self.end is None:
                self._rest()
                with self.guard:
                    if self._keeper is not own:
                        return
                    self._work()
                    if self._is_paused and self.end is None:
                        self._has_keeper = False
                        return
            guarded(self.guard, self._close, self.end)
            self._finish()
        except BaseException as error:
            self.close("failed", f"the client's thread has failed: {error!r}")
            self._finish()
            raise
        finally:
            keepers.discard(get_ident())

    def _finish(self) -> None:
        while self._has_work():
            sleep(TURN)
        guarded(self.guard, self.hang_up)
        guarded(self.guard, self.wire.channel.close)
        if self.child is not None:
            self.child.reap()
        self.is_finished = True

    def _rest(self) -> None:
        self._is_napping = True
        if now() < self._turn_until or (self._callers_read and not self._calls):
            self._callers_read = False
            with suppress(Empty):
                self._bell.get(timeout=TURN if self.has_callbacks else LONG_NAP)
            return
        self._is_napping = False
        time_now = now()
        times = (self._lease.pinged_at + PING_EVERY, self._lease.deadline)
        rest = min([PING_EVERY, *(then - time_now for then in times if then > time_now)])
        self.wire.wait(READABLE | (WRITABLE if self._unsent else 0), rest)

    def _work(self) -> None:
        if now() >= self._turn_until:
            self._read()
        if self._unsent:
            del self._unsent[: self._urgent.send(bytes(self._unsent[:CHUNK]))]
        if not self.is_idle:
            self._ping_if_due()
            self._judge()
            self._sweep()
        elif self.is_retired:
            self.close("retired", "the program has changed its settings")

    def _sweep(self) -> None:
        """Sends the unlocks that interrupts have cut off."""
        if self._is_paused or now() < self._swept_at + PING_EVERY:
            return
        self._swept_at = now()
        for claim in list(self.claims.values()):
            drop, watch = claim.drop, claim.watch
            if drop and (claim.is_given_up or (watch and watch() is None)):
                drop()

    def _judge(self, can_wait: bool = True) -> bool:
        """Ends the connection at the deadline. Returns True while the locks are in doubt."""
        time, lease = now(), self._lease
        if time < lease.deadline or not any(c.is_granted for c in list(self.claims.values())):
            return False
        # The socket is looked at after the clock, so no stall can hide an answer that was in time.
        fault = None if self._urgent.has_data() else lease.fault(time)
        if fault is not None:
            self.close("deadline", fault)
        elif self._may_block and can_wait:
            self._ping_if_due()
        else:
            self.close("stalled", "this program stood still until its lease expired")
        return self.end is None

    def _ping_if_due(self) -> None:
        if now() >= self._lease.pinged_at + PING_EVERY:
            self._ping()

    def _ping(self) -> None:
        sent = int(now() * 1000)
        self._send_first(f'{{"kind":"ping","sent":{sent}}}')
        self._lease.on_ping(sent, now())

    def _read(self) -> None:
        data = self._urgent.receive(CHUNK)
        if data is None:
            return
        if not data:
            self._on_end()
        if len(data) > 4096:
            self._lease.backlog_at = now()
        *lines, self._unread = (self._unread + data).split(b"\n")
        for line in lines:
            try:
                if self.end is None:
                    self._handle(json.loads(line.decode()))
            except (ValueError, KeyError, TypeError):
                self.close("refused", f"the agent has written a wrong line: {line[:60]!r}")

    def _on_end(self) -> None:
        # A child that a signal has killed during its start is replaced, but not one that fails.
        status = self.child.reap() if self.child and not self.is_greeted else None
        if status and os.WIFEXITED(status):
            code = os.WEXITSTATUS(status)
            self.close("refused", f"the agent has ended with code {code}: see its standard error")
        self.close("ended", "the agent has ended")

    def _handle(self, fields: Fields) -> None:
        kind = fields["kind"]
        if kind == "completion":
            self._complete(fields)
        elif kind == "pong":
            if not self._may_block:
                self._judge()  # No pong hides that the deadline had passed.
            self._lease.on_pong(fields["sent"], fields["trustMs"])
        elif kind == "hello":
            self._greet(fields)
        elif kind == "recall":
            self._send_first(json.dumps({"kind": "heard", "recall": fields["recall"]}))
        elif kind == "closed":
            self.close(fields["reason"], fields.get("detail") or fields["reason"])
        else:
            self._pass_on(kind, fields)

    def _greet(self, hello: Fields) -> None:
        revision = hello.get("revision", 1)
        if revision < 4:
            why = "the agent runs Holdfast 0.4.0 or earlier, which is too old"
            self.close("refused", f"{why}: upgrade all nodes, programs and agents to 0.5.0 first")
            return
        if self._watch and revision >= 5:
            self._send(json.dumps(self._watch), self._urgent)
        self.is_greeted = True
        self.greeting.give(hello)

    def _pass_on(self, kind: str, fields: Fields) -> None:
        if kind == "holder" and (call := self._calls.get(fields["call"])):
            call.parts += (fields,)
        elif kind in ("lost", "blocking") and (claim := self.claims.get(fields["lock"])):
            if kind == "lost":
                claim.lose(fields)
            elif claim.on_blocking is not None:
                claim.on_blocking(fields)

    def _complete(self, fields: Fields) -> None:
        call = self._calls.get(fields["call"])
        if call is None:
            return
        if call.apply is not None:
            call.apply(fields)
        call.give(fields)
        del self._calls[call.number]

    def _send(self, text: str, wire: Wire) -> None:
        """Never blocks, because a stopped agent must not hold up a timeout or a loss."""
        line = text.encode() + b"\n"
        self._unsent += line if self._unsent else line[wire.send(line) :]

    def _send_first(self, text: str) -> None:
        """Overtakes the unsent lines but the first, which may be half written."""
        if not self._unsent:
            return self._send(text, self._urgent)
        # Earlier pings keep their place, so that no older pong follows a newer one.
        at = self._unsent.index(b"\n", max(0, self._unsent.rfind(b'{"kind":"ping"'))) + 1
        self._unsent[at:at] = text.encode() + b"\n"
