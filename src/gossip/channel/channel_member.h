// A peer of the channel with its newest state info. Values as signed by the peer.
#pragma once

#include "spreading/peer.h"
#include "wire/envelope.h"
#include "wire/message.h"

namespace grapevine::channel {

struct ChannelMember {
  spreading::Peer peer;
  wire::Properties properties;
  wire::PeerTime timestamp;
  wire::Envelope state_info;
};

}  // namespace grapevine::channel
