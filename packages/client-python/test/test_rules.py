"""The protocol's rules of safety. The test plays the agent, line by line."""

import asyncio
import contextlib
import json
import os
import signal
import socket
import tempfile
import threading
import time

import pytest
from conftest import PATIENCE, attempt, in_thread, until

from holdfast import (
    AsyncLock,
    LockBusy,
    LockError,
    LockLost,
    _connection,
    configure,
    lead,
    lock,
    run_once_async,
    semaphore,
)

LONG = PATIENCE * 10_000


class Peer:
    """The agent's end of one connection."""

    def __init__(self, server, **more):
        self.socket = server.accept()[0]
        self.socket.settimeout(PATIENCE)
        self.lines = self.socket.makefile("rb")
        self.hello = self.read("hello")
        self.write(kind="hello", version=1, **{"revision": 4, **more})

    def read(self, kind):
        """The next line that is no ping. With `None`, the end of the connection."""
        end = time.monotonic() + PATIENCE
        for line in self.lines:
            assert time.monotonic() < end, "only pings have come"
            fields = json.loads(line)
            self.sent = fields.get("sent") or getattr(self, "sent", None)
            if fields["kind"] == kind:
                return fields
            assert fields["kind"] == "ping"
        assert kind is None

    def write(self, **fields):
        self.socket.sendall(json.dumps(fields).encode() + b"\n")

    def complete(self, call, outcome, **more):
        self.write(kind="completion", call=call["call"], outcome=outcome, **more)

    def grant(self, trust=LONG):
        call = self.read("request")
        self.write(kind="pong", sent=self.sent, trustMs=trust)
        self.complete(call, "granted", mode=call["mode"], token="1")
        return call["lock"]

    def close(self):
        self.lines.close()
        self.socket.close()


@pytest.fixture
def accept(monkeypatch, name):
    """Returns the next connection. The program's blocks end after all connections."""
    with contextlib.ExitStack() as stack:
        path = stack.enter_context(tempfile.TemporaryDirectory()) + "/agent"
        server = stack.enter_context(socket.socket(socket.AF_UNIX))
        server.bind(path)
        server.listen()
        server.settimeout(PATIENCE)
        monkeypatch.setenv("HOLDFAST_AGENT", path)
        monkeypatch.setattr(_connection, "WORK_WITHIN", 0)  # These blocks never end.
        configure(name=name)
        stack.callback(configure)
        yield lambda **more: stack.enter_context(contextlib.closing(Peer(server, **more)))


class Block:
    """A block that another thread enters, and that stays open."""

    def __init__(self, **options):
        self.lock = lock("a", **options)
        self.entry = in_thread(self.lock.__enter__)

    @property
    def held(self):
        return self.entry.result(PATIENCE)


@pytest.fixture
def holder(accept):
    block, peer = Block(), accept()
    block.number = peer.grant()
    block.held.check()
    return block, peer


def test_a_question_reads_the_clock_though_the_keeper_sleeps(holder, monkeypatch):
    block, peer = holder
    with block.held._claim.connection.guard:
        later = _connection.now() + LONG / 1000
        monkeypatch.setattr(_connection, "now", lambda: later)
        with pytest.raises(LockLost):
            block.held.check()
    peer.read(None)


async def inside(block, body):
    async with block:
        await body()


@pytest.mark.parametrize(
    ("kind", "call"),
    [
        ("request", lambda name, body: inside(lock(name), body)),
        ("request", lambda name, body: inside(AsyncLock(name), body)),
        ("request", lambda name, body: lock(name)(body)()),
        ("slot", lambda name, body: inside(semaphore(name, 1), body)),
        ("lead", lambda name, body: inside(lead(name), body)),
        ("run-once", lambda name, body: run_once_async(name, body, at_least=0)),
    ],
)
def test_no_body_starts_after_another_has_used_up_the_lease(accept, monkeypatch, kind, call):
    async def body(*_):
        started.append(True)
        later = _connection.now() + LONG / 1000
        monkeypatch.setattr(_connection, "now", lambda: later)

    async def main():
        tasks = [asyncio.ensure_future(call(str(at), body)) for at in range(12)]
        peer = await asyncio.to_thread(accept)
        calls = [await asyncio.to_thread(peer.read, kind) for _ in tasks]
        peer.write(kind="pong", sent=peer.sent, trustMs=LONG)
        for one in calls:
            peer.complete(one, "granted", mode="EX", token="1")
        peer.write(kind="recall", recall=1)
        peer.read("heard")  # All grants have arrived, and no task has run since.
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    started = []
    configure(may_block=0)
    asyncio.run(main())
    assert started == [True]


def test_a_late_pong_brings_no_lock_back_without_may_block(accept, monkeypatch):
    configure(may_block=0)
    block, peer = Block(), accept()
    peer.grant()
    with block.held._claim.connection.guard:
        peer.write(kind="pong", sent=peer.sent, trustMs=3 * LONG)
        later = _connection.now() + LONG / 1000
        monkeypatch.setattr(_connection, "now", lambda: later)
    peer.read(None)
    assert block.held.lost.is_set()


def test_an_earlier_deadline_counts_and_the_loss_comes_before_the_end(holder):
    block, peer = holder
    peer.write(kind="pong", sent=peer.sent, trustMs=300)
    peer.read(None)
    assert block.held._claim.is_lost


def test_a_loss_is_marked_before_the_recall_is_answered(holder):
    block, peer = holder
    other = Block()
    peer.grant()
    other.held.check()
    lost = json.dumps({"kind": "lost", "lock": block.number, "reason": "revoked", "new": 1})
    for byte in f'{{"kind":"unknown"}}\n{lost}\n'.encode():
        peer.socket.send(bytes([byte]))
    peer.write(kind="recall", recall=7)
    assert peer.read("heard")["recall"] == 7
    assert (block.held.lost.is_set(), other.held.lost.is_set()) == (True, False)


@pytest.mark.parametrize(
    "last", [b'{"kind":"closed","reason":"new"}\n', b"no JSON\n", b"[]\n", b""]
)
def test_the_end_loses_all_locks(holder, last):
    block, peer = holder
    peer.socket.sendall(last) if last else peer.close()
    assert block.held.lost.wait(PATIENCE)


def test_a_lock_is_given_up_before_the_agent_hears_of_it(holder):
    block, peer = holder
    converted = in_thread(lambda: block.held.convert("PR"))
    call = peer.read("convert")
    assert (block.held.mode, block.held.token) == ("PR", None)
    peer.complete(call, "granted", mode="PR")
    converted.result(PATIENCE)
    in_thread(block.held.unlock)
    peer.read("unlock")
    with pytest.raises(LockLost):
        block.held.check()


def test_a_failed_conversion_leaves_what_its_completion_says(holder):
    block, peer = holder
    for mode, ends, token in (("EX", (0, 9), 1), ("PR", (5, 20), None)):
        converted = in_thread(lambda: block.held.convert("PR", range=(5, 20)))
        has = {"mode": mode, "start": str(ends[0]), "end": str(ends[1])}
        peer.complete(peer.read("convert"), "timed-out", **has)
        assert isinstance(converted.exception(PATIENCE), LockBusy)
        assert (block.held.mode, block.held.range, block.held.token) == (mode, ends, token)


def test_a_child_waits_for_no_thread_of_its_parent(holder):
    block, peer = holder
    connection = block.held._claim.connection
    peer.close()
    until(lambda: connection.is_finished)
    in_thread(connection.guard.acquire).result(PATIENCE)
    if (pid := os.fork()) == 0:
        signal.alarm(PATIENCE)
        try:
            block.held.unlock()
        finally:
            os._exit(0)
    connection.guard = threading.RLock()  # Its thread has ended.
    assert os.waitpid(pid, 0)[1] == 0


def test_no_thread_passes_a_check_after_the_block(holder):
    block, peer = holder

    def leave():
        block.lock.__exit__(None, None, None)
        held = block.held
        for late in (held.check, lambda: held.unlock(value=b"a")):
            with pytest.raises(LockLost, match="is unlocked"):
                late()

    left = in_thread(leave)
    call = peer.read("unlock")
    with pytest.raises(LockLost, match="is unlocked"):
        block.held.check()
    peer.complete(call, "unlocked")
    left.result(PATIENCE)


def test_a_refused_value_leaves_no_lock(holder):
    block, peer = holder
    unlocked = in_thread(lambda: block.held.unlock(value=b"a"))
    peer.complete(peer.read("unlock"), "refused", reason="too long")
    assert "value" not in peer.read("unlock")
    with pytest.raises(LockError, match="too long"):
        unlocked.result(PATIENCE)


def test_a_grant_after_the_deadline_is_never_seen(accept):
    block, first = Block(), accept()
    first.grant(trust=0)
    first.read(None)
    second = accept()
    assert not block.entry.done()
    second.grant()
    block.held.check()


def test_a_request_is_repeated_unless_an_operator_has_ended_it(accept):
    block = Block()
    for reason in ("agent-stopped", "revoked"):
        peer = accept()
        peer.read("request")
        peer.write(kind="closed", reason=reason, detail=f"it was {reason}")
    with pytest.raises(LockError, match="it was revoked"):
        block.entry.result(PATIENCE)


def test_sessions_that_fail_in_a_row_end_the_request(accept, monkeypatch):
    monkeypatch.setattr("holdfast._retry.PAUSES", (0, 0))
    block = Block()
    for _ in range(3):
        accept().close()
    with pytest.raises(LockError, match="the agent has ended"):
        block.entry.result(PATIENCE)


def test_the_client_keeps_time_limits_itself(accept):
    block, peer = Block(mode="PR"), accept()
    peer.grant()
    with pytest.raises(LockBusy, match="no answer"):
        block.held.convert("CW", timeout=0)
    call = peer.read("convert")
    peer.read("cancel")
    assert block.held.mode == "CR"
    peer.complete(call, "granted", mode="CW", token="2")
    assert attempt("b", timeout=0.1) == "LockUnavailable"
    assert peer.read("request")["lock"] == peer.read("unlock")["lock"]
    assert (block.held.mode, block.held.token) == ("CW", 2)


def test_an_agent_that_never_greets_holds_up_no_time_limit(accept):
    assert attempt("a", timeout=0) == "LockUnavailable"


def test_a_missing_socket_is_reported(accept, monkeypatch, tmp_path):
    monkeypatch.setenv("HOLDFAST_AGENT", str(tmp_path / "none"))
    with pytest.raises(LockError, match=r"no agent answers at .*none"), lock("a"):
        pass


def test_may_block_trusts_no_lock_without_proof(accept, monkeypatch):
    configure(may_block=60)
    block, peer = Block(), accept()
    peer.grant(trust=60_000)
    held, real = block.held, _connection.now
    assert peer.hello["mayBlockMs"] == 60_000
    monkeypatch.setattr(_connection, "now", lambda: real() + 61)
    monkeypatch.setattr("holdfast._lease.PATIENCE_AFTER_STALL", 0.2)
    assert held.lost.is_set()


def test_a_fresh_pong_proves_a_lock_after_a_stall(accept, monkeypatch):
    block, peer = Block(), accept()
    peer.grant(trust=60_000)
    held, real, before = block.held, _connection.now, peer.sent
    assert peer.hello["mayBlockMs"] == 30_000
    monkeypatch.setattr("holdfast._lease.PATIENCE", LONG)
    monkeypatch.setattr("holdfast._lease.PATIENCE_AFTER_STALL", LONG)
    monkeypatch.setattr(_connection, "now", lambda: real() + 100)
    checked = in_thread(held.check)
    until(lambda: peer.read("ping")["sent"] >= before + 100_000)
    peer.write(kind="pong", sent=before, trustMs=60_000)
    peer.read("ping")
    assert not checked.done()
    peer.write(kind="pong", sent=peer.sent, trustMs=LONG)
    checked.result(PATIENCE)


@pytest.mark.parametrize(
    ("line", "reason", "text"),
    [
        ({"kind": "lost", "lock": 1, "reason": "revoked", "detail": "by Ann"}, "revoked", "by Ann"),
        ({"kind": "closed", "reason": "stalled", "detail": "no line"}, "stalled", "no line"),
        (None, "ended", "the agent has ended"),
    ],
)
def test_a_loss_carries_its_cause(holder, line, reason, text):
    block, peer = holder
    peer.write(**line) if line else peer.close()
    block.held.lost.wait(PATIENCE)
    with pytest.raises(LockLost, match=f"is lost: {text}") as lost:
        block.held.check()
    assert lost.value.reason == reason


def test_a_ping_overtakes_unsent_calls(holder):
    block, peer = holder
    connection = block.held._claim.connection
    with connection.guard:
        for _ in range(5000):
            connection.call(f'"kind":"back-up","padding":"{"x" * 500}"')
        connection._ping()
    kinds = [json.loads(peer.lines.readline())["kind"] for _ in range(4000)]
    assert "ping" in kinds[10:]


def test_a_call_with_a_timeout_waits_through_a_restart(accept, monkeypatch):
    monkeypatch.setattr("holdfast._retry.PAUSES", (0.01,))
    path = os.environ["HOLDFAST_AGENT"]
    os.rename(path, f"{path}-away")
    block = Block(timeout=PATIENCE)
    with pytest.raises(LockError, match="no agent answers"), lock("b", timeout=0.2):
        pass
    os.rename(f"{path}-away", path)
    for _ in range(3):
        accept().close()
    accept().grant()
    block.held.check()


def test_each_token_of_the_environment_reaches_a_shared_agent(accept, monkeypatch, tmp_path):
    for kind in ("CLIENT_TOKEN", "CLIENT_TOKEN_FILE", "ACCESS_TOKEN", "ACCESS_TOKEN_FILE"):
        (tmp_path / kind).write_text(f"{kind}\n")
        monkeypatch.setenv(f"HOLDFAST_{kind}", str(tmp_path / kind) if "FILE" in kind else kind)
        configure(name=kind)
        block, peer = Block(), accept()
        peer.grant()
        assert (peer.hello["token"], block.held.token) == (kind, 1)
    configure()
    for wrong in (os.devnull, str(tmp_path / "none")):
        monkeypatch.setenv("HOLDFAST_ACCESS_TOKEN_FILE", wrong)
        with pytest.raises(LockError, match="HOLDFAST_ACCESS_TOKEN_FILE"), lock("a"):
            pass


def test_a_token_of_the_environment_reaches_no_other_agent(accept, monkeypatch):
    monkeypatch.setenv("HOLDFAST_ACCESS_TOKEN", "that-of-production")
    configure(agent=os.environ["HOLDFAST_AGENT"])
    monkeypatch.setenv("HOLDFAST_AGENT", "/of/production")
    block, peer = Block(), accept()
    peer.grant()
    assert ("token" in peer.hello, block.held.token) == (False, 1)


@pytest.mark.parametrize("revision", [1, 3])
def test_an_older_agent_is_refused(accept, revision):
    call = in_thread(lambda: lock("a").__enter__())
    accept(revision=revision)
    with pytest.raises(LockError, match=r"the agent runs Holdfast 0\.4\.0 or .*0\.5\.0 first"):
        call.result(PATIENCE)
