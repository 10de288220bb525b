// Checks the header Host. A foreign web site can make its own name lead to 127.0.0.1, but the browser still sends that
// name.
#pragma once

#include <string>
#include <string_view>

#include "base/ascii.h"

namespace grapevine::runtime {

// Returns whether `host`, with or without a port, is a name that only this machine can have.
inline bool IsLoopbackName(std::string_view host) {
  const std::size_t last = host.find_last_not_of("0123456789");
  const std::string name = base::ToLower(last == host.rfind(':') ? host.substr(0, last) : host);
  return name == "127.0.0.1" || name == "localhost" || name == "[::1]";
}

}  // namespace grapevine::runtime
