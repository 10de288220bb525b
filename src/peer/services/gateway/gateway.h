// The gateway of a peer, as the client library fabric-gateway calls it:
// /gateway.Gateway/*.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/grpc_methods.h"
#include "base/settings.h"
#include "base/transport.h"
#include "committer/channel_view.h"
#include "delivery/orderer_sources.h"
#include "services/gateway/local_queries.h"
#include "services/members.h"
#include "services/ordered_channel.h"
#include "services/queries/endorser.h"

namespace grapevine::services {

using namespace std::chrono_literals;  // NOLINT: 3s in the defaults below

// The gateway's methods that have one answer; the other one is ChaincodeEvents. The server gets them all as streams.
inline constexpr std::array kUnaryGatewayMethods = {methods::kEvaluate, methods::kEndorse, methods::kSubmit,
                                                    methods::kCommitStatus};

class GatewayObserver;

struct GatewayConfig {
  // Clients are told apart by their certificates, else by their hosts. No client uses up what all share.
  bool mutual_tls = true;
  std::size_t max_calls = base::ServiceLimits().gateway;                  // evaluations and endorsements; 0: any number
  std::size_t max_waiting = 20000;                                        // submissions, and as many waits for a commit
  std::size_t max_event_streams = base::ServiceLimits().gateway_streams;  // streams of chaincode events
  std::size_t max_unsent = 8;              // messages on one event stream; then it reads no more blocks
  std::size_t max_unsent_bytes = 1 << 18;  // per event stream; one message is always sent
  base::Duration finish_timeout = 30s;     // a client's time to take its answer
  base::Duration dial_timeout = 3s;        // to another peer
  base::Duration idle_timeout = 5min;      // then the connection to it is closed
  base::Duration avoid_time = 10s;         // a sibling submits for so long after the orderers have failed
  base::Duration state_wait = 2s;          // a peer's time to commit what a client here has been told
  // peer.gateway.endorsementTimeout: for one endorser to answer; then another one is asked. Not for this peer itself.
  base::Duration endorsement_timeout = base::kDefaultEndorsementTimeout;
  // The time after the start in which a policy that lacks other organisations fails with UNAVAILABLE: they may yet be
  // seen.
  base::Duration warm_up = 0s;
  GatewayObserver* observer = nullptr;  // borrowed; only a development network has one
  // peer.gateway.dialTimeout: a peer or orderer whose dial has timed out gets so long to connect, for later calls.
  base::Duration long_dial_timeout = base::kDefaultGatewayDialTimeout;
  // peer.gateway.broadcastTimeout: for one orderer to answer; then the next one is asked.
  base::Duration broadcast_timeout = base::kDefaultBroadcastTimeout;
  endorsement::Admission* admission = nullptr;  // borrowed; null: calls begin at once
};

// What it is made from; borrowed, and must outlive it.
struct GatewayParts {
  base::Server& server;
  base::Transport& transport;         // to other peers
  committer::ChannelViews& channels;  // Calls about a channel that closes end with UNAVAILABLE.
  const Members& members;
  LocalQueries* queries = nullptr;  // null: all are passed on
  // Whether channels are still to come, as while a peer starts: a client that asks for an unknown one is told to try
  // again.
  std::function<bool()> opens_channels = {};
  delivery::Dialer* orderers = nullptr;  // to the ordering service; null: transactions are passed on
  // Returns the ordering service that is in force in an open channel. It is needed with `orderers`.
  std::function<OrderingService(const std::string& channel)> find_orderers = {};
};

// Serves the methods from construction to destruction. CommitStatus and ChaincodeEvents are answered from the validated
// blocks. What chaincodes are asked that this peer runs itself (Members: it names them) is answered here: Evaluate by
// `queries` first, Endorse with the endorsements of all peers that the policies ask for. Transactions go to the
// ordering service. Other calls are passed on, as they are, to a Fabric peer of the own organisation, and its answer
// comes back as it is; the next one is asked if one cannot be reached. One executor.
class Gateway {
 public:
  Gateway(const base::Environment& environment, const GatewayParts& parts, EndorserIdentity identity,
          GatewayConfig config = {});
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Ends every call, and every later one, with UNAVAILABLE for as long as this object and the server live. Call it
  // before the server shuts down.
  void Stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::services
