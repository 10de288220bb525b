// Caches the identities of a channel's members under its configuration. Internal to the library.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "msp/channel_config.h"
#include "services/discovery/endorser_search.h"

namespace grapevine::services {

// Remembers it, since finding it out takes longer than all else that is asked about them. One executor.
class MemberIdentities {
 public:
  // Turns members into candidates, with the identities that are known already.
  std::vector<Candidate> Recognize(std::vector<Member> members, const msp::ChannelConfigPtr& config) const {
    std::vector<Candidate> candidates;
    for (Member& member : members) {
      const auto known = identities_.find(member.identity);
      const bool is_known = config_ == config && known != identities_.end();
      candidates.push_back({.member = std::move(member), .identity = is_known ? known->second : nullptr});
    }
    return candidates;
  }
  // What has been found out about them since then.
  void Remember(const std::vector<Candidate>& candidates, msp::ChannelConfigPtr config) {
    config_ = std::move(config);
    identities_.clear();
    for (const Candidate& candidate : candidates) {
      if (candidate.identity) identities_.emplace(candidate.member.identity, candidate.identity);
    }
  }

 private:
  msp::ChannelConfigPtr config_;
  std::map<base::Bytes, msp::IdentityPtr> identities_;
};

}  // namespace grapevine::services
