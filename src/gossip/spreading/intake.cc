#include "spreading/intake.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/inspection.h"
#include "wire/pki_id.h"

namespace grapevine::spreading {

struct Intake::State final : std::enable_shared_from_this<Intake::State>, comm::Recipient<comm::ReceivedMessagePtr> {
  static constexpr char kHeld[] = "gossip messages in progress";

  State(base::Metrics& counting, comm::AcceptedMessages from, IntakeConfig bounds, Handler to)
      : metrics(counting), messages(std::move(from)), config(bounds), handler(std::move(to)) {
    config.max_in_work = std::max<std::size_t>(config.max_in_work, 1);
    config.max_in_work_per_peer = std::max<std::size_t>(config.max_in_work_per_peer, 1);
  }
  ~State() { base::ReportHeld(this, kHeld, 0); }

  bool HasRoom() const override { return in_work < config.max_in_work; }

  void Take(const comm::ReceivedMessagePtr& message) override {
    const wire::PkiId& peer = message->connection().pki_id;
    const auto sender = Find(peer);
    if (sender == senders.end()) {
      senders.push_back({.peer = peer, .count = 1});
    } else if (sender->count < config.max_in_work_per_peer) {
      ++sender->count;
    } else {
      return Refuse(*message);
    }
    ++in_work;
    GRAPEVINE_INVARIANT(in_work <= config.max_in_work);
    base::ReportHeld(this, kHeld, in_work);
    const auto self = shared_from_this();  // the handler may destroy the intake
    const Ticket ticket(this, [weak = weak_from_this(), peer](const void*) {
      if (const auto state = weak.lock()) state->Done(peer);
    });
    handler(message, ticket);
  }

  void Done(const wire::PkiId& peer) {
    const auto sender = Find(peer);
    if (--sender->count == 0) {
      *sender = senders.back();
      senders.pop_back();
    }
    --in_work;
    GRAPEVINE_INVARIANT(senders.size() <= in_work && senders.empty() == (in_work == 0));
    base::ReportHeld(this, kHeld, in_work);
    messages.Resume();
  }

  void Refuse(const comm::ReceivedMessage& message) {
    metrics
        .GetCounter("gossip_intake_refused", "Messages from peers that had too many others in progress",
                    {{"type", wire::TypeName(message.message().content)}, {"reason", "too_many_of_peer"}})
        .Add();
  }

  base::Metrics& metrics;
  comm::AcceptedMessages messages;
  IntakeConfig config;
  Handler handler;
  std::size_t in_work = 0;
  // Counts one sender's messages in progress. A linear search suffices, because there is at most one entry for each
  // such message, and nearly always only a few.
  struct Sender {
    wire::PkiId peer;
    std::size_t count = 0;
  };
  std::vector<Sender>::iterator Find(const wire::PkiId& peer) {
    return std::ranges::find(senders, peer, &Sender::peer);
  }
  std::vector<Sender> senders;
};

Intake::Intake(base::Metrics& metrics, comm::AcceptedMessages messages, IntakeConfig config, Handler handler)
    : state_(std::make_shared<State>(metrics, std::move(messages), config, std::move(handler))) {
  state_->messages.DeliverTo(*state_);
}

std::size_t Intake::in_work() const { return state_->in_work; }

}  // namespace grapevine::spreading
