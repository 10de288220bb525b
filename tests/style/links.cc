#include "style/links.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <regex>

namespace grapevine::style {
namespace {

// Calls `visit` with each line and its number.
template <typename Visit>
void ForEachLine(std::string_view text, Visit visit) {
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    visit(text.substr(0, end), number);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

// Letters, digits, underscores and hyphens, in lower case; spaces become hyphens; links leave their text.
std::string NameOfHeading(std::string_view heading) {
  static const std::regex kLink(R"(\[([^\]]*)\]\([^)]*\))");
  const std::string text = std::regex_replace(std::string(heading), kLink, "$1");
  std::string name;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == ' ') name += '-';
    if (std::isalnum(byte) != 0 || c == '-' || c == '_' || byte >= 0x80) name += static_cast<char>(std::tolower(byte));
  }
  return name;
}

Findings CheckTarget(std::string_view path, int line, const std::string& page, const std::string& anchor,
                     const Pages& pages) {
  const auto found = pages.find(page);
  if (found == pages.end()) return {fmt::format("{}:{}: there is no {}", path, line, page)};
  if (anchor.empty() || found->second.contains(anchor)) return {};
  return {fmt::format("{}:{}: {} has no heading #{}", path, line, page, anchor)};
}

}  // namespace

Anchors AnchorsOf(std::string_view markdown) {
  static const std::regex kMark(R"re(<a id="([^"]+)">)re");
  Anchors anchors;
  bool in_code = false;
  ForEachLine(markdown, [&](std::string_view line, int) {
    if (line.starts_with("```")) in_code = !in_code;
    if (in_code) return;
    const std::size_t level = line.find_first_not_of('#');
    if (level != 0 && level != std::string_view::npos && line[level] == ' ') {
      anchors.insert(NameOfHeading(line.substr(level + 1)));
    }
    using Matches = std::regex_iterator<std::string_view::const_iterator>;
    for (Matches match(line.begin(), line.end(), kMark); match != Matches(); ++match) anchors.insert((*match)[1]);
  });
  return anchors;
}

Findings CheckPageLinks(std::string_view path, std::string_view markdown, const Pages& pages) {
  static const std::regex kLink(R"(\]\(([^)#\s]*)(#([^)\s]*))?\))");
  Findings findings;
  ForEachLine(markdown, [&](std::string_view line, int number) {
    using Matches = std::regex_iterator<std::string_view::const_iterator>;
    for (Matches match(line.begin(), line.end(), kLink); match != Matches(); ++match) {
      const std::string target = (*match)[1];
      if (target.find("://") != std::string::npos) continue;
      const std::filesystem::path folder = std::filesystem::path(path).parent_path();
      std::string page = target.empty() ? std::string(path) : (folder / target).lexically_normal().string();
      if (page.ends_with('/')) page.pop_back();
      for (std::string& finding : CheckTarget(path, number, page, (*match)[3], pages)) {
        findings.push_back(std::move(finding));
      }
    }
  });
  return findings;
}

Findings CheckQuotedPaths(std::string_view path, std::string_view markdown, const Pages& pages) {
  static const std::regex kPath(R"(`(([\w-]+)/[\w./-]*[\w-])[/ `])");
  static const std::regex kSource(R"(.*\.(h|cc))");
  const std::string beside = std::filesystem::path(path).remove_filename().string();
  std::set<std::string> roots = {"", "testing/", beside};
  for (auto page = pages.lower_bound("src/"); page != pages.end() && page->first.starts_with("src/"); ++page) {
    roots.insert(page->first.substr(0, page->first.find('/', 4) + 1));  // This is a group's folder.
  }
  Findings findings;
  ForEachLine(markdown, [&](std::string_view line, int number) {
    using Matches = std::regex_iterator<std::string_view::const_iterator>;
    for (Matches match(line.begin(), line.end(), kPath); match != Matches(); ++match) {
      const std::string quoted = (*match)[1];
      const std::string top = (*match)[2];
      // Libraries share their names with folders of Fabric's, as msp/signcerts does: only their sources count.
      const bool is_ours = (top != "build" && pages.contains(top)) || std::regex_match(quoted, kSource);
      const auto exists_in = [&](const std::string& folder) {
        return pages.contains(folder + quoted) || pages.contains(folder + quoted + ".h");
      };
      if (is_ours && std::ranges::none_of(roots, exists_in)) {
        findings.push_back(fmt::format("{}:{}: there is no {}", path, number, quoted));
      }
    }
  });
  return findings;
}

Findings CheckCitations(std::string_view path, std::string_view source, const Pages& pages) {
  static const std::regex kCitation(R"((docs/[\w/-]+\.md)(#([\w-]+))?)");
  Findings findings;
  ForEachLine(source, [&](std::string_view line, int number) {
    if (line.find("docs/") == std::string_view::npos) return;  // std::regex is slow
    using Matches = std::regex_iterator<std::string_view::const_iterator>;
    for (Matches match(line.begin(), line.end(), kCitation); match != Matches(); ++match) {
      for (std::string& finding : CheckTarget(path, number, (*match)[1], (*match)[3], pages)) {
        findings.push_back(std::move(finding));
      }
    }
  });
  return findings;
}

}  // namespace grapevine::style
