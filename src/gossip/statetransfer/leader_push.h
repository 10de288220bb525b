// Gives a leader's blocks to gossip: steady traffic at once, and a backlog at the followers' pace
// (docs/protocol/mixed.md#backlogs).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "statetransfer/paced_sender.h"

namespace grapevine::statetransfer {

// A block that is held back is not in gossip's window either, because followers would pull it from there.
//
// Use it on one executor. Followers that are given up are logged.
class LeaderPush {
 public:
  // Blocks that are held back are forgotten once `may_push` returns false.
  LeaderPush(base::Environment environment, PacedSender::Parts parts, std::function<bool()> may_push);
  LeaderPush(const LeaderPush&) = delete;
  LeaderPush& operator=(const LeaderPush&) = delete;

  // Call this when a stream from an orderer begins.
  void ExpectBacklog() { paced_until_ = Now() + parts_.state_info_interval; }
  // Takes a verified block that the ledger is storing. Numbers must rise.
  void Push(std::uint64_t number, const msp::Block& block);

 private:
  struct Sent {
    base::SteadyTime since{};
    std::uint64_t end = 0;
  };

  base::SteadyTime Now() const { return environment_.executor.Now(); }
  std::optional<std::uint64_t> FindHighestSibling(const channel::Channel& joined) const;
  void SendEarlyBlocks();
  void Begin(channel::Channel& joined, std::uint64_t number);
  void UpdateDue();
  bool AddFollowers(channel::Channel& joined);
  void Send(std::uint64_t number, const msp::Block& block);
  void GiveUp(const comm::RemotePeer& peer, const std::string& reason);

  base::Environment environment_;
  PacedSender::Parts parts_;
  std::function<bool()> may_push_;
  PacedSender sender_;
  base::SteadyTime paced_until_{};
  std::deque<base::SteadyTime> arrivals_;  // The last few blocks came at these times.
  std::deque<Sent> sent_;                  // State infos may not show these blocks yet.
  std::uint64_t due_ = 0;                  // A follower that keeps up has claimed this height.
  std::set<wire::PkiId> given_up_;         // The present backlog no longer waits for these followers.
  // The blocks in this range came after the start, before any sibling was known.
  std::optional<std::uint64_t> early_begin_;
  std::uint64_t early_end_ = 0;
  std::uint64_t pushes_from_ = 0;  // Lower blocks only enter the window.
  base::SteadyTime awaits_siblings_until_;
  base::Handle sibling_timer_;
};

}  // namespace grapevine::statetransfer
