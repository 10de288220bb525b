// Loads a configuration, and tells what it was made of.
#pragma once

#include <string>

#include "base/result.h"
#include "config/effective.h"
#include "runtime/configuration_file.h"

namespace grapevine::runtime {

// Works as LoadConfiguration does, and sets `used` to the file's keys and the variables that apply to it.
base::Result<LoadedConfiguration> LoadWithInputs(const std::string& path, const ProcessEnvironment& process,
                                                 config::SettingInputs& used);

}  // namespace grapevine::runtime
