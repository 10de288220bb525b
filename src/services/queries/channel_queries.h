// The system chaincodes qscc and cscc: what they tell follows from blocks.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/environment.h"
#include "endorsement/system_chaincode.h"
#include "msp/msp.h"
#include "services/judged_channel.h"

namespace grapevine::services {

// Either of them. One executor.
class ChannelQueries final : public endorsement::SystemChaincode {
 public:
  // `own`: of the peer's organisation. `name` is "qscc" or "cscc".
  ChannelQueries(const base::Environment& environment, msp::MspPtr own, std::string name)
      : environment_(environment), own_(std::move(own)), name_(std::move(name)) {}

  // Starts answering for a channel, which is borrowed until RemoveChannel.
  void AddChannel(const std::string& name, JudgedChannel& channel) { channels_[name] = &channel; }
  void RemoveChannel(const std::string& name) { channels_.erase(name); }

  base::Handle Invoke(const endorsement::Proposal& proposal,
                      std::move_only_function<void(protos::Response)> done) override;

 private:
  class Call;

  const base::Environment environment_;
  const msp::MspPtr own_;
  const std::string name_;
  std::map<std::string, JudgedChannel*> channels_;
};

}  // namespace grapevine::services
