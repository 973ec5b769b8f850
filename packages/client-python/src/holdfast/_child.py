"""An agent that the program starts for itself."""

from __future__ import annotations

import posix
import subprocess
from typing import Any

from ._errors import CommandNotFound
from ._native import sleep


class Child:
    #: None before the start and after the end.
    pid: int | None = None

    def start(self, args: list[str], end: int) -> None:
        try:
            # In a session of its own, Ctrl-C does not take the locks from a block that cleans up.
            process = subprocess.Popen(args, stdin=end, stdout=end, start_new_session=True)
        except FileNotFoundError as error:
            advice = "put it on the PATH, or set HOLDFAST_AGENT to the socket of an agent"
            raise CommandNotFound(f"the command {args[0]!r} is not found: {advice}") from error
        # `reap` takes over, because a patched `Popen` works only in the thread of its hub.
        self.pid, process.returncode = process.pid, 0

    def reap(
        self, waitpid: Any = posix.waitpid, kill: Any = posix.kill, sleep: Any = sleep
    ) -> int | None:
        """Gives the child 3 s to end by itself, and returns its wait status if that is known.

        It uses no global, because it also runs when the interpreter has cleared the modules.
        """
        wnohang, sigkill = 1, 9
        status: int | None = None
        pid = self.pid  # Another thread may reap it, too.
        for step in range(1000 if pid else 0):
            try:
                ended, status = waitpid(pid, wnohang)
            except ChildProcessError:
                ended, status = True, None  # The program reaps all its children itself.
            if ended:
                break
            if step == 600:
                kill(pid, sigkill)
            sleep(0.005)
        self.pid = None
        return status
