// A single-node ordering service for development. It keeps the channels, and serves Broadcast and Deliver
// (docs/protocol/ordering.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_service.h"
#include "ordering/broadcast_service.h"
#include "ordering/chain.h"
#include "ordering/ledger_folder.h"

namespace grapevine::ordering {

struct OrderingConfig {
  SigningIdentity identity;
  // A channel is joined only if its consenter has the key of this PEM certificate. If it is empty, that is not checked.
  std::string tls_certificate = {};
  ChainConfig chain = {};
  delivery::DeliverServiceConfig deliver = {.mutual_tls = false};
};

// Says why a channel was not joined or removed. The message is the complete error text of the channel participation
// API.
struct ChannelRefusal {
  enum class Kind : std::uint8_t { kInvalid, kExists, kNotFound, kPending, kDisk };
  Kind kind = Kind::kInvalid;
  std::string message;
};

// Call Open, which serves the stored channels until the service is destroyed, and then Join for each new channel. The
// caller owns the service and uses it on one executor. Every `done` runs once, in a later event, with the channel's
// name or a ChannelRefusal, unless the service is destroyed first.
class OrderingService {
 public:
  using Done = std::move_only_function<void(std::expected<std::string, ChannelRefusal> channel)>;

  // Serves the channels of `folder`. It blocks on the disk, so call it at start. `server` must outlive the service, and
  // what `folder` refers to must outlive the workers' jobs.
  static base::Result<std::unique_ptr<OrderingService>> Open(const base::Environment& environment, base::Server& server,
                                                             LedgerFolder folder, OrderingConfig config);

  // Creates a channel from its genesis block, or from a later configuration block, at which the ledger then starts.
  void Join(const msp::Block& block, Done done);
  // Ends the streams of the channel and deletes its ledger.
  void Remove(const std::string& channel, Done done);
  // Orders a serialised common.Envelope as Broadcast does.
  void Order(const base::Bytes& envelope, Chain::Answered answered);

  // Returns the channels that are served, in order of name.
  std::vector<std::string> Channels() const;
  // Returns null unless the channel is served. The chain is valid until the current event ends.
  Chain* Find(const std::string& channel) const;

 private:
  // A channel that is being joined or removed.
  struct Change {
    bool is_removal = false;
    std::unique_ptr<Chain> closing = nullptr;
    base::Handle job = {};
  };

  OrderingService(const base::Environment& environment, base::Server& server, LedgerFolder folder,
                  OrderingConfig config);
  void Create(const msp::Block& block, ChannelRulesPtr rules, Done done);
  void Serve(ledger::OpenedLedger opened, ChannelRulesPtr rules);
  void Delete(const std::string& channel, Done done);
  void Report(const std::string& channel, const char* type, const Answer& answer);

  base::Environment environment_;
  const LedgerFolder folder_;
  const OrderingConfig config_;
  base::LogLimit refusal_lines_;
  std::map<std::string, std::unique_ptr<Chain>> chains_;
  std::map<std::string, Change> changes_;
  delivery::DeliverService deliver_;
  BroadcastService broadcast_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::ordering
