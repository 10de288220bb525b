// State transfer: a peer whose ledger is behind requests the missing blocks from other peers of the channel
// (docs/protocol/state-transfer.md#asking). Despite Fabric's name for it, blocks are transferred, not the world state.
// This is the requesting side; state_responder.h has the answering side.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/block_sink.h"
#include "msp/message_crypto.h"
#include "spreading/request_budget.h"
#include "spreading/transfer_watch.h"
#include "statetransfer/block_plan.h"
#include "statetransfer/config.h"
#include "statetransfer/refusal.h"
#include "statetransfer/sources.h"

namespace grapevine::statetransfer {

// The components that state transfer uses. They are borrowed and must outlive it. `gossip` has joined the channel.
struct StateTransferParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;  // checks responders against /Channel/Application/Readers
  ledger::BlockSink& blocks;
};

// The progress of a transfer, for metrics, status reports and tests.
struct StateTransferProgress {
  std::uint64_t target = 0;  // the greatest height that a member advertises, or 0
  std::size_t requests = 0;  // the number of requests in flight
  bool active = false;       // This peer is behind and is requesting blocks.
};

// Watches the heights that the channel's members advertise and fetches missing blocks, from construction until
// destruction. There is nothing to call. Failures are counted and retried, and logged if they persist. Use it on one
// executor.
//
// It uses Fabric's messages unchanged, but differs from Fabric's requester:
// * The first request is sent within a second of learning that this peer is behind.
// * Several ranges are requested from different peers at once, chosen by height, latency and past success.
// * Blocks that are missing from a response, malformed or invalid are requested again at once, from another peer.
// * A response is accepted only from the peer that was asked, and only for the requested blocks.
// * Memory is bounded by StateTransferLimits.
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
  // A request for one range of blocks.
  struct Request {
    BlockRange range;
    wire::PkiId peer;
    spreading::RequestBudget::Mark mark;
    bool answered = false;                         // The response has arrived, and its sender is being checked.
    base::Handle step;                             // first the timeout, then the check of the sender
    spreading::RequestBudget::Mark source_mark{};  // the same mark in a distant peer's own budget
  };
  // A received block that waits for the sink to verify it.
  struct Offered {
    wire::PkiId source;
    base::Bytes block;
    base::Handle verification;
  };
  // The failed attempts to fetch one block.
  struct Failures {
    std::uint64_t attempts = 0;
    std::set<wire::PkiId> sources;
    const char* cause = "";  // why the last attempt failed
  };

  bool active() const { return goal_ > parts_.blocks.next(); }
  void CheckSoon();
  void CheckHeights();
  void CheckPeriodically();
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
  void OnSenderChecked(std::uint64_t nonce, const comm::ReceivedMessagePtr& message, const base::Result<void>& result);
  void TakeBlocks(const Request& request, const wire::StateResponse& response);
  void ReturnMissing(const Request& request, const std::set<std::uint64_t>& received);
  void TimedOut(std::uint64_t nonce);
  void Revive(std::uint64_t nonce, const wire::PkiId& sender);
  void NoAnswer(std::uint64_t nonce, const char* reason);
  void AbandonRequestsTo(const wire::PkiId& peer);
  void AskElsewhere(std::uint64_t number, const wire::PkiId& source, const char* cause);
  void ReplaceTimeout(std::uint64_t nonce, Request& request);

  void DropExcess();
  void Offer(std::uint64_t number);
  void OnBlockVerified(std::uint64_t number, const base::Result<void>& result);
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
  std::shared_ptr<spreading::TransferWatch> transfers_;  // shared with the channel; null if state transfer is disabled
  // This limits the blocks in flight, and adapts to the measured rate.
  spreading::RequestBudget budget_;
  base::Duration round_trip_{};  // to the peer that last sent blocks
  std::map<wire::PkiId, spreading::RequestBudget>
      far_budgets_;  // one for each distant peer that this transfer has asked
  BlockPlan plan_;
  std::uint64_t goal_ = 0;  // the height to reach, or 0 while no transfer is running
  // This holds the requests in flight, by nonce.
  std::map<std::uint64_t, Request> requests_;
  std::map<std::uint64_t, Request> late_;     // requests that have timed out, by nonce
  std::map<std::uint64_t, Offered> offered_;  // by block number
  std::set<std::uint64_t> postponed_;         // blocks that the sink could not take yet
  std::map<std::uint64_t, Failures> failures_;

  bool check_armed_ = false;
  base::SteadyTime last_check_;
  base::Handle check_;
  base::Handle periodic_check_;
  base::Handle gossip_wait_;  // runs while gossip may close a small gap by itself
  bool waiting_for_gossip_ = false;
  bool has_given_up_ = false;  // set by GiveUp, until the next periodic check
  base::Handle step_;
  base::SteadyTime step_at_ = base::SteadyTime::max();
  base::Handle answers_;
  std::vector<base::Handle> observers_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::statetransfer
