// Sends blocks no faster than their receivers commit them (docs/protocol/mixed.md#pace).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/block.h"

namespace grapevine::statetransfer {

// A Fabric peer's window holds so many blocks. It refuses older ones.
inline constexpr std::uint64_t kFabricWindowBlocks = 11;
// A peer's progress shows within so many state info intervals.
inline constexpr int kStalledAfterStateInfos = 2;

// All followers share one stream in order of block numbers, because Fabric's peers forward what they get, and lose a
// block for good if it comes too early. A follower that holds the stream up for too long is dropped.
//
// Use it on one executor. Offer and SendUpTo may call the observers, which may call Add, Remove and Clear.
class PacedSender {
 public:
  // The references are borrowed and must outlive the sender. `gossip` has joined the channel.
  struct Parts {
    channel::GossipService& gossip;
    const ledger::Ledger& ledger;
    std::function<base::Handle(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                               ledger::Done<std::vector<base::Bytes>> done)>
        read_blocks;
    std::string channel;
    base::Duration state_info_interval{};
    std::uint64_t buffer_blocks = 0;  // Siblings are assumed to share this peer.gossip.state.blockBufferSize.
  };
  struct Observers {
    std::function<void(std::uint64_t number, const msp::Block& block)> send;
    std::function<void(const comm::RemotePeer& peer, const std::string& reason)> dropped;
  };

  // `parts` is borrowed.
  PacedSender(base::Environment environment, const Parts& parts, Observers observers);
  PacedSender(const PacedSender&) = delete;
  PacedSender& operator=(const PacedSender&) = delete;

  // Makes the stream wait for a peer that claims this height, unless it is a follower already.
  void Add(const wire::PkiId& peer, std::uint64_t height);
  void Remove(const wire::PkiId& peer) { followers_.erase(peer); }
  // Forgets all followers, and the blocks that were not sent.
  void Clear();
  // Sets the next block to send.
  void Seek(std::uint64_t number) { next_ = number; }
  // Sends the ledger's blocks below `end`, as the followers have room for them.
  void SendUpTo(std::uint64_t end);
  // Sends the blocks up to this one, which the ledger may still be storing.
  void Offer(std::uint64_t number, const msp::Block& block);

  std::uint64_t next() const { return next_; }
  std::uint64_t unsent() const { return end_ > next_ ? end_ - next_ : 0; }
  // Returns the height that a follower has claimed or shown, or 0 for another peer.
  std::uint64_t HeightOf(const wire::PkiId& peer) const;

 private:
  struct Follower {
    base::Endpoint endpoint{};
    std::uint64_t height = 0;
    std::uint64_t lead = 1;                          // It has room for so many blocks from its height on.
    base::SteadyTime moved{};                        // The height last rose then, or had no reason to.
    base::Duration hindrance{};                      // Other followers have waited so long for this one.
    base::Duration probe_delay{};                    // It is zero before the first probe.
    std::optional<base::SteadyTime> silent_since{};  // The first probe was due then, and nothing has come since.
    std::optional<std::uint64_t> probe_nonce{};
    base::Handle probe_timer{};
  };

  base::SteadyTime Now() const { return environment_.executor.Now(); }
  bool IsFull(const Follower& follower) const {
    return next_ >= follower.height && next_ - follower.height >= follower.lead;
  }
  bool MaySend() const;
  void Step();
  void CountWaits();
  void ReadStateInfos();
  void Raise(Follower& follower, std::uint64_t height);
  const char* FindFault(const wire::PkiId& peer, const Follower& follower) const;
  void Drop(wire::PkiId peer, const std::string& reason);
  void Send(const msp::Block& block);
  void Read();
  void Probe(const wire::PkiId& peer, Follower& follower);
  void HandleAnswer(const comm::ReceivedMessage& answer);

  base::Environment environment_;
  const Parts& parts_;
  Observers observers_;
  std::map<wire::PkiId, Follower> followers_;
  std::uint64_t next_ = 0;
  std::uint64_t end_ = 0;
  std::map<std::uint64_t, msp::Block> unstored_;
  std::map<std::uint64_t, msp::Block> batch_;  // These blocks were read last.
  std::size_t block_bytes_ = 1;                // This is the size of the last block sent.
  base::SteadyTime counted_{};
  bool is_reading_ = false;
  base::Handle read_;
  base::Handle answers_;
  base::Handle timer_;
};

}  // namespace grapevine::statetransfer
