#include "statetransfer/answer_turns.h"

#include <algorithm>
#include <utility>

namespace grapevine::statetransfer {

AnswerTurns::AnswerTurns(base::Executor& executor, AnswerLimits limits, base::Task go_on)
    : executor_(executor),
      limits_(limits),
      go_on_(std::move(go_on)),
      waiting_(limits.max_requests, limits.max_requests_per_peer) {}

bool AnswerTurns::Push(comm::ReceivedMessagePtr request) { return !waiting_.Push(std::move(request)); }

std::optional<AnswerTurns::Id> AnswerTurns::Next() {
  if (turns_.size() >= limits_.max_answers) return std::nullopt;
  auto request = waiting_.Pop([this](const wire::PkiId& peer) { return MayHaveTurn(peer); });
  if (!request) return std::nullopt;
  const Id id = next_id_++;
  turns_.emplace(id, Turn{.request = std::move(*request)});
  return id;
}

bool AnswerTurns::MayHaveTurn(const wire::PkiId& peer) const {
  const auto unsent = unsent_.find(peer);
  const auto being_made =
      std::ranges::count_if(turns_, [&](const auto& turn) { return turn.second.request->connection().pki_id == peer; });
  return (unsent == unsent_.end() ? 0 : unsent->second) + static_cast<std::size_t>(being_made) <
         limits_.max_answers_per_peer;
}

std::size_t AnswerTurns::Reserve(Id id) {
  const std::size_t left = limits_.max_unsent_bytes - std::min(unsent_bytes_, limits_.max_unsent_bytes);
  const std::size_t bytes = std::min(limits_.max_answer_bytes, left / 4);
  turns_.at(id).reserved_bytes = bytes;
  unsent_bytes_ += bytes;
  return bytes;
}

void AnswerTurns::Respond(Id id, const wire::Envelope& answer) {
  const comm::ReceivedMessagePtr request = turns_.at(id).request;
  Drop(id);
  request->Respond(answer, OnItsWay(request->connection().pki_id, answer.encoded().size()));
}

void AnswerTurns::Drop(Id id) { unsent_bytes_ -= turns_.extract(id).mapped().reserved_bytes; }

base::Handle AnswerTurns::OnItsWay(const wire::PkiId& peer, std::size_t bytes) {
  ++unsent_[peer];
  unsent_bytes_ += bytes;
  return base::Handle(lifetime_.Guard([this, peer, bytes] {
    if (--unsent_.at(peer) == 0) unsent_.erase(peer);
    unsent_bytes_ -= bytes;
    GoOnSoon();
  }));
}

void AnswerTurns::GoOnSoon() {
  if (waiting_.empty() || std::exchange(goes_on_soon_, true)) return;
  executor_.Post(lifetime_.Guard([this] {
    goes_on_soon_ = false;
    go_on_();
  }));
}

}  // namespace grapevine::statetransfer
