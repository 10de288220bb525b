// A bound that clients share: one of them never uses it up.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <unordered_map>

#include "base/handle.h"

namespace grapevine::services {

// One executor. Outlives the places that it gives.
class SharedLimit {
 public:
  // 0: no limit.
  explicit SharedLimit(std::size_t max) : max_(max) {}
  SharedLimit(const SharedLimit&) = delete;
  SharedLimit& operator=(const SharedLimit&) = delete;

  // A place, until the handle is destroyed. Nothing: all are taken, or the client or its organisation has its share,
  // which is a multiple of what is left free. Alone a client gets nine tenths, and an organisation nineteen twentieths;
  // with others, less. `organization` is PeerInfo::root_authority: an organisation can issue any number of
  // certificates.
  std::optional<base::Handle> Take(const std::string& client, const std::string& organization = {}) {
    if (max_ > 0) {
      const std::size_t free = max_ - taken_;
      if (Count(clients_, client) >= kClientShare * free) return std::nullopt;
      if (!organization.empty() && Count(organizations_, organization) >= kOrganizationShare * free)
        return std::nullopt;
    }
    ++taken_;
    ++clients_[client];
    ++organizations_[organization];
    return base::Handle([this, client, organization] {
      --taken_;
      GiveBack(clients_, client);
      GiveBack(organizations_, organization);
    });
  }
  std::size_t taken() const { return taken_; }

 private:
  using Places = std::unordered_map<std::string, std::size_t>;
  static constexpr std::size_t kClientShare = 9;
  static constexpr std::size_t kOrganizationShare = 19;

  static std::size_t Count(const Places& places, const std::string& name) {
    const auto found = places.find(name);
    return found == places.end() ? 0 : found->second;
  }
  static void GiveBack(Places& places, const std::string& name) {
    if (const auto own = places.find(name); --own->second == 0) places.erase(own);
  }

  std::size_t max_;
  std::size_t taken_ = 0;
  Places clients_;
  Places organizations_;
};

}  // namespace grapevine::services
