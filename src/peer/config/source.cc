#include "config/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/text.h"
#include "base/yaml.h"
#include "config/effective.h"
#include "config/key_group.h"
#include "config/keys.h"
#include "config/siblings.h"
#include "config/system_switches.h"
#include "config/value.h"
#include "wire/field_reader.h"

namespace grapevine::config {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Aliases can make a small file large.
constexpr std::size_t kMaxKeys = 10'000;
constexpr int kMaxDepth = 64;
// What aliases may add to a document. A node costs one step, and one more for each kBytesPerStep of its key and text.
constexpr std::size_t kMaxAliasSteps = 100'000;
constexpr std::size_t kBytesPerStep = 256;

int LineOf(const YAML::Node& node) { return node.Mark().line + 1; }

// Escapes a list element so that SplitList restores it.
std::string Escape(const std::string& element) {
  std::string escaped;
  for (const char c : element) {
    if (std::string_view(", \t\r\n\\").contains(c)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

// Puts what is below `node` into a flat map.
class Flattener {
 public:
  explicit Flattener(std::size_t document_bytes) : steps_left_(document_bytes + kMaxAliasSteps) {}

  Result<void> Add(const std::string& key, const YAML::Node& node, int depth) {
    GRAPEVINE_TRY(CountSteps(key, node));
    if (depth > kMaxDepth) return Fail(ErrorCode::kInvalid, "line {}: nested too deeply", LineOf(node));
    switch (node.Type()) {
      case YAML::NodeType::Scalar:
        return Put(key, node.Scalar(), LineOf(node));
      case YAML::NodeType::Sequence:
        return AddSequence(key, node, depth);
      case YAML::NodeType::Map:
        return AddMap(key, node, depth);
      default:
        return {};  // no value
    }
  }

  ConfigValues Take() { return std::move(values_); }

 private:
  // Nodes without a value count too, because they add no key.
  Result<void> CountSteps(const std::string& key, const YAML::Node& node) {
    const std::size_t steps = 1 + (key.size() + (node.IsScalar() ? node.Scalar().size() : 0)) / kBytesPerStep;
    if (steps > steps_left_) {
      return Fail(ErrorCode::kInvalid, "line {}: aliases repeat more than {} entries", LineOf(node), kMaxAliasSteps);
    }
    steps_left_ -= steps;
    return {};
  }

  Result<void> AddMap(const std::string& key, const YAML::Node& node, int depth) {
    for (const auto& entry : node) {
      if (!entry.first.IsScalar()) return Fail(ErrorCode::kInvalid, "line {}: a key must be text", LineOf(entry.first));
      const std::string& name = entry.first.Scalar();
      GRAPEVINE_TRY(Add(key.empty() ? name : key + "." + name, entry.second, depth + 1));
    }
    return {};
  }

  // Scalars become one text; groups get their place as part of the key.
  Result<void> AddSequence(const std::string& key, const YAML::Node& node, int depth) {
    std::string joined;
    std::size_t place = 0;
    for (const YAML::Node& element : node) {
      if (element.IsScalar()) {
        GRAPEVINE_TRY(CountSteps({}, element));
        joined += (joined.empty() ? "" : ",") + Escape(std::string(Trim(element.Scalar())));
      } else if (auto added = Add(fmt::format("{}.{}", key, place), element, depth + 1); !added) {
        return added;
      }
      ++place;
    }
    return joined.empty() ? Result<void>() : Put(key, joined, LineOf(node));
  }

  Result<void> Put(const std::string& key, const std::string& text, int line) {
    if (!wire::IsUtf8(text))
      return Fail(ErrorCode::kInvalid, "line {}: {} is not UTF-8; save the file as that", line, key);
    if (values_.size() == kMaxKeys) return Fail(ErrorCode::kInvalid, "line {}: more than {} keys", line, kMaxKeys);
    if (values_.emplace(key, text).first->second == text || FindReplacedPart(key) != nullptr) return {};
    return Fail(ErrorCode::kInvalid, "line {}: {} appears twice with different values; remove one of them", line, key);
  }

  std::size_t steps_left_;
  ConfigValues values_;
};

// Removes the key and, of a list of groups, what stands below it.
void Remove(const ConfigKey& key, ConfigValues& values) {
  std::erase_if(values, [&](const auto& entry) {
    const std::string_view other = entry.first;
    const bool may_be =
        other.size() == key.name.size() || (other.size() > key.name.size() && other[key.name.size()] == '.');
    return may_be && FindConfigKey(other.substr(0, key.name.size())) == &key;
  });
}

// Takes variables without a value as grapevine.emptyVariablesClear says. As long as it says nothing, those that would
// change something are told.
void TakeEmpty(const std::vector<const ConfigKey*>& keys, ConfigValues& values, ConfigFindings& findings) {
  const auto choice = values.find("grapevine.emptyVariablesClear");
  const bool is_chosen = choice != values.end();
  const bool clears = is_chosen && HasBoolean(values, choice->first, true);
  for (const ConfigKey* key : keys) {
    ConfigValues cleared = values;
    Remove(*key, cleared);
    if (clears) {
      values = std::move(cleared);
      continue;
    }
    const Configuration kept = ReadConfiguration(values).configuration;
    if (is_chosen || ReadConfiguration(cleared).configuration == kept) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .key = std::string(key->name),
                        .value = FormatValue(*key, kept),
                        .rule = "stays as the file has it, though its variable is empty: Fabric 2 keeps such a value, "
                                "Fabric 3 clears it",
                        .remedy = "set CORE_GRAPEVINE_EMPTYVARIABLESCLEAR to true if empty variables are to clear "
                                  "values, or to false if not"});
  }
}

// Docker's --env-file and the list form of compose keep quotes; no value has any around it.
ConfigFinding Unquoted(const std::string& key, std::string text) {
  return {.severity = Severity::kWarning,
          .key = key,
          .value = IsSecretKey(key) ? std::string(kHiddenValue) : std::move(text),
          .rule = "is in quotes, which are left out",
          .remedy = "remove them; docker's --env-file, for one, does not"};
}

// Several values in one variable as YAML has them. False if `text` is something else.
bool TakeYaml(const ConfigKey& key, const std::string& text, ConfigValues& values) {
  const bool has_groups = std::visit([](auto place) { return kIsListOfGroups<decltype(place)>; }, key.place);
  const bool is_list = has_groups || std::holds_alternative<std::vector<std::string>& (*)(Configuration&)>(key.place);
  const bool looks_like_yaml = (text.starts_with('[') && text.ends_with(']')) ||
                               (has_groups && (text.starts_with('{') || text.starts_with("- ")));
  if (!is_list || !looks_like_yaml) return false;
  try {
    const YAML::Node root = base::LoadYaml(text).root;
    const std::string name(key.name);
    Flattener flattener(text.size());
    if (!flattener.Add(root.IsMap() ? name + ".0" : name, root, 0)) return false;
    Remove(key, values);
    values.merge(flattener.Take());
    return true;
  } catch (const YAML::Exception&) {
    return false;
  }
}

// Whether a key of the configuration can begin so.
bool IsKnownBeginning(std::string_view key) {
  const auto is_it = [word = key.substr(0, key.find('.'))](const auto& known) {
    const std::string_view other = known.name.substr(0, known.name.find('.'));
    return !KeyLess()(word, other) && !KeyLess()(other, word);
  };
  return std::ranges::any_of(ConfigKeys(), is_it) || std::ranges::any_of(NotApplicableParts(), is_it) ||
         std::ranges::any_of(ReplacedParts(), is_it);
}

// Groups that are no part of a configuration, and stand there for others that repeat them or something in them.
void RemoveTemplates(const base::YamlDocument& document, ConfigValues& values) {
  std::vector<std::pair<int, std::string>> groups;  // where they begin
  for (const auto& entry : document.root) groups.emplace_back(entry.first.Mark().pos, entry.first.Scalar());
  std::ranges::sort(groups);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const auto& [begin, name] = groups[i];
    const int end = i + 1 < groups.size() ? groups[i + 1].first : std::numeric_limits<int>::max();
    const auto repeated = document.repeated.lower_bound(begin);
    if (IsKnownBeginning(name) || repeated == document.repeated.end() || *repeated >= end) continue;
    std::erase_if(values,
                  [&](const auto& value) { return value.first == name || value.first.starts_with(name + "."); });
  }
}

}  // namespace

Result<ConfigValues> ReadCoreYaml(const std::string& text) {
  try {
    const base::YamlDocument document = base::LoadYaml(text);
    const YAML::Node& root = document.root;
    if (!root.IsMap() && !root.IsNull()) return Fail(ErrorCode::kInvalid, "core.yaml: must have keys, as peer:");
    Flattener flattener(text.size());
    if (auto added = flattener.Add("", root, 0); !added) return base::Wrap(added.error(), "core.yaml");
    ConfigValues values = flattener.Take();
    if (root.IsMap()) RemoveTemplates(document, values);
    return values;
  } catch (const YAML::Exception& error) {
    return Fail(ErrorCode::kInvalid, "core.yaml: line {}: {}{}", error.mark.line + 1, error.msg,
                base::FindInvisibleCause(text, error.mark.line + 1));
  }
}

std::map<std::string, std::string> ReadEnvironmentFile(std::string_view text) {
  std::map<std::string, std::string> variables;
  while (!text.empty()) {
    const std::string_view line = Trim(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos || line.starts_with('#') || line.starts_with(';')) continue;
    variables.insert_or_assign(std::string(Trim(line.substr(0, equals))), CleanVariable(line.substr(equals + 1)));
  }
  return variables;
}

std::string KeyOfVariable(std::string_view name) {
  static constexpr std::string_view kPrefix = "CORE_";
  if (!name.starts_with(kPrefix)) return {};
  name.remove_prefix(kPrefix.size());
  std::string key(name);
  std::ranges::replace(key, '_', '.');
  if (const std::size_t dots = key.find(".."); dots != std::string::npos) key[dots + 1] = '_';  // as in _lifecycle
  if (IsInGroup(key, kLogOptionsGroup)) {  // Docker's options have hyphens, as in max-size.
    for (std::size_t i = kLogOptionsGroup.size() + 1; i < key.size(); ++i) key[i] = name[i] == '_' ? '-' : name[i];
  }
  const ConfigKey* const known = FindConfigKey(key);
  if (known != nullptr) return std::string(known->name);
  if (const ReplacedPart* const replaced = FindReplacedPart(key)) key.replace(0, replaced->name.size(), replaced->name);
  return key;
}

ConfigFindings OverrideFromEnvironment(const std::map<std::string, std::string>& environment, ConfigValues& values) {
  ConfigFindings findings;
  std::string trimmed;
  ConfigValues variables;
  std::vector<const ConfigKey*> empty;
  const bool has_allow_list = std::ranges::any_of(values, EnablesSystemChaincode);
  for (const auto& [name, text] : environment) {
    const std::string key = KeyOfVariable(name);
    if (key.empty()) continue;
    const ConfigKey* known = FindConfigKey(key);
    const std::string clean = CleanVariable(text);
    if (clean.empty()) {
      if (known != nullptr) empty.push_back(known);
      continue;
    }
    const std::string_view without_blanks = Trim(text);
    if (without_blanks.size() < text.size()) trimmed += (trimmed.empty() ? "" : ", ") + key;
    if (clean.size() < without_blanks.size()) findings.push_back(Unquoted(key, std::string(without_blanks)));
    variables.emplace(key, clean);
    if (known == nullptr || !TakeYaml(*known, clean, values)) values.insert_or_assign(key, clean);
  }
  if (!has_allow_list) DropEnablingVariables(values, findings);
  CompleteLeaderVariables(variables, values);
  TakeEmpty(empty, values, findings);
  PushForElectionVariables(variables, values, findings);
  if (!trimmed.empty()) {
    findings.push_back({Severity::kNote, "environment", trimmed,
                        "had blanks or carriage returns around their values, which are left out",
                        "save the file with the variables with line ends of Unix"});
  }
  return findings;
}

}  // namespace grapevine::config
