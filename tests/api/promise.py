"""Compares the facts of the releases with what is installed today."""

from collections import Counter, defaultdict
from functools import cache

from declarations import Declarations
from facts import PACKAGE, Fact
from installed import Installation, reachable
from probes import compile_probes, has_probe


def same_signature(old: Fact, new: Fact) -> bool:
    """Tells whether both declare the same. A function that is not virtual may have gained default arguments."""
    if (old.kind, old.type, old.flags) != (new.kind, new.type, new.flags) or len(new.items) < len(old.items):
        return False
    added = new.items[len(old.items):]
    return (all(now in (then, then + "=") for then, now in zip(old.items, new.items))
            and all(item.endswith("=") and "virtual" not in old.flags for item in added))


class Comparison:
    def __init__(self, released: list[Fact], installation: Installation, declarations: Declarations) -> None:
        self.released = released
        self.installation = installation
        self.declarations = declarations
        self.messages = set(installation.messages)
        self.brought_by = cache(installation.brought_by)
        self.offered_by: dict[str, list[Fact]] = defaultdict(list)
        for fact in released:
            if not fact.member:
                self.offered_by[fact.header].append(fact)

    def breaks(self) -> dict[Fact, str]:
        """Returns the facts that no longer hold, each with the reason."""
        found: dict[Fact, str] = {}
        doubtful = []
        for fact in self.released:
            if fact.header != PACKAGE and fact.header not in self.installation.includes:
                found[Fact(fact.header, "", False, "header", fact.header)] = "it is not installed"
            elif reason := self.check_listing(fact):
                found[fact] = reason
            elif has_probe(fact) and self.needs_probe(fact):
                doubtful.append(fact)
        found |= compile_probes(self.declarations, doubtful)
        # The members of a type that is gone would only repeat that.
        gone = {fact.qualified for fact in found if fact.kind in ("class", "enum") and not self.today(fact)}
        return {fact: reason for fact, reason in found.items() if not (fact.member and fact.scope in gone)}

    def today(self, fact: Fact) -> list[Fact]:
        """Returns today's declarations that have the name of a released one."""
        by_name = self.declarations.by_name
        return by_name.get(fact.qualified, []) + (
            by_name.get(name, []) if (name := self.declarations.resolve(fact.qualified)) != fact.qualified else [])

    def check_listing(self, fact: Fact) -> str:
        """Returns why the fact does not hold, as far as that is known without a probe."""
        if fact.kind == "target":
            lost = {fact.name, *fact.items} - (self.installation.linked_by(fact.name) & set(self.installation.targets))
            return f"it no longer provides {', '.join(sorted(lost))}" if lost else ""
        if fact.kind == "proto":
            return "" if fact in self.messages else "it is gone or has changed"
        if fact.kind in ("aggregate", "pure"):
            return self.check_class(fact)
        if not fact.member and (missing := self.missing_from(fact.header, fact)):
            if fact.kind == "include":
                return f"the header no longer brings {missing.describe()}"
            return "the header no longer brings it" if self.today(fact) else "it is gone"
        if not has_probe(fact) and fact.kind != "include":
            return "" if any(same_signature(fact, new) for new in self.today(fact)) else "it is gone or has changed"
        return ""

    def check_class(self, fact: Fact) -> str:
        now = next((new.items for new in self.today(fact) if new.kind == fact.kind), None)
        if now is None:
            return "it is no longer an aggregate" if fact.kind == "aggregate" else "it can no longer be implemented"
        if fact.kind == "pure":
            added = Counter(now) - Counter(fact.items)
            return f"it has new pure virtual functions: {', '.join(added)}" if added else ""
        for number, name in enumerate(fact.items):
            if now[number:number + 1] != (name,):
                in_order = tuple(item for item in now if item in fact.items) == fact.items
                what = f"{now[number]} was inserted before it" if in_order else "fields were reordered or removed"
                return f"{name} is no longer field {number + 1}: {what}"
        return ""

    def missing_from(self, header: str, fact: Fact) -> Fact | None:
        """Returns a declaration that `header` does not bring: the fact itself, or one behind the fact's include."""
        brought = self.brought_by(header)
        if fact.kind == "proto":
            return None if fact.header in brought else fact
        if fact.kind == "include":
            # A header that is no longer included is not missed if its declarations come another way.
            lost = reachable(fact.name, lambda name: [
                inner.name for inner in self.offered_by[name] if inner.kind == "include" and name not in brought])
            behind = (inner for name in (fact.name, *sorted(lost)) if name not in brought
                      for inner in self.offered_by[name] if inner.kind != "include")
            return next((inner for inner in behind if self.missing_from(header, inner)), None)
        named = self.declarations.by_name.get(fact.qualified) or self.declarations.directives_for(fact.qualified)
        exact = [new for new in self.today(fact) if new.kind == fact.kind
                 and (fact.kind not in ("function", "using") or same_signature(fact, new))]
        visible = all(any(new.header in brought for new in group) for group in (named, exact or named))
        return None if visible else fact

    def needs_probe(self, fact: Fact) -> bool:
        same_kind = [new for new in self.today(fact) if new.kind == fact.kind]
        # Another overload can make a call ambiguous although the released function is unchanged.
        return fact.kind == "class" or len(same_kind) != 1 or not same_signature(fact, same_kind[0])
