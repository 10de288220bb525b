"""Records a small library as a release, changes it, and expects the check to report exactly the breaks."""

import tempfile
import unittest
from pathlib import Path

from api import check, record

RELEASE = {
    "cmake/installed_headers.txt": "a/api.h\na/base.h\na/inner.h\na/sub/deep.h a/deep.h\n",
    "src/a/base.h": "#pragma once\nnamespace grapevine::a { struct Base {}; }\n",
    "src/a/inner.h": "// Internal to\n// the library.\nnamespace grapevine::a { void Hidden(); }\n",
    "src/a/sub/deep.h": "#pragma once\nnamespace grapevine::a { void Deep(); }\n",
    "src/a/api.h": """#pragma once
#include "a/base.h"
namespace grapevine::a {
int Add(long first, int second = 1);
struct Options { int size; int count; };
enum class Kind { kOne, kTwo };
template <class T> T Twice(T value);
class Sink {
 public:
  virtual void Take(int value) = 0;
  virtual void Flush() const;
 private:
  int secret_;
};
}
""",
    "examples/sum/main.cc": '#include "a/api.h"\nint main() { return grapevine::a::Options{.size = 0}.size; }\n',
}
API, LIST = "src/a/api.h", "cmake/installed_headers.txt"

# Each case replaces a text in one file, and names the beginning of a line that the check must then report.
BREAKS = [
    (API, "int Add(long first, int second = 1);", "", "r1 a/api.h: function a::Add(long, int=): it is gone"),
    (API, "int second = 1", "int second", "r1 a/api.h: function a::Add("),
    (API, "long first", "short first", "r1 a/api.h: function a::Add("),
    (API, "int Add(", "void Add(", "r1 a/api.h: function a::Add("),
    (API, "int Add(", "int Add(long); int Add(", "r1 a/api.h: function a::Add("),
    (API, "int size; int count;", "int count; int size;", "r1 a/api.h: aggregate a::Options: size is no longer"),
    (API, "int count;", "int more; int count;", "r1 a/api.h: aggregate a::Options: count is no longer"),
    (API, "int count;", "char* count;", "r1 a/api.h: field a::Options::count"),
    (API, "int count;", "int count; int& more;", "r1 a/api.h: class a::Options"),
    (API, "int size;", "", "r1: frozen code no longer compiles"),
    (API, '#include "a/base.h"', "", "r1 a/api.h: include a/base.h: the header no longer brings class a::Base"),
    (API, "kOne, kTwo", "kOne", "r1 a/api.h: enumerator a::Kind::kTwo"),
    (API, "kOne, kTwo", "kOne, kNew, kTwo", "r1 a/api.h: enumerator a::Kind::kTwo"),
    (API, "T value", "T value, T other", "r1 a/api.h: function a::Twice(T)"),
    (API, " private:", "virtual void Close() = 0; private:", "r1 a/api.h: pure a::Sink"),
    (API, "virtual void Flush", "void Flush", "r1 a/api.h: function a::Sink::Flush() const"),
    (API, "virtual void Flush", "private: virtual void Flush", "r1 a/api.h: function a::Sink::Flush() const"),
    (API, "int value)", "int value, int more = 0)", "r1 a/api.h: function a::Sink::Take(int)"),
    (LIST, " a/deep.h", "", "r1 a/deep.h: header a/deep.h: it is not installed"),
    (LIST, "a/base.h\n", "", "a/api.h includes a/base.h, which cmake/installed_headers.txt does not list"),
]


class ApiTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.records = self.root / "records"
        self.write({**RELEASE, "records/accepted.txt": ""})
        self.record("r1")

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def replace(self, name: str, old: str, new: str) -> None:
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        self.write({name: text.replace(old, new)})

    def record(self, name: str) -> None:
        record(self.root, self.records, Path(tempfile.mkdtemp(dir=self.root)), name, [])

    def check(self) -> list[str]:
        return check(self.root, self.records, Path(tempfile.mkdtemp(dir=self.root)))

    def assert_reported(self, beginning: str) -> None:
        problems = self.check()
        self.assertTrue(any(problem.startswith(beginning) for problem in problems), problems)

    def test_reports_each_break(self) -> None:
        for name, old, new, expected in BREAKS:
            with self.subTest(old=old, new=new):
                self.write(RELEASE)
                self.replace(name, old, new)
                self.assert_reported(expected)

    def test_accepts_compatible_changes(self) -> None:
        self.replace(API, "long first, int second = 1", "const long& first, long second = 1, bool third = false")
        self.replace(API, "struct Options { int size; int count; };", "using Options = b::Options;")
        self.replace(API, "enum class Kind { kOne, kTwo };", "using b::Kind;")
        self.replace(API, "int secret_;", "virtual void Close();")
        self.replace("src/a/base.h", "struct Base {}; }", "struct Base {}; } namespace grapevine::b { "
                     "struct Options { int size; int count; int more; }; enum class Kind { kOne, kTwo, kThree }; }")
        self.replace(LIST, "a/inner.h\n", "")
        self.assertEqual(self.check(), [])

    def test_records_only_what_is_new_and_holds_both_releases(self) -> None:
        self.replace(API, "int Add(", "int Subtract(")
        self.record("r2")
        self.assertEqual((self.records / "02-r2/facts.txt").read_text().splitlines()[1:],
                         ["a/api.h", " namespace a", "  function Subtract | int | long; int="])
        self.assert_reported("r1 a/api.h: function a::Add(")
        self.write(RELEASE)
        self.assert_reported("r2 a/api.h: function a::Subtract(")

    def test_accepts_a_listed_break_only_while_it_exists(self) -> None:
        self.write({"records/accepted.txt": "# The reason.\nr1 a/api.h: enumerator a::Kind::kTwo\n"})
        self.assert_reported("accepted.txt lists what is not broken")
        self.replace(API, ", kTwo", "")
        self.assertEqual(self.check(), [])

    def test_reports_a_removed_target(self) -> None:
        self.write({"CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
            project(Small NONE)
            foreach(name one two)
              add_library(${name} INTERFACE)
              install(TARGETS ${name} EXPORT GrapevineTargets)
            endforeach()
            install(EXPORT GrapevineTargets NAMESPACE Grapevine:: DESTINATION lib)"""})
        self.record("r2")
        self.replace("CMakeLists.txt", "one two", "one")
        self.assert_reported("r2 GrapevineTargets.cmake: target Grapevine::two")


if __name__ == "__main__":
    unittest.main()
