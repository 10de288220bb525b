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
    Places::value_type& of_client = *clients_.try_emplace(client).first;
    Places::value_type& of_organization = *organizations_.try_emplace(organization).first;
    const std::size_t free = max_ - taken_;
    const bool is_refused =
        max_ > 0 && (of_client.second >= kClientShare * free ||
                     (!organization.empty() && of_organization.second >= kOrganizationShare * free));
    ++taken_;
    ++of_client.second;
    ++of_organization.second;
    base::Handle place([this, &of_client, &of_organization] {
      --taken_;
      GiveBack(clients_, of_client);
      GiveBack(organizations_, of_organization);
    });
    if (is_refused) return std::nullopt;
    return place;
  }
  std::size_t taken() const { return taken_; }

 private:
  using Places = std::unordered_map<std::string, std::size_t>;
  static constexpr std::size_t kClientShare = 9;
  static constexpr std::size_t kOrganizationShare = 19;

  static void GiveBack(Places& places, Places::value_type& own) {
    if (--own.second == 0) places.erase(places.find(own.first));
  }

  std::size_t max_;
  std::size_t taken_ = 0;
  Places clients_;
  Places organizations_;
};

}  // namespace grapevine::services
