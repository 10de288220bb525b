#include "statetransfer/state_responder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "statetransfer/nonces.h"
#include "statetransfer/refusal.h"

namespace grapevine::statetransfer {

using base::ErrorCode;
using base::Result;
using comm::ReceivedMessagePtr;

StateResponder::StateResponder(base::Environment environment, StateResponderParts parts, std::string channel,
                               StateTransferConfig config, StateTransferLimits limits)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      channel_(std::move(channel)),
      config_(config),
      answers_(environment_.metrics.GetCounter("gossip_statetransfer_answers", "Requests for blocks that were answered",
                                               {{"channel", channel_}})),
      blocks_sent_(environment_.metrics.GetCounter("gossip_statetransfer_blocks_sent", "Blocks in answers to requests",
                                                   {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      turns_(environment_.executor,
             {.max_requests = config_.queue_messages,
              .max_requests_per_peer = limits.max_requests_per_peer,
              .max_answers = limits.max_answers,
              .max_answers_per_peer = limits.max_answers_per_peer,
              .max_answer_bytes = limits.max_answer_bytes,
              .max_unsent_bytes = limits.max_unsent_bytes},
             [this] { Work(); }) {
  requests_ = parts_.gossip.dispatcher().Register<wire::StateRequest>(
      channel_, [this](const ReceivedMessagePtr& message) { Received(message); });
}

void StateResponder::Received(const ReceivedMessagePtr& message) {
  if (!message->message().As<wire::StateRequest>()->IsServable(config_.batch_blocks)) return Refuse("range");
  if (!turns_.Push(message)) Refuse("queue_full");
  Work();
}

void StateResponder::Refuse(const char* reason) { CountRefusal(environment_.metrics, kStateRequest, reason); }

void StateResponder::Work() {
  while (const auto id = turns_.Next()) Begin(*id);
}

// A peer is authorised by how it has authenticated. Under the configuration of this moment, therefore asked
// anew each time; the crypto remembers the signature.
void StateResponder::Begin(Id id) {
  const comm::ConnectionInfo& requester = turns_.request(id).connection();
  steps_[id] = parts_.crypto.VerifyByChannel(channel_, requester.identity, requester.evidence_signature,
                                             requester.evidence_payload,
                                             [this, id](const Result<void>& verdict) { Checked(id, verdict); });
}

void StateResponder::Checked(Id id, const Result<void>& verdict) {
  if (verdict) return Read(id);
  Refuse(verdict.error().code == ErrorCode::kExhausted ? "busy" : "not_reader");
  if (log_limit_.Allow()) {
    environment_.log.Warn("channel {}: request for blocks of {} ignored: {}", channel_,
                          turns_.request(id).connection().pki_id.Short(), verdict.error().message);
  }
  const auto ended = steps_.extract(id);
  turns_.Drop(id);
  Work();
}

void StateResponder::Read(Id id) {
  const auto range = *turns_.request(id).message().As<wire::StateRequest>();
  const std::uint64_t first = std::max(range.start, parts_.ledger.first_block());
  if (first > range.end || first >= parts_.ledger.height()) return Respond(id, first, {});
  const std::size_t max_bytes = turns_.Reserve(id);
  auto done = [this, id, first, max_bytes](Result<std::vector<base::Bytes>> blocks) {
    if (!blocks) {
      environment_.log.Error("channel {}: cannot answer a request for blocks: {}", channel_, blocks.error().message);
      blocks.emplace();
    }
    AddPrivateData(id, first, std::move(*blocks), max_bytes);
  };
  steps_.at(id) = parts_.read_blocks ? parts_.read_blocks(first, range.end, max_bytes, std::move(done))
                                     : parts_.ledger.ReadBlocks(first, range.end, max_bytes, std::move(done));
}

void StateResponder::AddPrivateData(Id id, std::uint64_t first, std::vector<base::Bytes> blocks,
                                    std::size_t max_bytes) {
  if (!parts_.find_private_data || blocks.empty() || WantsBlocksOnly(turns_.request(id).message().nonce)) {
    return Respond(id, first, std::move(blocks));
  }
  std::size_t bytes = 0;
  for (const base::Bytes& block : blocks) bytes += block.size();
  const std::uint64_t end = first + blocks.size();
  steps_.at(id) = parts_.find_private_data(
      turns_.request(id).connection(), first, end, max_bytes - std::min(bytes, max_bytes),
      [this, id, first, blocks = std::move(blocks)](StateResponderParts::PrivatePayloads private_data) mutable {
        Respond(id, first, std::move(blocks), std::move(private_data));
      });
}

void StateResponder::Respond(Id id, std::uint64_t first, std::vector<base::Bytes> blocks,
                             StateResponderParts::PrivatePayloads private_data) {
  const auto ended = steps_.extract(id);
  wire::StateResponse response;
  response.payloads.reserve(blocks.size());
  for (base::Bytes& block : blocks) {
    response.payloads.push_back(
        {.number = first, .block = std::move(block), .private_data = std::move(private_data[first])});
    ++first;
  }
  answers_.Add();
  blocks_sent_.Add(response.payloads.size());
  const std::uint64_t nonce = turns_.request(id).message().nonce;
  turns_.Respond(id, wire::UnsignedEnvelope(wire::NewMessage(std::move(response), channel_, nonce)));
  Work();
}

}  // namespace grapevine::statetransfer
