// The libraries of src, and their groups, include one another without cycles (ARCHITECTURE.md).
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "style/rules.h"
#include "style/tree.h"
#include "support/paths.h"

namespace grapevine::style {
namespace {

using SourceTexts = std::map<std::string, std::string>;  // by path
// For each part of the sources, this has the parts that it includes, each with one such include.
using IncludeGraph = std::map<std::string, std::map<std::string, std::string>>;

// Returns "gossip" for src/gossip/comm/comm.h.
std::string_view GroupOf(std::string_view path) {
  path.remove_prefix(path.find('/') + 1);
  return path.substr(0, path.find('/'));
}

// An include that names none of the sources is left out, because protoc's headers share folder names with libraries.
IncludeGraph GraphOf(const SourceTexts& sources, std::string_view (*part_of)(std::string_view)) {
  std::map<std::string, std::string> parts;  // by the name that includes use
  for (const auto& [path, text] : sources) parts[IncludeNameOf(path)] = part_of(path);
  IncludeGraph graph;
  for (const auto& [path, text] : sources) {
    const std::string part(part_of(path));
    auto& edges = graph[part];
    for (const std::string& name : QuotedIncludesOf(text)) {
      const auto included = parts.find(name);
      if (included == parts.end() || included->second == part) continue;
      edges.emplace(included->second, fmt::format("{} includes {}", path, name));
    }
  }
  return graph;
}

bool Reaches(const IncludeGraph& graph, const std::string& from, const std::string& to, std::set<std::string>& seen) {
  if (from == to) return true;
  if (!seen.insert(from).second) return false;
  return std::ranges::any_of(graph.at(from), [&](const auto& edge) { return Reaches(graph, edge.first, to, seen); });
}

// Returns one include for each step of a cycle.
Findings FindCycles(const IncludeGraph& graph) {
  Findings findings;
  for (const auto& [part, edges] : graph) {
    for (const auto& [included, example] : edges) {
      std::set<std::string> seen;
      if (Reaches(graph, included, part, seen)) findings.push_back(example);
    }
  }
  return findings;
}

TEST(Layers, HaveNoCycles) {
  SourceTexts sources;
  for (const std::string& path : ProjectPaths(testing::SourceFolder())) {
    if (path.starts_with("src/") && (path.ends_with(".h") || path.ends_with(".cc"))) {
      sources[path] = TextOf(testing::SourceFolder() / path);
    }
  }
  const IncludeGraph libraries = GraphOf(sources, LibraryOf);
  ASSERT_TRUE(libraries.at("comm").contains("base"));
  EXPECT_EQ(FindCycles(libraries), Findings());
  EXPECT_EQ(FindCycles(GraphOf(sources, GroupOf)), Findings());
}

TEST(Layers, ReportEachStepOfACycleAndNoOtherInclude) {
  SourceTexts sources = {{"src/high/a/a.h", "#include \"b/b.h\"\n#include \"d/d.h\"\n"},
                         {"src/high/a/part.cc", "#include \"a/a.h\"\n"},
                         {"src/high/b/b.h", "#include \"c/c.h\"\n"},
                         {"src/low/c/c.h", "#include \"a/generated.pb.h\"\n"},
                         {"src/low/d/d.h", ""}};
  EXPECT_EQ(FindCycles(GraphOf(sources, LibraryOf)), Findings());

  sources["src/low/c/c.cc"] = "#include \"a/a.h\"\n";
  EXPECT_THAT(FindCycles(GraphOf(sources, LibraryOf)),
              ::testing::ElementsAre("src/high/a/a.h includes b/b.h", "src/high/b/b.h includes c/c.h",
                                     "src/low/c/c.cc includes a/a.h"));
  EXPECT_THAT(FindCycles(GraphOf(sources, GroupOf)),
              ::testing::ElementsAre("src/high/a/a.h includes d/d.h", "src/low/c/c.cc includes a/a.h"));
}

}  // namespace
}  // namespace grapevine::style
