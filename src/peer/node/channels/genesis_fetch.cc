#include "node/channels/genesis_fetch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace grapevine::node {

GenesisFetch::GenesisFetch(const base::Environment& environment, delivery::Dialer& dialer, FetchSigner signer,
                           const std::string& channel, std::vector<delivery::OrdererAddress> orderers, Done done)
    : signer_(std::move(signer)),
      context_{.environment = environment,
               .dialer = dialer,
               .crypto = *signer_.crypto,
               .channel = channel,
               .identity = signer_.identity,
               .conn_timeout = kDialTimeout},
      orderers_(std::move(orderers)),
      done_(std::move(done)) {
  AskNext();
}

void GenesisFetch::AskNext() {
  delivery::OrdererStreamUser& user = *this;
  stream_ = std::make_unique<delivery::OrdererStream>(context_, orderers_.at(failures_.size()),
                                                      delivery::OrdererStreamOptions(), user);
  stream_->Read();
  timeout_ = context_.environment.executor.After(
      kAnswerTimeout, [this] { OnStreamFailed({.reason = "timeout", .message = "it sent no block in time"}); });
}

void GenesisFetch::OnBlock(std::uint64_t /*number*/, msp::Block block) {
  stream_.reset();
  timeout_.Reset();
  std::exchange(done_, nullptr)(block.bytes());
}

void GenesisFetch::OnStreamFailed(delivery::DeliverFailure failure) {
  stream_.reset();
  timeout_.Reset();
  failures_.push_back(fmt::format("orderer {}: {}", orderers_.at(failures_.size()).endpoint, failure.message));
  if (failures_.size() < orderers_.size()) return AskNext();
  std::exchange(done_, nullptr)(base::Fail(base::ErrorCode::kUnavailable, "{}", fmt::join(failures_, "; ")));
}

}  // namespace grapevine::node
