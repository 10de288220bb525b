// Where applications find peers, orderers and endorsers: /discovery.Discovery/Discover.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/environment.h"
#include "base/settings.h"
#include "base/transport.h"
#include "committer/channel_view.h"
#include "msp/msp.h"
#include "services/discovery/endorsement_layouts.h"
#include "services/members.h"

namespace grapevine::endorsement {
class Admission;
}

namespace grapevine::services {

struct DiscoveryConfig {
  bool enabled = true;  // read by the owner of the service
  // Whether all members of the peer's organisation may list peers without naming a channel, or only its administrators.
  bool members_see_peers = false;
  // More are answered with gRPC's RESOURCE_EXHAUSTED, as are those of a client that has its share.
  std::size_t max_calls = 2500;
  bool mutual_tls = true;  // clients are told apart by their certificates, else by their hosts
  // A request may have any number of queries, which are answered one at a time. A query gets an error if it has more
  // interests than this, or if its result does not fit into the response.
  std::size_t max_interests = 100;
  std::size_t max_response_bytes = base::kDefaultMessageBytes;
  LayoutLimits layouts{};
  bool logs_missing_endorsers = false;  // as a warning, for a development network
  bool refuses_expired = true;          // whether a client's certificate must still be valid
  // Decoded requests and their answers count towards its memory, as evaluations do. It is borrowed, and may be null.
  endorsement::Admission* admission = nullptr;
};

// The references are borrowed, and must outlive the service.
struct DiscoverySources {
  committer::ChannelViews& channels;  // Calls that ask about a channel that closes are answered with UNAVAILABLE.
  const Members& members;
  // Whether channels are still to come, as while a peer starts: a client that asks for an unknown one is told to try
  // again.
  std::function<bool()> opens_channels = {};
};

// Serves the method from construction to destruction, from what this peer knows itself. It answers clients that may
// write to the channel. Peers without an external endpoint are not mentioned. One executor.
class Discovery {
 public:
  // `server` is borrowed and must outlive it. `own` is the MSP of the peer's organisation.
  Discovery(const base::Environment& environment, base::Server& server, msp::MspPtr own,
            const DiscoverySources& sources, DiscoveryConfig config = {});
  ~Discovery();
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

 private:
  class Impl;

  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::services
