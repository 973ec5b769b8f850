"""On demand: with default settings, a busy program keeps its locks."""

import pytest
from conftest import output

#: A sleep that keeps the GIL stands for C code, and costs no processor time.
KEEP = "ctypes.PyDLL(None).usleep"


@pytest.mark.parametrize(
    ("threads", "work"),
    [(32, "pass"), (4, f"{KEEP}(100_000)"), (1, f"{KEEP}(3_000_000)"), (1, f"{KEEP}(10_000_000)")],
)
def test_checks_pass_beside_busy_threads(name, program, threads, work):
    process = program(f"""
        import ctypes, threading
        go, checks = threading.Event(), 0
        def spin():
            go.wait()
            while checks < 2 or time.monotonic() < end: {work}
        for _ in range({threads}): threading.Thread(target=spin, daemon=True).start()
        with lock({name!r}) as held:
            end = time.monotonic() + 8
            go.set()
            while checks < 2 or time.monotonic() < end:
                time.sleep(0.1)
                held.check()
                checks += 1
                if checks % 3 == 0:
                    with lock({name!r} + "-free", timeout=0): pass
        print("kept")
    """)
    assert output(process) == "kept\n"


def test_a_call_of_42_s_that_keeps_the_gil_costs_no_lock(name, program):
    process = program(f"""
        import ctypes
        with lock({name!r}) as held:
            ctypes.PyDLL(None).sleep(42)
            print(held.check())
    """)
    assert output(process) == "None\n"


def test_20000_tasks_cost_no_earlier_lock(name, program):
    process = program(f"""
        import asyncio
        async def work(number):
            async with lock({name!r} + str(number)): held.check()
        async def main():
            await asyncio.gather(*map(work, range(20000)))
        with lock({name!r}) as held: asyncio.run(main())
    """)
    assert output(process) == ""
