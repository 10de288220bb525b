// Chooses the receivers of a block in an organisation where some peers follow no trees (docs/protocol/mixed.md#push).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/block_window.h"
#include "channel/state_info_exchange.h"
#include "spreading/emitter.h"
#include "spreading/push_strategy.h"

namespace grapevine::channel {

// A digest with this nonce follows the announcement of a block that no sponsor will push to its receiver.
inline constexpr std::uint64_t kOfferNonce = 0x4759;

// Sponsors form the trees among themselves, and share the direct pushes to all other peers. The bytes of those pushes
// have an allowance for each block, which follows what the link carries.
//
// BlockExchange owns it. Use it on one executor. `state_infos`, `window` and everything in `parts` must outlive it.
class MixedPush {
 public:
  MixedPush(base::Environment environment, const ChannelParts& parts, const StateInfoExchange& state_infos,
            const BlockWindow& window, std::string channel)
      : environment_(std::move(environment)),
        parts_(parts),
        state_infos_(state_infos),
        window_(window),
        channel_(std::move(channel)) {}

  // Returns indexes into `members`, or nullopt if all members follow the trees.
  std::optional<std::vector<std::size_t>> Choose(std::uint64_t number, const spreading::Emission& block,
                                                 const spreading::Candidates& members);
  // Returns whether the digest answers this object's probe of the link.
  bool HandleDigest(std::uint64_t nonce, const wire::PkiId& sender);

 private:
  std::vector<std::size_t> ChooseSponsors(std::uint64_t number, const spreading::Emission& block,
                                          const spreading::Candidates& sponsors);
  bool TakeOffer();
  void FitToLink(const spreading::Candidates& members, std::size_t block_bytes, std::vector<std::size_t>& direct);
  void Probe(std::size_t sent_bytes);

  base::Environment environment_;
  ChannelParts parts_;
  const StateInfoExchange& state_infos_;
  const BlockWindow& window_;
  std::string channel_;
  std::deque<base::SteadyTime> offers_;  // The last blocks were offered at these times.
  std::optional<std::size_t> allowance_;
  bool is_probing_ = false;
  std::optional<std::uint64_t> probe_nonce_;
  std::vector<comm::RemotePeer> unanswered_;
  base::Handle probe_timer_;
};

}  // namespace grapevine::channel
