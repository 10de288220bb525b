// Measures for a few seconds what a second orderer delivers (docs/protocol/ordering-service.md#slow-orderers).
#pragma once

#include <cstdint>
#include <optional>

#include "delivery/orderer_stream.h"
#include "ledger/block_sink.h"

namespace grapevine::delivery {

// Dials at construction, and closes its connection when the time is over. Its owner polls result(). One executor.
class OrdererTrial final : public OrdererStreamUser {
 public:
  struct Result {
    std::uint64_t bytes = 0;
    std::uint64_t bytes_per_second = 0;
    bool has_delivered = false;  // the sink has accepted the first block
  };

  // `context` and `blocks` are borrowed and must outlive it.
  OrdererTrial(const OrdererStreamContext& context, ledger::BlockSink& blocks, const OrdererAddress& address,
               std::uint64_t first);

  std::uint64_t first() const { return first_; }
  bool has_delivered() const { return has_delivered_; }
  // Returns whether the orderer has accepted the connection, and has not failed since.
  bool is_reached() const { return is_reached_; }
  // Returns nothing while the trial runs, and zeros if the orderer has failed.
  const std::optional<Result>& result() const { return result_; }

 private:
  void OnOpened() override;
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(DeliverFailure failure) override;
  void End(Result result);

  base::Executor& executor_;
  ledger::BlockSink& blocks_;
  std::uint64_t first_;
  base::SteadyTime began_;
  bool has_delivered_ = false;
  bool is_reached_ = false;
  std::optional<Result> result_;
  std::optional<OrdererStream> stream_;
  base::Handle verdict_;
  base::Handle end_;
};

}  // namespace grapevine::delivery
