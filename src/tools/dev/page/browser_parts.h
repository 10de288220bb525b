// The files of the folder browser as the build puts them into the program (cmake/GrapevinePage.cmake).
#pragma once

#include "webui/page_parts.h"

namespace grapevine::tools {

extern const webui::PageParts kBrowserParts;

}  // namespace grapevine::tools
