#include "dev/page/parameter_names.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "os/read_file.h"
#include "project/source_tokens.h"
#include "project/texts.h"

namespace grapevine::tools {
namespace {

constexpr std::size_t kMaxSearchedEntries = 10'000;  // This counts files and folders.
constexpr std::size_t kMaxSearchedBytes = 4UL << 20;
constexpr std::size_t kMaxParameterListTokens = 500;
constexpr int kMaxMetadataDepth = 64;  // Printing JSON is recursive.

using SourceTokens = std::span<const project::SourceToken>;

struct SourceMethod {
  std::string owner;                    // This is the class, or the type of the receiver.
  std::vector<std::string> parameters;  // The context is included. A pattern has an empty name.
};
using SourceMethods = std::multimap<std::string, SourceMethod>;

// Removes a list in parentheses from the start of `rest`, and returns its parts between commas. None of them is empty.
std::vector<SourceTokens> TakeParameterList(SourceTokens& rest) {
  if (rest.empty() || !rest[0].Is('(')) return {};
  std::vector<SourceTokens> parts;
  for (std::size_t i = 1, begin = 1, depth = 1; i < std::min(rest.size(), kMaxParameterListTokens); ++i) {
    if (rest[i].Is('(') || rest[i].Is('[') || rest[i].Is('{')) ++depth;
    if (rest[i].Is(')') || rest[i].Is(']') || rest[i].Is('}')) --depth;
    if (depth > 1 || (depth == 1 && !rest[i].Is(','))) continue;
    if (i > begin) parts.push_back(rest.subspan(begin, i - begin));
    begin = i + 1;
    if (depth == 1) continue;
    rest = rest.subspan(begin);
    return parts;
  }
  return {};
}

// A parameter in Go is "name type" or "name", unless the whole list has only types.
void AddGoMethod(SourceTokens rest, SourceMethods& methods) {
  const auto receiver = TakeParameterList(rest);
  if (receiver.size() != 1 || rest.empty()) return;
  const std::string name(std::exchange(rest, rest.subspan(1))[0].text);
  const auto parts = TakeParameterList(rest);
  if (parts.empty() || parts.back().size() < 2 || parts.back()[0].kind != project::SourceToken::Kind::kName) return;
  SourceMethod& method = methods.emplace(name, SourceMethod{std::string(receiver[0].back().text), {}})->second;
  for (const SourceTokens part : parts) method.parameters.emplace_back(part[0].text);
}

// The metadata of JavaScript ends before the first parameter that has a default or takes the rest.
void AddScriptMethod(const std::string& owner, SourceTokens rest, SourceMethods& methods) {
  const std::string name(std::exchange(rest, rest.subspan(1))[0].text);
  const auto parts = TakeParameterList(rest);
  if (parts.empty() || rest.empty() || !rest[0].Is('{')) return;
  SourceMethod& method = methods.emplace(name, SourceMethod{owner, {}})->second;
  for (const SourceTokens part : parts) {
    if (part[0].Is('.') || (part.size() > 1 && part[1].Is('='))) break;
    method.parameters.emplace_back(part.size() == 1 ? part[0].text : "");
  }
}

SourceMethods ReadSourceMethods(const std::string& folder) {
  namespace fs = std::filesystem;
  SourceMethods methods;
  std::error_code error;
  fs::recursive_directory_iterator entry(folder, fs::directory_options::skip_permission_denied, error);
  for (std::size_t seen = 0, bytes = 0; entry != end(entry) && seen++ < kMaxSearchedEntries; entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.starts_with('.') || project::IsOneOf(name, {"node_modules", "vendor", "test", "tests", "grapevine-dev"}))
      entry.disable_recursion_pending();
    const bool is_go = name.ends_with(".go") && !name.ends_with("_test.go");
    if (!is_go && !project::IsOneOf(entry->path().extension().string(), {".js", ".cjs", ".mjs"})) continue;
    if (entry->file_size(error) > kMaxSearchedBytes - std::min(bytes, kMaxSearchedBytes)) continue;
    const std::string text = runtime::ReadTextFile(entry->path(), "a chaincode's source").value_or("");
    bytes += text.size();
    const auto tokens = project::SourceTokensOf(text, false);
    std::string owner;
    for (SourceTokens rest = tokens; rest.size() > 1; rest = rest.subspan(1)) {
      if (rest[0].text == "class" && rest[1].kind == project::SourceToken::Kind::kName) owner = rest[1].text;
      if (is_go && rest[0].text == "func") AddGoMethod(rest.subspan(1), methods);
      if (!is_go && rest[0].text != "function") AddScriptMethod(owner, rest.subspan(1), methods);
    }
  }
  return methods;
}

// A contract may have another name than its class, or inherit the method. Then all methods that fit must agree.
void NameParametersOf(nlohmann::json& function, const std::string& contract, const SourceMethods& methods) {
  nlohmann::json& parameters = function.at("parameters");
  std::map<bool, std::set<std::vector<std::string>>> fitting;  // The key tells whether the class has that name.
  for (auto [one, last] = methods.equal_range(function.value("name", "")); one != last; ++one) {
    std::vector<std::string> names = one->second.parameters;
    if (names.size() == parameters.size() + 1) names.erase(names.begin());
    if (names.size() == parameters.size()) fitting[one->second.owner == contract].insert(std::move(names));
  }
  if (fitting.empty() || fitting.rbegin()->second.size() > 1) return;
  for (std::size_t i = 0; i < parameters.size(); ++i) {
    const std::string& name = (*fitting.rbegin()->second.begin())[i];
    const std::string given = parameters.at(i).value("name", "");
    const bool is_numbered = given == "arg" + std::to_string(i) || given == "param" + std::to_string(i);
    if (is_numbered && !name.empty() && name != "_") parameters.at(i)["name"] = name;
  }
}

}  // namespace

std::string NameParameters(const std::string& metadata, const std::string& folder) {
  if (!project::ContainsAny(metadata, {"\"arg0\"", "\"param0\""})) return metadata;
  const SourceMethods methods = ReadSourceMethods(folder);
  try {
    auto named = nlohmann::json::parse(metadata, [](int depth, auto, auto&) { return depth < kMaxMetadataDepth; });
    for (const auto& contract : named.at("contracts").items()) {
      for (nlohmann::json& function : contract.value().at("transactions")) {
        if (function.contains("parameters")) NameParametersOf(function, contract.key(), methods);
      }
    }
    return named.dump();
  } catch (const nlohmann::json::exception&) {
    return metadata;
  }
}

}  // namespace grapevine::tools
