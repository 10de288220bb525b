// Pulls the blocks of one channel from the ordering service (docs/protocol/ordering-service.md).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "delivery/config.h"
#include "delivery/orderer_sources.h"
#include "ledger/block_sink.h"
#include "msp/message_crypto.h"

namespace grapevine::delivery {

// Borrowed; must outlive the client.
struct DeliverParts {
  Dialer& dialer;
  msp::MessageCrypto& crypto;  // signs requests; for BFT verifies headers
  ledger::BlockSink& blocks;   // verifies blocks
};

struct DeliverOptions {
  std::string channel;
  base::Bytes identity;  // own serialised identity
  DeliverClientConfig config;
  std::vector<OrdererOverride> overrides;
  // Elected leaders do, after reconnect_total_time_threshold without a block and when they cannot sign.
  bool gives_up = false;
  DeliverLimits limits;
};

// A block that the orderer in use has not given, although others have it. It is left after
// DeliverClientConfig::block_censorship_timeout. Byzantine services only.
struct DeliverSuspicion {
  std::uint64_t block = 0;
  base::WallTime since;
  std::vector<base::Endpoint> headers_from;  // the orderers that have shown its header, or a later one

  friend bool operator==(const DeliverSuspicion&, const DeliverSuspicion&) = default;
};

// Where the delivery stands, for status and tests.
struct DeliverState {
  base::Endpoint endpoint;     // connected to; empty: to nobody
  std::uint64_t failures = 0;  // in a row
  std::string last_failure;    // the last failed attempt's error, with its endpoint
  std::optional<DeliverSuspicion> suspicion{};
  bool has_all = false;                // connected for a second, and without a new block since then: there are no more
  std::uint64_t bytes_per_second = 0;  // received from `endpoint`, on average over the last 20 s
  std::uint64_t orderers_height = 0;   // BFT: what signed headers prove while a block is awaited; else 0
  bool is_falling_behind = false;      // a block has just arrived late; measured only with `gives_up`
};

// Delivers from its construction to its destruction. Starts with the block that the sink wants, goes on with the one
// after the last that it has taken; a block that is refused, a stream that ends or stalls costs a failure and another
// endpoint; a changed list of endpoints reconnects at once. Crash-fault-tolerant services and, by consensus_type and
// policy, Byzantine ones with the censorship monitor. Reads a stream only as fast as the sink takes blocks.
// One executor.
class DeliverClient {
 public:
  // `ended`: gave up; the reason. At most once, as an event of its own; nothing
  // happens afterwards. May destroy the client.
  DeliverClient(base::Environment environment, DeliverParts parts, DeliverOptions options, OrdererSources sources,
                std::function<void(base::Error)> ended);
  ~DeliverClient();
  DeliverClient(const DeliverClient&) = delete;
  DeliverClient& operator=(const DeliverClient&) = delete;

  // Sets the orderers of a configuration that has just been applied.
  void SetSources(OrdererSources sources);

  // Sets the greatest height that other peers claim. While that is ahead, pauses are short, and a silent orderer is
  // compared with another one. A false claim costs only connections.
  void SetPeersHeight(std::uint64_t height);

  DeliverState state() const;
  // Returns the progress of the stream of blocks; zeros without one.
  base::StreamProgress progress() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::delivery
