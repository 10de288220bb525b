// Tells the effective value of each key with its source.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "config/reader.h"

namespace grapevine::config {

struct EffectiveSetting {
  std::string value;   // A secret is kHiddenValue.
  std::string source;  // This is "variable", "other variables", "file" or "default".
};
using EffectiveSettings = std::map<std::string, EffectiveSetting>;  // by key

// What a configuration is made of.
struct SettingInputs {
  ConfigValues file;
  std::map<std::string, std::string> environment;
};

// Lists the keys that have an effect. Paths and addresses are as written, and each field of a list has its own entry.
EffectiveSettings ListEffectiveSettings(const SettingInputs& inputs);

// Reads as ReadConfiguration does, and adds to `defaults` each key that has not taken its value from `values`.
ConfigReading ReadWithDefaults(const ConfigValues& values, std::set<std::string>& defaults);

// Returns the key that a variable sets, or an empty text if its name does not begin with CORE_.
std::string KeyOfVariable(std::string_view name);

}  // namespace grapevine::config
