"""A program sees a grant before the blocking callbacks that follow it."""

import asyncio
import json
import threading
import time

import pytest
from conftest import PATIENCE, in_thread, until
from test_rules import LONG, accept  # noqa: F401

from holdfast import Lock, _held, lock

SEEN = ["granted", "PW", "EX"]


def grant_and_block(peer, kind):
    """The grant and its notices arrive in one read."""
    call = peer.read(kind)
    lines = [
        {"kind": "pong", "sent": peer.sent, "trustMs": LONG},
        {"kind": "completion", "call": call["call"], "outcome": "granted", "mode": call["mode"]},
        *({"kind": "blocking", "lock": call["lock"], "mode": mode} for mode in SEEN[1:]),
    ]
    peer.socket.sendall("".join(json.dumps(line) + "\n" for line in lines).encode())


@pytest.fixture
def slow_caller(monkeypatch):
    """Between its answer and its return, a call waits as on a busy machine."""
    wait = _held.Call.wait
    monkeypatch.setattr(_held.Call, "wait", lambda *args: (wait(*args), time.sleep(0.1)))


@pytest.mark.usefixtures("slow_caller")
@pytest.mark.parametrize("way", ["lock", "Lock", "convert"])
def test_in_threads(accept, way):  # noqa: F811
    seen = []
    options = {"mode": "NL", "on_blocking": lambda _, mode: seen.append(mode)}

    def work():
        held = (Lock if way == "Lock" else lock)("a", **options).__enter__()
        if way == "convert":
            held.convert("PR")
        seen.append("granted")
        return held

    working, peer = in_thread(work), accept()
    if way == "convert":
        peer.grant()
    grant_and_block(peer, "convert" if way == "convert" else "request")
    working.result(PATIENCE)
    until(lambda: len(seen) == 3)
    assert seen == SEEN


def test_a_notice_comes_while_a_conversion_waits(accept):  # noqa: F811
    noticed = threading.Event()
    entering = in_thread(lock("a", mode="PR", on_blocking=lambda *_: noticed.set()).__enter__)
    peer = accept()
    number = peer.grant()
    in_thread(lambda: entering.result(PATIENCE).convert("EX"))
    peer.read("convert")
    peer.write(kind="blocking", lock=number, mode="EX")
    assert noticed.wait(PATIENCE)


@pytest.mark.parametrize("layers", [0, 4])
@pytest.mark.parametrize("way", ["request", "convert"])
def test_in_tasks(accept, way, layers):  # noqa: F811
    seen = []

    async def wrapped(call, left):
        inner = wrapped(call, left - 1) if left else None
        return await (asyncio.wait_for(asyncio.gather(inner), PATIENCE) if inner else call)

    async def work():
        block = lock("a", mode="NL", on_blocking=lambda _, mode: seen.append(mode))
        call = (await block.__aenter__()).convert("PR") if way == "convert" else block.__aenter__()
        await wrapped(call, layers)
        seen.append("granted")
        while len(seen) < 3:
            await asyncio.sleep(0.001)

    working, peer = in_thread(lambda: asyncio.run(work())), accept()
    if way == "convert":
        peer.grant()
    grant_and_block(peer, way)
    working.result(PATIENCE)
    assert seen == SEEN
