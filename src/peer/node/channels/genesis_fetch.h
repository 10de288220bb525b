// Fetches the genesis block of a channel that the peer need not have joined.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "delivery/orderer_stream.h"
#include "msp/block.h"
#include "msp/message_crypto.h"

namespace grapevine::node {

// A fetch owns its signer, because the peer's identity may be renewed meanwhile.
struct FetchSigner {
  std::unique_ptr<msp::MessageCrypto> crypto;
  base::Bytes identity;
};

// It asks the orderers in turn until one answers. A genesis block has no signature, so only TLS authenticates it. Use
// it on one executor. Destroying it cancels it, and is allowed inside `done`.
class GenesisFetch final : private delivery::OrdererStreamUser {
 public:
  static constexpr base::Duration kDialTimeout = std::chrono::seconds(10);
  static constexpr base::Duration kAnswerTimeout = std::chrono::seconds(60);  // for each orderer
  using Done = std::move_only_function<void(base::Result<base::Bytes>)>;

  // `dialer` must outlive it, and `orderers` must not be empty. `done` runs once, in a later event. Its error is
  // kUnavailable, and names each orderer's failure.
  GenesisFetch(const base::Environment& environment, delivery::Dialer& dialer, FetchSigner signer,
               const std::string& channel, std::vector<delivery::OrdererAddress> orderers, Done done);

 private:
  using OrdererStreamUser::OnBlock;
  void AskNext();
  void OnOpened() override {}
  void OnBlock(std::uint64_t number, msp::Block block) override;
  void OnStreamFailed(delivery::DeliverFailure failure) override;

  const FetchSigner signer_;
  const delivery::OrdererStreamContext context_;
  const std::vector<delivery::OrdererAddress> orderers_;
  Done done_;
  std::vector<std::string> failures_;  // one for each orderer that was asked
  std::unique_ptr<delivery::OrdererStream> stream_;
  base::Handle timeout_;
};

}  // namespace grapevine::node
