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
    confirmed_.clear();  // nobody has said so much yet
  }
  // Returns whether the peer has restarted since it was last seen. It may then have an older copy of its ledger, so its
  // earlier heights no longer count.
  bool See(const Member& peer) {
    Process& process = processes_.try_emplace(peer.endpoint, Process{.incarnation = peer.incarnation}).first->second;
    if (process.earlier_height != peer.height) process.earlier_height.reset();
    if (std::exchange(process.incarnation, peer.incarnation) == peer.incarnation) return false;
    process.earlier_height = peer.height;
    confirmed_.erase(peer.endpoint);
    return true;
  }
  // Returns the higher of the peer's announced height and the height that its answers confirm.
  std::uint64_t HeightOf(const Member& peer) const {
    const auto confirmed = confirmed_.find(peer.endpoint);
    const auto process = processes_.find(peer.endpoint);
    const bool is_outdated = process != processes_.end() && process->second.earlier_height.has_value();
    return std::max(is_outdated ? 0 : peer.height, confirmed == confirmed_.end() ? 0 : confirmed->second);
  }
  bool IsBehind(const Member& peer) const { return HeightOf(peer) < height_; }
  // A peer that has committed this transaction is not behind. The id is empty if no such transaction is known.
  const std::string& transaction() const { return transaction_; }
  std::uint64_t height() const { return height_; }
  void Confirmed(const base::Endpoint& peer, std::uint64_t height) {
    std::uint64_t& confirmed = confirmed_[peer];
    confirmed = std::max(confirmed, height);
    missed_.erase(peer);
    if (const auto process = processes_.find(peer);
        process != processes_.end() && process->second.earlier_height <= height) {
      process->second.earlier_height.reset();
    }
  }
  // Notes that the peer has not reached `height` in time. It is overdue until it has, or confirms another in time.
  void Missed(const base::Endpoint& peer, std::uint64_t height) { missed_[peer] = height; }
  bool IsOverdue(const base::Endpoint& peer, std::uint64_t known_height) const {
    const auto missed = missed_.find(peer);
    return missed != missed_.end() && known_height < missed->second;
  }

 private:
  struct Process {
    std::uint64_t incarnation = 0;
    std::optional<std::uint64_t> earlier_height{};  // The announced height may still be that of the previous process.
  };

  std::uint64_t height_ = 0;
  std::string transaction_;
  std::map<base::Endpoint, std::uint64_t> confirmed_;
  std::map<base::Endpoint, std::uint64_t> missed_;
  std::map<base::Endpoint, Process> processes_;
};

}  // namespace grapevine::services
