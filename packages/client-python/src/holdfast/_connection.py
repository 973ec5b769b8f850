"""One session with an agent: its lines, its pings and its deadline.

A keepalive thread pings and handles the lines. To avoid a thread switch, the caller
of the only open call reads its own completion. It touches no line about other locks, because a
KeyboardInterrupt could make it drop one.
"""

from __future__ import annotations

import itertools
import json
import math
import os
import queue
import select
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress

from ._terms import Fields
from ._waiting import Answer, now

PING_EVERY = 0.25
#: How long a caller reads for itself, and the keepalive thread leaves the socket to such callers.
TURN = 0.005
#: With `may_block`, a program that has stalled waits this long for proof of its locks.
DOUBT = 2.0
#: How long a child agent gets to end by itself.
CHILD_ENDS_WITHIN = 3.0

_NO_SIGNAL = getattr(socket, "MSG_NOSIGNAL", 0)
_decode = json.JSONDecoder().raw_decode


class Claim(Answer):
    """A lock or a request, as its connection sees it. Its answer reports its loss."""

    connection: Connection | None = None
    is_granted = is_given_up = is_lost = False
    on_blocking: Callable[[str], None] | None = None
    #: Keeps a weak reference to the lock's block alive, so that its callback runs.
    watch: object = None

    def lose(self, why: Fields) -> None:
        if not self.is_given_up and not self.is_lost:
            self.give(why)
            self.is_lost = True

    def loss(self) -> Fields | None:
        """Reads the clock first, because the keepalive thread may be late."""
        if self.connection is not None:
            self.connection.look_at_clock()
        return self.fields


class Call(Answer):
    """An open call. `apply` sees its completion in the order of the lines, perhaps twice."""

    def __init__(self, connection: Connection, apply: Callable[[Fields], None] | None) -> None:
        self.wakers = []
        self.number = connection.next_number()
        self.apply = apply
        self._connection = connection

    def wait(self, until: float) -> None:
        self._connection.read_for(self)
        if self.fields is None:
            super().wait(until)

    async def wait_async(self, until: float) -> None:
        self._connection.wake_keeper()
        await super().wait_async(until)


class Connection:
    """All threads and tasks of a program share one."""

    def __init__(
        self, channel: socket.socket, child: subprocess.Popen[bytes] | None, hello: Fields
    ) -> None:
        self.pid = self._guard_pid = os.getpid()
        self.child = child
        self.guard = threading.RLock()
        self.next_number = itertools.count(1).__next__
        self.claims: dict[int, Claim] = {}
        #: The agent's `hello`, or `end`.
        self.greeting = Answer()
        #: Why the connection has ended, as a line `closed`.
        self.end: Fields | None = None
        #: The keepalive thread closes a retired connection after its last lock.
        self.is_retired = False
        self.keeper = threading.Thread(target=self._keep, name="holdfast", daemon=True)
        self._channel, self._descriptor = channel, channel.fileno()
        self._calls: dict[int, Call] = {}
        self._unread = b""
        self._unsent = bytearray()
        self._may_block = bool(hello.get("mayBlockMs"))
        self._deadline = self._pinged_at = self._doubt_until = -math.inf
        self._turn_until = 0.0
        self._callers_read = self._is_napping = False
        self._bell: queue.SimpleQueue[None] = queue.SimpleQueue()
        channel.setblocking(False)
        self._send(json.dumps(hello))

    def call(self, body: str, apply: Callable[[Fields], None] | None = None) -> Call:
        """`body` has its fields as JSON. It gets `end` if the connection ends first."""
        call = Call(self, apply)
        with self.guard:
            if self.end is not None:
                call.give(self.end)
                return call
            self._ping_if_due()
            self._send(f'{{"call":{call.number},{body}}}')
            self._calls[call.number] = call
        return call

    def look_at_clock(self) -> None:
        """Returns when the deadline is in the future, or when all locks are marked as lost."""
        if self.pid != os.getpid():
            self.leave_to_parent()  # A fork in C code runs no hook.
        while self.end is None and now() >= self._deadline:
            with self.guard:
                if not self._judge():
                    return
            time.sleep(0.001)

    def close(self, reason: str, detail: str) -> None:
        """Marks all locks as lost, and only then lets the agent know."""
        with self.guard:
            end = self.end or {"kind": "closed", "reason": reason, "detail": detail}
            for claim in list(self.claims.values()):
                claim.lose(end)
            self.end = end  # From here on, no thread looks at the clock.
            with suppress(OSError):
                self._channel.shutdown(socket.SHUT_RDWR)
            for answer in [self.greeting, *self._calls.values()]:
                if answer.fields is None:
                    answer.give(end)

    def leave_to_parent(self) -> None:
        """In the child of a fork: drops the copy of the socket, and tells the agent nothing."""
        if self._guard_pid == os.getpid():
            return
        self._channel.close()
        if self.child is not None:
            self.child.returncode = 0
        self.guard = threading.RLock()  # A thread of the parent may have held it.
        self.close("forked", "it belongs to the parent of this process")
        self._guard_pid = os.getpid()

    def read_for(self, call: Call) -> None:
        """Lets the caller read its own completion, if that comes soon."""
        if len(self._calls) == 1:
            self._turn_until = until = now() + TURN
            self._callers_read = True
            try:
                while call.fields is None and self._poll(select.POLLIN, until - now()):
                    if not self._take_line_for(call):
                        break
            finally:
                self._turn_until = 0.0
        if self._calls:
            self.wake_keeper()

    def wake_keeper(self) -> None:
        if self._is_napping and not self._turn_until:
            self._is_napping = False
            self._bell.put(None)

    def _take_line_for(self, call: Call) -> bool:
        """Handles the next line if it is a pong or the call's completion.

        The line stays in the socket until then. After an interrupt, it is handled again.
        """
        try:
            with self.guard:
                if self._unread or self.end is not None:
                    return False
                data = self._channel.recv(4096, socket.MSG_PEEK)
                length = data.index(b"\n") + 1
                fields = _decode(data[:length].decode())[0]
                if fields["kind"] != "pong" and fields["call"] != call.number:
                    return False
                self._handle(fields)
                self._channel.recv(length)
        except (BlockingIOError, ConnectionError, ValueError, KeyError, TypeError):
            return False
        return True

    def _keep(self) -> None:
        try:
            while self.end is None:
                self._rest()
                with self.guard:
                    self._work()
        finally:
            self.close("failed", "the client's thread has failed")
            self._channel.close()
            self._reap()

    def _rest(self) -> None:
        self._is_napping = True
        if now() < self._turn_until or (self._callers_read and not self._calls):
            self._callers_read = False
            with suppress(queue.Empty):
                self._bell.get(timeout=TURN)
            return
        self._is_napping = False
        time_now = now()
        times = (self._pinged_at + PING_EVERY, self._deadline, self._doubt_until)
        rest = min([PING_EVERY, *(then - time_now for then in times if then > time_now)])
        self._poll(select.POLLIN | (select.POLLOUT if self._unsent else 0), rest)

    def _work(self) -> None:
        if now() >= self._turn_until:
            self._read()
        if self._unsent:
            del self._unsent[: self._write(bytes(self._unsent[:65536]))]
        if self.claims or self._calls:
            self._ping_if_due()
            self._judge()
        elif self.is_retired:
            self.close("retired", "the program has changed its settings")

    def _judge(self) -> bool:
        """Ends the connection at the deadline. Returns True while the locks are in doubt."""
        if now() < self._deadline or not any(c.is_granted for c in list(self.claims.values())):
            return False
        self._ping_if_due()
        if now() < self._doubt_until:
            return True
        self.close("deadline", "the agent has not confirmed it in time")
        return False

    def _ping_if_due(self) -> None:
        time_now = now()
        if time_now < self._pinged_at + PING_EVERY:
            return
        if self._may_block and time_now > self._pinged_at + 2 * PING_EVERY:
            self._doubt_until = time_now + DOUBT
        self._pinged_at = time_now
        self._send(f'{{"kind":"ping","sent":{int(time_now * 1000)}}}')

    def _read(self) -> None:
        try:
            data = self._channel.recv(65536)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self.close("ended", "the agent has ended")
        *lines, self._unread = (self._unread + data).split(b"\n")
        for line in lines:
            try:
                if self.end is None:
                    self._handle(json.loads(line.decode()))
            except (ValueError, KeyError, TypeError):
                self.close("refused", f"the agent has written a wrong line: {line[:60]!r}")

    def _handle(self, fields: Fields) -> None:
        kind = fields["kind"]
        if kind == "completion":
            self._complete(fields)
        elif kind == "pong":
            if not self._may_block:
                self._judge()  # No pong hides that the deadline had passed.
            self._deadline = (fields["sent"] + fields["trustMs"]) / 1000
        elif kind == "hello":
            self.greeting.give(fields)
        elif kind == "recall":
            self._send(json.dumps({"kind": "heard", "recall": fields["recall"]}))
        elif kind == "closed":
            self.close(fields["reason"], fields.get("detail") or fields["reason"])
        elif kind in ("lost", "blocking") and (claim := self.claims.get(fields["lock"])):
            if kind == "lost":
                claim.lose(fields)
            elif claim.on_blocking is not None:
                claim.on_blocking(fields["mode"])

    def _complete(self, fields: Fields) -> None:
        call = self._calls.get(fields["call"])
        if call is None:
            return
        if call.apply is not None:
            call.apply(fields)
        call.give(fields)
        del self._calls[call.number]

    def _send(self, text: str) -> None:
        """Never blocks, because a stopped agent must not hold up a timeout or a loss."""
        line = text.encode() + b"\n"
        self._unsent += line if self._unsent else line[self._write(line) :]

    def _write(self, data: bytes) -> int:
        try:
            return self._channel.send(data, _NO_SIGNAL)
        except OSError as error:
            if error.errno is None:
                raise  # A signal handler has raised it, as for an alarm.
            return 0  # The socket is full, or the keepalive thread will read its end.

    def _poll(self, events: int, seconds: float) -> bool:
        poll = select.poll()
        poll.register(self._descriptor, events)
        return seconds > 0 and bool(poll.poll(seconds * 1000))

    def _reap(self) -> None:
        if self.child is None:
            return
        with suppress(subprocess.TimeoutExpired):
            self.child.wait(CHILD_ENDS_WITHIN)
        self.child.kill()
        self.child.wait()
