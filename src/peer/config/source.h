// Where configuration values come from: the text of core.yaml, and environment variables.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "config/reader.h"

namespace grapevine::config {

// All keys of a core.yaml. Keys without a value are left out, and so are groups of other names that are there for merge
// keys and aliases. kInvalid: it is not YAML (the message names the line), a key has two values (case does not count),
// or it has more than 10,000 keys. A key of ReplacedParts() may be repeated, because nothing reads it.
base::Result<ConfigValues> ReadCoreYaml(const std::string& text);

// The variables of a service's environment file, name -> value: a NAME=value a line; # and ; begin comments.
std::map<std::string, std::string> ReadEnvironmentFile(std::string_view text);

// CORE_PEER_GOSSIP_PULLINTERVAL=4s sets peer.gossip.pullInterval, whatever `values` has. An empty variable sets
// nothing, or removes the key from `values` if grapevine.emptyVariablesClear is true there or in the environment. Only
// variables that begin with CORE_ matter. `environment`: name -> value, of this process. What CleanVariable leaves out
// is left out. Keys with several values also take YAML, as "[a:1, b:2]" or "[{from: a:1, to: b:1}]". Returns what the
// user should know of that.
ConfigFindings OverrideFromEnvironment(const std::map<std::string, std::string>& environment, ConfigValues& values);

}  // namespace grapevine::config
