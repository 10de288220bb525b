// The deliver client, which pulls the blocks of one channel from the ordering service
// (docs/protocol/ordering-service.md). It supports crash fault tolerant (CFT) and Byzantine fault tolerant (BFT)
// services. The orderer from which it currently gets blocks is called the source.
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

// The components that the client uses. They are borrowed and must outlive it.
struct DeliverParts {
  Dialer& dialer;
  msp::MessageCrypto& crypto;  // signs requests, and verifies block headers for BFT
  ledger::BlockSink& blocks;   // verifies and stores the blocks
};

struct DeliverOptions {
  std::string channel;
  base::Bytes identity;  // this peer's serialised identity
  DeliverClientConfig config;
  std::vector<OrdererOverride> overrides;
  // Set this for an elected leader. The client then ends if it cannot sign, or, with a CFT service, once its pauses
  // between failed attempts add up to more than DeliverClientConfig::reconnect_total_time_threshold.
  bool gives_up = false;
  DeliverLimits limits;
};

// A suspicion of censorship, with BFT only: the source has not sent a block that other orderers have. The client
// changes to another source after DeliverClientConfig::block_censorship_timeout.
struct DeliverSuspicion {
  std::uint64_t block = 0;
  base::WallTime since;
  std::vector<base::Endpoint> headers_from;  // the orderers that have sent its header, or a later one

  friend bool operator==(const DeliverSuspicion&, const DeliverSuspicion&) = default;
};

// The state of the client, for status reports and tests.
struct DeliverState {
  base::Endpoint endpoint;     // the source, or empty while not connected
  std::uint64_t failures = 0;  // the number of consecutive failures
  std::string last_failure;    // the last failed attempt's error, with its endpoint
  std::optional<DeliverSuspicion> suspicion{};
  // This is set if no block has arrived on an open stream for a second, so the source presumably has no more.
  bool has_all = false;
  std::uint64_t bytes_per_second = 0;  // received from `endpoint`, on average over the last 20 s
  // This is the height that signed headers prove while a block is awaited from a BFT service. Otherwise it is 0.
  std::uint64_t orderers_height = 0;
  bool is_falling_behind = false;  // a block has just arrived late; measured only with `gives_up`
};

// Delivers blocks to the sink from construction until destruction, starting with the block that the sink needs next. It
// reads only as fast as the sink takes blocks. The owner calls SetSources after each configuration block, and
// SetPeersHeight when other peers announce their heights. Use it on one executor.
//
// An invalid block, or a stream that ends or stalls, counts as a failure, and the client tries another orderer after a
// pause. Failures are logged and shown by state(). If the consensus type and the configured policy select BFT, it also
// watches the other orderers' block headers to detect censorship.
class DeliverClient {
 public:
  // `ended` gets the reason if the client gives up (see DeliverOptions::gives_up). It runs at most once, in an event of
  // its own, and may destroy the client. The client does nothing afterwards.
  DeliverClient(base::Environment environment, DeliverParts parts, DeliverOptions options, OrdererSources sources,
                std::function<void(base::Error)> ended);
  ~DeliverClient();
  DeliverClient(const DeliverClient&) = delete;
  DeliverClient& operator=(const DeliverClient&) = delete;

  // Sets the orderers of a configuration that has just been applied. If they have changed, the client reconnects at
  // once.
  void SetSources(OrdererSources sources);

  // Sets the greatest height that other peers claim. While it is ahead of this peer's, pauses between attempts are cut
  // short, and a silent source is compared with another orderer. A false claim only causes additional connections.
  void SetPeersHeight(std::uint64_t height);

  DeliverState state() const;
  // Returns whether every orderer has answered FORBIDDEN since the last block or lasting connection.
  bool is_refused() const;
  // Returns the progress of the block stream, or zeros if there is none.
  base::StreamProgress progress() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace grapevine::delivery
