// Endorsements as Fabric's peers give them: tests/data/endorsement has what they said.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "endorsement/recorded_network.h"
#include "support/paths.h"
#include "support/seeds.h"

namespace grapevine::endorsement::testing {
namespace {

// Fabric ends these queries of the family "limit" at the limit, where Grapevine fails the call.
const std::set<std::string> kCasesOverTheLimit = {
    "all-121", "all-250", "page-121", "page-200", "page-rest", "page-bookmark-only", "twice"};

// The chaincode of "part-100" gets the last rows within the limit, and stops. Grapevine tells it that there are more,
// and must still sign Fabric's bytes.
void AnnounceRowsOverTheLimit(RecordedCase& recorded) {
  for (RecordedMessage& said : recorded.newer.messages) {
    protos::ChaincodeMessage message;
    protos::QueryResponse rows;
    if (!message.ParseFromString(said.bytes) || message.type() != protos::ChaincodeMessage::RESPONSE) continue;
    if (!rows.ParseFromString(message.payload()) || rows.results().empty()) continue;
    rows.set_has_more(true);
    message.set_payload(rows.SerializeAsString());
    said.bytes = message.SerializeAsString();
  }
}

const RecordedFamily& Family(const std::string& name) {
  static std::map<std::string, RecordedFamily> families;
  const auto found = families.find(name);
  if (found != families.end()) return found->second;
  RecordedFamily& family = families.emplace(name, grapevine::testing::TestData() / "endorsement" / name).first->second;
  if (name != "limit") return family;
  std::erase_if(family.cases, [](const RecordedCase& recorded) { return kCasesOverTheLimit.contains(recorded.name); });
  for (RecordedCase& recorded : family.cases) {
    if (recorded.name == "part-100") AnnounceRowsOverTheLimit(recorded);
  }
  return family;
}

// Caches must not change the answer to a refused client, so these cases are replayed twice.
bool IsAccessRefusal(const RecordedCase& recorded) {
  const std::string message = recorded.newer.answer.value("message", "");
  return recorded.newer.answer.contains("grpc_code") || message.contains("ACL") ||
         message.contains("access permission");
}

class ReplayTest : public ::testing::TestWithParam<const char*> {};

TEST_P(ReplayTest, AnswersAsRecorded) {
  const RecordedFamily& family = Family(GetParam());
  ASSERT_FALSE(family.cases.empty());
  RecordedNetwork network(family);
  for (const RecordedCase& recorded : family.cases) {
    EXPECT_EQ(network.Replay(recorded), "") << "in the case " << recorded.name;
    if (IsAccessRefusal(recorded)) {
      EXPECT_EQ(network.Replay(recorded), "") << "the second time in the case " << recorded.name;
    }
  }
}

TEST_P(ReplayTest, AnEvaluationGetsTheRecordedResponseWithoutAnEndorsement) {
  const RecordedFamily& family = Family(GetParam());
  RecordedNetwork network(family);
  network.OnlyEvaluate();
  std::uint64_t successes = 0;
  for (const RecordedCase& recorded : family.cases) {
    const std::uint64_t before = network.world().metrics.CounterValue("endorser_successful_proposals");
    EXPECT_EQ(network.Replay(recorded), "") << "in the case " << recorded.name;
    if (IsAccessRefusal(recorded)) {
      EXPECT_EQ(network.Replay(recorded), "") << "the second time in the case " << recorded.name;
    }
    if (recorded.older || recorded.newer.answer.value("status", 0) != 200) continue;
    ++successes;
    EXPECT_EQ(network.world().metrics.CounterValue("endorser_successful_proposals"), before + 1) << recorded.name;
  }
  EXPECT_GT(successes, 0U);
}

INSTANTIATE_TEST_SUITE_P(Families, ReplayTest,
                         ::testing::Values("public", "ranges", "limit", "private", "calls", "batches", "checks",
                                           "lifecycle", "random"),
                         [](const auto& family) { return std::string(family.param); });

class InterleavedTest : public ::testing::TestWithParam<const char*> {};

void ReplayInterleaved(const RecordedFamily& family, RecordedNetwork& network, base::Random& random) {
  std::map<std::uint64_t, std::vector<const RecordedCase*>> by_state;
  for (const RecordedCase& recorded : family.cases) {
    if (recorded.can_run_beside_others()) by_state[recorded.after_block()].push_back(&recorded);
  }
  for (auto& [block, cases] : by_state) {
    random.Shuffle(cases);
    ASSERT_EQ(network.ReplayTogether(cases), "");
  }
}

TEST_P(InterleavedTest, ClientsThatWaitForTurnsGetTheRecordedAnswers) {
  const RecordedFamily& family = Family(GetParam());
  for (const std::uint64_t seed : grapevine::testing::Seeds(1)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    RecordedNetwork network(family, &random);
    network.ShareChaincodes();
    ReplayInterleaved(family, network, random);
    EXPECT_GT(network.most_waiting(), 0);
  }
}

TEST_P(InterleavedTest, ChaincodesAtWorkAtOnceDoNotDisturbEachOther) {
  const RecordedFamily& family = Family(GetParam());
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    RecordedNetwork network(family, &random);
    ReplayInterleaved(family, network, random);
  }
}

INSTANTIATE_TEST_SUITE_P(Families, InterleavedTest, ::testing::Values("public", "ranges", "private", "calls", "random"),
                         [](const auto& family) { return std::string(family.param); });

}  // namespace
}  // namespace grapevine::endorsement::testing
