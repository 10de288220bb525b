"""The network of one kind of peer: starts it, runs rounds in it, and checks that they have done what their row says."""
import http.client
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from meter import Figures, Meter
from rows import FIRST_ENTRY, RANGE_KEYS, READ_KEYS, ROWS, Row, whole_blocks

STEP = Path(__file__).with_name("step.sh")
COUCHDB_MODE = "CORE_LEDGER_STATE_STATEDATABASE=CouchDB"
IO_THREADS = "CORE_GRAPEVINE_IOTHREADS="
# tests/interop/network/README.md explains these offsets from the base of the ports.
ORDERER_METRICS, PEER, PEER_METRICS, NEXT_PEER, OTHER_ORGANISATION = 41, 51, 53, 10, 1000
BLOCK_TIMEOUT = "60s"  # Only the count cuts blocks, so a slower peer gets no smaller ones.
FILL_BLOCK = 100
WARM_UP_SUBMITS = 400  # Grapevine precomputes a key after so many signatures under one configuration.
KEYS_OF_A_ROW = 50_000_000


@dataclass(frozen=True)
class Kind:
    name: str
    program: str
    settings: tuple[str, ...] = ()
    is_fabric: bool = False

    @property
    def has_queries(self) -> bool:
        return COUCHDB_MODE in self.settings

    @property
    def io_threads(self) -> int:
        return sum(int(each.removeprefix(IO_THREADS)) for each in self.settings if each.startswith(IO_THREADS))


class Network:
    def __init__(self, kind: Kind, folder: Path, ports: int, size: float) -> None:
        self.kind, self.folder, self.ports, self.size = kind, folder, ports, size
        self.environment = os.environ | {"WORK": str(folder), "PORTS": str(ports)}
        self.client: subprocess.Popen[str] | None = None
        self.block = 0
        self.shim = "go"
        self.counts_before: list[int] = []

    def require(self, condition: object, problem: str) -> None:
        if not condition:
            raise RuntimeError(f"{self.kind.name}: {problem.strip()}")

    def step(self, *arguments: object) -> str:
        result = subprocess.run([STEP, *map(str, arguments)], env=self.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.require(result.returncode == 0, f"{arguments[0]} has failed: {result.stdout}")
        return result.stdout

    def pid(self, file: str) -> int:
        return int((self.folder / file).read_text().split()[0])

    def up(self, followers: int) -> None:
        kind = self.kind
        has_couchdb = kind.is_fabric and kind.has_queries
        self.step("up_with_couchdb" if has_couchdb else "up", kind.program, followers, *kind.settings)
        couchdb = self.pid("database/couchdb.peer0.org1") if has_couchdb else None
        self.meter = Meter(self.pid("state/pids/peer0.org1"), couchdb, not kind.is_fabric)
        threads = [each["role"] for each in self.meter.lap()["threads"].values()].count("io")
        self.require(threads == kind.io_threads, f"the peer has {threads} I/O threads, not {kind.io_threads}")

    def down(self) -> None:
        self.step("down")
        self.end_client()

    def require_success(self, report: str, calls: int) -> None:
        self.require(re.search(rf"map\[(VALID|answered):{calls}\]", report), f"not all calls have succeeded: {report}")

    def call(self, calls: int, flags: str) -> None:
        self.require_success(self.step("calls", "-n", calls, "-c", 200, "-limit", "3h", *flags.split()), calls)

    def cut_blocks(self, block: int, is_large: bool = False) -> None:
        if block == self.block:
            return
        self.step("cut_blocks", block, BLOCK_TIMEOUT)
        self.block = block
        if block > 1 or not is_large:  # Signatures hardly count in the rows with one large transaction in a block.
            self.call(whole_blocks(WARM_UP_SUBMITS * min(1, 4 * self.size), block), "-submit")

    def fill(self, keys: int) -> None:
        self.cut_blocks(FILL_BLOCK)
        self.call(keys // 50, "-submit -f create -each 50")
        for function in ("enqueue", "privates"):
            self.call(FILL_BLOCK, f"-submit -f {function} -first {FIRST_ENTRY} -each {2 * RANGE_KEYS // FILL_BLOCK}")
        self.call(READ_KEYS // 50, "-f read -each 50")  # This fills Fabric's cache of CouchDB.

    def address(self, offset: int) -> str:
        return f"127.0.0.1:{self.ports + offset}"

    def begin(self, row: Row) -> None:
        """Starts the row's client, whose connections last for all rounds, and runs a round that does not count."""
        flags = f"-rounds -n {row.calls_at(self.size)} -connections {row.connections} {row.flags}"
        if row.shim != self.shim:
            self.step("use_shim", row.shim)
            self.shim = row.shim
        if row.block:
            self.cut_blocks(row.block, is_large="-size" in row.flags)
            flags += f" -submit -first {(ROWS.index(row) + 1) * KEYS_OF_A_ROW}"
        listened = [PEER] * row.listeners + [PEER + NEXT_PEER * (i + 1) for i in range(row.followers)]
        if listened:
            flags += f" -peer {self.address(PEER + OTHER_ORGANISATION)} -orgs Org2MSP"
            flags += " -listen " + ",".join(map(self.address, listened))
        self.client = subprocess.Popen([STEP, "calls", *flags.split()], env=self.environment, text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.round(row)
        self.counts_before = self.counts()

    def round(self, row: Row) -> Figures:
        """Returns how long the calls have taken together, and their latencies."""
        assert self.client and self.client.stdout
        began = time.monotonic()
        print(file=self.client.stdin, flush=True)
        report = self.client.stdout.readline()
        self.require_success(report, row.calls_at(self.size))
        seconds = time.monotonic() - began
        self.meter.await_quiet()
        median, slow = map(float, re.findall(r"median (\S+) ms 99% (\S+) ms", report)[0])
        return {"seconds": round(seconds, 3), "median_ms": median, "p99_ms": slow}

    def metrics(self, offset: int, *names: str) -> list[int]:
        connection = http.client.HTTPConnection(self.address(offset), timeout=60)
        connection.request("GET", "/metrics")
        text = connection.getresponse().read().decode()
        connection.close()
        return [int(sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.M)))) for name in names]

    def counts(self) -> list[int]:
        self.step("await_leaders")  # A submit waits for only one of them to get its block.
        own = ("endorser_successful_proposals", "ledger_blockchain_height", "deliver_blocks_sent")
        return self.metrics(PEER_METRICS, *own) + self.metrics(ORDERER_METRICS, "deliver_blocks_sent")

    def check(self, row: Row, rounds: int) -> None:
        calls = rounds * row.calls_at(self.size)
        blocks = calls // row.block if row.block else 0
        expected = {"proposals at the peer": 0 if row.listeners or row.followers else calls, "blocks": blocks,
                    "blocks to listeners": blocks * row.listeners, "blocks from the orderer to two leaders": 2 * blocks}
        for (what, count), before, now in zip(expected.items(), self.counts_before, self.counts()):
            self.require(now - before == count, f"{now - before} {what}, not {count}")
        connections = len(re.findall(rf": \w+:{self.ports + PEER:04X} \S+ 01 ", Path("/proc/net/tcp").read_text()))
        self.require(row.followers or connections >= max(row.connections, row.listeners),
                     f"the peer has only {connections} connections")
        log = (self.folder / "logs/peer0.org1.log").read_text(errors="replace")
        self.require(not row.needs_queries or not re.search("no index serves|no matching index", log, re.I),
                     "the query has used no index")

    def end_client(self) -> None:
        if self.client:
            self.client.communicate()
            self.client = None
