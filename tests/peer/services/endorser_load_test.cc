// What the Endorser service does with proposals that have to wait for a turn.
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "delivery/client_name.h"
#include "endorsement/admission.h"
#include "services/client_path.h"
#include "services/query_world.h"

namespace grapevine::services {
namespace {

// Its Endorser service has admission control.
struct BusyQueryWorld : QueryWorld {
  BusyQueryWorld() {
    endorser.reset();
    endorser = std::make_unique<ProposalService>(
        peer.environment(), peer.server(), channels,
        EndorserIdentity{.msp = local->msp, .identity = local->serialized_identity, .crypto = *crypto},
        ProposalServiceConfig{.admission = &admission});
  }
  ~BusyQueryWorld() { endorser.reset(); }

  // Returns the path of another identity on the host of `connection`.
  base::ClientPath NeighbourPath() {
    std::optional<base::ClientPath> path;
    const base::Handle method = peer.server().ServeUnary("/test/Path", [&](std::unique_ptr<base::UnaryCall> call) {
      path = PathOf(delivery::ClientOf(call->peer(), true), "neighbour", call->peer());
      call->Respond({});
    });
    const auto call = connection->Unary("/test/Path", {}, {}, [](const base::UnaryResult&) {});
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return path.has_value(); }, 5s));
    return path.value_or(base::ClientPath{});
  }

  base::Handle Propose(std::optional<base::StatusCode>& code) {
    protos::SignedProposal proposal;
    proposal.set_proposal_bytes(ProposalOf({.arguments = {"GetChainInfo", "mychannel"}}, user));
    proposal.set_signature(user.key.Sign(proposal.proposal_bytes()));
    return connection->Unary("/protos.Endorser/ProcessProposal", base::Bytes(proposal.SerializeAsString()), {},
                             [&code](const base::UnaryResult& result) { code = result.status.code; });
  }

  endorsement::Admission admission{peer.executor(), peer.metrics(), {.memory_bytes = std::size_t{64} << 20}};
};

TEST(EndorserLoad, AProposalThatIsCancelledWhileItWaitsForItsTurnIsNotBegun) {
  using endorsement::AdmittedCall;
  BusyQueryWorld world;
  AdmittedCall neighbour(world.admission, world.NeighbourPath(), AdmittedCall::Kind::kNew, 0);
  const AdmittedCall rival(world.admission, {1, 2, 3}, AdmittedCall::Kind::kNew, 0);
  ASSERT_TRUE(neighbour.TakeTurn(1'000'000));
  std::optional<base::StatusCode> hurried;
  std::optional<base::StatusCode> patient;
  base::Handle first = world.Propose(hurried);
  const base::Handle second = world.Propose(patient);
  const auto both_wait = [&] {
    return world.peer.metrics().Snapshot().at(R"(grapevine_admission_waiting_calls{resource="turn"})") == 2;
  };
  ASSERT_TRUE(world.world.scheduler().RunUntil(both_wait, 1s));
  first.Reset();
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(patient, base::StatusCode::kOk);
  const auto metrics = world.peer.metrics().Snapshot();
  EXPECT_EQ(metrics.at("endorser_proposals_received"), 1);
  EXPECT_EQ(metrics.at("grapevine_admission_memory_bytes"), 0);
}

}  // namespace
}  // namespace grapevine::services
