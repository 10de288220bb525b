// Makes one HTML file of the parts of a page. Pure functions.
#pragma once

#include <string>

#include "webui/page_parts.h"

namespace grapevine::webui {

// Returns the Content-Security-Policy that allows this script and style, and requests to the page's own server.
std::string PolicyOf(const PageParts& parts);
// Returns the HTML with policy, style and script in their places.
std::string Assemble(const PageParts& parts);

}  // namespace grapevine::webui
