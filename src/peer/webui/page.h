// The page that shows a record: one HTML file that asks nobody but the server it came from.
#pragma once

#include <string>

#include "webui/record.h"

namespace grapevine::webui {

// Returns the page without data: it asks its server for network.json.
const std::string& Page();
// Returns the page with a record in it, as a file that needs no server.
std::string PageWith(const Record& record);
// The Content-Security-Policy that both name, for a server that says more of it.
const std::string& PagePolicy();

}  // namespace grapevine::webui
