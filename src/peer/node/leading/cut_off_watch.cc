#include "node/leading/cut_off_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/backoff.h"

namespace grapevine::node {

namespace {
// A leader's declaration that it reaches an orderer again gets this long to arrive.
constexpr base::Duration kDeclarationTravelTime = std::chrono::seconds(1);
// Followers take their turns in the order of their PKI-IDs, so that usually only one declares itself.
constexpr base::Duration kTakeOverTurn = std::chrono::milliseconds(500);
constexpr std::size_t kLastTakeOverTurn = 4;
constexpr base::Duration kFirstTakeOverPause = std::chrono::seconds(2);
constexpr base::Duration kLongestTakeOverPause = std::chrono::seconds(30);
}  // namespace

CutOffWatch::CutOffWatch(ChannelContext context, election::LeaderElection& election)
    : context_(context), orderers_(context.MakeOrdererContext("gossip.election")), election_(election) {}

void CutOffWatch::UpdateAsLeader(const delivery::DeliverClient* deliver) {
  if (deliver == nullptr || !election_.HasGrapevineSibling()) {
    probe_.reset();
    return election_.SetCutOff(false);
  }
  if (!probe_) probe_.emplace(orderers_, [this](bool is_reached) { Probed(is_reached); });
  const base::SteadyTime quiet_since = executor().Now() - context_.config.supply.interval;
  if (deliver->progress().last_received > quiet_since) {
    probe_->Cancel();
    election_.SetCutOff(false);
  } else if (answered_ <= quiet_since) {
    probe_->Start(context_.FindBlockSources(), deliver->state().endpoint);
  }
}

void CutOffWatch::Probed(bool is_reached) {
  if (is_reached) {
    answered_ = executor().Now();
  } else if (election_.is_leader() && !election_.is_cut_off()) {
    orderers_.environment.log.Warn(
        "channel {}: offering the leadership to peers that reach an orderer: none answers this peer",
        orderers_.channel);
  }
  election_.SetCutOff(!is_reached);
}

void CutOffWatch::UpdateAsFollower(bool can_store_blocks) {
  const wire::PkiId leader = can_store_blocks && election_.is_leader_cut_off() ? election_.leader() : wire::PkiId();
  if (std::exchange(cut_off_leader_, leader) == leader) return;
  attempts_ = 0;
  query_.reset();
  next_query_.Reset();
  if (leader != wire::PkiId()) AskOrderers(/*is_confirmation=*/false);
}

// Unlike a probe, a query of the height also shows that the orderers would give this peer blocks.
void CutOffWatch::AskOrderers(bool is_confirmation) {
  query_.emplace(orderers_, context_.FindBlockSources(), context_.FindOrderers().is_byzantine,
                 [this, is_confirmation](const base::Result<std::uint64_t>& height) {
                   Answered(is_confirmation, height.has_value());
                 });
}

// The first answer may only show that an outage has ended. So the leader gets the time for another round of probes,
// and is replaced if it is still cut off when the orderers answer again.
void CutOffWatch::Answered(bool is_confirmation, bool is_reached) {
  if (is_reached && !is_confirmation) {
    const auto turn = static_cast<int>(std::min(election_.CountSiblingsBefore(), kLastTakeOverTurn));
    const base::Duration round = orderers_.conn_timeout + context_.config.supply.interval + kDeclarationTravelTime;
    next_query_ = executor().After(round + turn * kTakeOverTurn, [this] { AskOrderers(/*is_confirmation=*/true); });
    return;
  }
  if (is_reached && election_.is_leader_cut_off()) election_.TakeOver();
  if (election_.is_leader()) return;
  next_query_ = executor().After(base::DoublingPause(attempts_++, kFirstTakeOverPause, kLongestTakeOverPause),
                                 [this] { AskOrderers(/*is_confirmation=*/false); });
}

}  // namespace grapevine::node
