"""The rows of the comparison. They run in this order, so that large values cannot slow the small calls down."""
from dataclasses import dataclass

READ_KEYS = 1000
RANGE_KEYS = 1000
FIRST_ENTRY = 900_000_000  # The entries of ranges have other owners than the keys that the rich query finds.


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    calls: int  # A round of size 1 has so many.
    flags: str  # These go to bench/go/workload.
    block: int = 0  # A block has exactly so many of these submits. Evaluations have 0.
    connections: int = 1
    listeners: int = 0
    followers: int = 0
    needs_queries: bool = False

    def calls_at(self, size: float) -> int:
        return whole_blocks(max(self.calls * size, self.connections), self.block or 1)


def whole_blocks(calls: float, block: int) -> int:
    return max(1, round(calls / block)) * block


READ = f"-f read -among {READ_KEYS}"
ROWS = [
    Row("read", "one read", 600, READ),
    Row("read-200", "one read, 200 connections", 600, f"{READ} -c 200", connections=200),
    Row("read-light", "one read, 40 a second", 40, f"{READ} -rate 40"),
    Row("range", "a range of 1,000 keys", 20, f"-f entries -first {FIRST_ENTRY} -among {RANGE_KEYS} "
        f"-each {RANGE_KEYS} -c 10"),
    Row("query", "a rich query for 20 keys", 100, f"-f owner -among {READ_KEYS}", needs_queries=True),
    Row("submit", "a small submit", 400, "-f create -c 200", block=100),
    Row("submit-200", "a small submit, 200 connections", 400, "-f create -c 200", block=100, connections=200),
    Row("private", "a private submit", 200, "-f private -c 200", block=100),
    Row("submit-light", "a small submit, 20 a second", 20, "-f create -rate 20", block=2),
    Row("64kB", "a submit of 64 kB", 50, "-f create -size 64000", block=25),
    Row("1MB", "a submit of 1 MB", 4, "-f create -size 1000000 -c 4", block=1),
    Row("listeners", "a block of 450 kB to 200 listeners", 2, "-f create -size 450000 -c 1", block=1, listeners=200),
    Row("gossip", "a block of 4 MB to four peers", 1, "-f create -size 4000000 -c 1", block=1, followers=4),
]
