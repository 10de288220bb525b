#include "scenario/application.h"

#include <utility>

#include "base/grpc_methods.h"
#include "simulation/transport.h"

namespace grapevine::scenario {
namespace {

class DirectCall final : public base::UnaryCall {
 public:
  DirectCall(base::Bytes request, std::function<void(const base::UnaryResult&)> done)
      : request_(std::move(request)), done_(std::move(done)) {}

  const base::Bytes& request() const override { return request_; }
  const base::Metadata& metadata() const override { return metadata_; }
  const base::PeerInfo& peer() const override { return peer_; }
  void Respond(base::UnaryResult result) override { done_(result); }

 private:
  base::Bytes request_;
  std::function<void(const base::UnaryResult&)> done_;
  base::Metadata metadata_;
  base::PeerInfo peer_;
};

}  // namespace

std::vector<std::string> Application::TakeNext(std::size_t bytes, std::size_t private_bytes) {
  std::vector<std::string> next = std::exchange(ready_, {});
  private_sets_ += next.size();
  if (next.empty()) next.push_back(transactions_.Public(bytes));
  Propose(bytes, private_bytes);
  return next;
}

// An endorsement that fails is not tried again: another one follows with the next block.
void Application::Propose(std::size_t bytes, std::size_t private_bytes) {
  const std::vector<simulation::Host*> endorsers = find_endorsers_();
  if (endorsers.empty()) return;
  simulation::Host& host = *endorsers[random_.Below(endorsers.size())];
  const auto endorse = host.accepting().UnaryHandlerOf(methods::kProcessProposal);
  if (endorse == nullptr) return;
  const std::string number = std::to_string(++proposed_);
  const Operation order{Operation::Function::kOpen, "order" + number, "price" + number, private_bytes, bytes};
  const base::Bytes proposal =
      transactions_.Propose(transactions_.client(), host.executor().WallNow(), kBank, {EncodeOperation(order)}, 0)
          .bytes;
  (*endorse)(std::make_unique<DirectCall>(proposal, lifetime_.Guard([this, proposal](const base::UnaryResult& answer) {
    if (auto transaction = transactions_.Complete(proposal, answer)) ready_.push_back(std::move(*transaction));
  })));
}

}  // namespace grapevine::scenario
