// One reason why a peer is not healthy or not ready, as a value for operators.
#pragma once

#include <string>

namespace grapevine::node {

struct FailedCheck {
  std::string component;
  std::string reason;
  std::string subject{};  // identifies a trouble whose reason has figures that change; else empty
};

}  // namespace grapevine::node
