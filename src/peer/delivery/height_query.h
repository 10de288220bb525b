// Asks the ordering service how many blocks a channel has.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "delivery/orderer_stream.h"

namespace grapevine::delivery {

// It begins at construction, and stops when it is destroyed. Use it on one executor.
//
// A peer that is behind lacks the configuration to verify the newest header, so only TLS authenticates an answer. Among
// BFT orderers, the faulty ones are outvoted.
class HeightQuery {
 public:
  // This runs once, in an event of its own, and may destroy the query. Its error is kUnavailable.
  using Done = std::function<void(base::Result<std::uint64_t> height)>;

  HeightQuery(OrdererStreamContext context, std::vector<OrdererAddress> orderers, bool is_byzantine, Done done);
  HeightQuery(const HeightQuery&) = delete;
  HeightQuery& operator=(const HeightQuery&) = delete;

 private:
  struct Request final : OrdererStreamUser {
    Request(HeightQuery& owner, const OrdererAddress& address);
    using OrdererStreamUser::OnBlock;
    void OnOpened() override {}
    void OnBlock(std::uint64_t number, msp::Block block) override;
    void OnStreamFailed(DeliverFailure failure) override;

    HeightQuery& query;
    base::Endpoint endpoint;
    base::SteadyTime active;  // when the request began, or last received bytes
    std::uint64_t received = 0;
    std::optional<OrdererStream> stream;
  };

  base::SteadyTime Now() const { return context_.environment.executor.Now(); }
  void ContinueAfter(base::Duration delay);
  void Continue();
  void Finish();

  const OrdererStreamContext context_;
  std::vector<OrdererAddress> unasked_;
  const std::size_t faulty_;  // the number of orderers that may lie
  Done done_;
  std::list<Request> requests_;
  std::vector<std::uint64_t> heights_;
  std::string failure_ = "the channel's configuration names no orderer";
  base::Handle next_step_;
};

}  // namespace grapevine::delivery
