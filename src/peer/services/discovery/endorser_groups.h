// Peers that can endorse a transaction, in groups: policies ask for so many endorsements by peers that satisfy a
// principal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "msp/identity.h"
#include "msp/msp_manager.h"

namespace grapevine::services {

// Principals that the same peers satisfy are one group. One thread.
class EndorserGroups {
 public:
  using Group = std::uint32_t;                   // its number, from 0 on
  using Endorsers = std::vector<std::uint32_t>;  // ascending indices of `endorsers`

  // `manager` is borrowed.
  EndorserGroups(const msp::MspManager& manager, std::vector<msp::IdentityPtr> endorsers)
      : manager_(manager), endorsers_(std::move(endorsers)) {}

  // Finds the group of a serialised common.MSPPrincipal. Returns nothing if no endorser satisfies it.
  std::optional<Group> Find(const std::string& principal);
  const Endorsers& operator[](Group group) const { return *groups_[group].endorsers; }
  // Whether every member of `narrow` is in `wide` too. Groups that overlap otherwise are within themselves only, so
  // that all others form trees.
  bool IsWithin(Group narrow, Group wide) const;
  // The number of all endorsers.
  std::size_t endorsers() const { return endorsers_.size(); }

 private:
  struct Entry {
    const Endorsers* endorsers;  // a key of `numbers_`
    bool is_apart;               // overlaps with an earlier one
  };

  bool OverlapsOther(const Endorsers& endorsers) const;

  const msp::MspManager& manager_;
  std::vector<msp::IdentityPtr> endorsers_;
  std::map<Endorsers, Group> numbers_;
  std::vector<Entry> groups_;
  std::map<std::string, std::optional<Group>> known_;
};

}  // namespace grapevine::services
