#include "config/effective.h"

#include <algorithm>
#include <variant>

#include "base/ascii.h"
#include "config/key_group.h"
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
  std::set<std::string> defaults;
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
    if (const auto given = values.find(name); given != values.end() && !defaults.contains(name)) {
      setting = {given->second, SourceOfEntry(inputs, *given)};
    }
    if (!std::holds_alternative<std::monostate>(key.place)) setting.value = FormatValue(key, configuration);
  }
  return settings;
}

}  // namespace grapevine::config
