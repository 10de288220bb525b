#include "base/yaml_tree.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <tuple>
#include <utility>

#include "base/ascii.h"
#include "base/text.h"

namespace grapevine::base {
namespace {

using Kind = YamlNode::Kind;

bool IsMergeKey(const YamlNode& key) { return key.text == "<<" && !key.is_quoted; }

void SetKey(YamlNode& node, const std::string& key) {
  // A long key is not copied into each element of a long list.
  constexpr std::size_t kMaxInheritedKey = 40;
  node.key = key;
  if (!node.is_list()) return;
  for (YamlNode& element : node.children) element.key = key.substr(0, kMaxInheritedKey);
}

bool IsSameValue(const YamlNode& a, const YamlNode& b) {
  return a.kind == b.kind && a.key == b.key && a.text == b.text &&
         std::ranges::equal(a.children, b.children, IsSameValue);
}

// Turns keys and values in turns into the entries of a map.
std::vector<YamlNode> MapEntries(std::vector<YamlNode> parts) {
  std::vector<YamlNode> entries;
  std::map<std::string, std::size_t> places;
  std::vector<YamlNode> merges;
  for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
    const YamlNode& key = parts[i];
    YamlNode& value = parts[i + 1];
    if (key.is_map() || key.is_list()) throw YamlError(key.line, "a key must be a text; is this file a template?");
    SetKey(value, key.text);
    value.key_line = key.line;
    value.key_column = key.column;
    value.is_key_repeated = places.contains(key.text);
    if (!value) value.line = key.line;
    if (IsMergeKey(key)) {
      value.line = key.line;
      merges.push_back(std::move(value));
    } else if (const auto [place, is_new] = places.emplace(key.text, entries.size()); is_new) {
      entries.push_back(std::move(value));
    } else {
      YamlNode& earlier = entries[place->second];
      value.is_ambiguous = earlier.is_ambiguous || !IsSameValue(earlier, value);
      earlier = std::move(value);
    }
  }
  const auto merge = [&](YamlNode& source) {
    if (!source.is_map()) source.Fail("takes keys with values, as *defaults, or a list of such");
    for (YamlNode& entry : source.children) {
      if (places.emplace(entry.key, entries.size()).second) entries.push_back(std::move(entry));
    }
  };
  // The later of two merge keys wins, but the earlier element of one list.
  for (auto source = merges.rbegin(); source != merges.rend(); ++source) {
    source->is_list() ? void(std::ranges::for_each(source->children, merge)) : merge(*source);
  }
  return entries;
}

class TreeBuilder final : public YAML::EventHandler {
 public:
  YamlNode TakeRoot() { return std::move(root_); }

  void OnDocumentStart(const YAML::Mark& /*mark*/) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { Add(Begin(Kind::kNull, mark), anchor); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    YamlNode node = Begin(Kind::kText, mark, tag);
    node.text = value;
    node.is_quoted = tag == "!" || tag.ends_with(":str");
    Add(std::move(node), anchor);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) throw YamlError(mark.line + 1, "this alias stands inside its own anchor; remove it");
    Count(found->second, open_.size(), mark.line + 1);
    Add(found->second, YAML::NullAnchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    open_.emplace_back(Begin(Kind::kList, mark, tag), anchor);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    open_.emplace_back(Begin(Kind::kMap, mark, tag), anchor);
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapEnd() override { Close(); }

 private:
  YamlNode Begin(Kind kind, const YAML::Mark& mark, std::string_view tag = {}) {
    YamlNode node;
    if (tag == "!override") node.tag = YamlNode::Tag::kOverride;
    if (tag == "!reset") node.tag = YamlNode::Tag::kReset;
    node.kind = kind;
    node.line = mark.line + 1;
    node.column = mark.column + 1;
    Count(node, open_.size(), node.line);
    return node;
  }

  void Close() {
    auto [node, anchor] = std::move(open_.back());
    open_.pop_back();
    if (node.is_map()) node.children = MapEntries(std::move(node.children));
    Add(std::move(node), anchor);
  }

  void Add(YamlNode node, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) {
      Count(node, open_.size(), node.line);
      anchors_[anchor] = node;
    }
    (open_.empty() ? root_ : open_.back().first.children.emplace_back()) = std::move(node);
  }

  void Count(const YamlNode& node, std::size_t depth, int line) {
    if (depth > kMaxYamlDepth) {
      throw YamlError(line, fmt::format("values are nested more than {} deep; check the brackets", kMaxYamlDepth));
    }
    bytes_ += node.key.size() + node.text.size();
    if (++values_ > kMaxYamlValues || bytes_ > kMaxExpandedYamlBytes) {
      throw YamlError(line, fmt::format("with its aliases the file has more than {} values or {} MB; remove what is "
                                        "not needed",
                                        kMaxYamlValues, kMaxExpandedYamlBytes >> 20));
    }
    for (const YamlNode& child : node.children) Count(child, depth + 1, line);
  }

  YamlNode root_;
  std::vector<std::pair<YamlNode, YAML::anchor_t>> open_;
  std::map<YAML::anchor_t, YamlNode> anchors_;
  std::size_t values_ = 0;
  std::size_t bytes_ = 0;
};

std::optional<std::uint64_t> ParseGoNumber(std::string digits) {
  std::erase(digits, '_');
  std::string_view text = digits;
  if (text.starts_with('+')) text.remove_prefix(1);
  const std::string prefix = ToLower(text.substr(0, 2));
  const int marked = prefix == "0x" ? 16 : prefix == "0o" ? 8 : prefix == "0b" ? 2 : 0;
  const std::string_view whole = text.substr(marked == 0 ? 0 : 2);
  const int radix = marked != 0 ? marked : text.starts_with('0') ? 8 : 10;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(whole.data(), whole.data() + whole.size(), number, radix);
  if (error == std::errc() && end == whole.data() + whole.size()) return number;
  const auto real = ParseNumber<double>(text);
  if (real && *real >= 0 && *real < 1e19) return static_cast<std::uint64_t>(*real);
  return std::nullopt;
}

// Nodes from one place of the text are copies by an alias, and become one node again.
using YamlCopies = std::map<std::tuple<int, int, Kind>, YAML::Node>;

YAML::Node ToYamlGraph(const YamlNode& tree, YamlCopies& copies) {
  if (!tree) return YAML::Node(YAML::NodeType::Null);
  const auto [place, is_new] = copies.try_emplace({tree.line, tree.column, tree.kind},
                                                  tree.is_map() ? YAML::NodeType::Map : YAML::NodeType::Sequence);
  YAML::Node& node = place->second;
  if (!is_new) return node;
  if (tree.kind == Kind::kText) node = tree.text;
  for (const YamlNode& child : tree.children) {
    if (tree.is_list()) node.push_back(ToYamlGraph(child, copies));
    if (tree.is_map()) node.force_insert(child.key, ToYamlGraph(child, copies));
    if (tree.is_map() && child.is_key_repeated) node.force_insert(child.key, ToYamlGraph(child, copies));
  }
  return node;
}

}  // namespace

const YamlNode& YamlNode::operator[](std::string_view name) const {
  static const YamlNode kAbsent;
  const auto found = std::ranges::find(Entries(), name, &YamlNode::key);
  return found == children.end() ? kAbsent : *found;
}

const std::vector<YamlNode>& YamlNode::Entries() const {
  if (!is_map() && (!text.empty() || !children.empty())) Fail("needs keys with values, as NAME: VALUE");
  return children;
}

const std::string& YamlNode::Text() const {
  if (is_map() || is_list()) Fail("needs one value; check the indentation of the lines below it");
  return text;
}

bool YamlNode::Flag() const {
  static const std::set<std::string> kTrue = {"true", "t", "yes", "y", "on"};
  static const std::set<std::string> kFalse = {"false", "f", "no", "n", "off", ""};
  const std::string word = ToLower(Text());
  if (kTrue.contains(word) || kFalse.contains(word)) return kTrue.contains(word);
  const auto number = ParseGoNumber(word);
  if (!number) Fail(fmt::format("'{}' is neither true nor false", text));
  return *number != 0;
}

std::uint64_t YamlNode::Number(std::uint64_t most) const {
  if (Text().empty()) return 0;
  const auto number = ParseGoNumber(text);
  if (!number || *number > most) Fail(fmt::format("'{}' is not a number from 0 to {}", text, most));
  return *number;
}

std::vector<const YamlNode*> YamlNode::Elements() const {
  std::vector<const YamlNode*> elements;
  if (!is_list()) {
    if (!text.empty() || !children.empty()) elements.push_back(this);
    return elements;
  }
  for (const YamlNode& child : children) {
    if (child) elements.push_back(&child);
  }
  return elements;
}

std::vector<std::string> YamlNode::Texts() const {
  std::vector<std::string> texts;
  for (const YamlNode* element : Elements()) texts.push_back(element->Text());
  return texts;
}

void YamlNode::Fail(const std::string& problem) const {
  throw YamlError(line, (key.empty() ? "the file " : key + ": ") + problem);
}

YamlNode ParseYamlTree(const std::string& utf8) {
  if (HasOnlyCarriageReturns(utf8)) throw YamlError(1, kOnlyCarriageReturns);
  std::istringstream stream(utf8);
  TreeBuilder builder;
  YAML::Parser(stream).HandleNextDocument(builder);
  return builder.TakeRoot();
}

std::string WriteYamlTree(const YamlNode& tree) {
  YamlCopies copies;
  return YAML::Dump(ToYamlGraph(tree, copies));
}

}  // namespace grapevine::base
