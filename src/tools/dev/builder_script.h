// The texts of builder.sh and sources/node_build.cjs, which the build puts into the program.
#pragma once

namespace grapevine::tools {

extern const char* const kBuilderScript;
extern const char* const kNodeBuildScript;

}  // namespace grapevine::tools
