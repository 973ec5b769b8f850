"""Reads a time in ms from each line, locks and unlocks for that long, and writes the median time
of a pair in ms. With a port as its argument, it uses redis-py's lock instead of Holdfast."""

import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from statistics import median
from time import perf_counter


def chosen_lock() -> Callable[[], AbstractContextManager[object]]:
    if len(sys.argv) > 1:
        from redis import Redis

        client = Redis(host="127.0.0.1", port=int(sys.argv[1]))
        return lambda: client.lock("lane/0", timeout=30, blocking_timeout=5)
    from holdfast import lock

    return lambda: lock("lane/0", timeout=5)


new_lock = chosen_lock()
for line in sys.stdin:
    times = []
    end = perf_counter() + float(line) / 1000
    while (begin := perf_counter()) < end or not times:
        with new_lock():
            pass
        times.append(perf_counter() - begin)
    print(median(times) * 1000, flush=True)
