// An approval of the committed definition that changes nothing, where Fabric's releases differ.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "common/common.pb.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "endorsement/lifecycle.h"
#include "endorsement/proposal.h"
#include "endorsement/recorded_peer.h"
#include "state/read_write_set.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

msp::ChannelConfigPtr WithChannelCapability(const base::Bytes& genesis, const std::string& capability) {
  auto block = wire::Decode<::common::Block>(genesis).value();
  auto envelope = wire::Decode<::common::Envelope>(block.data().data(0)).value();
  auto payload = wire::Decode<::common::Payload>(envelope.payload()).value();
  auto config = wire::Decode<::common::ConfigEnvelope>(payload.data()).value();
  ::common::Capabilities capabilities;
  (*capabilities.mutable_capabilities())[capability];
  auto& values = *config.mutable_config()->mutable_channel_group()->mutable_values();
  values["Capabilities"].set_value(capabilities.SerializeAsString());
  if (capability == "V3_0") values.erase("OrdererAddresses");
  payload.set_data(config.SerializeAsString());
  envelope.set_payload(payload.SerializeAsString());
  block.mutable_data()->set_data(0, envelope.SerializeAsString());
  block.mutable_header()->set_data_hash(crypto::Sha256(block.data().data(0)).ToString());
  return msp::ChannelConfig::FromBlock(base::Bytes(block.SerializeAsString())).value();
}

TEST(ApprovingAgain, WritesNothingWhereFabric2MayBeAndIsRefusedWhereItCannot) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/lifecycle");
  const RecordedCase& recorded = *std::ranges::find_if(family.cases, &RecordedCase::is_answered_as_older);
  const auto& [name, chain] = *family.chains.begin();
  SimulatedWorld world;
  RecordedChannel channel(world, name, chain);
  channel.CommitTo(recorded.after_block());
  std::shared_ptr<const committer::StateView> snapshot;
  const base::Handle opening = channel.Of("Org1MSP").OpenState([&](auto opened) { snapshot = opened.value(); }, [] {});
  ASSERT_TRUE(world.scheduler.RunUntil([&] { return snapshot != nullptr; }, std::chrono::minutes(1)));
  const auto older = WithChannelCapability(chain.blocks[0], "V2_0");
  const Proposal proposal =
      CheckProposal(base::Bytes(recorded.proposal), {.own = {}, .config = older, .now = {}}).value();

  Simulation simulation(snapshot, proposal.transaction_id);
  EXPECT_EQ(InvokeLifecycle(proposal.input, simulation, *older, "Org1MSP").status(), 200);
  const std::string results = simulation.Finish().value().results;
  const state::ReadWriteSet set = state::ParseReadWriteSet(results).value();
  for (const state::NamespaceSet& name_space : set.namespaces) {
    EXPECT_TRUE(name_space.writes.empty());
    for (const state::CollectionSet& collection : name_space.collections) EXPECT_TRUE(collection.writes.empty());
  }

  Simulation other(snapshot, proposal.transaction_id);
  EXPECT_EQ(
      InvokeLifecycle(proposal.input, other, *WithChannelCapability(chain.blocks[0], "V3_0"), "Org1MSP").message(),
      recorded.newer.answer["message"].get<std::string>());
}

}  // namespace
}  // namespace grapevine::endorsement::testing
