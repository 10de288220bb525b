// The text of builder.sh, which the build puts into the program.
#pragma once

namespace grapevine::app {

extern const char* const kBuilderScript;

}  // namespace grapevine::app
