#include "msp/proof_turns.h"

#include <string_view>
#include <utility>

#include "base/client_host.h"
#include "base/fair_queue.h"
#include "base/transport.h"
#include "msp/idemix/claims.h"

namespace grapevine::msp {

ProofTurns::ProofTurns(base::Executor& executor, std::size_t at_once)
    : queue_(std::make_unique<base::FairQueue>(
          executor,
          base::FairQueue::Limits{
              .new_work = at_once, .continuing_work = at_once, .idle_client = at_once, .idle_host = at_once})) {}
ProofTurns::ProofTurns(ProofTurns&&) noexcept = default;
ProofTurns::~ProofTurns() = default;

base::Handle ProofTurns::Run(base::ByteView identity, const Client& client, Start start) {
  if (!idemix::MayBeAnonymous(identity)) return start();
  struct Turn {
    Turn(base::FairQueue& queue, const Client& path) : share(queue, path, base::FairQueue::Kind::kNew) {}

    base::FairQueue::Share share;
    base::Handle check;
  };
  auto turn = std::make_unique<Turn>(*queue_, client);
  if (turn->share.Request(std::size_t{1})) {
    turn->check = start();
  } else {
    turn->share.OnGranted([&check = turn->check, start = std::move(start)]() mutable { check = start(); });
  }
  return base::Handle([turn = std::move(turn)]() mutable { turn.reset(); });
}

ProofTurns::Client ProofTurns::ClientAt(const base::PeerInfo& connection) {
  const std::hash<std::string_view> hash;
  return {hash(base::ClientHost(connection.address)), 0, hash(connection.address)};
}

}  // namespace grapevine::msp
