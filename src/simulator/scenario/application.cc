#include "scenario/application.h"

#include <utility>

namespace grapevine::scenario {

std::vector<std::string> Application::TakeNext(std::size_t bytes, std::size_t private_bytes) {
  std::vector<std::string> next = std::exchange(ready_, {});
  private_sets_ += next.size();
  if (next.empty()) next.push_back(transactions_.Public(bytes));
  Propose(bytes, private_bytes);
  return next;
}

// An endorsement that fails is not tried again: another one follows with the next block.
void Application::Propose(std::size_t bytes, std::size_t private_bytes) {
  const std::vector<EndorsingPeer*> endorsers = find_endorsers_();
  if (endorsers.empty()) return;
  const base::Bytes proposal = transactions_.Propose(bytes, private_bytes);
  endorsers[random_.Below(endorsers.size())]->Endorse(
      channel_, proposal, lifetime_.Guard([this, proposal](const base::UnaryResult& answer) {
        if (auto transaction = transactions_.Complete(proposal, answer)) ready_.push_back(std::move(*transaction));
      }));
}

}  // namespace grapevine::scenario
