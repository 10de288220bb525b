// The shares of the store of uncommitted private data, and how each comes back.
#include "privatestore/store/transient_store.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "simulation/simulated_disk.h"
#include "support/private_sets.h"

namespace grapevine::privatestore {
namespace {

using namespace std::chrono_literals;

class TransientSharesTest : public ::testing::Test {
 protected:
  TransientSharesTest() { Restart(); }
  void Restart() {
    store_ = std::make_unique<TransientStore>(*index_, "mychannel", PrivateDataLimits{.max_bytes = 100'000});
  }
  static wire::PkiId IdOf(char name) { return *wire::PkiId::From(std::string(32, name)); }
  static SetName NameOf(int number) {
    return {"tx" + std::to_string(number), testing::kChaincode, testing::kCollection};
  }
  // Without a client the set is a push.
  bool Add(char client) {
    const PushedSet set{.name = NameOf(next_++),
                        .rwset = base::Bytes(testing::PrivateSet(std::string(1000, 'x'))),
                        .collection_configs = base::Bytes(testing::ConfigsFor({testing::kOrg1}, testing::kCollection)),
                        .height = 1,
                        .sender = IdOf(client == 0 ? 'P' : 'S'),
                        .organization = client == 0 ? wire::PkiId() : IdOf('O'),
                        .client = IdOf(client),
                        .time = now_};
    return store_->Add({&set, 1}).front().has_value();
  }
  int Fill(char client) {
    int taken = 0;
    while (Add(client)) ++taken;
    return taken;
  }
  bool Has(int number) { return !TransientReader(*index_, "mychannel").Find(NameOf(number), {}).value().empty(); }

  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<TransientStore> store_;
  base::WallTime now_{500'000h};
  int next_ = 1000;
};

TEST_F(TransientSharesTest, AShareSurvivesARestartAndComesBackByEveryWayOut) {
  const int share = Fill('a');
  ASSERT_GT(share, 5);
  Restart();
  EXPECT_EQ(Fill('a'), 0);
  base::IndexBatch committed;
  ASSERT_TRUE(store_->Take(NameOf(1000), "", committed));
  ASSERT_TRUE(index_->Write(committed, true));
  EXPECT_EQ(Fill('a'), 1);
  ASSERT_EQ(store_->Drop(NameOf(1001), "another hash").value(), 1U);
  EXPECT_EQ(Fill('a'), 1);
  ASSERT_TRUE(store_->Purge(2));
  EXPECT_EQ(Fill('a'), share);
}

TEST_F(TransientSharesTest, OnlyTheAbandonedSetsOfAFullShareMakeRoom) {
  ASSERT_TRUE(Add('b'));
  const int share = Fill('a');
  for (int day = 0; day < 3; ++day) {
    now_ += 23h;
    EXPECT_EQ(Fill('a'), 0);
    now_ += 1h;
    const StoreUse before = store_->use();
    if (day == 1) Restart();
    ASSERT_TRUE(Add('a'));
    EXPECT_EQ(store_->use(), before) << "no more goes than is needed";
    EXPECT_EQ(Fill('a'), share - 1);
  }
  EXPECT_FALSE(Has(1001));
  EXPECT_TRUE(Has(1000)) << "another client may submit late";
}

// Earlier releases did not store the time.
TEST_F(TransientSharesTest, SetsOfUnknownAgeAreNotAbandoned) {
  const base::WallTime today = std::exchange(now_, {});
  ASSERT_GT(Fill(0), 5);
  now_ = today;
  Restart();
  EXPECT_EQ(Fill(0), 0);
}

TEST_F(TransientSharesTest, AnEndorserGetsItsShareBackAsItsClientsDo) {
  const int share = Fill(0);
  now_ += 24h;
  EXPECT_EQ(Fill(0), share);
}

TEST_F(TransientSharesTest, TheSharesOfOrganisationsAndSendersSurviveARestartAndAreFreedByAge) {
  for (char client = 'a'; client < 'f'; ++client) Fill(client);
  Restart();
  EXPECT_FALSE(Add('f'));
  EXPECT_GT(Fill(0), 20) << "a push counts for no organisation";
  store_->Reload();
  EXPECT_FALSE(Add(0));
  now_ += 24h;
  const StoreUse before = store_->use();
  EXPECT_TRUE(Add('f'));
  EXPECT_LT(store_->use().sets, before.sets - 1) << "the share has shrunk since the pushes";
  EXPECT_GT(store_->use().sets, before.sets - 15);
}

// A requester is admitted by the configuration that came with a set.
TEST_F(TransientSharesTest, ASetIsKeptOnceForEachUsableConfiguration) {
  std::vector<PushedSet> sets;
  for (const char* member : {testing::kOrg1, testing::kOrg1, testing::kOrg2, testing::kOrg2}) {
    sets.push_back({NameOf(1), base::Bytes(testing::PrivateSet("1")),
                    base::Bytes(testing::ConfigsFor({member}, testing::kCollection)), 1, IdOf('P')});
  }
  sets.back().collection_configs = base::Bytes("\xff");
  const auto results = store_->Add(sets);
  EXPECT_TRUE(results[0] && results[1] && results[2] && !results[3]);
  EXPECT_EQ(store_->use().sets, 2U);
  EXPECT_FALSE(store_->TakeGarbage(false).value());
}

TEST_F(TransientSharesTest, ARepairKeepsTheOwnerAndTheConfigurationOfAnIntactSet) {
  Fill('a');
  ASSERT_TRUE(store_->KeepBareContent(1) && store_->Mend());
  EXPECT_FALSE(Add('a'));
  EXPECT_FALSE(store_->reader().Find(NameOf(1000), {}).value().at(0).collection_configs.empty());
}

}  // namespace
}  // namespace grapevine::privatestore
