// The texts of the scripts in this folder, which the build puts into the program.
#pragma once

namespace grapevine::tools::check {

extern const char* const kClockScript;
extern const char* const kConditionsScript;
extern const char* const kImportsScript;
extern const char* const kErrorsScript;

}  // namespace grapevine::tools::check
