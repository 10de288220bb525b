// The setting grapevine.compatibility for a development network, which takes it from the environment.
#pragma once

#include "runtime/configuration_file.h"

namespace grapevine::app {

inline constexpr const char* kCompatibilityVariable = "CORE_GRAPEVINE_COMPATIBILITY";

// Returns whether the user has asked for the behaviour of release 0.2.
inline bool BehavesAsRelease02() {
  return runtime::ReadVariable(runtime::ReadProcessEnvironment(), kCompatibilityVariable) == "0.2";
}

// Returns whether the user has asked for the behaviour of release 0.4 or an earlier one.
inline bool BehavesAsRelease04OrEarlier() {
  return !runtime::ReadVariable(runtime::ReadProcessEnvironment(), kCompatibilityVariable).empty();
}

}  // namespace grapevine::app
