"""Reads the output of `llvm-cov export`, and prints the untaken branches and the coverage of each given path."""
import json
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path


def untaken(source: Path, branches: list[list[int]]) -> Iterator[str]:
    """Describes each condition that lacks an outcome in all instances of its template together."""
    outcomes: dict[tuple[int, ...], Counter[str]] = {}
    for branch in branches:
        outcomes.setdefault(tuple(branch[:4]), Counter()).update(true=branch[4], false=branch[5])
    lines = source.read_bytes().split(b"\n")  # Columns count bytes.
    for (line, column, last_line, end), counts in sorted(outcomes.items()):
        text = lines[line - 1][column - 1:end - 1 if last_line == line else None].decode(errors="replace")
        missing = [outcome for outcome, count in counts.items() if count == 0]
        if missing and text not in ("true", "false"):
            yield f"{source}:{line}:{column}: never {missing[0] if len(missing) == 1 else 'reached'}: {text}"


def main(paths: list[str]) -> None:
    taken: Counter[str] = Counter()
    total: Counter[str] = Counter()
    # Headers are included through symbolic links in the build folder.
    files = {Path(file["filename"]).resolve(): file for file in json.load(sys.stdin)["data"][0]["files"]}
    for path in paths:
        for source in sorted(source for source in files if source.is_relative_to(Path.cwd() / path)):
            for description in untaken(source.relative_to(Path.cwd()), files[source]["branches"]):
                print(description)
            taken[path] += files[source]["summary"]["branches"]["covered"]
            total[path] += files[source]["summary"]["branches"]["count"]
    print()
    for path in paths:
        share = f"{taken[path] / total[path]:.1%}" if total[path] else "-"
        print(f"{share:>6} {taken[path]:5} of {total[path]:5} branches  {path}")


if __name__ == "__main__":
    main(sys.argv[1:])
