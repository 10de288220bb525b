#!/usr/bin/env python3
"""Measures the gossip of ten real peers of each program, in the situations of `grapevine simulate --compare`.

Prints a Markdown table after about five minutes. Needs Python 3.15, iproute2, and the right to make a network
namespace, whose loopback interface carries all traffic. bench/README.md explains the rows.
"""
import argparse
import asyncio
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path

PEERS = 10
START_TIMEOUT = 120
OPERATIONS, CHAINCODE, GATE = 1, 2, 5  # These are offsets from a peer's port.
CROSSING_TIME = 2  # A stream that loses a crossing is closed well within so many seconds.
QUIET_AFTER = 20  # Grapevine's rounds are quiet so many seconds after the last change.
DEATH = r": dead \(|: dead$|expireDeadMembers.* -> Entering"  # The last text is Fabric's, in 2.5 and in 3.1.
Rows = dict[str, str]


@dataclass(frozen=True)
class Program:
    name: str
    path: Path
    base_port: int


def fetch(url: str, data: bytes | None = None, headers: dict[str, str] | None = None) -> str:
    """Returns the answer, which is empty while the server does not run."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(url, data, headers or {}), timeout=5) as answer:
            return str(answer.read().decode())
    except OSError:
        return ""


class Network:
    """Ten peers of one program, with Fabric's sample core.yaml and TLS. Leaving it kills its processes."""

    def __init__(self, options: argparse.Namespace, program: Program, organisations: int) -> None:
        self.options, self.program = options, program
        self.folder = Path(tempfile.mkdtemp(prefix=f"{program.name}-", dir=options.out))
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.run(options.grapevine, "testnet", "--out", self.folder, "--orgs", organisations,
                 "--peers", PEERS // organisations, "--base-port", program.base_port)
        endpoints = [line.split() for line in (self.folder / "endpoints.txt").read_text().splitlines()]
        self.ports = {name: int(address.split(":")[1]) for name, _, address in endpoints}
        self.msp_ids = {name: msp_id for name, msp_id, _ in endpoints}
        self.orderer, *self.peers = self.ports
        self.roots = self.folder / "roots.pem"
        self.roots.write_text("".join(each.read_text() for each in self.folder.glob("crypto/*/*/tlsca/*.pem")))
        sample = (options.fabric_cfg / "core.yaml").read_text()
        (self.folder / "core.yaml").write_text(sample.replace("endpoint: unix:///var/run/docker.sock", "endpoint:"))

    def __enter__(self) -> "Network":
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def run(self, *command: object, variables: dict[str, str] | None = None) -> None:
        result = subprocess.run(list(map(str, command)), env=variables, capture_output=True, text=True)
        if result.returncode != 0:
            raise RuntimeError(f"{' '.join(map(str, command))}: {result.stderr.strip()}")

    def launch(self, name: str, *command: object, variables: dict[str, str] | None = None) -> None:
        with open(self.folder / f"{name}.log", "wb") as log:
            self.processes[name] = subprocess.Popen(list(map(str, command)), env=variables, stdout=log, stderr=log)

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        end = time.monotonic() + START_TIMEOUT
        while not condition():
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"{self.program.name}: {name} has ended with status {process.returncode}")
            if time.monotonic() > end:
                raise RuntimeError(f"{self.program.name}: waited {START_TIMEOUT} s for {what}")
            time.sleep(0.25)

    def address(self, name: str, offset: int = 0) -> str:
        return f"127.0.0.1:{self.ports[name] + offset}"

    def files(self, name: str) -> Path:
        return next(self.folder.glob(f"crypto/*/*/*/{name}"))

    def variables(self, peer: str, **settings: object) -> dict[str, str]:
        files, data = self.files(peer), self.folder / "data" / peer
        keys = dict(ID=peer, LOCALMSPID=self.msp_ids[peer], MSPCONFIGPATH=files / "msp", FILESYSTEMPATH=data,
                    LISTENADDRESS=self.address(peer), ADDRESS=self.address(peer),
                    CHAINCODELISTENADDRESS=self.address(peer, CHAINCODE), GOSSIP_BOOTSTRAP=self.address(peer),
                    GOSSIP_ENDPOINT=self.address(peer), GOSSIP_EXTERNALENDPOINT=self.address(peer),
                    GOSSIP_ORGLEADER="false", GOSSIP_USELEADERELECTION="false", TLS_ENABLED="true",
                    TLS_CERT_FILE=files / "tls/server.crt", TLS_KEY_FILE=files / "tls/server.key",
                    TLS_ROOTCERT_FILE=self.roots) | settings
        return {f"CORE_PEER_{key}": str(value) for key, value in keys.items()} | dict(
            PATH=os.environ["PATH"], TZ="UTC", FABRIC_CFG_PATH=str(self.folder), CORE_METRICS_PROVIDER="prometheus",
            CORE_LEDGER_SNAPSHOTS_ROOTDIR=str(data / "snapshots"),
            CORE_OPERATIONS_LISTENADDRESS=self.address(peer, OPERATIONS))

    def start(self, peer: str, **settings: object) -> None:
        self.launch(peer, self.program.path, "node", "start", variables=self.variables(peer, **settings))

    def start_orderer(self) -> None:
        files, admin = self.files(self.orderer), self.address(self.orderer, OPERATIONS)
        self.launch(self.orderer, self.options.grapevine, "orderer", "start", "--msp-id", self.msp_ids[self.orderer],
                    "--msp", files / "msp", "--data", self.folder / "data/orderer", "--port", self.ports[self.orderer],
                    "--admin", admin, "--tls", "--tls-cert", files / "tls/server.crt",
                    "--tls-key", files / "tls/server.key")
        form = (b'--end-of-block\r\nContent-Disposition: form-data; name="config-block"; filename="block"\r\n\r\n' +
                (self.folder / "mychannel.block").read_bytes() + b"\r\n--end-of-block--\r\n")
        headers = {"Content-Type": "multipart/form-data; boundary=end-of-block"}
        self.wait_until(lambda: fetch(f"http://{admin}/participation/v1/channels", form, headers), "the orderer")

    def as_admin(self, peer: str, *arguments: object) -> None:
        admin = self.files("Admin@" + peer.split(".", 1)[1]) / "msp"
        self.run(self.options.fabric_bin / "peer", *arguments, variables=self.variables(peer, MSPCONFIGPATH=admin))

    def times(self, peer: str, pattern: str) -> list[float]:
        """Returns when the peer has logged the lines that match."""
        log = (self.folder / f"{peer}.log").read_text(errors="replace")
        found = re.findall(rf"(\d{{4}}-\d\d-\d\d.\d\d:\d\d:\d\d\.\d{{3}}).*(?:{pattern})", log, re.MULTILINE)
        return [datetime.fromisoformat(each + "+00:00").timestamp() for each in found]

    def join(self, peer: str) -> None:
        def has_joined() -> bool:
            with suppress(RuntimeError):  # A peer that is starting refuses the call.
                self.as_admin(peer, "channel", "join", "-b", self.folder / "mychannel.block")
                return True
            return False

        self.wait_until(lambda: fetch(f"http://{self.address(peer, OPERATIONS)}/healthz"), f"the start of {peer}")
        self.wait_until(has_joined, f"{peer} to join")

    def meet(self) -> None:
        known = rf"^gossip_membership_total_peers_known\S* {PEERS - 1}$"
        for peer in self.peers:
            url = f"http://{self.address(peer, OPERATIONS)}/metrics"
            self.wait_until(lambda: re.search(known, fetch(url), re.MULTILINE), f"{peer} to know all others")

    def cpu_seconds(self) -> float:
        # This is the id that clock_getcpuclockid gives on Linux.
        return sum(time.clock_gettime(~self.processes[peer].pid << 3 | 2) for peer in self.peers)


class Gate:
    """Passes on the dials of two peers to each other, each only when the other peer's has come too."""

    def __init__(self) -> None:
        self.arrived = [0, 0]
        self.change = asyncio.Condition()

    def has_crossed(self) -> bool:
        return min(self.arrived) >= 2  # A peer first probes its bootstrap peer, and then dials it for a stream.

    async def serve(self, side: int, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async with self.change:
            self.arrived[side] += 1
            number = self.arrived[side]
            self.change.notify_all()
            await self.change.wait_for(lambda: min(self.arrived) >= number)
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
        with suppress(asyncio.CancelledError):  # The round has ended.
            await asyncio.gather(self.copy(reader, far_writer), self.copy(far_reader, writer))

    @staticmethod
    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)
        writer.close()


def connected_ports() -> set[int]:
    """Returns the local ports of this machine's established TCP connections."""
    rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == "01"}


async def count_lost_connections(network: Network) -> int:
    gates = [Gate() for _ in range(PEERS // 2)]
    with ExitStack() as servers:
        for i, peer in enumerate(network.peers):
            port = network.ports[peer]
            server = await asyncio.start_server(partial(gates[i // 2].serve, i % 2, port), "127.0.0.1", port + GATE)
            servers.callback(server.close)
        for i, peer in enumerate(network.peers):
            network.start(peer, GOSSIP_BOOTSTRAP=network.address(network.peers[i ^ 1], GATE),
                          GOSSIP_DIALTIMEOUT=f"{START_TIMEOUT}s")
        await asyncio.to_thread(network.wait_until, lambda: all(map(Gate.has_crossed, gates)), "the crossing dials")
        await asyncio.sleep(CROSSING_TIME)
        # A peer knows only its partner, which may have dialled it through the gate or directly.
        ports = connected_ports()
    is_dialled = [network.ports[peer] in ports for peer in network.peers]
    return sum(not any(is_dialled[i:i + 2]) for i in range(0, PEERS, 2))


def measure_crossings(options: argparse.Namespace, program: Program) -> Rows:
    lost = 0
    for _ in range(options.rounds):
        with Network(options, program, 1) as network:
            lost += asyncio.run(count_lost_connections(network))
    pairs = options.rounds * PEERS // 2
    return {f"of {pairs} pairs that dial each other at once, left without a connection": str(lost)}


def measure_blocks(network: Network) -> Rows:
    blocks = range(1, network.options.blocks + 1)
    for number in blocks:
        network.as_admin(network.peers[0], "lifecycle", "chaincode", "approveformyorg", "-C", "mychannel",
                         "-n", f"chaincode{number}", "-v", 1, "--sequence", 1, "--tls", "--cafile", network.roots,
                         "-o", network.address(network.orderer))
        time.sleep(0.5)
    last = rf"Committed block \[{blocks[-1]}\]"
    network.wait_until(lambda: all(network.times(peer, last) for peer in network.peers), "the last block")
    commits = [[network.times(peer, rf"Committed block \[{number}\]")[0] for peer in network.peers]
               for number in blocks]
    delays = [1000 * (max(times) - min(times)) for times in commits]
    return {"from the first to the last commit of a pushed block, median": f"{statistics.median(delays):,.0f} ms",
            f"the same for the slowest of {len(blocks)} blocks": f"{max(delays):,.0f} ms"}


def loopback_bytes() -> int:
    return int(Path("/proc/net/dev").read_text().split(" lo:")[1].split()[0])


def measure_idle(network: Network) -> Rows:
    time.sleep(min(QUIET_AFTER, network.options.idle))
    cpu, sent = network.cpu_seconds(), loopback_bytes()
    time.sleep(network.options.idle)
    each = PEERS * network.options.idle
    return {"CPU of an idle peer": f"{1000 * (network.cpu_seconds() - cpu) / each:.1f} ms/s",
            "sent by an idle peer": f"{(loopback_bytes() - sent) / 1000 / each:.1f} kB/s"}


def measure_kill(network: Network) -> Rows:
    *others, victim = network.peers
    killed = time.time()
    with network.processes.pop(victim) as process:
        process.kill()

    def delays(peer: str) -> list[float]:
        return [moment - killed for moment in network.times(peer, DEATH) if moment >= killed - 0.001]

    network.wait_until(lambda: all(map(delays, others)), "all to notice the killed peer")
    noticed = [max(delays(peer)[0], 0) for peer in others]
    return {"the first notices a killed peer after": f"{min(noticed):.1f} s",
            "the last notices it after": f"{max(noticed):.1f} s"}


def measure_organisation(options: argparse.Namespace, program: Program) -> Rows:
    with Network(options, program, 1) as network:
        network.start_orderer()
        for peer in network.peers:
            is_leader = peer == network.peers[0]
            network.start(peer, GOSSIP_BOOTSTRAP=network.address(network.peers[0]),
                          GOSSIP_ORGLEADER=str(is_leader).lower(), DELIVERYCLIENT_BLOCKGOSSIPENABLED="true")
            if is_leader:
                network.join(peer)
        for peer in network.peers[1:]:
            network.join(peer)
        network.meet()
        blocks, idle = measure_blocks(network), measure_idle(network)
        return measure_kill(network) | blocks | idle


def measure_consortia(options: argparse.Namespace, programs: list[Program]) -> list[Rows]:
    """Both networks are idle, so they run at the same time."""
    with ExitStack() as stack:
        networks = [stack.enter_context(Network(options, program, PEERS)) for program in programs]
        for network in networks:
            for peer in network.peers:
                network.start(peer)
            for peer in network.peers:
                network.join(peer)
        for network in networks:
            network.meet()
        begun = time.time()
        time.sleep(options.watch)
        deaths = [sum(moment >= begun for peer in network.peers for moment in network.times(peer, DEATH))
                  for network in networks]
    return [{f"living peers presumed dead in {options.watch} s, as {PEERS} organisations": str(n)} for n in deaths]


def fabric_release(options: argparse.Namespace) -> str:
    """Returns a name such as "Fabric 3.1.6"."""
    printed = subprocess.run([options.fabric_bin / "peer", "version"], check=True, capture_output=True, text=True)
    found = re.search(r"Version: v?(\S+)", printed.stdout)
    return f"Fabric {found[1]}" if found else "Fabric"


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def existing(text: str) -> Path:
    if not Path(text).exists():
        raise argparse.ArgumentTypeError(f"there is no {text}")
    return Path(text).resolve()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("grapevine", type=existing, help="Grapevine's program")
    parser.add_argument("fabric_bin", type=existing, help="the folder with Fabric's program `peer`")
    parser.add_argument("fabric_cfg", type=existing, help="the folder with Fabric's sample core.yaml")
    parser.add_argument("--rounds", type=positive, default=4, help="starts of five pairs that dial each other (4)")
    parser.add_argument("--blocks", type=positive, default=20, help="blocks to push (20)")
    parser.add_argument("--idle", type=positive, default=20, help="seconds in which idle peers are measured (20)")
    parser.add_argument("--watch", type=positive, default=60, help="seconds in which false deaths are counted (60)")
    parser.add_argument("--out", type=existing, help="a folder that keeps the networks' files and logs")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    if "GOSSIP_BENCH_NAMESPACE" not in os.environ:
        os.environ["GOSSIP_BENCH_NAMESPACE"] = "1"
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # Fabric's peer does not start without an address beside 127.0.0.1. Nothing uses this one.
    subprocess.run(["ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)
    programs = [Program("Grapevine", options.grapevine, 17050), Program("Fabric", options.fabric_bin / "peer", 18050)]
    with tempfile.TemporaryDirectory() as scratch:
        options.out = options.out or scratch
        columns = []
        for program in programs:
            print(f"{program.name}: crossing dials, and one organisation", file=sys.stderr)
            columns.append(measure_crossings(options, program) | measure_organisation(options, program))
        print("both: consortia", file=sys.stderr)
        for column, rows in zip(columns, measure_consortia(options, programs)):
            column.update(rows)
    print(f"| {PEERS} real peers | Grapevine | {fabric_release(options)} |\n|---|---|---|")
    for row in columns[0]:
        print(f"| {row} | {columns[0][row]} | {columns[1][row]} |")


if __name__ == "__main__":
    try:
        main()
    except (RuntimeError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"real_peers.py: {error}; --out keeps the logs")
