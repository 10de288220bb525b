// Answers other peers' requests for blocks (docs/protocol/state-transfer.md#answering).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "statetransfer/answer_turns.h"
#include "statetransfer/config.h"

namespace grapevine::statetransfer {

// Borrowed; must outlive the responder. The channel is joined.
struct StateResponderParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  const ledger::Ledger& ledger;
  // Reads what is sent, as Ledger::ReadBlocks does; none: that.
  std::function<base::Handle(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                             ledger::Done<std::vector<base::Bytes>> done)>
      read_blocks = {};
  // Finds what goes with blocks from `first` up to `end` to this requester, by block: serialised gossip.PvtDataPayload.
  // None: nothing does.
  using PrivatePayloads = std::map<std::uint64_t, std::vector<base::Bytes>>;
  std::function<base::Handle(const comm::ConnectionInfo& requester, std::uint64_t first, std::uint64_t end,
                             std::size_t max_bytes, std::move_only_function<void(PrivatePayloads)> done)>
      find_private_data = {};
};

// The responder of one channel: always on. Never blocks; peers take turns, each request is one turn, so that no peer
// takes another one's share; what is beyond the bounds is dropped silently and counted, as the protocol has no refusal.
// An answer takes at most a quarter of what is left of max_unsent_bytes, but one block: peers that do not read make
// answers short, they do not hold others up. One executor; destroying it stops it.
class StateResponder {
 public:
  StateResponder(base::Environment environment, StateResponderParts parts, std::string channel,
                 StateTransferConfig config, StateTransferLimits limits = {});
  StateResponder(const StateResponder&) = delete;
  StateResponder& operator=(const StateResponder&) = delete;

 private:
  using Id = AnswerTurns::Id;

  void Received(const comm::ReceivedMessagePtr& message);
  void Work();
  void Begin(Id id);
  void Checked(Id id, const base::Result<void>& verdict);
  void Read(Id id);
  void AddPrivateData(Id id, std::uint64_t first, std::vector<base::Bytes> blocks, std::size_t max_bytes);
  void Respond(Id id, std::uint64_t first, std::vector<base::Bytes> blocks,
               StateResponderParts::PrivatePayloads private_data = {});
  void Refuse(const char* reason);

  base::Environment environment_;
  StateResponderParts parts_;
  std::string channel_;
  StateTransferConfig config_;
  base::Counter& answers_;
  base::Counter& blocks_sent_;
  base::LogLimit log_limit_;

  AnswerTurns turns_;
  std::map<Id, base::Handle> steps_;  // each turn's step: checking the requester, then reading
  base::Handle requests_;
};

}  // namespace grapevine::statetransfer
