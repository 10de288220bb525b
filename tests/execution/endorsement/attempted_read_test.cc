// Which reads the executor attempts by itself, and what an attempt leaves behind.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/read_attempt.h"
#include "committer/validated_blocks.h"
#include "endorsement/given_state.h"
#include "endorsement/recorded_network.h"
#include "endorsement/state_requests.h"
#include "simulation/simulated_disk.h"
#include "support/paths.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement::testing {
namespace {

class AttemptedReadTest : public ::testing::Test {
 protected:
  AttemptedReadTest() {
    state_->store.Open().value();
    std::vector<state::BlockChanges> blocks(1);
    blocks[0].updates["cc"].keys.Set("small", {.version = {}, .value = "value", .metadata = {}});
    blocks[0].updates["cc"].keys.Set("large", {.version = {}, .value = large_, .metadata = {}});
    state_->store.Write(blocks, true).value();
  }
  ~AttemptedReadTest() override { base::ReadAttempt::SetThreadBusy(false); }

  std::shared_ptr<Simulation> NewSimulation() {
    const ledger::BlockReader no_blocks(disk_, *state_->index, {});
    return std::make_shared<Simulation>(committer::ValidatedBlocks(no_blocks, state_, 0).Freeze().value(), "tx");
  }
  StateRequests RequestsOf(std::shared_ptr<Simulation> simulation, const EndorserConfig& config = {}) {
    const auto channel = msp::ChannelConfig::FromBlock(family_.chains.begin()->second.blocks.front()).value();
    return {std::move(simulation), {.chaincode = "cc", .indexes = {}, .config = channel, .signers = {}}, config};
  }
  chaincode::Request GetState(base::ByteView key, base::ByteView collection = {}) {
    payload_ = wire::FieldWriter().Bytes(1, key).Bytes(2, collection).Take();
    return {.type = protos::ChaincodeMessage::GET_STATE, .message = {}, .payload = payload_};
  }

  const RecordedFamily family_{grapevine::testing::TestData() / "endorsement" / "public"};
  const std::string large_ = std::string(base::ReadAttempt::kMaxBytes + 1, 'v');
  simulation::SimulatedDisk disk_;
  std::shared_ptr<committer::OpenState> state_ =
      std::make_shared<committer::OpenState>(disk_.OpenIndex("state").value());
  std::string payload_;
};

TEST_F(AttemptedReadTest, OnlyPublicReadsOfAStoreThatOptsInAreAttempted) {
  EXPECT_TRUE(RequestsOf(NewSimulation()).IsQuick(GetState("small")));
  EXPECT_FALSE(RequestsOf(NewSimulation()).IsQuick(GetState("small", "collection")));
  EndorserConfig couchdb;
  couchdb.database = state::StateDatabase::kCouchDb;
  EXPECT_FALSE(RequestsOf(NewSimulation(), couchdb).IsQuick(GetState("small")));
  EXPECT_FALSE(RequestsOf(std::make_shared<Simulation>(std::make_shared<GivenState>(), "tx")).IsQuick(GetState("a")));
}

TEST_F(AttemptedReadTest, AnAttemptThatGivesUpRecordsNothing) {
  const auto simulation = NewSimulation();
  StateRequests requests = RequestsOf(simulation);
  const std::string nothing = simulation->Finish().value().results;
  EXPECT_TRUE(base::ReadAttempt::WouldWait(base::ReadAttempt::Run([&] { return requests.Answer(GetState("large")); })));
  EXPECT_EQ(simulation->Finish().value().results, nothing);
  EXPECT_EQ(requests.Answer(GetState("large")).value(), large_);
  EXPECT_NE(simulation->Finish().value().results, nothing);
}

TEST_F(AttemptedReadTest, TheSimulatedDiskTakesBothWays) {
  StateRequests requests = RequestsOf(NewSimulation());
  int answered = 0;
  for (int i = 0; i < 6; ++i) {
    const auto answer = base::ReadAttempt::Run([&] { return requests.Answer(GetState("small")); });
    if (base::ReadAttempt::WouldWait(answer)) continue;
    EXPECT_EQ(answer.value(), "value");
    ++answered;
  }
  EXPECT_EQ(answered, 4);
}

TEST_F(AttemptedReadTest, ABusyLoopLeavesReadsToWorkersAndEndorsesTheSame) {
  const auto count_jobs = [&](bool is_busy) {
    base::ReadAttempt::SetThreadBusy(is_busy);
    RecordedNetwork network(family_);
    for (const RecordedCase& recorded : family_.cases) EXPECT_EQ(network.Replay(recorded), "") << recorded.name;
    return network.world().workers.submitted();
  };
  EXPECT_LT(count_jobs(false), count_jobs(true));
}

}  // namespace
}  // namespace grapevine::endorsement::testing
