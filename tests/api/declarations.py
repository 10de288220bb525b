"""Lists the public and protected declarations of the installed headers, from clang's syntax tree."""

import re
from collections import defaultdict
from functools import cache
from pathlib import Path
from typing import Iterable

from clang.cindex import AccessSpecifier, Cursor, CursorKind, Diagnostic, Index, TranslationUnit, Type, conf

from facts import Fact
from installed import COMPILER, run

TEMPLATES = (CursorKind.CLASS_TEMPLATE, CursorKind.CLASS_TEMPLATE_PARTIAL_SPECIALIZATION)
CLASSES = (CursorKind.CLASS_DECL, CursorKind.STRUCT_DECL, CursorKind.UNION_DECL, *TEMPLATES)
METHODS = (CursorKind.CXX_METHOD, CursorKind.CONVERSION_FUNCTION)
FUNCTIONS = (CursorKind.FUNCTION_DECL, CursorKind.FUNCTION_TEMPLATE, CursorKind.CONSTRUCTOR, *METHODS)
ALIASES = (CursorKind.TYPE_ALIAS_DECL, CursorKind.TYPEDEF_DECL)
NAMES = (CursorKind.USING_DECLARATION, CursorKind.TYPE_ALIAS_TEMPLATE_DECL, CursorKind.CONCEPT_DECL)


@cache
def compiler_flags() -> list[str]:
    resources = run(COMPILER, "-print-resource-dir").strip()
    return ["-std=c++23", "-resource-dir", resources, "-ferror-limit=0", "-fno-spell-checking"]


def errors_of(unit: TranslationUnit) -> list[Diagnostic]:
    return [diagnostic for diagnostic in unit.diagnostics if diagnostic.severity >= Diagnostic.Error]


def shorten(text: str) -> str:
    text = re.sub(r"std::basic_(string|string_view)<char>", r"std::\1", text)
    text = re.sub(r"\bfmt::v\d+", "fmt", text)  # Debian's releases have different versions.
    return re.sub(r"\bgrapevine(::|$)", "", text)


def spell(type_: Type, template: bool) -> str:
    """Spells a type with its aliases resolved. Types in templates, and types without a name, stay as written."""
    canonical = type_.get_canonical().spelling
    if template or " at /" in canonical:
        return shorten(re.sub(r" at /[^)]*", "", type_.spelling))
    # Some namespaces of protobuf messages have the names of ours, so they keep a leading "::".
    return shorten(re.sub(r"(?<![\w:>])(?!grapevine::|std::)(?=\w+::)", "::", canonical))


def qualified_name(cursor: Cursor) -> str:
    names = []
    while cursor is not None and cursor.kind != CursorKind.TRANSLATION_UNIT:
        names.append(cursor.spelling)
        cursor = cursor.semantic_parent
    return shorten("::".join(reversed(names)))


def is_final(cursor: Cursor) -> bool:
    return any(child.kind == CursorKind.CXX_FINAL_ATTR for child in cursor.get_children())


def virtual_methods(cursor: Cursor) -> dict[tuple[str, str], bool]:
    """Returns the name and parameters of each virtual method, inherited ones too, and whether it is pure."""
    methods = {}
    for child in cursor.get_children():
        if child.kind == CursorKind.CXX_BASE_SPECIFIER:
            methods.update(virtual_methods(child.type.get_canonical().get_declaration()))
        elif child.kind in (*METHODS, CursorKind.DESTRUCTOR) and child.is_virtual_method():
            parameters = [spell(type_, False) for type_ in child.type.get_canonical().argument_types()]
            methods[child.spelling, f"{parameters}{child.is_const_method()}"] = child.is_pure_virtual_method()
    return methods


def aggregate_elements(cursor: Cursor) -> tuple[str, ...]:
    """Returns the bases and fields that braces initialise, or nothing if the class is not an aggregate."""
    elements = []
    for child in cursor.get_children():
        if child.kind == CursorKind.CONSTRUCTOR:
            return ()
        if child.kind in (CursorKind.FIELD_DECL, CursorKind.CXX_BASE_SPECIFIER):
            if child.access_specifier != AccessSpecifier.PUBLIC:
                return ()
            elements.append(child.spelling if child.kind == CursorKind.FIELD_DECL else "(base)")
    return tuple(elements)


class Declarations:
    """Parses the headers as one unit, and saves it as `precompiled` for the probes."""

    def __init__(self, folder: Path, headers: Iterable[str]) -> None:
        self.folder = folder
        self.facts: list[Fact] = []
        self.by_name: dict[str, list[Fact]] = defaultdict(list)
        self.aliases: dict[str, str] = {}  # Each alias and using-declaration maps to the name that it stands for.
        self.precompiled = folder.parent / "all.pch"
        self.sources: dict[str, bytes] = {}
        source = folder.parent / "all.h"
        source.write_text("".join(f'#include "{header}"\n' for header in headers))
        unit = Index.create().parse(
            str(source), ["-xc++-header", f"-I{folder}", *compiler_flags()],
            options=TranslationUnit.PARSE_SKIP_FUNCTION_BODIES | TranslationUnit.PARSE_INCOMPLETE)
        if errors := errors_of(unit):
            raise SystemExit("error: the installed headers do not compile:\n" + "\n".join(map(str, errors)))
        unit.save(str(self.precompiled))
        for cursor in unit.cursor.get_children():
            path = Path(str(cursor.location.file))
            if path.is_relative_to(folder) and not path.name.endswith(".pb.h"):
                header = str(path.relative_to(folder))
                self.sources.setdefault(header, path.read_bytes())
                self.visit(cursor, Fact(header, "", False, "", ""))
        for fact in self.facts:
            self.by_name[fact.qualified].append(fact)

    def resolve(self, name: str) -> str:
        """Returns today's name of a declaration that may have moved and left an alias."""
        scope, separator, last = name.rpartition("::")
        name = self.resolve(scope) + separator + last if scope else name
        if name not in self.by_name and (directives := self.directives_for(name)):
            name = f"{directives[0].type}::{last}"
        return self.aliases.get(name, name)

    def directives_for(self, name: str) -> list[Fact]:
        """Returns the using-directives that make a declaration of another namespace visible under this name."""
        scope, _, last = name.rpartition("::")
        return [fact for fact in self.by_name.get(scope, [])
                if fact.kind == "using" and f"{fact.type}::{last}" in self.by_name]

    def visit(self, cursor: Cursor, place: Fact) -> None:
        """Lists one declaration. `place` has its header and scope, and the flags that it inherits."""
        kind = cursor.kind
        if cursor.access_specifier == AccessSpecifier.PRIVATE and place.member:
            return
        if cursor.access_specifier == AccessSpecifier.PROTECTED and "protected" not in place.flags:
            place = place._replace(flags=(*place.flags, "protected"))
        fact = place._replace(name=cursor.spelling)
        template = "template" in place.flags
        if kind == CursorKind.NAMESPACE and cursor.spelling:
            for child in cursor.get_children():
                self.visit(child, place._replace(scope=shorten(fact.qualified)))
        elif kind in CLASSES and cursor.is_definition():
            self.visit_class(cursor, fact)
        elif kind == CursorKind.ENUM_DECL and cursor.is_definition():
            self.visit_enum(cursor, fact)
        elif kind in FUNCTIONS and cursor.semantic_parent == cursor.lexical_parent:
            self.add_function(cursor, fact)
        elif kind == CursorKind.FRIEND_DECL:
            for child in cursor.get_children():
                if child.kind == CursorKind.FUNCTION_DECL and child.spelling.startswith("operator"):
                    self.add_function(child, place._replace(name=child.spelling, flags=(*place.flags, "friend")))
        elif kind == CursorKind.CXX_BASE_SPECIFIER:
            self.facts.append(place._replace(kind="base", type=spell(cursor.type, template)))
        elif kind in (CursorKind.FIELD_DECL, CursorKind.VAR_DECL):
            word = "field" if kind == CursorKind.FIELD_DECL else "variable"
            self.facts.append(fact._replace(kind=word, type=spell(cursor.type, template)))
        elif kind in ALIASES:
            self.facts.append(fact._replace(kind="alias", type=spell(cursor.underlying_typedef_type, template)))
            target = cursor.underlying_typedef_type.get_canonical().get_declaration()
            if target.kind in (*CLASSES, CursorKind.ENUM_DECL):
                self.aliases[fact.qualified] = qualified_name(target)
        elif kind == CursorKind.USING_DIRECTIVE:
            namespace = qualified_name(list(cursor.get_children())[-1].referenced)
            if not namespace.startswith("std::"):
                self.facts.append(place._replace(kind="using", type=namespace))
        elif kind in NAMES:
            self.facts.append(fact._replace(kind="name"))
            if kind == CursorKind.USING_DECLARATION and not place.member:
                target = conf.lib.clang_getOverloadedDecl(cursor.referenced, 0)
                self.aliases[fact.qualified] = self.resolve(qualified_name(target))

    def visit_enum(self, cursor: Cursor, fact: Fact) -> None:
        inside = fact
        if not cursor.is_anonymous():
            self.facts.append(fact._replace(kind="enum", flags=fact.flags + ("scoped",) * cursor.is_scoped_enum()))
            inside = fact._replace(scope=fact.qualified, member=True)
        for child in cursor.get_children():
            if child.kind == CursorKind.ENUM_CONSTANT_DECL:
                value = child.enum_value
                if cursor.enum_type.get_canonical().spelling.startswith("unsigned"):
                    value %= 256 ** cursor.enum_type.get_size()  # The bindings take std::uint8_t for a signed type.
                self.facts.append(inside._replace(kind="enumerator", name=child.spelling, type=str(value)))

    def visit_class(self, cursor: Cursor, fact: Fact) -> None:
        if cursor.is_anonymous():
            return
        if cursor.semantic_parent != cursor.lexical_parent:  # A specialisation or nested class is defined outside.
            if cursor.access_specifier == AccessSpecifier.PRIVATE:
                return
            fact = fact._replace(scope=qualified_name(cursor.semantic_parent))
        if cursor.kind != CursorKind.CLASS_TEMPLATE:
            fact = fact._replace(name=shorten(cursor.displayname))
        if cursor.kind in TEMPLATES and "template" not in fact.flags:
            fact = fact._replace(flags=(*fact.flags, "template"))
        self.facts.append(fact._replace(kind="class"))
        inside = fact._replace(scope=fact.qualified, member=True, name="")
        if virtuals := virtual_methods(cursor):
            if not is_final(cursor):
                pure = sorted(name for (name, _), is_pure in virtuals.items() if is_pure)
                self.facts.append(inside._replace(kind="pure", items=tuple(pure)))
        elif elements := aggregate_elements(cursor):
            self.facts.append(inside._replace(kind="aggregate", items=elements))
        for child in cursor.get_children():
            self.visit(child, inside)

    def add_function(self, cursor: Cursor, fact: Fact) -> None:
        if cursor.availability.name == "NOT_AVAILABLE":  # The function is deleted.
            return
        template = cursor.kind == CursorKind.FUNCTION_TEMPLATE or "template" in fact.flags
        parameters = []
        for child in cursor.get_children():
            if child.kind == CursorKind.PARM_DECL and child.semantic_parent.location == cursor.location:
                text = self.sources[fact.header][child.extent.start.offset:child.extent.end.offset]
                parameters.append(spell(child.type, template) + ("=" if b"=" in text else ""))
        constructor = cursor.kind == CursorKind.CONSTRUCTOR
        overridable = (cursor.kind in METHODS and cursor.is_virtual_method()
                       and not is_final(cursor) and not is_final(cursor.semantic_parent))
        flags = {
            "template": template,
            "abstract": constructor and cursor.semantic_parent.is_abstract_record(),
            "const": cursor.is_const_method(),
            "rvalue": cursor.type.get_ref_qualifier().name == "RVALUE",
            "static": cursor.is_static_method(),
            "explicit": cursor.is_explicit_method(),
            "virtual": overridable,
            "noexcept": overridable and cursor.type.spelling.endswith("noexcept"),
        }
        self.facts.append(fact._replace(
            kind="constructor" if constructor else "function",
            name="" if constructor else shorten(fact.name),
            type="" if constructor else spell(cursor.result_type, template),
            items=tuple(parameters),
            flags=tuple(sorted({*fact.flags, *(flag for flag, holds in flags.items() if holds)}))))
