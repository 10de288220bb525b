"""Checks that programs written against a release still compile, or records a release. README.md describes both."""

import argparse
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from declarations import Declarations
from facts import Fact, read_facts, write_facts
from installed import COMPILER, Installation
from probes import TRAITS, compile_probes
from promise import Comparison


def release_name(folder: Path) -> str:
    return folder.name.partition("-")[2]


def read_releases(records: Path) -> dict[Fact, str]:
    """Returns each recorded fact with the first release that offered it."""
    paths = sorted(records.glob("*/facts.txt"))
    return {fact: release_name(path.parent) for path in paths for fact in read_facts(path)}


def with_traits(facts: list[Fact], declarations: Declarations) -> list[Fact]:
    """Adds to each class the traits whose probes compile."""
    interfaces = {fact.scope for fact in facts if fact.kind == "pure"}
    trials = {fact: [fact._replace(flags=(trait,)) for trait in TRAITS
                     if trait != "subclass" or fact.qualified in interfaces]
              for fact in facts if fact.kind == "class" and not fact.flags}
    failed = compile_probes(declarations, [trial for group in trials.values() for trial in group])
    return [fact._replace(flags=tuple(trial.flags[0] for trial in trials[fact] if trial not in failed))
            if fact in trials else fact for fact in facts]


def record(root: Path, records: Path, work: Path, name: str, doubles: list[Path]) -> None:
    """Writes the facts and freezes the examples of the source tree that no earlier release has, and the doubles."""
    installation = Installation(root, work)
    declarations = Declarations(installation.folder, installation.public)
    declared = [fact for fact in declarations.facts if fact.header not in installation.internal]
    facts = dict.fromkeys([*installation.facts(), *with_traits(declared, declarations)])
    known = {fact.identity() for fact in read_releases(records)}
    folder = records / f"{len(list(records.glob('*/facts.txt'))) + 1:02}-{name}"
    folder.mkdir()
    write_facts(folder / "facts.txt",
                sorted((fact for fact in facts if fact.identity() not in known), key=lambda fact: fact.header))
    frozen = {path.read_text() for path in records.rglob("*.frozen")}
    programs = {f"{path.parent.name}.cc": path for path in root.glob("examples/*/main.cc")}
    programs = {file_name: path for file_name, path in programs.items() if path.read_text() not in frozen}
    for file_name, path in (programs | {f"{path.parent.name}/{path.name}": path for path in doubles}).items():
        (folder / file_name).parent.mkdir(exist_ok=True)
        shutil.copyfile(path, folder / f"{file_name}.frozen")


def check_programs(records: Path, installation: Installation) -> list[str]:
    """Compiles each frozen example alone, and the frozen test doubles of each release together."""
    problems = []
    for folder in sorted(path.parent for path in records.glob("*/facts.txt")):
        copy = Path(shutil.copytree(folder, installation.folder.parent / folder.name))
        paths = [path.rename(path.with_suffix("")).relative_to(copy) for path in sorted(copy.rglob("*.frozen"))]
        units = [[path] for path in paths if path.suffix == ".cc"] + [[path for path in paths if path.suffix == ".h"]]
        for unit in filter(None, units):
            result = subprocess.run(
                [COMPILER, "-std=c++23", "-fsyntax-only", "-w", "-I.", f"-I{installation.folder}", "-xc++", "-"],
                input="".join(f'#include "{path}"\n' for path in unit),
                cwd=copy, capture_output=True, text=True, check=False)
            if result.returncode != 0:
                errors = "\n".join(f"  {line}" for line in result.stderr.splitlines() if "error" in line)
                problems.append(f"{release_name(folder)}: frozen code no longer compiles:\n{errors}")
    return problems


def check(root: Path, records: Path, work: Path) -> list[str]:
    """Returns a line for each break, and for each accepted break that no longer exists."""
    installation = Installation(root, work)
    if unlisted := installation.unlisted_includes():
        return unlisted
    releases = read_releases(records)
    first_release = {fact.header: release for fact, release in reversed(releases.items())}
    headers = [name for name in installation.includes if name in first_release]
    breaks = Comparison(list(releases), installation, Declarations(installation.folder, headers)).breaks()
    lines = (records / "accepted.txt").read_text().splitlines()
    accepted = {line for line in lines if line and not line.startswith("#")}
    problems, used = [], set()
    for fact, reason in breaks.items():
        subject = f"{releases.get(fact, first_release[fact.header])} {fact.header}: {fact.describe()}"
        if subject in accepted:
            used.add(subject)
        else:
            problems.append(f"{subject}: {reason}")
    problems += [f"accepted.txt lists what is not broken: {line}" for line in accepted - used]
    return sorted(problems) + check_programs(records, installation)


def main() -> int:
    here = Path(__file__).resolve().parent
    parser = argparse.ArgumentParser(prog="scripts/api.sh", description=__doc__)
    parser.add_argument("--record", metavar="RELEASE", help="record the source tree as this release")
    parser.add_argument("doubles", nargs="*", type=Path, metavar="HEADER", help="with --record: test doubles to freeze")
    parser.add_argument("--root", type=Path, default=here.parent.parent, help="the source tree (default: this one)")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if arguments.record:
            record(arguments.root.resolve(), here / "releases", Path(folder), arguments.record, arguments.doubles)
            return 0
        problems = check(arguments.root.resolve(), here / "releases", Path(folder))
    print("\n".join(problems) or "The installed headers offer all that the releases did.")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
