// Decides whether Fabric's discovery service may list this peer to applications. Discovery lists every peer that
// publishes an external endpoint, so the peer publishes its endpoint only while it should be listed.
//
// Applications expect a listed peer to report which transactions are valid, up to the height that it advertises. At
// each submit, the fabric-network SDK waits for that from every listed peer of its organisation, and fails if one
// refuses. A peer is therefore listed only while validation is up to date in all its channels.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/executor.h"
#include "node/configuration.h"

namespace grapevine::node {

struct ListingConfig {
  std::string endpoint{};  // the external endpoint that is published while the peer is listed
  bool always = false;     // lists the peer even while validation is behind
  base::Duration interval = std::chrono::seconds(1);  // the time between checks
  // A channel must be up to date for this long before the peer is listed. By then the peer knows whether others are
  // ahead of it.
  base::Duration settling = std::chrono::seconds(10);
  // The shorter settling time, used once the heights of the organisation's other peers are known.
  base::Duration settling_compared = std::chrono::seconds(2);
  // A listed peer is withdrawn if validation has failed, or has not advanced despite waiting blocks, for this long.
  base::Duration stuck_after = std::chrono::seconds(30);
  std::uint64_t near_blocks = 20;  // A channel at most this far behind counts as up to date.
};

// The progress of validation in one channel.
struct ChannelProgress {
  std::uint64_t judged = 0;  // the number of validated blocks
  std::uint64_t known = 0;   // the greatest ledger height of this peer and the others of its organisation
  std::string trouble{};     // why validation has stopped, or empty if nothing is wrong
  // This is set if `known` is reliable: it includes the heights of all other peers of the organisation, of which there
  // is at least one, or the ordering service has no more blocks.
  bool is_compared = false;
};

// A state machine without timers, I/O or errors. Node owns it, and calls Look on its executor once per interval.
class Listing {
 public:
  explicit Listing(const ListingConfig& config) : config_(config) {}

  // Returns whether every channel is up to date. A channel that has been up to date stays so until it is stuck (see
  // ListingConfig::stuck_after) or its state is rebuilt. Without channels the result stays as it was, because other
  // organisations may still have to learn that the last channel was left.
  bool Look(base::SteadyTime now, const std::map<std::string, ChannelProgress>& channels);
  // Explains to an operator why the last Look returned false. It is empty if that returned true.
  const std::string& obstacle() const { return obstacle_; }

 private:
  static constexpr char kNoChannel[] = "no channel is joined";

  struct ChannelRecord {
    std::uint64_t judged = 0;
    base::SteadyTime moved;   // when validation last advanced, or had nothing to do
    base::SteadyTime behind;  // when it was last not up to date
    bool is_current = false;
  };

  void Update(base::SteadyTime now, const ChannelProgress& progress, ChannelRecord& channel) const;

  ListingConfig config_;
  std::map<std::string, ChannelRecord> channels_;
  std::string obstacle_ = kNoChannel;
};

}  // namespace grapevine::node
