"""Holds a lock, and says so until it is lost."""

import sys
import time

from holdfast import lock

space, name = sys.argv[1:]
with lock(name, space=space) as held:
    while True:
        at = time.time_ns() // 1_000_000
        held.check()
        print("held", name, at, flush=True)
        time.sleep(0.05)
