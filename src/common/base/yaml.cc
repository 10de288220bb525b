#include "base/yaml.h"

#include <utility>
#include <vector>

#include "base/text.h"

namespace grapevine::base {
namespace {

const std::string kMergeKey = "<<";

// A quoted "<<" is an ordinary key.
bool IsMergeKey(const YAML::Node& key) { return key.IsScalar() && key.Scalar() == kMergeKey && key.Tag() != "!"; }

// Aliases make a graph of the document: each node is taken once.
class Merger {
 public:
  explicit Merger(YamlDocument& document) : document_(document) {}

  void Take(const YAML::Node& node) {
    if (!node.IsDefined() || node.IsNull()) return;
    if (!seen_.emplace(node.Mark().pos, node.Type()).second) {
      document_.repeated.insert(node.Mark().pos);
      return;
    }
    if (node.IsMap()) return TakeMap(node);
    if (!node.IsSequence()) return;
    for (const YAML::Node& element : node) Take(element);
  }

 private:
  void TakeMap(YAML::Node map) {
    std::vector<YAML::Node> merged;
    for (const auto& entry : map) {
      Take(entry.second);
      if (!IsMergeKey(entry.first)) continue;
      if (!entry.second.IsSequence()) {
        merged.push_back(CheckMap(entry.second, entry.first));
        continue;
      }
      for (const YAML::Node& element : entry.second) merged.push_back(CheckMap(element, entry.first));
    }
    if (merged.empty()) return;
    map.remove(kMergeKey);
    for (const YAML::Node& source : merged) {
      for (const auto& entry : source) {
        const YAML::Node& known = map;  // looking up in one that is not const inserts
        if (entry.first.IsScalar() && known[entry.first.Scalar()].IsDefined()) continue;
        map.force_insert(entry.first, entry.second);
      }
    }
  }

  static YAML::Node CheckMap(const YAML::Node& node, const YAML::Node& key) {
    if (node.IsMap()) return node;
    throw YAML::ParserException(key.Mark(), "<< takes keys with values, as *defaults, or a list of such");
  }

  YamlDocument& document_;
  std::set<std::pair<int, YAML::NodeType::value>> seen_;
};

}  // namespace

YamlDocument LoadYaml(const std::string& text) {
  if (HasOnlyCarriageReturns(text)) throw YAML::ParserException(YAML::Mark(), kOnlyCarriageReturns);
  YamlDocument document{.root = YAML::Load(text), .repeated = {}};
  Merger(document).Take(document.root);
  return document;
}

}  // namespace grapevine::base
