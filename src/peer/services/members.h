// The peers that gossip knows, as services name them to applications and pass calls on to them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/transport.h"
#include "wire/message.h"

namespace grapevine::services {

// Every peer that validates names `_lifecycle` among its chaincodes. The gateway of a node may pass calls on, and the
// metadata, which Fabric's peers leave empty, says so: other nodes ask this one as an endorser only.
inline constexpr char kPassesCallsOn[] = "passes calls on";
inline wire::Chaincode LifecycleOfNode() {
  return {.name = "_lifecycle", .version = "1", .metadata = base::Bytes(kPassesCallsOn)};
}

// Alive, or this peer itself. What it says of itself is signed by it.
struct Member {
  std::string organization;  // MSP id
  base::Bytes identity;      // serialised
  base::Endpoint endpoint;   // where this peer reaches it
  // Where everybody does; empty: hidden from other organisations and from applications.
  std::string external_endpoint;
  std::uint64_t height = 0;                   // its ledger's height; 0 in Members::Known
  std::vector<wire::Chaincode> chaincodes{};  // the chaincodes that it can execute
  // Serialised gossip.Envelope: its newest alive message, without the part for its own organisation, and its newest
  // state info, which is empty in Members::Known.
  base::Bytes alive{};
  base::Bytes state_info{};
  bool is_self = false;
  std::uint64_t incarnation = 0;  // Each start of the peer has another.
};

// What services say of unknown channels while the peer has yet to open some.
inline constexpr char kOpeningChannels[] = "the peer is still opening its channels: try again later";

// One executor. Implemented by the node; tests have given ones.
class Members {
 public:
  virtual ~Members() = default;
  // Returns the members of a channel, including this peer if it has announced itself there.
  virtual std::vector<Member> OfChannel(const std::string& channel) const = 0;
  // Everybody, in whatever channels.
  virtual std::vector<Member> Known() const = 0;
};

}  // namespace grapevine::services
