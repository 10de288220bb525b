#include "statetransfer/state_transfer.h"

#include <algorithm>
#include <utility>

#include "statetransfer/nonces.h"

namespace grapevine::statetransfer {

using base::ErrorCode;
using base::Result;
using comm::ReceivedMessagePtr;

namespace {

// The members' heights are checked at most this often, however many updates arrive.
constexpr base::Duration kMinHeightCheckInterval = std::chrono::milliseconds(250);
// The transfer tries again after this time if the sink is full and no pending result would wake it.
constexpr base::Duration kRoomPause = std::chrono::milliseconds(10);
// A block that the sink has not taken is offered again after this time.
constexpr base::Duration kOfferPause = std::chrono::milliseconds(100);
// A request never asks for more blocks than this. Each responder has its own configured limit, and this is the default.
constexpr std::uint64_t kMaxRangeBlocks = 11;
// Verifying and storing a range takes at least this long, so more ranges per round trip would be of no use.
constexpr base::Duration kShortestRangeTime = std::chrono::milliseconds(1);
// Below this round-trip time, TCP evens out the bandwidth of competing connections within a few seconds.
constexpr base::Duration kUnfairRoundTrip = std::chrono::milliseconds(100);
// That a member lacks certain blocks is remembered for this many check intervals.
constexpr int kMemoryIntervals = 10;

constexpr char kLeftOut[] = "the peer left it out of its answer";
constexpr char kGaveInvalid[] = "the peer sent an invalid block";

}  // namespace

StateTransfer::StateTransfer(base::Environment environment, StateTransferParts parts, std::string channel,
                             StateTransferConfig config, StateTransferLimits limits)
    : environment_(std::move(environment)),
      parts_(parts),
      channel_(std::move(channel)),
      config_(config),
      limits_(limits),
      sent_(environment_.metrics.GetCounter("gossip_statetransfer_requests", "Requests for blocks that were sent",
                                            {{"channel", channel_}})),
      empty_(environment_.metrics.GetCounter("gossip_statetransfer_empty_answers", "Answers without any block",
                                             {{"channel", channel_}})),
      received_(environment_.metrics.GetCounter("gossip_statetransfer_blocks_received", "Blocks in answers",
                                                {{"channel", channel_}})),
      received_bytes_(environment_.metrics.GetCounter("gossip_statetransfer_bytes_received",
                                                      "Bytes of blocks in answers", {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      sources_(environment_.random, config_.response_timeout, config_.check_interval * kMemoryIntervals),
      budget_(limits_.first_request_blocks) {
  if (!config_.enabled) return;
  answers_ =
      parts_.gossip.dispatcher().Register<wire::StateResponse>(channel_, [this](const ReceivedMessagePtr& message) {
        if (!IsComparisonNonce(message->message().nonce)) Answered(message);
      });
  if (channel::Channel* joined = parts_.gossip.FindChannel(channel_)) {
    transfers_ = joined->blocks().transfers();
    observers_.push_back(joined->OnPeerHeight([this](const wire::PkiId&, std::uint64_t height) {
      if (height > parts_.blocks.next()) CheckSoon();
    }));
  } else {
    transfers_ = std::make_shared<spreading::TransferWatch>(environment_.executor, parts_.gossip.comm(),
                                                            [](const comm::Arrival&) { return false; });
  }
  observers_.push_back(parts_.gossip.membership().OnChange([this] { CheckSoon(); }));
  observers_.push_back(parts_.gossip.comm().OnPresumedDead([this](const wire::PkiId& peer) {
    AbandonRequestsTo(peer);
    Step();
  }));
  CheckPeriodically();
  CheckSoon();
}

// ---- Noticing that this peer is behind

void StateTransfer::CheckSoon() {
  if (std::exchange(check_armed_, true)) return;
  const base::Duration since = environment_.executor.Now() - last_check_;
  check_ = environment_.executor.After(
      last_check_ == base::SteadyTime() ? base::Duration() : kMinHeightCheckInterval - since,
      [this] { CheckHeights(); });
}

void StateTransfer::CheckPeriodically() {
  periodic_check_ = environment_.executor.After(config_.check_interval, [this] {
    CheckPeriodically();
    has_given_up_ = false;
    CheckHeights();
  });
}

void StateTransfer::CheckHeights() {
  check_armed_ = false;
  check_.Reset();
  last_check_ = environment_.executor.Now();
  auto members = parts_.gossip.PeersOfChannel(channel_);
  if (limits_.own_organization_only) {
    std::erase_if(members, [this](const auto& member) { return !parts_.gossip.IsInMyOrg(member.peer); });
  }
  sources_.Update(members);
  std::set<wire::PkiId> gone;
  for (const auto& [nonce, request] : requests_) {
    if (!sources_.Contains(request.peer)) gone.insert(request.peer);
  }
  for (const wire::PkiId& peer : gone) AbandonRequestsTo(peer);
  const std::uint64_t next = parts_.blocks.next();
  goal_ = std::min(goal_, sources_.highest());  // the peer that had more may be gone
  if (!has_given_up_ && sources_.highest() > next) {
    if (active() || sources_.highest() - next > limits_.small_gap_blocks) {
      Begin();
    } else {
      WaitForGossip();
    }
  }
  Step();
}

// Leaves a small gap to gossip for as long as the ledger grows or blocks are arriving.
void StateTransfer::WaitForGossip() {
  if (std::exchange(waiting_for_gossip_, true)) return;
  gossip_wait_ = environment_.executor.After(limits_.small_gap_wait, [this, before = parts_.blocks.next()] {
    waiting_for_gossip_ = false;
    const std::uint64_t next = parts_.blocks.next();
    if (has_given_up_ || active() || sources_.highest() <= next) return;
    if (next != before || ShouldWait()) return WaitForGossip();
    Begin();
    Step();
  });
}

void StateTransfer::Begin() {
  const std::uint64_t next = parts_.blocks.next();
  if (!active()) {
    environment_.log.Info("channel {}: at height {}, others at {}: asking for blocks", channel_, next,
                          sources_.highest());
    plan_.Restart(next);
    offered_.clear();
    postponed_.clear();
    failures_.clear();
    far_budgets_.clear();
    budget_ = spreading::RequestBudget(limits_.first_request_blocks);
  }
  goal_ = sources_.highest();
}

// Gives up until the next periodic check, because asking again now would get no better answer.
void StateTransfer::GiveUp(std::uint64_t number) {
  if (log_limit_.Allow()) {
    environment_.log.Warn(
        "channel {}: block {} did not come in {} attempts, at last because {}; trying again within {} s", channel_,
        number, config_.max_retries + 1, failures_[number].cause,
        std::chrono::duration_cast<std::chrono::seconds>(config_.check_interval).count());
  }
  has_given_up_ = true;
  goal_ = 0;
  for (const auto& [nonce, request] : requests_) sources_.Released(request.peer);
  requests_.clear();
}

// ---- Asking

void StateTransfer::Step() {
  const std::uint64_t next = parts_.blocks.next();
  plan_.Advance(next);
  failures_.erase(failures_.begin(), failures_.lower_bound(next));
  std::erase_if(late_, [next](const auto& late) { return late.second.range.last < next; });
  if (goal_ != 0 && !active()) {
    environment_.log.Info("channel {}: at height {}, no known peer has more", channel_, next);
    goal_ = 0;
  }
  step_.Reset();
  step_at_ = base::SteadyTime::max();
  while (!postponed_.empty() && *postponed_.begin() < parts_.blocks.limit())
    Offer(postponed_.extract(postponed_.begin()).value());
  if (!postponed_.empty()) StepLater(kOfferPause);
  while (active() && AskForMore()) {
  }
}

void StateTransfer::StepLater(base::Duration delay) {
  const base::SteadyTime at = environment_.executor.Now() + delay;
  if (at >= step_at_) return;
  step_at_ = at;
  step_ = environment_.executor.After(delay, [this] { Step(); });
}

std::uint64_t StateTransfer::MaxRangeBlocks() const {
  const std::uint64_t most = std::min(config_.batch_blocks + 1, kMaxRangeBlocks);
  if (budget_.item_bytes() == 0) return std::min(budget_.items(), most);
  // A responder with a higher message limit, and any Fabric peer, sends all that it is asked for.
  const std::size_t max_bytes = std::min(limits_.max_pending_bytes / limits_.max_requests, limits_.max_answer_bytes);
  const std::uint64_t by_memory = max_bytes / budget_.item_bytes();
  const std::uint64_t by_rate = (budget_.items() + limits_.max_requests - 1) / limits_.max_requests;
  return std::clamp<std::uint64_t>(std::min(by_memory, by_rate), 1, most);
}

std::size_t StateTransfer::MaxRequests() const {
  const auto per_round_trip = static_cast<std::size_t>(round_trip_ / kShortestRangeTime);
  return std::max(limits_.max_requests, std::min(per_round_trip, limits_.max_far_requests));
}

// Connections over a long-distance link get very unequal shares of its bandwidth, and all blocks wait for the range of
// the slowest one. Each distant peer therefore has a budget of its own as well.
std::uint64_t StateTransfer::MaxRangeBlocksOf(const Sources::Choice& source) {
  const wire::PkiId& peer = *source.peer.pki_id;
  if (parts_.gossip.comm().HasExceededLimit(peer)) return 1;
  // The round-trip time is unknown until a stream is open. That of the last response is then the best guess.
  const base::Duration measured = parts_.gossip.comm().RoundTrip(peer);
  if ((measured > base::Duration::zero() ? measured : round_trip_) < kUnfairRoundTrip) return source.max_blocks;
  return far_budgets_.try_emplace(peer, limits_.first_request_blocks).first->second.items() / limits_.max_requests + 1;
}

bool StateTransfer::HasEnoughRequests(const wire::PkiId& peer) const {
  const auto far = far_budgets_.find(peer);
  if (far == far_budgets_.end()) return false;
  std::uint64_t blocks = 0;
  for (const auto& [nonce, request] : requests_) {
    if (request.peer == peer) blocks += request.range.size();
  }
  return blocks >= far->second.items();
}

void StateTransfer::Measure(const Request& request, std::uint64_t blocks, std::uint64_t bytes) {
  const base::SteadyTime now = environment_.executor.Now();
  round_trip_ = parts_.gossip.comm().RoundTrip(request.peer);
  budget_.Answered(request.mark, blocks, bytes, now, round_trip_);
  const auto far = far_budgets_.find(request.peer);
  if (far == far_budgets_.end() || request.source_mark.sent != request.mark.sent) return;
  // A budget for half as many round trips still keeps the connection busy, and shortens the wait for the last range.
  far->second.Answered(request.source_mark, blocks, bytes, now, round_trip_ / 2);
}

std::uint64_t StateTransfer::BlocksInFlight() const {
  std::uint64_t blocks = 0;
  for (const auto& [nonce, request] : requests_) blocks += request.range.size();
  return blocks;
}

// Returns the number below which blocks may be requested now. It stops at the first block that gossip already holds.
std::uint64_t StateTransfer::EndOfWanted() const {
  // Filling a long-distance link takes more blocks than the sink accepts, so the limit is raised. It moves by whole
  // ranges, because requests would otherwise become small.
  const std::uint64_t limit = std::min(goal_, parts_.blocks.limit());
  const std::uint64_t far_limit = (limit / kMaxRangeBlocks + MaxRequests() - limits_.max_requests) * kMaxRangeBlocks;
  const std::uint64_t end = std::clamp(far_limit, limit, goal_);
  channel::Channel* joined = parts_.gossip.FindChannel(channel_);
  return joined == nullptr ? end : std::min(end, joined->blocks().NextHeld(parts_.blocks.next()));
}

// Returns whether the next blocks are already arriving by gossip, from an orderer, or in a late response.
bool StateTransfer::ShouldWait() {
  return transfers_->ShouldWait(comm::Cargo::kStateResponse) ||
         std::ranges::any_of(late_, [this](const auto& late) { return transfers_->IsWaitingFor(late.second.peer); });
}

// Returns whether the range fits the memory limit. With no request in flight, the next block may always be requested:
// blocks can be larger than expected, and those that wait for it free no memory until it has arrived.
bool StateTransfer::HasRoomFor(const BlockRange& range) const {
  const std::uint64_t blocks = range.size() + BlocksInFlight();
  const std::size_t pending = parts_.blocks.pending_bytes() + postponed_.size() * budget_.item_bytes();
  return pending + blocks * budget_.item_bytes() <= limits_.max_pending_bytes ||
         (requests_.empty() && (pending == 0 || range.first == parts_.blocks.next()));
}

// Sends one request and returns true if blocks are missing, their response fits in memory, and a peer can be asked.
bool StateTransfer::AskForMore() {
  // Only one request is sent until the size of the blocks is known.
  if (requests_.size() >= (budget_.item_bytes() == 0 ? 1 : MaxRequests())) return false;
  if (BlocksInFlight() >= budget_.items()) return false;
  const auto range = plan_.Next(EndOfWanted(), MaxRangeBlocks());
  if (!range || !HasRoomFor(*range)) {
    if (requests_.empty() && (range || offered_.empty())) StepLater(kRoomPause);
    return false;
  }
  if (ShouldWait()) {
    StepLater(spreading::TransferWatch::kLookInterval);
    return false;
  }
  const Failures& failures = failures_[range->first];
  if (failures.attempts > config_.max_retries) {
    GiveUp(range->first);
    return false;
  }
  const base::SteadyTime now = environment_.executor.Now();
  const auto choice = sources_.Choose(range->first, failures.sources, now, [this](const wire::PkiId& peer) {
    return transfers_->IsOccupied(peer) || HasEnoughRequests(peer);
  });
  if (!choice) {
    if (const auto free = sources_.FreeAt(range->first, now)) {
      StepLater(*free > now ? *free - now : spreading::TransferWatch::kLookInterval);
    }
    return false;  // Without a timer, this waits until a peer that has the block appears.
  }
  const std::uint64_t last = std::min({range->last, choice->height - 1, range->first + MaxRangeBlocksOf(*choice) - 1});
  Ask({range->first, last}, choice->peer);
  return true;
}

void StateTransfer::Ask(const BlockRange& range, const comm::RemotePeer& peer) {
  // A block and its private data may be too large together, and the private data can be pulled afterwards.
  const std::uint64_t nonce = parts_.gossip.comm().HasExceededLimit(*peer.pki_id) ? BlocksOnlyNonce(environment_.random)
                                                                                  : TransferNonce(environment_.random);
  const auto [request, added] = requests_.emplace(
      nonce,
      Request{.range = range, .peer = *peer.pki_id, .mark = budget_.Sent(environment_.executor.Now()), .step = {}});
  if (!added) return;
  if (const auto far = far_budgets_.find(*peer.pki_id); far != far_budgets_.end()) {
    request->second.source_mark = far->second.Sent(environment_.executor.Now());
  }
  plan_.Take(range);
  sources_.Asked(*peer.pki_id);
  sent_.Add();
  transfers_->Requested(*peer.pki_id, comm::Cargo::kStateResponse);
  ReplaceTimeout(nonce, request->second);
  environment_.log.Debug("channel {}: asking {} for blocks {} to {}", channel_, peer.pki_id->Short(), range.first,
                         range.last);
  parts_.gossip.Send(wire::NewMessage(wire::StateRequest{.start = range.first, .end = range.last}, channel_, nonce),
                     {peer});
}

void StateTransfer::ReplaceTimeout(std::uint64_t nonce, Request& request) {
  request.step =
      transfers_->AwaitAnswer(request.peer, sources_.Timeout(request.peer), [this, nonce] { TimedOut(nonce); });
}

void StateTransfer::TimedOut(std::uint64_t nonce) {
  const Request& request = requests_.at(nonce);
  sources_.TimedOut(request.peer, request.range.size());
  far_budgets_.erase(request.peer);
  late_.emplace(nonce, Request{.range = request.range, .peer = request.peer, .mark = request.mark, .step = {}});
  if (late_.size() > limits_.max_late_requests) {
    late_.erase(std::ranges::min_element(late_, {}, [](const auto& late) { return late.second.mark.sent; }));
  }
  NoAnswer(nonce, "timeout");
  Step();
}

// ---- Answers

// Puts a request that has timed out back in flight, because its answer has come.
void StateTransfer::Revive(std::uint64_t nonce, const wire::PkiId& sender) {
  const auto late = late_.find(nonce);
  if (late == late_.end() || late->second.peer != sender) return;
  plan_.TakeBack(late->second.range);
  sources_.Asked(sender);
  sources_.AnsweredLate(sender);
  requests_.insert(late_.extract(late));
}

void StateTransfer::Answered(const ReceivedMessagePtr& message) {
  const comm::ConnectionInfo& sender = message->connection();
  const std::uint64_t nonce = message->message().nonce;
  Revive(nonce, sender.pki_id);
  const auto found = requests_.find(nonce);
  if (found == requests_.end()) return Refuse("nonce");
  if (found->second.peer != sender.pki_id) return Refuse("sender");
  if (std::exchange(found->second.answered, true)) return Refuse("duplicate");
  // Only readers of the channel may respond. The policy is evaluated for each response, because the configuration may
  // have changed; the signature check is cached.
  found->second.step =
      parts_.crypto.VerifyByChannel(channel_, sender.identity, sender.evidence_signature, sender.evidence_payload,
                                    [this, nonce, message](const Result<void>& result) {
                                      OnSenderChecked(nonce, message, result);
                                      Step();
                                    });
  // The peer's other responses were queued behind this one, so their timeouts start again.
  for (auto& [other, request] : requests_) {
    if (request.peer == sender.pki_id && !request.answered) ReplaceTimeout(other, request);
  }
}

void StateTransfer::OnSenderChecked(std::uint64_t nonce, const ReceivedMessagePtr& message,
                                    const Result<void>& result) {
  if (!result && result.error().code != ErrorCode::kExhausted) {
    Refuse("not_reader");
    return NoAnswer(nonce, "not_reader");
  }
  const auto done = requests_.extract(nonce);
  if (done.empty()) return;
  const Request& request = done.mapped();
  sources_.Released(request.peer);
  if (!result) {  // This peer's verification queue is full, which is not the sender's fault.
    Refuse("busy");
    for (std::uint64_t number = request.range.first; number <= request.range.last; ++number) plan_.Return(number);
    return;
  }
  sources_.Answered(request.peer, environment_.executor.Now() - request.mark.sent);
  TakeBlocks(request, *message->message().As<wire::StateResponse>());
}

void StateTransfer::TakeBlocks(const Request& request, const wire::StateResponse& response) {
  const auto [first, last] = request.range;
  std::set<std::uint64_t> received;
  std::uint64_t bytes = 0;
  for (const wire::BlockPayload& payload : response.payloads) {
    if (payload.number < first || payload.number > last) {
      Refuse("out_of_range");
    } else if (payload.block.empty()) {
      Refuse("no_block");
    } else if (!received.insert(payload.number).second) {
      Refuse("duplicate_block");
    } else {
      received_bytes_.Add(payload.block.size());
      bytes += payload.block.size();
      for (const base::Bytes& private_data : payload.private_data) bytes += private_data.size();
      if (payload.number < parts_.blocks.next()) continue;  // It has arrived by gossip in the meantime.
      offered_.insert_or_assign(payload.number,
                                Offered{.source = request.peer, .block = payload.block, .verification = {}});
      Offer(payload.number);
    }
  }
  transfers_->Answered(request.peer, comm::Cargo::kStateResponse, bytes);
  if (response.payloads.empty()) empty_.Add();
  if (!received.empty()) {
    received_.Add(received.size());
    Measure(request, received.size(), bytes);
    DropExcess();
  }
  const bool useless = received.empty() && !response.payloads.empty();
  if (useless) {
    for (std::uint64_t number = first; number <= last; ++number) AskElsewhere(number, request.peer, kLeftOut);
  } else {
    ReturnMissing(request, received);
  }
}

// Puts the blocks that a response lacks back into the plan. Blocks missing at the end are legal, because responders
// shorten responses. Blocks missing at the beginning mean that the responder joined from a later snapshot. A gap in the
// middle counts as a failure of the responder.
void StateTransfer::ReturnMissing(const Request& request, const std::set<std::uint64_t>& received) {
  const auto [first, last] = request.range;
  const std::uint64_t lowest = received.empty() ? last + 1 : *received.begin();
  const std::uint64_t highest = received.empty() ? last : *received.rbegin();
  const base::SteadyTime now = environment_.executor.Now();
  if (lowest > first) sources_.Lacks(request.peer, lowest - 1, now);
  if (received.empty()) sources_.GaveNothing(request.peer, now);
  for (std::uint64_t number = first; number <= last; ++number) {
    if (received.contains(number)) continue;
    if (number < lowest || number > highest) {
      plan_.Return(number);
    } else {
      Refuse("hole");
      AskElsewhere(number, request.peer, kLeftOut);
    }
  }
}

void StateTransfer::NoAnswer(std::uint64_t nonce, const char* reason) {
  const auto given_up = requests_.extract(nonce);
  if (given_up.empty()) return;
  const Request& request = given_up.mapped();
  environment_.metrics
      .GetCounter("gossip_statetransfer_unanswered", "Requests for blocks that had no answer of use",
                  {{"channel", channel_}, {"reason", reason}})
      .Add();
  environment_.log.Debug("channel {}: no answer of {} about blocks {} to {}: {}", channel_, request.peer.Short(),
                         request.range.first, request.range.last, reason);
  sources_.Released(request.peer);
  const char* cause = request.answered ? "the peer is not a reader of the channel" : "the peer did not answer";
  if (!request.answered && parts_.gossip.comm().HasExceededLimit(request.peer)) {
    cause = "the peer did not answer within the size of peer.maxRecvMsgSize";
  }
  for (std::uint64_t number = request.range.first; number <= request.range.last; ++number) {
    AskElsewhere(number, request.peer, cause);
  }
}

// Stops waiting for responses from a peer that has died or left the channel.
void StateTransfer::AbandonRequestsTo(const wire::PkiId& peer) {
  std::vector<std::uint64_t> nonces;
  for (const auto& [nonce, request] : requests_) {
    if (request.peer == peer && !request.answered) nonces.push_back(nonce);
  }
  for (const std::uint64_t nonce : nonces) NoAnswer(nonce, "gone");
}

void StateTransfer::AskElsewhere(std::uint64_t number, const wire::PkiId& source, const char* cause) {
  sources_.Failed(source, environment_.executor.Now());
  if (number < parts_.blocks.next()) return;
  Failures& failures = failures_[number];
  ++failures.attempts;
  failures.cause = cause;
  failures.sources.insert(source);
  plan_.Return(number);
}

// ---- Passing blocks to the sink

// Many ranges may have been requested in the belief that blocks are small. If they turn out to be large, the highest
// blocks are dropped here and requested again later.
void StateTransfer::DropExcess() {
  std::size_t bytes = 0;
  std::erase_if(offered_, [&](const auto& offered) {
    bytes += offered.second.block.size();
    if (bytes <= limits_.max_requests * limits_.max_pending_bytes || offered.first <= parts_.blocks.next())
      return false;
    postponed_.erase(offered.first);
    plan_.Return(offered.first);
    return true;
  });
}

void StateTransfer::Offer(std::uint64_t number) {
  const auto offered = offered_.find(number);
  if (offered == offered_.end()) return;
  if (number >= parts_.blocks.limit()) {
    postponed_.insert(number);
    return;
  }
  offered->second.verification =
      parts_.blocks.Offer(number, offered->second.block, ledger::BlockOrigin::kStateTransfer,
                          [this, number](const Result<void>& result) { OnBlockVerified(number, result); });
}

void StateTransfer::OnBlockVerified(std::uint64_t number, const Result<void>& result) {
  const bool postponed = !result && result.error().code != ErrorCode::kInvalid;
  if (postponed) {  // The sink is full or the local disk has failed, which is not the sender's fault.
    postponed_.insert(number);
    return StepLater(kOfferPause);
  }
  const auto finished = offered_.extract(number);
  const wire::PkiId source = finished.mapped().source;
  if (result) {
    sources_.Proved(source);
  } else {
    Refuse("invalid");
    if (log_limit_.Allow()) {
      environment_.log.Warn("channel {}: block {} from {} refused: {}", channel_, number, source.Short(),
                            result.error().message);
    }
    AskElsewhere(number, source, kGaveInvalid);
    Distrust(source);
  }
  Step();
}

// Requests the other pending blocks from this source again, from other peers. The sink may still accept the first
// copies.
void StateTransfer::Distrust(const wire::PkiId& source) {
  for (auto offered = offered_.begin(); offered != offered_.end();) {
    if (offered->second.source != source) {
      ++offered;
      continue;
    }
    AskElsewhere(offered->first, source, kGaveInvalid);
    offered = offered_.erase(offered);
  }
}

}  // namespace grapevine::statetransfer
