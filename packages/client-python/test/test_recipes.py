"""Recipes, queries and the test kit, on the kit's own cluster."""

import asyncio
import os
import time
from datetime import datetime, timedelta, timezone

import pytest
from conftest import PATIENCE, attempt, in_thread, output

import holdfast
from holdfast import Lock, LockBusy, LockError, LockLost, follow, lead, lock, run_once, semaphore

pytestmark = pytest.mark.usefixtures("holdfast_kit")


@pytest.mark.parametrize("again", range(2))
def test_the_kit_makes_a_lock_busy_for_one_test(holdfast_kit, again):
    assert attempt("a", timeout=PATIENCE) == "granted"
    holdfast_kit.make_busy("a").unlock()
    holdfast_kit.make_busy("a")
    assert attempt("a", timeout=0) == "LockBusy"


def test_the_kit_wins_over_the_settings_and_serves_child_processes(holdfast_kit, program, tmp_path):
    holdfast_kit.make_busy("a")
    assert output(program("print(holdfast.Lock('a').acquire(False))")) == "False\n"
    try:
        holdfast.configure(agent=tmp_path / "none", token="that-of-production")
        assert attempt("a", timeout=0) == "LockBusy"
    finally:
        holdfast.configure()


@pytest.mark.parametrize("make", [lock, Lock, lead, lambda name: semaphore(name, 1)])
def test_the_kit_makes_a_lock_lost(holdfast_kit, make):
    with lock("other"), pytest.raises(LockLost, match="the test has taken it"), make("a"):
        holdfast_kit.make_lost("a")
    with pytest.raises(LookupError):
        holdfast_kit.make_lost("a")
    with make("a") as held:
        held.check()


def test_the_kit_reports_a_missing_command(monkeypatch):
    monkeypatch.setattr(holdfast, "COMMAND", ["./no-such-command"])
    cluster = holdfast.testing.Cluster()
    with pytest.raises(LockError, match="no-such-command"), cluster, cluster.kit():
        pass


def test_a_semaphore(holdfast_kit):
    rival = holdfast_kit.make_busy(semaphore("pool", 3, weight=2))
    with semaphore("pool", 3):
        for timeout in (0, 0.05):
            with pytest.raises(LockBusy), semaphore("pool", 3, timeout=timeout):
                pass
        rival.unlock()
        with semaphore("pool", 3, weight=2) as held:
            held.check()


def test_an_election():
    changes = follow("boss")
    assert (holdfast.leader("boss"), next(changes)) == (None, None)
    change = in_thread(lambda: next(changes))
    with lead("boss", about="hère") as term:
        assert change.result(PATIENCE) == (term.token, "hère")
        assert asyncio.run(holdfast.leader_async("boss")) == change.result()
        with pytest.raises(LockBusy), lead("boss", timeout=0):
            pass
        with pytest.raises(asyncio.TimeoutError):
            asyncio.run(asyncio.wait_for(changes.__anext__(), 0.05))
    assert asyncio.run(changes.__anext__()) is None


def test_holders():
    assert asyncio.run(holdfast.holders_async("a")) == []
    with lock("a", range=(0, 9), label="head") as held:
        (one,) = holdfast.holders("a")
        assert (*one[:4], one.pid) == ("EX", held.token, (0, 9), "head", os.getpid())


@pytest.mark.parametrize("again", range(2))
def test_a_job_runs_once(holdfast_kit, again):
    async def job(held):
        held.check()

    options = {"at_least": 600}
    assert asyncio.run(holdfast.run_once_async("job", job, **options))
    assert not run_once("job", pytest.fail, **options)
    holdfast_kit.make_busy("a")
    with pytest.raises(LockBusy):
        run_once("busy", lock("a", timeout=0)(print), **options)
    with pytest.raises(TypeError, match="finish the work"):
        run_once("lazy", lambda _: (yield), **options)
    assert run_once("short", id, at_least=0.05)


def test_a_job_runs_once_for_its_period_or_tick(holdfast_kit):
    now, noon = time.time(), datetime(2031, 1, 1, 12, tzinfo=timezone.utc)
    for first, again in [
        ({"every": 3600, "due_at": now}, {"every": timedelta(hours=1), "due_at": now}),
        ({"every": 3600, "due_at": now + 3600}, {"every": 3600, "due_at": now + 3600}),
        ({"tick": noon}, {"tick": "2031-01-01T13:00+01:00"}),
        ({"tick": noon.date()}, {"tick": "2031-01-01"}),
    ]:
        assert run_once("job", id, **first)
        assert not run_once("job", pytest.fail, **again)
    for wrong in [{}, {"every": 1, "tick": 1}, {"tick": ""}]:
        with pytest.raises(TypeError):
            run_once("job", pytest.fail, **wrong)


def test_a_time_is_skipped_and_logged_while_an_earlier_one_is_at_work(caplog):
    noon = datetime(2031, 1, 1, 12, tzinfo=timezone.utc)
    later, results = noon + timedelta(seconds=1), []
    assert run_once("job", lambda _: results.append(run_once("job", id, tick=later)), tick=noon)
    assert results == [False]
    assert "the run of 2031-01-01T12:00:01.000Z is skipped" in caplog.text
    assert run_once("job", id, tick=str(later))
    assert not run_once("job", pytest.fail, tick=int(later.timestamp() * 1000))


def test_a_job_whose_marker_is_refused_afterwards_raises(holdfast_kit):
    runs = []
    with pytest.raises(LockError, match=r"the job is done.*may run again"):
        run_once(
            "job", lambda _: runs.append(holdfast_kit.make_busy("job/ran")), tick=1, take_over=True
        )
    assert len(runs) == 1


def test_a_failed_job_raises_at_once_and_stays_marked(holdfast_kit):
    with pytest.raises(ZeroDivisionError):
        run_once("job", lambda _: 1 / 0, at_least=600)
    assert holdfast.holders("job/ran")
    assert not run_once("job", pytest.fail, at_least=600)


def test_a_semaphore_object_serves_many_blocks_and_counts_them():
    two = holdfast.Semaphore("a", 2)
    for _ in range(2):
        with two, two:
            assert (two.in_use(), two.acquire(False)) == (2, False)
    assert two.in_use() == 0

    async def use(pool):
        async with pool:
            return await pool.in_use()

    assert asyncio.run(use(holdfast.AsyncSemaphore("a", 5, weight=3))) == 3
    once = semaphore("a", 2)
    with once, pytest.raises(RuntimeError, match="use `Semaphore`"), once:
        pass
