// A channel's ledger as other peers see it who take this node for an orderer.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/observers.h"
#include "ledger/ledger.h"
#include "node/supply/supply_monitor.h"
#include "services/ordered_channel.h"

namespace grapevine::node {

// One executor, that of the environment.
class OrderedLedger final : public services::OrderedChannel {
 public:
  using FindSupply = std::function<Supply()>;

  // `ledger` is borrowed and must outlive it. `find_supply` is asked at each interval.
  OrderedLedger(base::Environment environment, std::string channel, const ledger::Ledger& ledger,
                FindSupply find_supply, SupplyConfig config = {});
  ~OrderedLedger() override { supplied_.Set(0); }
  OrderedLedger(const OrderedLedger&) = delete;
  OrderedLedger& operator=(const OrderedLedger&) = delete;

  // Sets the configuration in force. It must be called once before this object is used.
  void Configure(msp::ChannelConfigPtr config, services::OrderingService service);
  // A verified block is being stored. Shown at once if it is the next one, so that peers need not wait for this node's
  // disk; after a crash they may have more than it, until it has caught up. Not for configuration blocks.
  void Storing(std::uint64_t number, const base::Bytes& block);
  // The ledger has grown, and the configuration in force is known here.
  void HeightChanged();

  std::uint64_t height() const override { return height_; }
  std::uint64_t first_block() const override { return ledger_.first_block(); }
  base::Handle OnGrowth(std::function<void()> grown) override { return listeners_.Add(std::move(grown)); }
  base::Handle ReadBlock(std::uint64_t number, services::Done<base::Bytes> done) override;
  msp::ChannelConfigPtr config() const override { return config_; }
  bool is_supplied() const override { return supply_.is_supplied(); }
  const services::OrderingService& ordering_service() const override { return service_; }
  const ledger::Ledger* stored_blocks() const override { return &ledger_; }

 private:
  void SupplyChanged(bool is_supplied);
  void Tell();

  base::Environment environment_;
  std::string channel_;
  const ledger::Ledger& ledger_;
  SupplyMonitor supply_;
  base::Gauge& supplied_;
  std::uint64_t height_;
  msp::ChannelConfigPtr config_;
  services::OrderingService service_;
  base::Observers<> listeners_;
  base::Handle telling_;
  std::map<std::uint64_t, base::Bytes> storing_;  // shown, and not in the ledger yet
};

}  // namespace grapevine::node
