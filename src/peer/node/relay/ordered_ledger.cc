#include "node/relay/ordered_ledger.h"

#include <utility>

namespace grapevine::node {

OrderedLedger::OrderedLedger(base::Environment environment, std::string channel, const ledger::Ledger& ledger,
                             FindSupply find_supply, SupplyConfig config)
    : environment_(std::move(environment)),
      channel_(std::move(channel)),
      ledger_(ledger),
      supply_(environment_.executor, config, std::move(find_supply),
              [this](bool is_supplied) { SupplyChanged(is_supplied); }),
      supplied_(environment_.metrics.GetGauge(
          "grapevine_relay_supplied",
          "1 while new blocks reach this peer, so that it gives blocks to other peers in place of an orderer, else 0",
          {{"channel", channel_}})),
      height_(ledger.height()) {
  supplied_.Set(1);
}

void OrderedLedger::Configure(msp::ChannelConfigPtr config, services::OrderingService service) {
  config_ = std::move(config);
  service_ = std::move(service);
}

void OrderedLedger::Storing(std::uint64_t number, const base::Bytes& block) {
  if (number != height_) return;
  storing_.emplace(number, block);
  ++height_;
  Tell();
}

void OrderedLedger::HeightChanged() {
  storing_.erase(storing_.begin(), storing_.lower_bound(ledger_.height()));
  if (height_ >= ledger_.height()) return;
  height_ = ledger_.height();
  Tell();
}

base::Handle OrderedLedger::ReadBlock(std::uint64_t number, services::Done<base::Bytes> done) {
  const auto storing = storing_.find(number);
  if (storing == storing_.end()) return ledger_.ReadBlock(number, std::move(done));
  return environment_.executor.After(
      {}, [block = storing->second, done = std::move(done)]() mutable { done(std::move(block)); });
}

void OrderedLedger::SupplyChanged(bool is_supplied) {
  supplied_.Set(is_supplied ? 1 : 0);
  if (is_supplied) {
    environment_.log.Info("channel {}: other peers get blocks here again, at height {}", channel_, ledger_.height());
  } else {
    environment_.log.Warn("channel {}: no new blocks come, other peers are sent to another orderer", channel_);
  }
  Tell();
}

void OrderedLedger::Tell() {
  telling_ = environment_.executor.After({}, [this] { listeners_.Tell(); });
}

}  // namespace grapevine::node
