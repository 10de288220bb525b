// Listeners of a chain that Fabric peers have validated too, given by a committer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "committer/committer_world.h"
#include "crypto/hash.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "node/following_view.h"
#include "privatestore/store/committed_store.h"
#include "services/event_world.h"

namespace grapevine::services {
namespace {

// By transaction id, in the order of the chain: some ids occur twice. Without the genesis block, whose id is not
// recorded.
using Codes = std::map<std::string, std::vector<int>>;

Codes RecordedCodes(const std::string& chain) {
  std::ifstream file(testing::TestData() / "validation" / chain / "index.json");
  const auto index = nlohmann::json::parse(file);
  Codes codes;
  for (const auto& block : index["blocks"]) {
    if (block["number"] == 0) continue;
    for (const auto& transaction : block["transactions"]) codes[transaction["tx_id"]].push_back(transaction["code"]);
  }
  return codes;
}

class FollowedChannelTest : public ::testing::TestWithParam<const char*> {};

TEST_P(FollowedChannelTest, ListenersHearTheCodesOfFabricPeers) {
  const auto& golden = committer::testing::Golden(GetParam());
  EventWorld world;
  simulation::SimulatedDisk disk;
  const auto index = disk.OpenIndex("index").value();
  const auto ledger =
      ledger::Ledger::Open(world.peer.environment(), disk, *index, {"chains/mychannel", "mychannel", {}, {}}).value();
  committer::testing::SimulatedStateFolder folder(disk);
  committer::Committer committer(world.peer.environment(), *ledger, folder, "mychannel",
                                 {.database = golden.database()});
  std::vector<base::Handle> commits;
  for (const base::Bytes& block : golden.blocks()) {
    commits.push_back(ledger->Commit(block, [&](const base::Result<void>& stored) {
      ASSERT_TRUE(stored) << stored.error().message;
      committer.HeightChanged();
    }));
  }
  const std::uint64_t height = golden.blocks().size();
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return committer.height() == height; }, 10min));

  // The keys of the chain's members were not kept, so another configuration admits the listener.
  committer::ChannelView::Sources sources = node::SourcesOf(committer, std::nullopt);
  sources.stored_config = [] { return nullptr; };
  committer::ChannelView validated(world.peer.environment(), std::move(sources));
  validated.Advance({.height = height, .config = world.chain.config()});
  world.channels.Close("mychannel");
  world.channels.Open("mychannel", validated);
  const auto listener = world.Listen(kFilteredBlocks, From(Oldest(), Specified(height - 1)));
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return listener->heard().size() > height; }, 10min));
  EXPECT_EQ(listener->heard().back(), "SUCCESS");

  Codes codes;
  for (const auto& response : listener->responses()) {
    if (response.filtered_block().number() == 0) continue;
    for (const auto& transaction : response.filtered_block().filtered_transactions()) {
      codes[transaction.txid()].push_back(transaction.tx_validation_code());
    }
  }
  EXPECT_EQ(codes, RecordedCodes(GetParam()));
  world.service.reset();  // before the channel
}

// The state knows hashes of keys and who has written them; the keys themselves are in the sets that are here.
TEST(FollowedState, ListsPrivateKeysThatAreHere) {
  constexpr char kCollection[] = "_implicit_org_Org1MSP";
  committer::testing::CommitterWorld world("policies");
  ASSERT_TRUE(world.Start());
  world.CommitAll();
  ASSERT_TRUE(
      world.scheduler.RunUntil([&] { return world.committer->height() == world.golden->blocks().size(); }, 10min));
  const auto index = world.disk.OpenIndex("private").value();
  privatestore::CommittedStore store(*index, "mychannel");
  node::FollowingView channel(*world.committer, privatestore::CommittedReader(*index, "mychannel"));
  const auto read = [&](auto job) {
    std::optional<std::invoke_result_t<decltype(job), const committer::StateView&>> result;
    const base::Handle reading = channel.ReadState(job, [&](auto value) { result = std::move(value); });
    EXPECT_TRUE(world.scheduler.RunUntil([&] { return result.has_value(); }, 10s));
    return result.value();
  };
  const auto list = [&] {
    return read([&](const committer::StateView& state) {
      std::vector<std::string> keys;
      EXPECT_TRUE(state.ScanPrivate("_lifecycle", kCollection, "namespaces/fields/or#1/C", "namespaces/metadata0",
                                    [&](base::ByteView key, base::ByteView) {
                                      keys.emplace_back(key);
                                      return true;
                                    }));
      return keys;
    });
  };
  EXPECT_THAT(list(), ::testing::IsEmpty());

  const std::string approved = "namespaces/fields/or#1/Collections";
  const state::Version version = read([&](const committer::StateView& state) {
    return state.Get(state::HashedNamespace("_lifecycle", kCollection), crypto::Sha256(approved).view())
        .value()
        .value()
        .version;
  });
  const std::string committed = read([](const committer::StateView& state) {
    return state.Get("_lifecycle", "namespaces/fields/or/Collections").value().value().value;
  });
  ::kvrwset::KVRWSet writes;
  for (const std::string& key :
       {approved, std::string("namespaces/metadata/or#1"), std::string("namespaces/metadata/never-committed#1")}) {
    ::kvrwset::KVWrite& write = *writes.add_writes();
    write.set_key(key);
    write.set_value(committed);  // which is the value of the first key only
  }
  const privatestore::SetPlace place{
      .block = version.block, .transaction = version.transaction, .chaincode = "_lifecycle", .collection = kCollection};
  ASSERT_TRUE(store.Load());
  ASSERT_TRUE(store.Hold(place, writes.SerializeAsString(), {}, false));
  ASSERT_TRUE(store.Write());
  EXPECT_THAT(list(), ::testing::ElementsAre(approved));
}

INSTANTIATE_TEST_SUITE_P(Chains, FollowedChannelTest, ::testing::Values("state", "policies"),
                         [](const auto& chain) { return std::string(chain.param); });

TEST(FollowedChannel, KnowsTheNewestConfigurationBlock) {
  committer::testing::CommitterWorld world("policies");
  world.Start();
  world.Commit(1);
  ASSERT_TRUE(world.Reaches(1));
  node::FollowingView validated(*world.committer);
  EXPECT_EQ(validated.config_number(), 0U);
  world.CommitAll();
  ASSERT_TRUE(world.Reaches(world.golden->blocks().size()));
  EXPECT_EQ(validated.config_number(), world.ledger->config_block()->number);
  EXPECT_EQ(validated.config()->sequence(), world.committer->config()->sequence());
}

TEST(FollowedChannel, KeepsItsHeightAndEndorsesNothingWhileTheStateIsBuiltAnew) {
  committer::testing::CommitterWorld world("policies");
  world.Start();
  world.Commit(3);
  ASSERT_TRUE(world.Reaches(3));
  node::FollowingView validated(*world.committer);
  const auto open = [&] {
    bool is_open = false;
    bool is_over = false;
    const base::Handle opening =
        validated.OpenState([&](const auto& state) { is_open = state.has_value(); }, [&] { is_over = true; });
    EXPECT_TRUE(world.scheduler.RunUntil([&] { return is_over; }, 10s));
    return is_open;
  };
  world.committer->Rebuild("a test wants it");
  EXPECT_FALSE(node::MoveToShown(validated, *world.committer));
  EXPECT_EQ(validated.height(), 3U);
  EXPECT_FALSE(open());
  ASSERT_TRUE(world.Reaches(3));
  EXPECT_TRUE(open());
}

TEST(FollowedChannelState, AJobDoesNotRunWhileTheStateIsClosed) {
  committer::testing::CommitterWorld world("policies");
  ASSERT_TRUE(world.Start());
  world.Commit(3);
  ASSERT_TRUE(world.Reaches(3));
  const node::FollowingView channel(*world.committer);
  int runs = 0;
  const auto read = [&] {
    std::optional<base::Result<base::Bytes>> result;
    const base::Handle pending = channel.ReadState(
        [&](const committer::StateView&) -> base::Result<base::Bytes> { return base::Bytes(std::to_string(++runs)); },
        [&](base::Result<base::Bytes> answer) { result = std::move(answer); });
    EXPECT_TRUE(world.scheduler.RunUntil([&] { return result.has_value(); }, std::chrono::seconds(10)));
    return result.value();
  };
  EXPECT_EQ(read().value().ToString(), "1");

  world.committer->Rebuild("the test closes the state");
  const auto refused = read();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::ErrorCode::kUnavailable);
  EXPECT_EQ(runs, 1);
}

}  // namespace
}  // namespace grapevine::services
