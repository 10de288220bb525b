"""The rows of the comparison. They run in this order, so that large values cannot slow the small calls down."""
from dataclasses import dataclass, replace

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
    shim: str = "go"  # The chaincode is written in "go" or for "node".
    is_alone: bool = False

    def calls_at(self, size: float) -> int:
        return whole_blocks(max(self.calls * size, self.connections), self.block or 1)


def whole_blocks(calls: float, block: int) -> int:
    return max(1, round(calls / block)) * block


def alone(row: Row, calls: int) -> Row:
    """Returns the same workload with one caller, whose submits each get a block."""
    return replace(row, name=f"{row.name}-alone", title=f"{row.title}, one caller", calls=calls,
                   flags=f"{row.flags} -c 1", block=min(row.block, 1), is_alone=True)


def busy_and_alone(row: Row, calls_alone: int) -> list[Row]:
    return [row, alone(row, calls_alone)]


READ = f"-f read -among {READ_KEYS}"
ENTRIES = f"-first {FIRST_ENTRY} -among {RANGE_KEYS}"
SUBMIT = Row("submit", "a small submit", 400, "-f create -c 200", block=100)
PRIVATE = Row("private", "a private submit", 200, "-f private -c 200", block=100)
ROWS = [
    *busy_and_alone(Row("read", "one read", 600, READ), 600),
    Row("read-200", "one read, 200 connections", 600, f"{READ} -c 200", connections=200),
    Row("read-light", "one read, 40 a second", 40, f"{READ} -rate 40"),
    *busy_and_alone(Row("reads", "20 reads", 300, f"{READ} -each 20"), 200),
    *busy_and_alone(Row("node", "20 reads from Node.js", 100, f"{READ} -each 20", shim="node"), 100),
    *busy_and_alone(Row("private-reads", "20 private reads", 200, f"-f privateread {ENTRIES} -each 20"), 100),
    *busy_and_alone(Row("range", "a range of 1,000 keys", 20, f"-f entries {ENTRIES} -each {RANGE_KEYS} -c 10"), 20),
    *busy_and_alone(Row("private-range", "a range of 100 private keys", 200,
                        f"-f privaterange {ENTRIES} -each 100 -c 10"), 200),
    *busy_and_alone(Row("query", "a rich query for 20 keys", 100, f"-f owner -among {READ_KEYS}",
                        needs_queries=True), 100),
    SUBMIT,
    Row("submit-200", "a small submit, 200 connections", 400, "-f create -c 200", block=100, connections=200),
    PRIVATE,
    Row("submit-light", "a small submit, 20 a second", 20, "-f create -rate 20", block=2),
    alone(SUBMIT, 20),
    alone(PRIVATE, 20),
    *busy_and_alone(Row("64kB", "a submit of 64 kB", 50, "-f create -size 64000", block=25), 20),
    *busy_and_alone(Row("1MB", "a submit of 1 MB", 4, "-f create -size 1000000 -c 4", block=1), 4),
    Row("listeners", "a block of 450 kB to 200 listeners", 2, "-f create -size 450000 -c 1", block=1, listeners=200),
    Row("gossip", "a block of 4 MB to four peers", 1, "-f create -size 4000000 -c 1", block=1, followers=4),
]
