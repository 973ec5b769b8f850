"""Defaults of a lockspace, a leader that campaigns again, and the results of lost locks."""

import asyncio
import math
import pickle
import threading

import pytest

import holdfast
from holdfast import Lock, LockBusy, LockLost, Lockspace, lead, lock, semaphore

pytestmark = pytest.mark.usefixtures("holdfast_kit")
SHOP = Lockspace("shop", timeout=0.2, label="billing")


def test_each_call_takes_the_defaults(holdfast_kit):
    holdfast_kit.make_busy("a/1", space="shop")
    for block in (lock("a/1", space=SHOP), Lock("a/1", space=SHOP), semaphore("a", 1, space=SHOP)):
        with pytest.raises(LockBusy), block:
            pass
    with lock("a/1", mode="NL", space=SHOP, timeout=60) as held:
        assert "billing" in [one.label for one in holdfast.holders("a/1", space="shop")]
        with pytest.raises(LockBusy):
            held.convert("EX")


@pytest.mark.parametrize(
    "block",
    [
        lock("a", space=SHOP, timeout=60),
        lock("a", space=SHOP, timeout=math.inf),
        lead("a", space=SHOP),
    ],
)
def test_a_campaign_and_a_call_with_its_own_timeout_outlast_the_default(holdfast_kit, block):
    threading.Timer(1.5, holdfast_kit.make_busy("a", space="shop").unlock).start()
    with block as held:
        held.check()


@pytest.mark.parametrize("is_async", [False, True])
def test_a_leader_campaigns_again_after_each_lost_term(holdfast_kit, caplog, is_async):
    tokens, about = [], '"\0' * 490

    def work(term):
        tokens.append(term.token)
        if len(tokens) == 3:
            return holdfast.leader("boss")
        holdfast_kit.make_lost("boss")
        if len(tokens) == 2:
            raise OSError("the database refuses the token")

    async def work_async(term):
        return work(term)

    boss = lead("boss", about=about)
    result = asyncio.run(boss.run_async(work_async)) if is_async else boss.run(work)
    assert (result, tokens) == ((tokens[2], about), sorted(set(tokens)))
    assert "refuses the token" in caplog.text
    with pytest.raises(ZeroDivisionError):
        boss.run(lambda term: 1 / 0)
    assert holdfast.leader("boss") is None


def test_a_loss_carries_the_result_of_its_own_function(holdfast_kit):
    @lock("a")
    def inner():
        holdfast_kit.make_lost("a")
        return "secret"

    @lock("b")
    async def outer():
        holdfast_kit.make_lost("b")

    with pytest.raises(LockLost) as lost:
        inner()
    assert (lost.value.has_result, lost.value.result) == (True, "secret")
    assert b"secret" not in pickle.dumps(lost.value)
    with pytest.raises(LockLost) as lost:
        asyncio.run(outer())
    assert (lost.value.has_result, lost.value.result) == (True, None)
    with pytest.raises(LockLost) as lost:
        lock("c")(lambda: inner())()
    assert not lost.value.has_result
