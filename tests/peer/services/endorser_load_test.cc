// What the Endorser service does with proposals that have to wait for a turn.
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "delivery/client_name.h"
#include "endorsement/admission.h"
#include "services/client_path.h"
#include "services/query_world.h"
#include "simulation/transport.h"

namespace grapevine::services {
namespace {

// Its Endorser service has admission control.
struct BusyQueryWorld : QueryWorld {
  BusyQueryWorld() { Serve({.admission = &admission}); }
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

// Its client never takes the response by itself.
class UntakenCall final : public base::UnaryCall {
 public:
  struct Fate {
    base::Task take;
    bool is_cut_off = false;
  };

  UntakenCall(base::Bytes request, Fate& fate) : request_(std::move(request)), fate_(fate) {}

  const base::Bytes& request() const override { return request_; }
  const base::Metadata& metadata() const override { return metadata_; }
  const base::PeerInfo& peer() const override { return peer_; }
  void Respond(base::UnaryResult /*result*/) override {}
  bool AwaitEnd(base::Task ended) override {
    fate_.take = std::move(ended);
    return true;
  }
  void CutOff() override { fate_.is_cut_off = true; }

 private:
  base::Bytes request_;
  Fate& fate_;
  base::Metadata metadata_;
  base::PeerInfo peer_;
};

TEST(EndorserLoad, AnAnswerIsCountedUntilItIsTakenOrItsClientIsCutOff) {
  constexpr std::size_t kBytes = std::size_t{640} << 10;
  BusyQueryWorld world;
  state::BlockChanges changes;
  changes.updates["basic"].keys.Set("a", {.version = {3, 1}, .value = std::string(kBytes, 'x'), .metadata = {}});
  world.chain.state.Apply(changes);
  protos::SignedProposal proposal;
  proposal.set_proposal_bytes(
      world.ProposalOf({.chaincode = "_state", .arguments = {"Get", "basic", "a"}}, world.user));
  proposal.set_signature(world.user.key.Sign(proposal.proposal_bytes()));
  UntakenCall::Fate fates[2];
  for (UntakenCall::Fate& fate : fates) {
    (*world.peer.accepting().UnaryHandlerOf("/protos.Endorser/ProcessProposal"))(
        std::make_unique<UntakenCall>(base::Bytes(proposal.SerializeAsString()), fate));
  }
  const auto held_after = [&](base::Duration time) {
    world.world.scheduler().RunFor(time);
    return static_cast<std::size_t>(world.peer.metrics().Snapshot().at("grapevine_admission_memory_bytes"));
  };
  const std::size_t both = held_after(5s);
  ASSERT_GT(both, 2 * kBytes);
  fates[0].take();
  EXPECT_NEAR(static_cast<double>(held_after(30s)), static_cast<double>(both) / 2, 10);
  EXPECT_EQ(held_after(30s), 0U);
  EXPECT_FALSE(fates[0].is_cut_off);
  EXPECT_TRUE(fates[1].is_cut_off);
}

}  // namespace
}  // namespace grapevine::services
