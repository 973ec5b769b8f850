"""Plays calls on the open file description locks of Linux.

Reads {owners, calls} as JSON. Prints for each call its answer and the ranges of all owners after it.
"""
import fcntl, json, os, struct, sys, tempfile

TYPES = {"read": fcntl.F_RDLCK, "write": fcntl.F_WRLCK, None: fcntl.F_UNLCK}
FLOCK = "hhqqi4x"


def ranges_of(fd):
    with open(f"/proc/self/fdinfo/{fd}") as info:
        locks = [line.split() for line in info if line.startswith("lock:")]
    found = sorted((int(words[-2]), words[-1], words[4].lower()) for words in locks)
    return [f"{mode} {start}-{end}" for start, end, mode in found]


def answer_to(fd, call):
    flock = struct.pack(FLOCK, TYPES[call.get("mode")], 0, int(call["start"]), int(call["length"]), 0)
    try:
        if call["do"] != "test":
            fcntl.fcntl(fd, fcntl.F_OFD_SETLK, flock)
            return "done"
        kind, _, start, length, _ = struct.unpack(FLOCK, fcntl.fcntl(fd, fcntl.F_OFD_GETLK, flock))
    except BlockingIOError:
        return "busy"
    except (OSError, struct.error):
        return "invalid"
    if kind == fcntl.F_UNLCK:
        return "free"
    return f"{'read' if kind == fcntl.F_RDLCK else 'write'} {start}-{start + length - 1 if length else 'EOF'}"


play = json.load(sys.stdin)
with tempfile.NamedTemporaryFile() as file:
    fds = [os.open(file.name, os.O_RDWR) for _ in range(play["owners"])]
    steps = []
    for call in play["calls"]:
        owner = call["owner"]
        if call["do"] == "reopen":
            os.close(fds[owner])
            fds[owner] = os.open(file.name, os.O_RDWR)
        answer = "done" if call["do"] == "reopen" else answer_to(fds[owner], call)
        steps.append({"answer": answer, "held": [ranges_of(fd) for fd in fds]})
    json.dump(steps, sys.stdout)
