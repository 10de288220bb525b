// A node that is behind asks others for the blocks that it lacks (docs/protocol/state-transfer.md#asking).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "gossip/request_budget.h"
#include "gossip/transfer_watch.h"
#include "ledger/block_sink.h"
#include "msp/message_crypto.h"
#include "statetransfer/block_plan.h"
#include "statetransfer/config.h"
#include "statetransfer/refusal.h"
#include "statetransfer/sources.h"

namespace grapevine::statetransfer {

// Borrowed; must outlive what is made from it. The channel is joined.
struct StateTransferParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;  // /Channel/Application/Readers judges the peers that answer
  ledger::BlockSink& blocks;
};

// Where a transfer stands, for metrics, status and tests.
struct StateTransferProgress {
  std::uint64_t target = 0;  // highest height that members advertise; 0: nobody
  std::size_t requests = 0;  // in flight
  bool active = false;       // behind, and asking
};

// The requester of one channel. Beyond Fabric, without change on the wire: the first request leaves within a second of
// learning that this node is behind; several ranges are in flight to different peers, chosen by height, latency and
// past success; what is missing from an answer, malformed or refused is asked for again at once elsewhere; an answer
// counts only from the peer that was asked, for the blocks that it was asked for; memory is bounded by
// StateTransferLimits. One executor; destroying it stops it.
class StateTransfer {
 public:
  StateTransfer(base::Environment environment, StateTransferParts parts, std::string channel,
                StateTransferConfig config, StateTransferLimits limits = {});
  StateTransfer(const StateTransfer&) = delete;
  StateTransfer& operator=(const StateTransfer&) = delete;

  StateTransferProgress progress() const {
    return {.target = sources_.highest(), .requests = requests_.size(), .active = active()};
  }

 private:
  // One range in flight; by its nonce.
  struct Request {
    BlockRange range;
    wire::PkiId peer;
    gossip::RequestBudget::Mark mark;
    bool answered = false;                      // and the answerer is being checked
    base::Handle step;                          // the timeout, then the check
    gossip::RequestBudget::Mark source_mark{};  // in the budget of a far peer
  };
  // A block that waits for the sink's verdict.
  struct Offered {
    wire::PkiId source;
    base::Bytes block;
    base::Handle verdict;
  };
  // What went wrong with a number.
  struct Trouble {
    std::uint64_t attempts = 0;
    std::set<wire::PkiId> sources;
    const char* cause = "";  // why the last attempt failed
  };

  bool active() const { return goal_ > parts_.blocks.next(); }
  void LookSoon();
  void Look();
  void LookRegularly();
  void WaitForGossip();
  void Begin();
  void GiveUp(std::uint64_t number);

  void Step();
  bool AskForMore();
  bool ShouldWait();
  std::uint64_t EndOfWanted() const;
  std::uint64_t BlocksInFlight() const;
  bool HasRoomFor(const BlockRange& range) const;
  std::uint64_t MaxRangeBlocks() const;
  std::size_t MaxRequests() const;
  bool HasEnoughRequests(const wire::PkiId& peer) const;
  std::uint64_t MaxRangeBlocksOf(const Sources::Choice& source);
  void Measure(const Request& request, std::uint64_t blocks, std::uint64_t bytes);
  void Ask(const BlockRange& range, const comm::RemotePeer& peer);
  void StepLater(base::Duration delay);

  void Answered(const comm::ReceivedMessagePtr& message);
  void Checked(std::uint64_t nonce, const comm::ReceivedMessagePtr& message, const base::Result<void>& verdict);
  void TakeBlocks(const Request& request, const wire::StateResponse& response);
  void ReturnMissing(const Request& request, const std::set<std::uint64_t>& received);
  void TimedOut(std::uint64_t nonce);
  void Revive(std::uint64_t nonce, const wire::PkiId& sender);
  void NoAnswer(std::uint64_t nonce, const char* reason);
  void Forsake(const wire::PkiId& peer);
  void AskElsewhere(std::uint64_t number, const wire::PkiId& source, const char* cause);
  void ReplaceTimeout(std::uint64_t nonce, Request& request);

  void DropExcess();
  void Offer(std::uint64_t number);
  void Judged(std::uint64_t number, const base::Result<void>& verdict);
  void Distrust(const wire::PkiId& source);
  void Refuse(const char* reason) { CountRefusal(environment_.metrics, kStateResponse, reason); }

  base::Environment environment_;
  StateTransferParts parts_;
  std::string channel_;
  StateTransferConfig config_;
  StateTransferLimits limits_;
  base::Counter& sent_;
  base::Counter& empty_;
  base::Counter& received_;
  base::Counter& received_bytes_;
  base::LogLimit log_limit_;

  Sources sources_;
  std::shared_ptr<gossip::TransferWatch> transfers_;  // the channel's; null if switched off
  gossip::RequestBudget budget_;
  base::Duration round_trip_{};                               // to the peer that gave blocks last
  std::map<wire::PkiId, gossip::RequestBudget> far_budgets_;  // for each far peer that this transfer has asked
  BlockPlan plan_;
  std::uint64_t goal_ = 0;  // the height that is being fetched; 0: none
  std::map<std::uint64_t, Request> requests_;
  std::map<std::uint64_t, Request> late_;     // timed out, by nonce
  std::map<std::uint64_t, Offered> offered_;  // by number
  std::set<std::uint64_t> put_off_;           // blocks for which the sink had no room
  std::map<std::uint64_t, Trouble> troubles_;

  bool look_armed_ = false;
  base::SteadyTime last_look_;
  base::Handle look_;
  base::Handle regular_look_;
  base::Handle gossip_wait_;  // while gossip may close a small gap by itself
  bool waiting_for_gossip_ = false;
  bool resting_ = false;  // after giving up, until the next regular look
  base::Handle step_;
  base::SteadyTime step_at_ = base::SteadyTime::max();
  base::Handle answers_;
  std::vector<base::Handle> observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::statetransfer
