// Blocks that have come and are being verified. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/handle.h"
#include "channel/config.h"
#include "comm/received_message.h"
#include "msp/block.h"
#include "spreading/intake.h"
#include "wire/pki_id.h"

namespace grapevine::channel {

struct BlockCandidate {
  std::uint64_t number = 0;
  msp::Block block{};
  wire::PkiId sender{};                 // the first one
  comm::ReceivedMessagePtr received{};  // the data message, pushed or carried by an update
  bool pushed = false;                  // false: it came by pull, and nobody has pushed it yet
  spreading::Ticket ticket{};           // the ticket of the message that brought it
  base::Handle verification{};
};

// Each is verified once, however many peers send it; different blocks of one number beside each other, so that a forged
// one cannot keep the true one away. A pure data structure.
class BlockCandidates {
 public:
  explicit BlockCandidates(const ChannelConfig& config)
      : max_of_number_(config.max_block_candidates),
        max_numbers_(config.max_verifying_blocks),
        max_of_sender_(config.max_verifying_blocks_per_peer) {}

  // Null: it is here from now on, and to be verified. Else the reason why not.
  const char* Add(BlockCandidate candidate);
  // One that is here.
  BlockCandidate& Get(std::uint64_t number, const msp::Block& block);
  BlockCandidate Take(std::uint64_t number, const msp::Block& block);
  bool Contains(std::uint64_t number) const { return numbers_.contains(number); }
  void Clear() { numbers_.clear(); }

 private:
  std::size_t CountOf(const wire::PkiId& sender) const;

  std::size_t max_of_number_;
  std::size_t max_numbers_;
  std::size_t max_of_sender_;
  std::map<std::uint64_t, std::vector<BlockCandidate>> numbers_;  // none is empty
};

}  // namespace grapevine::channel
