// Whether what pages and comments refer to is there.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "style/rules.h"

namespace grapevine::style {

// Where links may lead within a page: its headings, named as GitHub names them, and `<a id="...">`.
using Anchors = std::set<std::string, std::less<>>;
Anchors AnchorsOf(std::string_view markdown);

// Every file and folder, relative to the source folder -> anchors; only pages have some.
using Pages = std::map<std::string, Anchors, std::less<>>;

// Relative links of a page, [text](page.md#anchor), that lead nowhere.
Findings CheckPageLinks(std::string_view path, std::string_view markdown, const Pages& pages);
// Paths in backticks, such as `src/peer/node/node.h` or `node/node.h`, that name no file or folder. A word counts as a
// path if it begins with a top folder of the source tree or names a C++ file; it may be relative to a group or to the
// page.
Findings CheckQuotedPaths(std::string_view path, std::string_view markdown, const Pages& pages);
// Citations in any other file, docs/page.md#anchor, that lead nowhere.
Findings CheckCitations(std::string_view path, std::string_view source, const Pages& pages);

}  // namespace grapevine::style
