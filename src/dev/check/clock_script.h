// The text of clock.sh, which the build puts into the program.
#pragma once

namespace grapevine::app::check {

extern const char* const kClockScript;

}  // namespace grapevine::app::check
