// Every file of src and testing is used.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "style/rules.h"
#include "style/tree.h"
#include "support/paths.h"

namespace grapevine::style {
namespace {

using ::testing::HasSubstr;

// Returns "a.h" for "a.cc", and any other name as it is.
std::string HeaderOf(const std::string& name) {
  return name.ends_with(".cc") ? name.substr(0, name.rfind('.')) + ".h" : name;
}

// Finds the headers of src and testing that are not `documented` and that at most their own source includes, and the
// sources that belong to no used header. `sources` has texts by path, and `documented` names as includes write them.
Findings CheckUnusedFiles(const std::map<std::string, std::string>& sources, const std::set<std::string>& documented) {
  std::set<std::string> used = documented;
  for (const auto& [path, text] : sources) {
    for (const std::string& included : QuotedIncludesOf(text)) {
      if (included != HeaderOf(IncludeNameOf(path))) used.insert(included);
    }
  }
  Findings findings;
  for (const auto& [path, text] : sources) {
    const std::string name = IncludeNameOf(path);
    if (name.ends_with(".h") && !used.contains(name)) findings.push_back(path + ": no other file includes it");
    if (!name.ends_with(".cc")) continue;
    // A source without a header of its own defines a part of what another header of its library declares.
    const std::string library = name.substr(0, name.find('/') + 1);
    const auto is_used_in_library = [&](const std::string& one) {
      return one.starts_with(library) && used.contains(one);
    };
    const bool is_needed = sources.contains(HeaderOf(path))
                               ? used.contains(HeaderOf(name))
                               : std::ranges::any_of(QuotedIncludesOf(text), is_used_in_library);
    if (!is_needed) findings.push_back(path + ": it belongs to no header that is used");
  }
  return findings;
}

TEST(UnusedFiles, AreNotInTheSourceTree) {
  std::map<std::string, std::string> sources;
  for (const std::string& path : ProjectPaths(testing::SourceFolder())) {
    if (path.ends_with(".h") || path.ends_with(".cc")) sources[path] = TextOf(testing::SourceFolder() / path);
  }
  ASSERT_FALSE(sources.empty());
  std::set<std::string> documented;
  std::istringstream list(TextOf(testing::SourceFolder() / "cmake/installed_headers.txt"));
  for (std::string line; std::getline(list, line);) documented.insert(line);
  EXPECT_EQ(CheckUnusedFiles(sources, documented), Findings());
}

TEST(UnusedFiles, AreThoseThatNoOtherFileIncludesOrNeeds) {
  const auto including = [](const std::string& name) { return "// A file.\n#include \"" + name + "\"\n"; };
  const std::map<std::string, std::string> sources = {{"src/common/base/alone.cc", including("base/alone.h")},
                                                      {"src/common/base/alone.h", ""},
                                                      {"src/common/base/documented.h", ""},
                                                      {"src/common/base/part/used_more.cc", including("base/used.h")},
                                                      {"src/common/base/used.cc", including("base/used.h")},
                                                      {"src/common/base/used.h", "// #include \"base/alone.h\"\n"},
                                                      {"src/common/wire/stray.cc", including("base/used.h")},
                                                      {"testing/simulation/forgotten.h", ""},
                                                      {"testing/simulation/network.h", ""},
                                                      {"tests/a_test.cc", including("simulation/network.h")}};
  EXPECT_THAT(CheckUnusedFiles(sources, {"base/documented.h"}),
              ::testing::ElementsAre(HasSubstr("base/alone.cc: "), HasSubstr("base/alone.h: "),
                                     HasSubstr("wire/stray.cc: "), HasSubstr("simulation/forgotten.h: ")));
}

}  // namespace
}  // namespace grapevine::style
