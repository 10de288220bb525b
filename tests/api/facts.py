"""What a release offers, as a list of facts, and the text file that records them."""

from pathlib import Path
from typing import Iterable, NamedTuple

# Facts about CMake targets stand under this name in place of a header.
PACKAGE = "GrapevineTargets.cmake"


class Fact(NamedTuple):
    """One thing that a program can rely on. README.md lists the kinds."""

    header: str
    scope: str  # The scope is a namespace or a type, without "grapevine::".
    member: bool  # A member's scope is a type.
    kind: str
    name: str
    type: str = ""
    items: tuple[str, ...] = ()  # The items are parameter types, or names. "=" ends a parameter that has a default.
    flags: tuple[str, ...] = ()

    @property
    def qualified(self) -> str:
        return "::".join(part for part in (self.scope, self.name) if part)

    def identity(self) -> "Fact":
        """Returns what is compared. A member is found wherever its type is, so its header is left out."""
        return self._replace(header="") if self.member else self

    def describe(self) -> str:
        if self.kind in ("function", "constructor"):
            const = " const" if "const" in self.flags else ""
            return f"{self.kind} {self.qualified}({', '.join(self.items)}){const}"
        return f"{self.kind} {self.qualified}"


def write_facts(path: Path, facts: Iterable[Fact]) -> None:
    lines = ["# scripts/api.sh recorded what this release added to the earlier ones. Do not edit."]
    header, scope = "", ""
    for fact in facts:
        if fact.header != header:
            header, scope = fact.header, ""
            lines.append(header)
        if fact.scope != scope:
            scope = fact.scope
            lines.append(f" {'type' if fact.member else 'namespace'} {scope}".rstrip())
        columns = [f"{fact.kind} {fact.name}".rstrip(), fact.type, "; ".join(fact.items), " ".join(fact.flags)]
        while not columns[-1]:
            columns.pop()
        lines.append("  " + " | ".join(columns))
    path.write_text("\n".join(lines) + "\n")


def read_facts(path: Path) -> list[Fact]:
    facts = []
    header, scope, member = "", "", False
    for line in path.read_text().splitlines()[1:]:
        if line.startswith("  "):
            head, type_, items, flags = (line[2:].split(" | ") + [""] * 3)[:4]
            kind, _, name = head.partition(" ")
            listed = tuple(items.split("; ")) if items else ()
            facts.append(Fact(header, scope, member, kind, name, type_, listed, tuple(flags.split())))
        elif line.startswith(" "):
            keyword, _, scope = line[1:].partition(" ")
            member = keyword == "type"
        else:
            header, scope, member = line, "", False
    return facts
