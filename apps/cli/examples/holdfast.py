"""Locks of Holdfast for Python 3.9 or later. Copy this file; it needs only the `holdfast` command.

Prefer the package in packages/client-python, which runs the same programs. It keeps its locks when a node stops,
and tells of each loss in time.

    from holdfast import lock

    with lock("order/42", timeout=5) as held:
        for row in rows:
            held.check()                    # raises LockLost; `held.lost` is a threading.Event
            store.write(row, held.token)    # the store refuses a lower token than it has seen

One `holdfast shell --json` serves all threads, with the settings and variables of the command. It keeps the locks
while Python is busy, and ends with Python. A lock is lost when its node or that process dies. No notice comes
while that process is stalled, so only the token protects a store for certain.
"""

import itertools
import json
import os
import queue
import shutil
import subprocess
import threading
from contextlib import contextmanager

COMMAND = [shutil.which("holdfast") or "holdfast"]
MODES = ("NL", "CR", "CW", "PR", "PW", "EX")
# The time for the shell to start, in seconds. Its own timeout does not count in an outage.
_SLACK = 5


class LockError(Exception):
    """The lock was not granted. The message says why."""


class LockBusy(LockError):
    """Another program had the lock until the time was up."""

    reason = "busy"


class LockUnavailable(LockBusy):
    """The cluster could not answer until the time was up. The lock may be free."""

    reason = "unavailable"


class LockLost(LockError):
    """The lock may no longer be trusted: stop writing."""


class Held:
    """A granted lock. `token` is None in a mode that only reads."""

    def __init__(self, name):
        self.name = name
        self.token = None
        self.lost = threading.Event()
        self._answers = queue.SimpleQueue()
        self._open_calls = 0
        self._is_abandoned = False

    def check(self):
        if self.lost.is_set():
            raise LockLost(f"the lock {self.name!r} is lost")


@contextmanager
def lock(name, *, mode="EX", space="default", timeout=None, label=None):
    """Waits for the lock, at most `timeout` seconds. Raises LockLost at the end of a block that has lost it."""
    request = _request(name, mode, space, timeout, label)
    shell, held = _present_shell(), Held(name)
    with shell.slot(held) as slot:
        shell.send(slot, request)
        answer = shell.answer(held, None if timeout is None else float(timeout) + _SLACK)
        outcome = answer["outcome"]
        is_blocked = outcome in ("denied", "timed-out")
        if is_blocked and shell.hears_all():
            raise LockBusy(f"another program has the lock {name!r}")
        if is_blocked or outcome == "late":
            held._is_abandoned = True
            raise LockUnavailable(f"the lock {name!r} is unavailable: see `holdfast status`")
        if outcome != "granted":
            raise LockError(f"the lock {name!r} was not granted: {answer.get('reason', outcome)}")
        held.token = int(answer["token"]) if "token" in answer else None
        yield held
        held.check()


def _request(name, mode, space, timeout, label):
    """Checks each word, because a wrong line would end the shell, and all its locks."""
    if mode not in MODES:
        raise ValueError(f"the mode must be one of {', '.join(MODES)}")
    # With `alone`, two threads wait for each other like two programs.
    request = {"do": "request", "name": _hex(name), "mode": mode, "space": _hex(space), "alone": True, "notify": False}
    if timeout is not None and not 0 <= timeout < 1e9:
        raise ValueError("the timeout must be None, or a number of seconds from 0")
    if timeout is not None:
        request.update({"timeout": max(1, round(timeout * 1000))} if timeout else {"no-queue": True})
    if label is not None and not (label.strip() and label.isprintable() and "\ufffd" not in label):
        raise ValueError("the label must be a printable text")
    return request if label is None else {**request, "label": label}


def _hex(name):
    data = name.encode() if isinstance(name, str) else name
    if not 1 <= len(data) <= 255:
        raise ValueError("a name has 1 to 255 bytes")
    return f"hex:{data.hex()}"


class _Shell:
    def __init__(self):
        self.pid = os.getpid()
        self.end = None
        self._slots = {}
        self._guard = threading.Lock()
        self._writing = threading.Lock()
        self._asking = threading.Lock()
        self._reports = queue.SimpleQueue()
        # In a session of its own, Ctrl-C does not take the locks from a block that still cleans up.
        self._process = subprocess.Popen(
            [*COMMAND, "shell", "--json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
        )
        threading.Thread(target=self._listen, daemon=True).start()

    @contextmanager
    def slot(self, held):
        """Gives the lock a name in the shell. At the end, unlocks it or withdraws its request."""
        with self._guard:
            slot = next(name for name in (f"l{n}" for n in itertools.count()) if name not in self._slots)
            self._slots[slot] = held
            if self.end is not None:
                held._answers.put(self.end)
        try:
            yield slot
        finally:
            # The child of a fork leaves the lock to its parent.
            if self.pid == os.getpid():
                self._free(slot, held)

    def _free(self, slot, held):
        held.lost.set()  # Threads that the block has started must stop before the lock passes on.
        self.send(slot, {"do": "unlock"})
        if held._is_abandoned:
            return
        while held._open_calls > 0 and self.end is None:
            self.answer(held)
        with self._guard:
            del self._slots[slot]

    def send(self, slot, call):
        self._slots[slot]._open_calls += 1
        self._write({**call, "lock": slot})

    def _write(self, line):
        try:
            with self._writing:
                self._process.stdin.write(json.dumps(line).encode() + b"\n")
                self._process.stdin.flush()
        except (OSError, ValueError):
            pass  # The shell has ended, which `_listen` reports.

    def answer(self, held, timeout=None):
        try:
            answer = held._answers.get(timeout=timeout)
        except queue.Empty:
            return {"outcome": "late"}
        held._open_calls -= 1
        return answer

    def hears_all(self):
        """A node counts the locks of a dead one until the recovery. So a lock is busy only if all answer."""
        with self._asking:
            self._reports = reports = queue.SimpleQueue()
            self._write({"do": "query", "what": "status", "scope": "cluster"})
            try:
                status = reports.get(timeout=1)["status"]
            except queue.Empty:
                return False
        return status["active"] and all("counts" in m or m["node"] == status["node"] for m in status["members"])

    def _listen(self):
        reason = "the command `holdfast shell` has ended"
        for line in self._process.stdout:
            event = json.loads(line) if line.endswith(b"\n") else {}
            if event.get("event") == "fault" or event.get("outcome") == "closed":
                reason = event.get("message") or event.get("detail") or event["reason"]
                break
            if "report" in event:
                self._reports.put(event["report"])
            held = self._slots.get(event.get("of"))
            if held is not None and event["outcome"] == "lost":
                held.lost.set()
            if held is not None and "call" in event:
                held._answers.put(event)
        with self._guard:
            self.end = {"outcome": "lost", "reason": reason}
            for held in self._slots.values():
                held.lost.set()
                held._answers.put(self.end)
        self._process.kill()
        self._process.wait()


_shell = None
_starting = threading.Lock()


def _present_shell():
    global _shell
    with _starting:
        if _shell is None or _shell.end is not None or _shell.pid != os.getpid():
            _shell = _Shell()
        return _shell
