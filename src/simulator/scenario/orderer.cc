#include "scenario/orderer.h"

#include <utility>

#include "base/observers.h"

namespace grapevine::scenario {

class Orderer::Chain final : public delivery::BlockChain {
 public:
  Chain(base::Environment environment, const simulation::OrderedChain& chain, const Withheld& withheld)
      : environment_(std::move(environment)), chain_(chain), withheld_(withheld) {}

  std::uint64_t height() const override {
    const auto end = withheld_.find(chain_.channel());
    return end == withheld_.end() ? chain_.height() : end->second;
  }
  base::Handle Read(std::uint64_t number, std::move_only_function<void(base::Result<base::Bytes>)> done) override {
    return environment_.workers.Run(
        base::WorkKind::kDisk, [block = chain_.block(number)] { return base::Result<base::Bytes>(block); },
        std::move(done));
  }
  base::Handle OnGrowth(std::function<void()> grown) override { return readers_.Add(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes, base::Bytes, base::Bytes,
                           std::move_only_function<void(base::Result<base::WallTime>)> done) override {
    constexpr base::Duration kLongTime = std::chrono::hours(24 * 365);
    return environment_.executor.After(base::Duration::zero(), [until = environment_.executor.WallNow() + kLongTime,
                                                                done = std::move(done)]() mutable { done(until); });
  }
  std::uint64_t config_sequence() const override { return 0; }

  void Grown() {
    environment_.executor.Post(lifetime_.Guard([this] { readers_.Tell(); }));
  }

 private:
  base::Environment environment_;
  const simulation::OrderedChain& chain_;
  const Withheld& withheld_;
  base::Observers<> readers_;
  base::Lifetime lifetime_;
};

Orderer::Orderer(simulation::Host& host, const Withheld& withheld, Order order)
    : environment_(host.environment()),
      withheld_(withheld),
      service_(environment_, host.server()),
      broadcast_(host.server(), [&host, order = std::move(order)](const base::Bytes& envelope, auto answered) {
        const auto message = ordering::ParseMessage(envelope);
        if (message) order(message->channel, message->envelope.ToString());
        host.executor().Post([answer = message ? ordering::Answer() : message.error(),
                              done = std::move(answered)]() mutable { done(answer); });
      }) {}

Orderer::~Orderer() = default;

void Orderer::AddChannel(const simulation::OrderedChain& chain) {
  auto& served = chains_[chain.channel()] = std::make_unique<Chain>(environment_, chain, withheld_);
  service_.AddChannel(chain.channel(), *served);
}

void Orderer::Grown(const std::string& channel) { chains_.at(channel)->Grown(); }

}  // namespace grapevine::scenario
