"""Adds 1 to the number in a file, five times."""

import sys
import time
from pathlib import Path

from holdfast import lock

file = Path(sys.argv[1])
for _ in range(5):
    with lock("counter") as held:
        number = int(file.read_text()) + 1
        time.sleep(0.1)
        held.check()
        file.write_text(str(number))
        print(number, flush=True)
