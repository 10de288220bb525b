// The system chaincodes that need no simulation: qscc, cscc, lscc and _state. Internal to the library.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/environment.h"
#include "committer/channel_view.h"
#include "endorsement/endorser.h"
#include "services/queries/channel_control.h"

namespace grapevine::services {

struct ChannelChange;
class Turns;

// They answer within an endorser from construction to destruction. One executor.
class SystemChaincodes final : public endorsement::SystemChaincode {
 public:
  // `own` is the MSP of the peer's organisation. `endorser` and `channels` are borrowed, and must outlive it.
  // `control` is borrowed too; null: clients join no channels. At most `max_reads` queries read at a time, because
  // the size of a value or a block is known only when it has been read; 0 means as many as the workers take.
  SystemChaincodes(const base::Environment& environment, endorsement::Endorser& endorser,
                   const committer::ChannelViews& channels, msp::MspPtr own, ChannelControl* control,
                   std::size_t max_reads);
  ~SystemChaincodes() override;
  SystemChaincodes(const SystemChaincodes&) = delete;
  SystemChaincodes& operator=(const SystemChaincodes&) = delete;

  // Returns what clients are told if the peer is in the channel and has validated nothing of it yet.
  std::optional<std::string> DescribeUnready(const std::string& channel) const;

  using Respond = std::move_only_function<void(protos::Response)>;
  using Room = std::shared_ptr<endorsement::AnswerRoom>;
  base::Handle Invoke(const endorsement::Proposal& proposal, Room room, Respond done) override;

 private:
  class Reading;

  base::Handle AskState(const endorsement::Proposal& proposal, const std::string& function, Room room, Respond done);
  base::Handle AskChannel(const endorsement::Proposal& proposal, const std::string& function, Room room, Respond done);
  base::Handle ListChannels(const endorsement::Proposal& proposal, Respond done);
  base::Handle ChangeChannels(const endorsement::Proposal& proposal, const ChannelChange& change, Respond done);
  base::Handle Refuse(Respond done, std::string message, int status = 500) const;

  const base::Environment environment_;
  endorsement::Endorser& endorser_;
  const committer::ChannelViews& channels_;
  const msp::MspPtr own_;
  ChannelControl* const control_;
  const std::shared_ptr<Turns> reads_;  // null if there is no limit
  // Each rich query holds a copy until its job has ended, even if its client has left.
  const std::shared_ptr<const int> rich_queries_ = std::make_shared<const int>();
};

}  // namespace grapevine::services
