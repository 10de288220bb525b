// What one organisation may learn of another's members (docs/protocol/membership.md#disclosure). Pure functions.
#pragma once

#include "spreading/peer_view.h"

namespace grapevine::membership {

enum class Disclosure {
  kNothing,
  kWithoutSecret,  // the alive message without the internal endpoint
  kEverything,
};

// May the alive message of `origin` be shown to `remote` by a peer of `own_organization`? Peers of unknown organisation
// see nothing, and nothing of theirs is shown.
Disclosure Disclose(const std::string& own_organization, const spreading::Peer& origin, const spreading::Peer& remote);

}  // namespace grapevine::membership
