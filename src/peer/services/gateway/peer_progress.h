// What clients have been told of a channel, and which other peers know as much. Internal to the library.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/transport.h"
#include "services/gateway/commit_watch.h"
#include "services/members.h"

namespace grapevine::services {

// A client that has been told of a commit reads what it wrote, whichever peer answers. Peers say how far they are each
// few seconds only, so that one is asked for the newest transaction that a client here knows of.
class PeerProgress {
 public:
  void Told(const std::string& transaction, const Commit& commit) {
    if (commit.block < height_) return;
    height_ = commit.block + 1;
    transaction_ = transaction;
    for (auto& [endpoint, record] : peers_) record.confirmed = 0;  // No peer has confirmed so much yet.
  }
  // Returns whether the peer has restarted since it was last seen. It may then have an older copy of its ledger, so its
  // earlier heights no longer count.
  bool See(const Member& peer) {
    Record& record = peers_[peer.endpoint];
    if (record.earlier_height != peer.height) record.earlier_height.reset();
    if (std::exchange(record.incarnation, peer.incarnation).value_or(peer.incarnation) == peer.incarnation)
      return false;
    record.earlier_height = peer.height;
    record.confirmed = 0;
    return true;
  }
  // Returns the higher of the peer's announced height and the height that its answers confirm.
  std::uint64_t HeightOf(const Member& peer) const {
    const Record record = RecordOf(peer.endpoint);
    return std::max(record.earlier_height ? 0 : peer.height, record.confirmed);
  }
  bool IsBehind(const Member& peer) const { return HeightOf(peer) < height_; }
  // A peer that has committed this transaction is not behind. The id is empty if no such transaction is known.
  const std::string& transaction() const { return transaction_; }
  std::uint64_t height() const { return height_; }
  void Confirmed(const base::Endpoint& peer, std::uint64_t height) {
    Record& record = peers_[peer];
    record.confirmed = std::max(record.confirmed, height);
    record.missed = 0;
    if (record.earlier_height <= height) record.earlier_height.reset();
  }
  // Notes that the peer has not reached `height` in time. It is overdue until it has, or confirms another in time.
  void Missed(const base::Endpoint& peer, std::uint64_t height) { peers_[peer].missed = height; }
  bool IsOverdue(const base::Endpoint& peer, std::uint64_t known_height) const {
    return known_height < RecordOf(peer).missed;
  }

 private:
  struct Record {
    std::optional<std::uint64_t> incarnation{};     // It is absent until gossip has listed the peer.
    std::optional<std::uint64_t> earlier_height{};  // The announced height may still be that of the previous process.
    std::uint64_t confirmed = 0;
    std::uint64_t missed = 0;
  };

  Record RecordOf(const base::Endpoint& peer) const {
    const auto found = peers_.find(peer);
    return found == peers_.end() ? Record() : found->second;
  }

  std::uint64_t height_ = 0;
  std::string transaction_;
  std::map<base::Endpoint, Record> peers_;
};

}  // namespace grapevine::services
