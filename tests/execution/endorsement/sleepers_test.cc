// Chaincodes that do not answer for a long time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "endorsement/recorded_network.h"
#include "peer/endorser.pb.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

TEST(Sleepers, DelayNeitherCommitsNorOtherChaincodes) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/random");
  std::vector<const RecordedCase*> cases;
  for (const RecordedCase& recorded : family.cases) {
    if (recorded.can_run_beside_others()) cases.push_back(&recorded);
  }
  constexpr std::size_t kSleepers = 20;  // more than jobs that run at a time
  ASSERT_GT(cases.size(), 2 * kSleepers);
  ASSERT_LT(cases[kSleepers]->after_block(), cases.back()->after_block());

  RecordedNetwork network(family);
  std::vector<std::string> ends;
  std::vector<base::Handle> sleepers;
  for (std::size_t i = 0; i < kSleepers; ++i) {
    sleepers.push_back(network.Sleep(*cases[i], [&](const base::UnaryResult& result) {
      protos::ProposalResponse response;
      EXPECT_TRUE(response.ParseFromString(result.response.ToString()));
      ends.push_back(response.response().message());
    }));
  }
  const base::SteadyTime start = network.world().executor.Now();
  for (std::size_t i = kSleepers; i < cases.size(); ++i) EXPECT_EQ(network.Replay(*cases[i]), "") << cases[i]->name;
  EXPECT_LT(network.world().executor.Now() - start, std::chrono::seconds(10));
  EXPECT_THAT(ends, IsEmpty());

  network.world().scheduler.RunFor(std::chrono::seconds(30));
  EXPECT_THAT(ends, SizeIs(kSleepers));
  EXPECT_THAT(ends, Each(HasSubstr("timeout expired while executing transaction")));
}

}  // namespace
}  // namespace grapevine::endorsement::testing
