// A view of other peers that a test makes by hand.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "spreading/peer_view.h"

namespace grapevine::testing {

struct GivenPeers final : spreading::PeerView {
  const std::vector<spreading::Peer>& Alive() const override { return alive; }
  std::uint64_t Version() const override { return ++version; }  // tests change the list as they like
  base::SteadyTime UnchangedSince() const override { return unchanged_since; }
  const spreading::Peer* Find(const wire::PkiId& pki_id) const override {
    for (const auto* list : {&alive, &dead}) {
      for (const spreading::Peer& peer : *list) {
        if (peer.pki_id == pki_id) return &peer;
      }
    }
    return nullptr;
  }
  const spreading::Peer& Self() const override { return self; }
  void Add(const spreading::Peer& peer) {
    alive.insert(std::ranges::lower_bound(alive, peer.pki_id, {}, &spreading::Peer::pki_id), peer);
  }
  void Forget(const wire::PkiId& pki_id) {
    std::erase_if(alive, [&](const spreading::Peer& peer) { return peer.pki_id == pki_id; });
    std::erase_if(dead, [&](const spreading::Peer& peer) { return peer.pki_id == pki_id; });
  }

  std::vector<spreading::Peer> alive;
  std::vector<spreading::Peer> dead;
  spreading::Peer self;
  base::SteadyTime unchanged_since = base::SteadyTime::max();  // in motion for ever
  mutable std::uint64_t version = 0;
};

// For spreading::Rounds: each has its own moments.
inline std::function<base::SteadyTime()> AViewInMotion() {
  return [] { return base::SteadyTime::max(); };
}

}  // namespace grapevine::testing
