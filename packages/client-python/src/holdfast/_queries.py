"""Who holds a lock, and who leads. An answer may be out of date when it arrives."""

from __future__ import annotations

from typing import NamedTuple

from ._connection import Call
from ._errors import failure
from ._held import end_of_wait
from ._lockspace import timeout_in, without_defaults
from ._retry import Retry
from ._terms import WHOLE, Fields, resource_json
from ._waiting import Steps, run, run_async


class Holder(NamedTuple):
    """A granted lock, and the program that has held it for `seconds`."""

    mode: str
    token: int | None
    range: tuple[int, int]
    label: str | None
    seconds: float
    session: str
    name: str | None
    host: str | None
    pid: int | None
    orphan: bool


class Leader(NamedTuple):
    """The number of a leader's term, and what it says about itself."""

    token: int
    about: str


def holders(
    name: str | bytes, *, space: str | bytes = "default", timeout: float | None = None
) -> list[Holder]:
    """The granted locks of that name, at most 1,000."""
    return _holders_of(run(_ask("holders", name, space, timeout)))


async def holders_async(
    name: str | bytes, *, space: str | bytes = "default", timeout: float | None = None
) -> list[Holder]:
    """As `holders`."""
    return _holders_of(await run_async(_ask("holders", name, space, timeout)))


def leader(
    name: str | bytes, *, space: str | bytes = "default", timeout: float | None = None
) -> Leader | None:
    """The leader of that election, or None while nobody leads."""
    return _leader_of(run(_ask("leader", name, space, timeout)))


async def leader_async(
    name: str | bytes, *, space: str | bytes = "default", timeout: float | None = None
) -> Leader | None:
    """As `leader`."""
    return _leader_of(await run_async(_ask("leader", name, space, timeout)))


class follow:
    """Gives the present leader and then each change to `for` or `async for`. None is nobody."""

    def __init__(self, name: str | bytes, *, space: str | bytes = "default") -> None:
        self._name, self._space, self._known = name, without_defaults(space), ""

    def __iter__(self) -> follow:
        return self

    def __aiter__(self) -> follow:
        return self

    def __next__(self) -> Leader | None:
        return run(self._next())

    async def __anext__(self) -> Leader | None:
        return await run_async(self._next())

    def _next(self) -> Steps[Leader | None]:
        call = yield from _ask("leader", self._name, self._space, None, self._known)
        present = _leader_of(call)
        self._known = f',"known":"{present.token if present else 0}"'
        return present


def count_slots(name: str, slots: int, space: str | bytes, timeout: float | None) -> Steps[int]:
    call = yield from _ask("in-use", name, space, timeout, f',"slots":{slots:d}')
    return int((call.fields or {})["count"])


def _ask(
    kind: str, name: str | bytes, space: str | bytes, timeout: float | None, more: str = ""
) -> Steps[Call]:
    timeout = timeout_in(space, timeout)
    body, retry = f'"kind":"{kind}"{resource_json(name, space)}{more}', Retry(name, timeout, "read")
    while True:
        connection = yield from retry.connect()
        number, call = connection.next_number(), None
        try:
            call = connection.call(f'{body},"lock":{number}')
            yield from connection.wait_for(call, end_of_wait(retry.left()))
        finally:
            if call is None or call.fields is None:
                connection.call(f'"kind":"cancel","lock":{number}')
        answer = call.fields
        if answer and answer.get("outcome") == "done":
            return call
        if answer is None or answer["kind"] != "closed":
            raise failure(name, answer, "read")
        yield from retry.pause(answer)


def _leader_of(call: Call) -> Leader | None:
    fields = call.fields or {}
    return Leader(int(fields["token"]), fields.get("about") or "") if fields.get("token") else None


def _holders_of(call: Call) -> list[Holder]:
    return [_holder_of(fields) for fields in call.parts]


def _holder_of(fields: Fields) -> Holder:
    return Holder(
        mode=fields["mode"],
        token=int(fields["token"]) if fields.get("token") else None,
        range=(int(fields["start"]), int(fields["end"])) if fields.get("start") else WHOLE,
        label=fields.get("label"),
        seconds=fields["forMs"] / 1000,
        session=fields["session"],
        name=fields.get("name"),
        host=fields.get("host"),
        pid=fields.get("pid"),
        orphan=bool(fields.get("orphan")),
    )
