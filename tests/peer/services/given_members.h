// Peers that a test names.
#pragma once

#include <string>
#include <vector>

#include "services/members.h"

namespace grapevine::services {

struct GivenMembers final : Members {
  std::vector<Member> OfChannel(const std::string& /*channel*/) const override {
    ++listings;
    return members;
  }
  std::vector<Member> Known() const override { return members; }

  std::vector<Member> members;
  mutable int listings = 0;
};

}  // namespace grapevine::services
