#include "gossip/intake.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "wire/pki_id.h"

namespace grapevine::gossip {

struct Intake::State final : std::enable_shared_from_this<Intake::State>, comm::Recipient<comm::ReceivedMessagePtr> {
  State(base::Metrics& counting, comm::AcceptedMessages from, IntakeConfig bounds, Handler to)
      : metrics(counting), messages(std::move(from)), config(bounds), handler(std::move(to)) {
    config.max_in_work = std::max<std::size_t>(config.max_in_work, 1);
    config.max_in_work_per_peer = std::max<std::size_t>(config.max_in_work_per_peer, 1);
  }

  bool HasRoom() const override { return in_work < config.max_in_work; }

  void Take(const comm::ReceivedMessagePtr& message) override {
    const wire::PkiId& peer = message->connection().pki_id;
    const auto of_peer = Find(peer);
    if (of_peer == in_work_of.end()) {
      in_work_of.push_back({.peer = peer, .count = 1});
    } else if (of_peer->count < config.max_in_work_per_peer) {
      ++of_peer->count;
    } else {
      return Refuse(*message);
    }
    ++in_work;
    const auto self = shared_from_this();  // the handler may destroy the intake
    const Ticket ticket(this, [weak = weak_from_this(), peer](const void*) {
      if (const auto state = weak.lock()) state->Done(peer);
    });
    handler(message, ticket);
  }

  void Done(const wire::PkiId& peer) {
    const auto of_peer = Find(peer);
    if (--of_peer->count == 0) {
      *of_peer = in_work_of.back();
      in_work_of.pop_back();
    }
    --in_work;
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
  // Peers with messages in work: at most one for each of these, and nearly always a few.
  struct OfPeer {
    wire::PkiId peer;
    std::size_t count = 0;
  };
  std::vector<OfPeer>::iterator Find(const wire::PkiId& peer) {
    return std::ranges::find(in_work_of, peer, &OfPeer::peer);
  }
  std::vector<OfPeer> in_work_of;
};

Intake::Intake(base::Metrics& metrics, comm::AcceptedMessages messages, IntakeConfig config, Handler handler)
    : state_(std::make_shared<State>(metrics, std::move(messages), config, std::move(handler))) {
  state_->messages.DeliverTo(*state_);
}

std::size_t Intake::in_work() const { return state_->in_work; }

}  // namespace grapevine::gossip
