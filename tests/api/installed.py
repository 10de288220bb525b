"""What an installation contains, made from the sources without building a library."""

import re
import shutil
import subprocess
from pathlib import Path
from typing import Callable, Iterable, Iterator

from facts import PACKAGE, Fact

COMPILER = "clang++-19"
HEADER_LIST = "cmake/installed_headers.txt"
# cmake/GrapevineInstall.cmake looks for a listed header in the same folders.
HEADER_ROOTS = ("src", "src/*", "testing")
INTERNAL = re.compile(r"Internal(\s|//)+to(\s|//)+the(\s|//)+(library|room|model)|\. Internal\.")


def run(*command: str | Path) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise SystemExit(f"error: {command[0]} failed:\n{result.stdout}{result.stderr}")
    return result.stdout


def reachable(start: str, edges: Callable[[str], Iterable[str]]) -> set[str]:
    found, pending = {start}, [start]
    while pending:
        new = set(edges(pending.pop())) - found
        found |= new
        pending += new
    return found


def copy_headers(root: Path, folder: Path) -> None:
    """Puts the listed headers, their short names and the generated protobuf headers into the folder."""
    for line in (root / HEADER_LIST).read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        name, *short_names = line.split()
        sources = [path for base in HEADER_ROOTS for path in root.glob(f"{base}/{name}")]
        if len(sources) != 1:
            raise SystemExit(f"error: {HEADER_LIST} lists {name}, which exists {len(sources)} times instead of once")
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(sources[0], folder / name)
        for short_name in short_names:
            (folder / short_name).parent.mkdir(parents=True, exist_ok=True)
            (folder / short_name).write_text(f'#include "{name}"\n')
    protos = root / "src/common/wire/proto"
    if protos.exists():
        run("protoc", f"--cpp_out={folder}", f"-I{protos}", *protos.rglob("*.proto"))


def message_facts(root: Path) -> Iterator[Fact]:
    """Lists the messages' fields and enumerators, from which protobuf derives their C++ names."""
    protos = root / "src/common/wire/proto"
    for path in sorted(protos.rglob("*.proto")):
        header = str(path.relative_to(protos).with_suffix(".pb.h"))
        scopes: list[str] = []
        for text, end in re.findall(r"([^{};]*)([{};])", re.sub(r"//.*", "", path.read_text())):
            words = text.split()
            if end == "}":
                scopes.pop()
            elif end == "{" or words[:1] == ["package"]:
                scopes.append(words[-1] if words else "")
                yield Fact(header, ".".join(scopes), False, "proto", "")
            elif "=" in words and words[0] not in ("syntax", "option"):
                name = words.pop(words.index("=") - 1)
                yield Fact(header, ".".join(scopes), False, "proto", name, " ".join(words))


def exported_targets(root: Path, build: Path) -> dict[str, list[str]]:
    """Configures the project, and returns each target that it exports with the exported targets that it links."""
    run("cmake", "-S", root, "-B", build, "-GNinja", f"-DCMAKE_CXX_COMPILER={COMPILER}", "-DGRAPEVINE_BUILD_TESTS=OFF")
    text = "".join(path.read_text() for path in build.rglob(PACKAGE))
    targets = {}
    for block in text.split("\nadd_library(")[1:]:
        links = re.search(r'INTERFACE_LINK_LIBRARIES "(.*)"', block)
        targets[block.split()[0]] = re.findall(r"Grapevine::\w+", links[1]) if links else []
    return targets


class Installation:
    """The headers of a source tree, laid out in `folder` as they are installed, and its CMake targets."""

    def __init__(self, root: Path, work: Path) -> None:
        self.folder = work / "include"
        copy_headers(root, self.folder)
        texts = {str(path.relative_to(self.folder)): path.read_text() for path in sorted(self.folder.rglob("*.h"))}
        self.includes = {name: re.findall(r'^#include "(.+)"', text, re.M) for name, text in texts.items()}
        self.internal = {name for name, text in texts.items() if INTERNAL.search(text)}
        # A short name is internal if the header that it stands for is.
        self.internal |= {name for name, text in texts.items() if text.count("\n") == 1
                          and self.internal.intersection(self.includes[name])}
        self.public = [name for name in texts if name not in self.internal]
        self.messages = list(message_facts(root))
        self.targets = exported_targets(root, work / "build") if (root / "CMakeLists.txt").exists() else {}

    def brought_by(self, header: str) -> set[str]:
        return reachable(header, lambda name: self.includes.get(name, []))

    def linked_by(self, target: str) -> set[str]:
        return reachable(target, lambda name: self.targets.get(name, []))

    def unlisted_includes(self) -> list[str]:
        return [f"{header} includes {name}, which {HEADER_LIST} does not list"
                for header, names in self.includes.items() for name in names
                if name not in self.includes and not header.endswith(".pb.h")]

    def facts(self) -> Iterator[Fact]:
        """Lists targets, messages and includes. What comes through an internal header counts as included directly."""
        for target, links in self.targets.items():
            yield Fact(PACKAGE, "", False, "target", target, items=tuple(links))
        for header in self.public:
            brought = reachable(header, lambda name: self.includes[name] if name in self.internal | {header} else [])
            for name in sorted(brought.intersection(self.public) - {header}):
                yield Fact(header, "", False, "include", name)
        yield from self.messages
