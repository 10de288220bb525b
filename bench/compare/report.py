"""Prints the tables for the raw figures of a comparison: python3 bench/compare/report.py ROUNDS.jsonl [REFERENCE]"""
import json
import statistics
import sys
from pathlib import Path

from meter import Figures

SERIAL = {"loop": ["loop"], "busiest I/O thread": ["io"], "busiest other serial thread": ["other"],
          "busiest of these": ["loop", "io", "other"]}
LATENCIES = {"median latency": "median_ms", "99th percentile": "p99_ms"}


def busiest(rounds: list[Figures], roles: list[str]) -> list[int]:
    """Returns the times of the thread that is the busiest in all rounds together."""
    threads = {key: thread["role"] for each in rounds for key, thread in each["threads"].items()}
    return max(([each["threads"].get(key, {"ns": 0})["ns"] for each in rounds]
                for key, role in threads.items() if role in roles), key=sum, default=[])


def columns(rounds: list[Figures]) -> dict[str, list[float]]:
    """Returns each column's microseconds for a call, round by round."""
    times = {"CPU": [each["peer_ns"] + each["couchdb_ns"] for each in rounds],
             "CouchDB's part": [each["couchdb_ns"] for each in rounds]}
    times |= {title: busiest(rounds, roles) for title, roles in SERIAL.items()}
    latencies = {title: [each.get(key, 0) * 1000 for each in rounds] for title, key in LATENCIES.items()}
    return {title: [ns / 1000 / rounds[0]["calls"] for ns in series] for title, series in times.items()} | latencies


def cell(own: list[float], reference: list[float]) -> str:
    """Formats a mean, its ratio to the reference's mean, and two standard errors of that ratio in paired rounds."""
    if not any(own):
        return ""
    mean = f"{statistics.mean(own):,.0f}"
    if own is reference or sum(reference) <= len(reference):  # A ratio to less than a microsecond says nothing.
        return mean
    ratio = sum(own) / sum(reference)
    deviation = statistics.stdev(a - ratio * b for a, b in zip(own, reference))
    return f"{mean} ({ratio:.2f} ± {2 * deviation / len(own) ** 0.5 / statistics.mean(reference):.2f})"


def read_rows(path: str | Path) -> dict[str, dict[str, list[Figures]]]:
    """Returns the rounds by the title of their row, and by their kind."""
    rows: dict[str, dict[str, list[Figures]]] = {}
    with open(path) as file:
        for each in map(json.loads, file):
            rows.setdefault(each["title"], {}).setdefault(each["kind"], []).append(each)
    return rows


def report(path: str | Path, reference: str = "") -> None:
    rows = read_rows(path)
    if reference and not any(reference in kinds for kinds in rows.values()):
        sys.exit(f"{path} has no kind {reference}")
    lines = []
    for row, kinds in rows.items():
        base = reference if reference in kinds else next(iter(kinds))
        figures = {kind: columns(rounds) for kind, rounds in kinds.items()}
        peaks = {kind: max(each["peak_kB"] for each in rounds) / 1024 for kind, rounds in kinds.items()}
        for kind in sorted(kinds, key=lambda name: name != base):
            peak = f"{peaks[kind]:.0f}" + ("" if kind == base else f" ({peaks[kind] / peaks[base]:.2f})")
            cells = {title: cell(series, figures[base][title]) for title, series in figures[kind].items()}
            lines.append({"call": row if kind == base else "", "kind": kind, **cells, "peak MB": peak})
    if not lines:
        return
    titles = [title for title in lines[0] if any(line[title] for line in lines)]
    print("Microseconds for each call. In brackets: the ratio to the row's first kind, ± two standard errors.\n")
    for texts in [titles, ["---"] * len(titles), *([line[title] for title in titles] for line in lines)]:
        print("|", " | ".join(texts), "|")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    report(*sys.argv[1:])
