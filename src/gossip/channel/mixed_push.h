// Chooses the receivers of a block in an organisation where some peers follow no trees (docs/protocol/mixed.md#push).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/state_info_exchange.h"
#include "gossip/emitter.h"
#include "gossip/push_strategy.h"

namespace grapevine::channel {

// Sponsors form the trees among themselves, and share the direct pushes to all other peers. The bytes of those pushes
// have an allowance for each block, which follows what the link carries.
//
// BlockExchange owns it. Use it on one executor. `state_infos` and everything in `parts` must outlive it.
class MixedPush {
 public:
  MixedPush(base::Environment environment, const ChannelParts& parts, const StateInfoExchange& state_infos,
            std::string channel)
      : environment_(std::move(environment)), parts_(parts), state_infos_(state_infos), channel_(std::move(channel)) {}

  // Returns indexes into `members`, or nullopt if all members follow the trees.
  std::optional<std::vector<std::size_t>> Choose(std::uint64_t number, const gossip::Emission& block,
                                                 const gossip::Candidates& members);
  // Returns whether the digest answers this object's probe of the link.
  bool HandleDigest(std::uint64_t nonce, const wire::PkiId& sender);

 private:
  void FitToLink(const gossip::Candidates& members, std::size_t block_bytes, std::vector<std::size_t>& direct);
  void Probe(std::size_t sent_bytes);

  base::Environment environment_;
  ChannelParts parts_;
  const StateInfoExchange& state_infos_;
  std::string channel_;
  std::optional<std::size_t> allowance_;
  bool is_probing_ = false;
  std::optional<std::uint64_t> probe_nonce_;
  std::vector<comm::RemotePeer> unanswered_;
  base::Handle probe_timer_;
};

}  // namespace grapevine::channel
