#include "config/effective.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <variant>
#include <vector>

#include "base/ascii.h"
#include "config/key_group.h"
#include "config/levels.h"
#include "config/source.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

// Returns where an entry of the merged values comes from.
const char* SourceOfEntry(const SettingInputs& inputs, const ConfigValues::value_type& entry) {
  for (const auto& [name, text] : inputs.environment) {
    const std::string key = KeyOfVariable(name);
    if (key.empty() || CleanVariable(text).empty()) continue;
    const bool is_same = base::ToLower(key) == base::ToLower(entry.first);
    if (is_same || (FindConfigKey(key) != nullptr && IsInGroup(entry.first, key))) return "variable";
  }
  const auto written = inputs.file.find(entry.first);
  return written != inputs.file.end() && written->second == entry.second ? "file" : "other variables";
}

// Returns whether `name` is a field of a list or mapping that the peer reads.
bool IsFieldOfSetting(std::string_view name) {
  if (FindConfigKey(name) != nullptr) return false;
  return IsInGroup(name, "peer.handlers") || IsInGroup(name, kLogOptionsGroup) ||
         std::ranges::any_of(ConfigKeys(), [&](const ConfigKey& key) { return IsInGroup(name, key.name); });
}

// Some log drivers of Docker take tokens or passwords as options.
bool MayBeSecret(std::string_view name) {
  return IsSecretKey(name) || (IsInGroup(name, kLogOptionsGroup) && !base::ToLower(name).contains(".max-"));
}

}  // namespace

EffectiveSettings ListEffectiveSettings(const SettingInputs& inputs) {
  ConfigValues values = inputs.file;
  OverrideFromEnvironment(inputs.environment, values);
  EffectiveSettings defaults;
  const Configuration configuration = ReadWithDefaults(values, defaults).configuration;
  EffectiveSettings settings;
  for (const auto& entry : values) {
    if (!IsFieldOfSetting(entry.first)) continue;
    settings[entry.first] = {MayBeSecret(entry.first) ? std::string(kHiddenValue) : entry.second,
                             SourceOfEntry(inputs, entry)};
  }
  for (const ConfigKey& key : ConfigKeys()) {
    const std::string name(key.name);
    const auto next = values.upper_bound(name + ".");
    if (key.component == "-" || (next != values.end() && IsInGroup(next->first, name + ".0"))) continue;
    EffectiveSetting& setting = settings[name] = {"", "default"};
    if (const auto taken = defaults.find(name); taken != defaults.end()) {
      setting = taken->second;
    } else if (const auto given = values.find(name); given != values.end()) {
      setting = {given->second, SourceOfEntry(inputs, *given)};
    }
    if (!std::holds_alternative<std::monostate>(key.place)) setting.value = FormatValue(key, configuration);
  }
  settings[kLevelKey].value = NameOf(LevelOf(configuration.compatibility));
  return settings;
}

ConfigFindings AdviseOnLevel(const SettingInputs& inputs) {
  const EffectiveSettings present = ListEffectiveSettings(inputs);
  const EffectiveSetting& level = present.at(kLevelKey);
  if (LevelOf(level.value) == kNewestLevel) return {};
  const std::string_view newest = NameOf(kNewestLevel);
  const std::string shown = level.source == "default" ? "" : level.value;
  ConfigFindings findings;
  for (const LevelRule& row : LevelRules()) {
    if (row.hazard.empty() || !Keeps(level.value, row.rule)) continue;
    findings.push_back({Severity::kWarning, kLevelKey, shown, fmt::format("{}, so {}", row.behaviour, row.hazard),
                        "raise the level (docs/reference/levels.md)"});
  }
  if (present.at(kRelayKey).value == "true" && Keeps(level.value, FormerRule::kRelayNeedsNoRole)) {
    findings.push_back({Severity::kNote, kRelayKey, "true",
                        "from level 0.7, the relay is off unless this key is set, and peers of an MSP without NodeOUs "
                        "get blocks only if event/Block allows it",
                        "if Fabric's peers use this peer as their orderer, set the key before you raise the level"});
  }
  SettingInputs raised = inputs;
  raised.environment[kLevelVariable] = newest;
  std::vector<std::string> changes;
  for (const auto& [key, later] : ListEffectiveSettings(raised)) {
    const auto now = present.find(key);
    if (key == kLevelKey || now == present.end() || now->second.value == later.value) continue;
    changes.push_back(
        fmt::format("{} from {} to {}", key, now->second.value, later.value.empty() ? "none" : later.value));
    if (key != kQueryLimitKey) continue;
    findings.push_back({Severity::kWarning, key, "",
                        fmt::format("queries end without an error at {} rows, but at {} with Fabric's sample file",
                                    now->second.value, later.value),
                        "set it to the value of the channel's other peers (docs/operate/query-limit.md)"});
  }
  if (changes.empty()) changes.emplace_back("no value");
  findings.push_back({Severity::kNote, kLevelKey, shown,
                      fmt::format("the defaults are those of {}, and level {} would change {}", level.value, newest,
                                  fmt::join(changes, ", ")),
                      "see docs/operate/upgrading.md#raising-the-level"});
  return findings;
}

}  // namespace grapevine::config
