"""Runs several kinds of peer at the same time, and compares their CPU and latency. bench/README.md has the method."""
import argparse
import json
import os
import re
import signal
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TextIO

from meter import Figures
from network import COUCHDB_MODE, IO_THREADS, Kind, Network
from report import report
from rows import ROWS, Row

PORTS_OF_A_NETWORK = 2000
KEYS_OF_A_BLOCK = 5000


def find_kind(word: str, options: argparse.Namespace) -> Kind:
    fabric = os.environ["FABRIC_BIN"] + "/peer"
    known = {kind.name: kind for kind in [
        Kind("fabric", fabric, (), True), Kind("fabric-couchdb", fabric, (COUCHDB_MODE,), True),
        Kind("previous", options.previous), Kind("this", options.grapevine),
        Kind("this-couchdb", options.grapevine, (COUCHDB_MODE,)),
        Kind("threads", options.grapevine, (f"{IO_THREADS}{options.io_threads}",))]}
    if word in known:
        kind = known[word]
    elif match := re.fullmatch(r"([\w.-]+)=(.+)", word):
        program, *settings = match[2].split(",")
        kind = Kind(match[1], program, tuple(settings))
    else:
        sys.exit(f"there is no kind {word}; see --help")
    if not os.access(kind.program, os.X_OK):
        sys.exit(f"the kind {word} needs the program {kind.program or 'of --previous'}")
    if word == "fabric-couchdb" and not os.access(os.environ.get("COUCHDB", "") + "/etc/default.ini", os.R_OK):
        sys.exit("COUCHDB must name a release of CouchDB 3, which has bin/couchdb and etc/default.ini")
    return kind


def parse() -> argparse.Namespace:
    names = [row.name for row in ROWS]
    parser = argparse.ArgumentParser(prog="python3 bench/compare", description=__doc__)
    add = parser.add_argument
    add("grapevine", help="the program of the kinds this, this-couchdb and threads")
    add("--kinds", nargs="+", default=["fabric", "this", "this-couchdb"], metavar="KIND",
        help="fabric, fabric-couchdb, previous, this, this-couchdb, threads, or NAME=PROGRAM[,VARIABLE=VALUE...] for "
        "any Grapevine; the first is the reference (fabric this this-couchdb)")
    add("--previous", default="", metavar="PROGRAM", help="the program of the kind previous")
    add("--io-threads", type=int, default=8, metavar="N", help="those of the kind threads (8)")
    add("--rows", nargs="+", choices=names, default=names, metavar="ROW", help=", ".join(names) + " (all)")
    add("--rounds", type=int, default=10, help="at least 2 (10)")
    add("--size", type=float, default=1, help="multiplies the calls of a round (1)")
    add("--keys", type=int, default=10000, help=f"in the world state, a multiple of {KEYS_OF_A_BLOCK} (10000)")
    add("--ports", type=int, default=11000, help=f"each kind takes {PORTS_OF_A_NETWORK} ports from here on (11000)")
    add("--out", type=Path, metavar="FOLDER", help="a new folder for raw figures and logs (a temporary one)")
    options = parser.parse_args()
    if "FABRIC_BIN" not in os.environ:
        parser.error("FABRIC_BIN is not set; bench/network.sh lists the variables")
    if options.rounds < 2 or options.size <= 0 or options.keys <= 0 or options.keys % KEYS_OF_A_BLOCK:
        parser.error("--rounds, --size or --keys is out of range; see --help")
    if options.out and options.out.exists():
        parser.error(f"{options.out} exists already")
    options.kinds = [find_kind(word, options) for word in options.kinds]
    if len({kind.name for kind in options.kinds}) < len(options.kinds):
        parser.error("two kinds have the same name")
    has_queries = any(kind.has_queries for kind in options.kinds)
    options.rows = [row for row in ROWS if row.name in options.rows and (has_queries or not row.needs_queries)]
    if not options.rows:
        parser.error("the row query needs a kind with CouchDB")
    return options


def at_once[T](networks: list[Network], method: Callable[..., T], *arguments: object) -> list[T]:
    with ThreadPoolExecutor(len(networks)) as pool:
        futures = [pool.submit(method, network, *arguments) for network in networks]
    return [future.result() for future in futures]


def measure(row: Row, networks: list[Network], options: argparse.Namespace) -> list[Figures]:
    """Returns the raw figures. The rounds leave no gap, so work that a peer postpones counts in the next one."""
    figures = []
    at_once(networks, Network.begin, row)
    for network in networks:
        network.meter.lap()
    for number in range(options.rounds):
        first = number % len(networks)
        order = networks[first:] + networks[:first]
        # One caller stands for a machine with idle cores, so the kinds take turns then.
        times = [network.round(row) for network in order] if row.is_alone else at_once(order, Network.round, row)
        for network, taken in zip(order, times):
            figures.append({"row": row.name, "title": row.title, "kind": network.kind.name, "round": number,
                            "calls": row.calls_at(options.size), **taken, **network.meter.lap()})
    at_once(networks, Network.check, row, options.rounds)
    return figures


def run_rows(followers: int, options: argparse.Namespace, file: TextIO) -> None:
    """Runs the rows with so many followers in new networks, and writes the figures of each one that succeeds."""
    networks = [Network(kind, options.out / f"{kind.name}.{followers}", options.ports + PORTS_OF_A_NETWORK * i,
                        options.size) for i, kind in enumerate(options.kinds)]
    try:
        print("starting the networks", file=sys.stderr)
        at_once(networks, Network.up, followers)
        if not followers:
            at_once(networks, Network.fill, options.keys)
        for row in (row for row in options.rows if row.followers == followers):
            print(row.title, file=sys.stderr)
            able = [network for network in networks if network.kind.has_queries or not row.needs_queries]
            print(*map(json.dumps, measure(row, able, options)), sep="\n", file=file, flush=True)
            at_once(able, Network.end_client)
    finally:
        at_once(networks, Network.down)


def main() -> None:
    options = parse()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    options.out = (options.out or Path(tempfile.mkdtemp())).resolve()
    options.out.mkdir(parents=True, exist_ok=True)
    (options.out / "command").write_text(" ".join(sys.argv) + "\n")
    raw = options.out / "rounds.jsonl"
    try:
        with raw.open("w") as file:
            for followers in sorted({row.followers for row in options.rows}):
                run_rows(followers, options, file)
    except (RuntimeError, OSError) as error:
        sys.exit(f"FAILED: {error}")
    finally:
        report(raw)
        print(f"raw figures and logs are in {options.out}", file=sys.stderr)


main()
