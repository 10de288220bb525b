"""Writes a use of a released declaration as one line of C++, and asks clang whether it still compiles."""

from clang.cindex import Index

from declarations import Declarations, compiler_flags, errors_of
from facts import Fact

PREAMBLE = ("template <class T> using Same = T; "
            "template <class New, class Old> constexpr bool kReturns = __is_void(Old) || __is_same(New, Old) || "
            "(__is_same(__remove_cvref(New), __remove_cvref(Old)) && __is_convertible(New, Old)); "
            "template <class New, class Old> constexpr bool kHolds = __is_same(New, Old) || (__is_class(New) && "
            "__is_class(Old) && __is_convertible(New, Old) && __is_convertible(Old, New));")

# These properties of a class mostly follow from members that it does not declare, so only a probe can find them.
TRAITS = {
    "default": "static_assert(__is_constructible({0}));",
    "copy": "static_assert(__is_constructible({0}, const {0}&));",
    "move": "static_assert(__is_constructible({0}, {0}&&));",
    "assign": "static_assert(__is_assignable({0}&, {0}&&));",
    "subclass": "struct Subclass : {0} {{ Subclass() {{}} }};",
}


def call(fact: Fact, count: int) -> str:
    """Returns a function that calls the released one with its first `count` parameters."""
    types = [f"Same<{item.rstrip('=')}>" for item in fact.items[:count]]
    parameters = [f"{type_} a{number}" for number, type_ in enumerate(types)]
    arguments = ", ".join(f"static_cast<{type_}&&>(a{number})" for number, type_ in enumerate(types))
    if fact.kind == "constructor":
        derived = f"struct Derived{count} : {fact.scope} {{ Derived{count}({', '.join(parameters)}) "
        derived += f": {fact.scope}({arguments}) {{}} }};"
        if "protected" in fact.flags or "abstract" in fact.flags:
            return derived
        body = f"new {fact.scope}({arguments});"
        if count == 1 and "explicit" not in fact.flags:
            body += f" static_assert(__is_convertible({types[0]}, {fact.scope}));"
        return f"void Call{count}({', '.join(parameters)}) {{ {body} }}"
    callee = fact.name if "friend" in fact.flags else fact.qualified
    if fact.member and not {"static", "friend"}.intersection(fact.flags):
        owner = ("const " if "const" in fact.flags else "") + ("Derived" if "protected" in fact.flags else fact.scope)
        parameters.append(f"{owner}& self")
        name = f"operator Same<{fact.type}>" if fact.name.startswith("operator ") else fact.name
        callee = f"static_cast<{owner}{'&&' if 'rvalue' in fact.flags else '&'}>(self).{name}"
    use = f"{callee}({arguments})"
    body = f"{use}; static_assert(kReturns<decltype({use}), {fact.type}>);"
    return f"void Call{count}({', '.join(parameters)}) {{ {body} }}"


def function_probe(fact: Fact) -> str:
    required = sum(not item.endswith("=") for item in fact.items)
    text = " ".join(call(fact, count) for count in range(required, len(fact.items) + 1))
    if "virtual" in fact.flags:
        parameters = ", ".join(item.rstrip("=") for item in fact.items)
        qualifiers = " ".join(flag for flag in fact.flags if flag in ("const", "noexcept"))
        declaration = f"Same<{fact.type}> {fact.name}({parameters}) {qualifiers} override;"
        text += f" struct Override : {fact.scope} {{ {declaration} }};"
    return text


def has_probe(fact: Fact) -> bool:
    listed_only = ("target", "proto", "include", "using", "aggregate", "pure")
    return fact.kind not in listed_only and "template" not in fact.flags


def probe(fact: Fact) -> str:
    """Returns code that compiles if the fact holds."""
    name = fact.name if fact.kind == "field" and "protected" in fact.flags else fact.qualified
    if fact.kind in ("function", "constructor"):
        text = function_probe(fact)
    elif fact.kind == "class":
        traits = [TRAITS[flag].format(name) for flag in fact.flags if flag in TRAITS]
        text = " ".join([f"static_assert(sizeof({name}) > 0);", *traits])
    else:
        text = {
            "alias": f"static_assert(__is_same({name}, {fact.type}));",
            "base": f"static_assert(__is_convertible({name}*, {fact.type}*));",
            "enum": f"static_assert(__is_enum({name}) && __is_scoped_enum({name}) <= {int('scoped' in fact.flags)});",
            "enumerator": f"static_assert(static_cast<__int128>({name}) == {fact.type});",
            "field": f"static_assert(kHolds<decltype({name}), {fact.type}>);",
            "name": f"struct Derived : {fact.scope} {{ using {name}; }};" if fact.member else f"using {name};",
            "variable": f"static_assert(kReturns<decltype({name}), {fact.type}>);",
        }[fact.kind]
    return f"struct Derived : {fact.scope} {{ {text} }};" if "protected" in fact.flags else text


def compile_probes(declarations: Declarations, facts: list[Fact]) -> dict[Fact, str]:
    """Returns the first error for each fact whose probe does not compile."""
    source = declarations.folder.parent / "probes.cc"
    lines = [f"namespace grapevine::probe{number} {{ {probe(fact)} }}" for number, fact in enumerate(facts)]
    source.write_text("\n".join([PREAMBLE, *lines]) + "\n")
    unit = Index.create(excludeDecls=True).parse(str(source), [
        "-include-pch", str(declarations.precompiled), f"-I{declarations.folder}", *compiler_flags(),
        "-Werror=shorten-64-to-32", "-Werror=implicit-int-conversion", "-Werror=float-conversion"])
    failures: dict[Fact, str] = {}
    for error in errors_of(unit):
        places = [note.location for note in (error, *error.children) if str(note.location.file) == str(source)]
        numbers = [place.line - 2 for place in places if place.line > 1]
        if not numbers:
            raise SystemExit(f"error: the probes do not compile: {error}")
        failures.setdefault(facts[numbers[0]], error.spelling)
    return failures
