#include "node/arrivals/arrival_survey.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/grpc_methods.h"

namespace grapevine::node {

ArrivalSurvey::ArrivalSurvey(base::Environment environment, Parts parts, base::Bytes identity,
                             ArrivalSurveyConfig config)
    : environment_(std::move(environment)), parts_(parts), identity_(std::move(identity)), config_(config) {}

std::vector<Sighting> ArrivalSurvey::Take() {
  end_ = environment_.executor.After(config_.patience, [this] { Stop(); });
  if (!std::exchange(is_asking_, true)) AskNext();
  ArrivalLog::News own = parts_.log.Read(own_next_);
  own_next_ = own.next;
  for (BlockArrival& arrival : own.arrivals) {
    found_.push_back({.at = parts_.gossip.Self().pki_id, .arrival = std::move(arrival)});
  }
  return std::exchange(found_, {});
}

bool ArrivalSurvey::IsForeign(const wire::PkiId& peer) const {
  const auto found = asked_.find(peer);
  return found != asked_.end() && found->second.is_foreign;
}

// One member after the other, so that the questions to many cost no more than those to a few.
void ArrivalSurvey::AskNext() {
  const std::vector<spreading::Peer>& peers = parts_.gossip.Peers();
  const std::size_t count = std::min(peers.size(), config_.max_peers);
  const base::Duration pause = config_.interval / static_cast<std::int64_t>(std::max<std::size_t>(count, 1));
  next_ = environment_.executor.After(std::max(pause, config_.least_pause), [this] { AskNext(); });
  if (place_ >= count) {
    place_ = 0;
    const std::span asked_now(peers.data(), count);
    std::erase_if(asked_, [&](const auto& entry) {
      return std::ranges::find(asked_now, entry.first, &spreading::Peer::pki_id) == asked_now.end();
    });
  }
  if (count == 0) return;
  const spreading::Peer& peer = peers[place_++];
  Asked& asked = asked_[peer.pki_id];
  if (asked.is_busy || asked.is_foreign || asked.is_silent || peer.endpoint.empty()) return;
  if (environment_.executor.Now() < asked.not_before) return;
  asked.is_busy = true;
  if (asked.connection == nullptr) {
    Connect(peer, asked);
  } else {
    Ask(peer.pki_id);
  }
}

void ArrivalSurvey::Connect(const spreading::Peer& peer, Asked& asked) {
  const wire::PkiId id = peer.pki_id;
  asked.step = parts_.transport.Dial(
      peer.endpoint, config_.timeout, [this, id](base::Result<std::unique_ptr<base::Connection>> connection) {
        if (!connection) return Lose(id);
        Asked& dialled = asked_.at(id);
        dialled.connection = std::move(*connection);
        dialled.question = {.identity = identity_, .signature = {}};
        dialled.doubt = base::Duration::max();
        dialled.step = parts_.crypto.Sign(SignedText(dialled.connection->peer().local_certificate),
                                          [this, id](base::Result<base::Bytes> signature) {
                                            if (!signature) return Lose(id);
                                            asked_.at(id).question.signature = std::move(*signature);
                                            Ask(id);
                                          });
      });
}

void ArrivalSurvey::Ask(wire::PkiId id) {
  Asked& asked = asked_.at(id);
  asked.step =
      asked.connection->Unary(methods::kArrivals, Encode(asked.question), {.metadata = {}, .timeout = config_.timeout},
                              [this, id, began = environment_.executor.Now()](const base::UnaryResult& result) {
                                Answered(id, began, result);
                              });
}

void ArrivalSurvey::Answered(wire::PkiId id, base::SteadyTime began, const base::UnaryResult& result) {
  Asked& asked = asked_.at(id);
  asked.is_foreign = result.status.code == base::StatusCode::kUnimplemented;
  asked.is_silent = result.status.code == base::StatusCode::kPermissionDenied;
  auto answer = result.status.ok() ? DecodeArrivalAnswer(result.response) : std::nullopt;
  if (!answer) return Lose(id);
  asked.is_busy = false;
  asked.question.next = answer->next;
  Compare(asked, began, answer->now);
  for (BlockArrival& arrival : answer->arrivals) {
    arrival.time += asked.ahead;
    found_.push_back({.at = id, .arrival = std::move(arrival)});
  }
  if (found_.size() > config_.max_kept) {
    found_.erase(found_.begin(), found_.end() - static_cast<std::ptrdiff_t>(config_.max_kept));
  }
}

// The quickest answer says best how the clocks differ; what it says is in doubt again as time goes by, because no two
// clocks are equally fast.
void ArrivalSurvey::Compare(Asked& asked, base::SteadyTime began, base::SteadyTime theirs) const {
  constexpr std::int64_t kDrift = 10'000;  // one part in so many
  const base::SteadyTime now = environment_.executor.Now();
  const base::Duration half = (now - began) / 2;
  if (asked.doubt != base::Duration::max() && half > asked.doubt + (now - asked.compared) / kDrift) return;
  asked.ahead = now - half - theirs;
  asked.doubt = half;
  asked.compared = now;
}

// Drops the connection in an event of its own, because it must not be closed within a callback of its call.
void ArrivalSurvey::Lose(wire::PkiId id) {
  Asked& asked = asked_.at(id);
  asked.not_before = environment_.executor.Now() + config_.retry;
  asked.step = environment_.executor.After({}, [this, id] {
    Asked& lost = asked_.at(id);
    lost.connection.reset();
    lost.is_busy = false;
  });
}

void ArrivalSurvey::Stop() {
  next_.Reset();
  is_asking_ = false;
  asked_.clear();
  found_.clear();
}

}  // namespace grapevine::node
