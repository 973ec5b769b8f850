"""A private cluster for tests, and the faults that a program should survive.

pytest offers it as the fixture `holdfast_kit`. Elsewhere:

    with Cluster() as cluster, cluster.kit() as kit:
        kit.make_busy("order/42")
"""

from __future__ import annotations

import os
import secrets
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import IO
from unittest import mock

import holdfast

from ._block import Block
from ._errors import LockError
from ._held import Held
from ._lock import lock
from ._program import connections, use_test_agent
from ._recipes import Run
from ._terms import resource_json
from ._waiting import now

__all__ = ["Cluster", "Kit"]

_PATIENCE = 60.0
#: Runs a command until the end of the input, so that it also ends when the tests are killed.
#: It needs a process group of its own.
_UNTIL_EOF = 'exec 3<&0; (read line <&3; kill -9 0) & exec "$@"'


class Kit:
    """Makes locks busy or lost. Its methods also serve asynchronous tests."""

    def __init__(self, agent: str) -> None:
        #: The path of the agent's socket.
        self.agent = agent

    def make_busy(
        self, name: str | bytes | Block, *, mode: str = "EX", space: str | bytes = "default"
    ) -> Held:
        """Holds the lock as a rival, until `unlock()` of the result or the end of the test.

        In place of a name, it takes a `lock`, a `semaphore` or a `lead`.
        """
        block = name if isinstance(name, Block) else lock(name, mode=mode, space=space)
        held = block.__enter__()
        held.hand_over()
        held._claim.resource = ""  # `make_lost` is for the locks of the program.
        return held

    def make_lost(self, name: str | bytes, *, space: str | bytes = "default") -> None:
        """Takes each lock, slot, lead or run of that name from this process, like an operator."""
        resource = resource_json(name, space)
        found = [
            (connection, number, claim)
            for connection in connections
            for number, claim in list(connection.claims.items())
            if claim.resource == resource and claim.is_granted and not claim.is_lost
        ]
        if not found:
            raise LookupError(f"this process does not hold {name!r} in the lockspace {space!r}")
        for connection, number, claim in found:
            claim.lose({"kind": "lost", "reason": "revoked", "detail": "the test has taken it"})
            # The unlock of a run ends only after its `at_least`.
            connection.call(f'"kind":"unlock","lock":{number}').wait(now() + 1)


class Cluster:
    """One real node and its agent, on loopback. They start with the first `kit`."""

    def __init__(self) -> None:
        self._stack = ExitStack()
        self._agent: str | None = None

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self._agent = None
        self._stack.close()

    @contextmanager
    def kit(self) -> Iterator[Kit]:
        """Sends all locks to this cluster, whatever `configure` says, and frees them at the end."""
        self._agent = agent = self._agent or self._start()
        earlier, runs = connections[:], Run.count
        with mock.patch.dict(os.environ, _variables(HOLDFAST_AGENT=agent), clear=True):
            use_test_agent(agent)
            try:
                with lock("holdfast-kit", mode="NL", timeout=_PATIENCE):
                    pass  # Now the node grants, so that no short timeout of a test expires.
                yield Kit(agent)
            finally:
                for connection in set(connections) - set(earlier):
                    connection.close("test", "the test has ended")
                    connection.hang_up()
                use_test_agent(None)
                if Run.count > runs:
                    self.__exit__()  # The mark of a run would outlive its test.

    def _start(self) -> str:
        folder = self._stack.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-"))
        log = self._stack.enter_context(open(f"{folder}/log", "a+"))  # noqa: SIM115
        variables = _variables(HOLDFAST_CLIENT_TOKEN=secrets.token_hex(16), XDG_RUNTIME_DIR=folder)
        node = ["node", "--name=test", "--port=0", "--quick-start", f"--data-dir={folder}/data"]
        agent = ["agent", f"--address=unix:{folder}/node"]
        self._launch([*node, "--socket-path", f"{folder}/node"], variables, log)
        self._launch([*agent, "--socket", f"{folder}/agent"], variables, log)
        return f"{folder}/agent"

    def _launch(self, args: list[str], variables: dict[str, str], log: IO[str]) -> None:
        """Returns when the socket exists that the last argument names."""
        process = subprocess.Popen(
            ["/bin/sh", "-c", _UNTIL_EOF, "sh", *holdfast.COMMAND, *args],
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=log,
            env=variables,
            start_new_session=True,
        )
        self._stack.enter_context(process)
        self._stack.callback(process.kill)  # A forked worker may keep the input open.
        until = now() + _PATIENCE
        while not os.path.exists(args[-1]):
            if process.poll() is not None or now() > until:
                log.seek(0)
                raise LockError(f"`holdfast {args[0]}` has not started: {log.read()[-1000:]}")
            time.sleep(0.01)


def _variables(**own: str) -> dict[str, str]:
    return {**{k: v for k, v in os.environ.items() if not k.startswith("HOLDFAST_")}, **own}
