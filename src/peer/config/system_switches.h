// Reads chaincode.system, the list of the system chaincodes that answer.
#pragma once

#include <string_view>

#include "config/reader.h"

namespace grapevine::config {

// Returns whether ReadSystemSwitches is responsible for the key: it is chaincode.system, or stands below it.
bool IsSystemSwitch(std::string_view key);

// Returns whether the text is "no", "off", "disable" or another word that switches something off.
bool IsDisablingWord(std::string_view text);
// Returns whether the key and its text enable one of the system chaincodes.
bool EnablesSystemChaincode(const ConfigValues::value_type& entry);

// Keeps variables from forming a list where the file has none, and warns of each system chaincode that answers although
// they omit it.
void DropEnablingVariables(ConfigValues& values, ConfigFindings& findings);

// A list that enables a system chaincode disables those that it omits, as in Fabric. Without such a list they answer
// unless they are disabled by name, so that one variable can disable one of them.
void ReadSystemSwitches(const ConfigValues& values, ConfigReading& reading);

}  // namespace grapevine::config
