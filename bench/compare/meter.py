"""Reads the CPU time and the memory of a peer and of its CouchDB from Linux. Times are nanoseconds."""
import os
import re
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

Figures = dict[str, Any]  # These describe one round of one kind, as a line of rounds.jsonl does.

QUIET_SECONDS = 0.2
QUIET_SHARE = 0.05
MAX_BUSY_SECONDS = 300
STACK_FRAMES_BYTES = 65536
SEM_WAIT = "0x189"  # sem_wait(3) uses this operation of futex(2).
ENDED = (FileNotFoundError, ProcessLookupError)


def process_time(pid: int) -> int:
    """Includes the threads that have ended. The clock is the one that clock_getcpuclockid(3) returns."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def family(pid: int) -> list[int]:
    members = [pid]
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(*ENDED):
            members += [member for child in children.read_text().split() for member in family(int(child))]
    return members


def family_time(pid: int) -> int:
    total = 0
    for member in family(pid):
        with suppress(OSError):
            ended_children = Path(f"/proc/{member}/stat").read_text().rpartition(")")[2].split()[13:15]
            total += process_time(member) + sum(map(int, ended_children)) * 10**9 // os.sysconf("SC_CLK_TCK")
    return total


def waits_as_worker(task: Path) -> bool:
    """Tells whether a thread waits for a semaphore in its own stack, as only workers do.

    Names cannot tell, because Grapevine 0.4 gives none.
    """
    call = (task / "syscall").read_text().split()
    return len(call) == 9 and call[2] == SEM_WAIT and 0 < int(call[1], 16) - int(call[7], 16) < STACK_FRAMES_BYTES


class Meter:
    def __init__(self, peer: int, couchdb: int | None, has_loop: bool) -> None:
        self.peer, self.couchdb, self.has_loop = peer, couchdb, has_loop
        self.processes = [peer, couchdb] if couchdb else [peer]
        self.roles: dict[str, str] = {}
        self.before: dict[str, int] = {}

    def times(self) -> dict[str, int]:
        return {"peer": process_time(self.peer), "couchdb": family_time(self.couchdb) if self.couchdb else 0}

    def thread_times(self) -> dict[str, int]:
        times = {}
        for task in Path(f"/proc/{self.peer}/task").iterdir() if self.has_loop else []:
            with suppress(*ENDED):
                name = (task / "comm").read_text().strip()
                key = f"{name}/{task.name}"
                if task.name == str(self.peer):
                    self.roles[key] = "loop"
                elif re.fullmatch(r"io-\d+", name):
                    self.roles[key] = "io"
                elif self.roles.get(key) != "worker":
                    self.roles[key] = "worker" if waits_as_worker(task) else "other"
                times[key] = int((task / "schedstat").read_text().split()[0])
        return times

    def await_quiet(self) -> None:
        """Waits until the peer is nearly idle, so that compactions count for the calls that have caused them."""
        for _ in range(int(MAX_BUSY_SECONDS / QUIET_SECONDS)):
            before = sum(self.times().values())
            time.sleep(QUIET_SECONDS)
            if sum(self.times().values()) - before < QUIET_SHARE * QUIET_SECONDS * 1e9:
                return
        raise RuntimeError("the peer stays busy without calls")

    def lap(self) -> Figures:
        """Returns the CPU time and the peak memory since the last lap."""
        now = self.times() | self.thread_times()
        used = {key: value - self.before.get(key, 0) for key, value in now.items()}
        self.before = now
        peak = 0
        for pid in self.processes:
            peak += int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])
            Path(f"/proc/{pid}/clear_refs").write_text("5")
        return {"peer_ns": used.pop("peer"), "couchdb_ns": used.pop("couchdb"), "peak_kB": peak,
                "threads": {key: {"role": self.roles[key], "ns": value} for key, value in used.items()}}
