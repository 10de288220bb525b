// qscc and cscc for a program that adds them to an endorsement::Endorser itself. ProposalService does so on its own.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "services/queries/system_chaincodes.h"

namespace grapevine::services {

// It answers as the chaincode that the proposal names. One executor.
class ChannelQueries final : public endorsement::SystemChaincode {
 public:
  // `own` is the MSP of the peer's organisation.
  ChannelQueries(const base::Environment& environment, msp::MspPtr own, const std::string& /*name*/)
      : environment_(environment), own_(std::move(own)), system_(environment, nullptr, own_, nullptr) {}
  ChannelQueries(const ChannelQueries& other) : ChannelQueries(other.environment_, other.own_, {}) {
    for (const auto& [name, channel] : other.channels_) AddChannel(name, *channel);
  }

  // `channel` is borrowed until RemoveChannel or destruction.
  void AddChannel(const std::string& name, JudgedChannel& channel) {
    channels_[name] = &channel;
    system_.AddChannel(name, channel);
  }
  void RemoveChannel(const std::string& name) {
    channels_.erase(name);
    system_.RemoveChannel(name);
  }

  base::Handle Invoke(const endorsement::Proposal& proposal,
                      std::move_only_function<void(protos::Response)> done) override {
    return system_.Invoke(proposal, std::move(done));
  }

 private:
  const base::Environment environment_;
  const msp::MspPtr own_;
  std::map<std::string, JudgedChannel*> channels_;
  SystemChaincodes system_;
};

}  // namespace grapevine::services
