// Whether Fabric's discovery may list this peer: it lists every peer that publishes an external endpoint.
//
// Applications take a listed peer for one that tells them which transactions are valid, as far as the height that it
// advertises. fabric-network waits for that at each submit, from every listed peer of its organisation, and survives no
// refusal. So a peer is listed while the followers of all its channels are up to date.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/executor.h"
#include "node/configuration.h"

namespace grapevine::node {

struct ListingConfig {
  std::string endpoint{};                             // the external one; empty: never listed
  bool always = false;                                // whatever the followers say
  base::Duration interval = std::chrono::seconds(1);  // between looks at the followers
  // Up to date for so long before the peer is listed. By then it knows whether others are ahead of its ledger.
  base::Duration settling = std::chrono::seconds(10);
  // The shorter settling time, used once the heights of the organisation's other peers are known.
  base::Duration settling_compared = std::chrono::seconds(2);
  base::Duration stuck_after = std::chrono::seconds(30);
  std::uint64_t near_blocks = 20;  // not further behind than this counts as up to date
};

// How far a channel has come.
struct ChannelProgress {
  std::uint64_t judged = 0;  // blocks below it are judged; 0: none
  std::uint64_t known = 0;   // the greatest height of the own ledger and of the organisation's other peers
  std::string trouble{};     // why no more blocks are judged at the moment; empty if nothing is wrong
  // There are other peers of the organisation, and `known` has the heights of all of them; or the ordering service has
  // no more blocks.
  bool is_compared = false;
};

// The one place that decides it. A pure state machine: its owner polls it at each interval.
class Listing {
 public:
  explicit Listing(const ListingConfig& config) : config_(config) {}

  // Whether every channel is up to date. One that was stays so until it has been stuck for a while: no more blocks are
  // judged although there are some. Without channels it stays as it was: other organisations may still have to hear
  // that one was left.
  bool Look(base::SteadyTime now, const std::map<std::string, ChannelProgress>& channels);
  // Describes, for people, what prevented listing at the last look. Empty if nothing did.
  const std::string& obstacle() const { return obstacle_; }

 private:
  static constexpr char kNoChannel[] = "no channel is joined";

  struct ChannelRecord {
    std::uint64_t judged = 0;
    base::SteadyTime moved;   // when it last came further, or had nothing to do
    base::SteadyTime behind;  // when it was last not up to date
    bool is_current = false;
  };

  void Update(base::SteadyTime now, const ChannelProgress& progress, ChannelRecord& channel) const;

  ListingConfig config_;
  std::map<std::string, ChannelRecord> channels_;
  std::string obstacle_ = kNoChannel;
};

}  // namespace grapevine::node
