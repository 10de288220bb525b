// The members of a channel, listed and ranked once for many calls. Internal to the library.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "base/executor.h"
#include "base/handle.h"
#include "services/members.h"

namespace grapevine::services {

struct MemberList {
  Member self;  // without chaincodes while the others have not been told of it
  std::vector<Member> others;
};

// A member, and how well it suits the calls of one chaincode.
struct RankedPeer {
  const Member* member = nullptr;
  bool is_avoided = false;
  bool has_chaincode = false;
  bool takes_calls = false;
  std::uint64_t height = 0;  // It is cut at the height from which peers count as equal.

  // The greater rank is the better one.
  auto rank() const { return std::tuple(!is_avoided, has_chaincode, height); }
};

// The peers of a channel, ranked for one chaincode. It never changes, so any thread may read it.
struct ChannelPeers {
  std::shared_ptr<const MemberList> list;  // owns the members
  RankedPeer self{};
  std::vector<RankedPeer> others{};                                  // the best first
  std::map<std::string, std::vector<RankedPeer>> by_organization{};  // in the same order

  // Returns the other peers of an organisation.
  const std::vector<RankedPeer>& Of(const std::string& organization) const {
    static const std::vector<RankedPeer> kNone;
    const auto found = by_organization.find(organization);
    return found == by_organization.end() ? kNone : found->second;
  }
};

// Keeps a list and its rankings for a time in proportion to its length, so that making them takes the same small share
// of the executor in a channel of any size. One executor.
class RecentMembers {
 public:
  static constexpr base::Duration kAgePerMember = std::chrono::microseconds(100);

  // Returns the kept ranking, or else rank(list), with the kept list or that of make_list().
  template <typename MakeList, typename Rank>
  std::shared_ptr<const ChannelPeers> Get(base::Executor& executor, const std::string& chaincode,
                                          const MakeList& make_list, const Rank& rank) {
    if (list_ == nullptr) {
      list_ = std::make_shared<const MemberList>(make_list());
      expiry_ = executor.After(std::ssize(list_->others) * kAgePerMember, [this] { Clear(); });
    }
    std::shared_ptr<const ChannelPeers>& peers = rankings_[chaincode];
    if (peers == nullptr) peers = std::make_shared<const ChannelPeers>(rank(list_));
    return peers;
  }
  void Clear() {
    list_ = nullptr;
    rankings_.clear();
  }

 private:
  std::shared_ptr<const MemberList> list_;
  std::map<std::string, std::shared_ptr<const ChannelPeers>> rankings_;  // by chaincode
  base::Handle expiry_;
};

}  // namespace grapevine::services
