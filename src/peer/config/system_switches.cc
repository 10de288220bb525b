#include "config/system_switches.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <variant>

#include "base/ascii.h"
#include "config/key_group.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

constexpr std::string_view kSystemList = "chaincode.system";
// Fabric takes every other text for "disable".
constexpr std::array<std::string_view, 6> kEnablingWords = {"enable", "enabled", "true", "t", "1", "yes"};
constexpr std::array<std::string_view, 8> kDisablingWords = {"disable", "disabled", "false", "f",
                                                             "0",       "no",       "n",     "off"};

bool IsAmongWords(std::span<const std::string_view> words, std::string_view text) {
  return std::ranges::find(words, base::ToLower(Trim(text))) != words.end();
}

}  // namespace

bool IsSystemSwitch(std::string_view key) { return IsInGroup(key, kSystemList); }

bool IsDisablingWord(std::string_view text) { return IsAmongWords(kDisablingWords, text); }

bool EnablesSystemChaincode(const ConfigValues::value_type& entry) {
  const auto& [key, text] = entry;
  return IsSystemSwitch(key) && FindConfigKey(key) != nullptr && IsAmongWords(kEnablingWords, text);
}

void DropEnablingVariables(ConfigValues& values, ConfigFindings& findings) {
  if (std::ranges::none_of(values, EnablesSystemChaincode)) return;
  for (const ConfigKey& key : ConfigKeys()) {
    const auto found = values.find(key.name);
    if (!IsSystemSwitch(key.name) || (found != values.end() && !Trim(found->second).empty())) continue;
    findings.push_back({Severity::kWarning, std::string(key.name), "",
                        "answers although the variables enable others only", "set it to enable or disable"});
  }
  std::erase_if(values, EnablesSystemChaincode);
}

void ReadSystemSwitches(const ConfigValues& values, ConfigReading& reading) {
  const bool is_allow_list = std::ranges::any_of(values, EnablesSystemChaincode);
  for (const auto& [name, text] : values) {
    if (!IsSystemSwitch(name) || Trim(text).empty() || FindConfigKey(name) != nullptr) continue;
    const std::string lower = base::ToLower(name);
    if (lower == kSystemList) {
      reading.findings.push_back({Severity::kWarning, name, text,
                                  "is not a mapping of names to enable or disable, so it disables nothing",
                                  "set each name by itself, as chaincode.system.qscc or CORE_CHAINCODE_SYSTEM_QSCC"});
    } else if (!lower.ends_with(".escc") && !lower.ends_with(".vscc")) {  // Sample files up to 2.2.0 list these two.
      reading.findings.push_back({Severity::kWarning, name, text, "names no system chaincode, so nothing reads it",
                                  "the names are _lifecycle, cscc, lscc and qscc"});
    }
  }
  for (const ConfigKey& key : ConfigKeys()) {
    if (!IsSystemSwitch(key.name)) continue;
    const auto found = values.find(key.name);
    const std::string text(found == values.end() ? "" : Trim(found->second));
    const bool is_enabled = text.empty() ? !is_allow_list : IsAmongWords(kEnablingWords, text);
    std::get<bool& (*)(Configuration&)>(key.place)(reading.configuration) = is_enabled;
    if (is_enabled || IsDisablingWord(text)) continue;
    reading.findings.push_back({Severity::kWarning, std::string(key.name), text,
                                text.empty() ? "chaincode.system enables others only, so it is disabled, as in Fabric"
                                             : "counts as disable, as in Fabric",
                                "set it to enable or disable"});
  }
}

}  // namespace grapevine::config
