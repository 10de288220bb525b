#include "support/paths.h"

namespace grapevine::testing {

std::filesystem::path SourceFolder() { return GRAPEVINE_SOURCE_DIR; }

std::filesystem::path BuildFolder() { return GRAPEVINE_BUILD_DIR; }

std::filesystem::path TestData() { return SourceFolder() / "tests/data"; }

}  // namespace grapevine::testing
