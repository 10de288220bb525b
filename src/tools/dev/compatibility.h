// The setting grapevine.compatibility for commands without a core.yaml, which take it from the environment.
#pragma once

#include <string>

#include "config/levels.h"
#include "config/value.h"
#include "runtime/configuration_file.h"

namespace grapevine::app {

inline constexpr const char* kLoggerNamesVariable = "CORE_GRAPEVINE_LOGGING_FORMERNAMES";

inline std::string ReadLevelVariable() {
  return runtime::ReadVariable(runtime::ReadProcessEnvironment(), config::kLevelVariable);
}

inline bool KeepsRule(config::FormerRule rule) { return config::Keeps(ReadLevelVariable(), rule); }

inline bool UsesFormerLoggerNames() {
  return config::ParseBoolean(runtime::ReadVariable(runtime::ReadProcessEnvironment(), kLoggerNamesVariable))
      .value_or(config::FindLevelDefault(config::LevelOf(ReadLevelVariable()), config::kLoggerNamesKey) == "true");
}

}  // namespace grapevine::app
