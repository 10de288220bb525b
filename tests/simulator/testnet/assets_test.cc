// The chains of test networks as peers validate them.
#include "testnet/assets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "state/memory_state.h"
#include "testnet/block_maker.h"
#include "testnet/chaincode_definition.h"
#include "validation/chain_validator.h"

namespace grapevine::testnet {
namespace {

using nlohmann::json;
using ::testing::Each;

base::Result<bool> IsNew(base::ByteView, std::uint64_t) { return false; }

// A channel whose blocks are validated one after the other.
struct ValidatedChannel {
  explicit ValidatedChannel(std::size_t organizations) : network({.organizations = organizations}) {
    Validate(maker.genesis());
    std::vector<std::string> ids;
    for (const Organization& organization : network.organizations()) ids.push_back(organization.msp_id);
    EXPECT_EQ(Validate(maker.Invoke({CommitDefinition(Assets::kChaincode, ids)})), std::vector{0});
  }
  // The codes of its transactions; 0: valid.
  std::vector<int> Validate(const std::string& block) {
    const auto changes = validator.Validate(base::Bytes(block));
    if (!changes) throw std::runtime_error(changes.error().message);
    state.Apply(*changes);
    return {changes->codes.begin(), changes->codes.end()};
  }
  json Asset(const std::string& key) const {
    return json::parse(state.Get(Assets::kChaincode, key).value().value().value);
  }

  const Network network;
  BlockMaker maker{network, LoopbackChannel(network, 7000)};
  Assets assets{{.block = 1}};
  state::MemoryState state;
  validation::ChainValidator validator{state, state::StateDatabase::kLevelDb, IsNew, {}};
};

TEST(Assets, EveryTransactionIsValid) {
  for (const std::size_t organizations : {1, 2, 3, 4}) {
    ValidatedChannel channel(organizations);
    for (const std::size_t transactions : {1, 1, 1, 1, 1, 13, 40, 7}) {
      const auto invocations = channel.assets.Trade(channel.maker.height(), transactions, 200);
      const std::vector<int> codes = channel.Validate(channel.maker.Invoke(invocations));
      EXPECT_EQ(codes.size(), transactions);
      EXPECT_THAT(codes, Each(0)) << organizations << " organisations, block " << channel.maker.height() - 1;
    }
  }
}

// Without its definition nobody takes them.
TEST(Assets, AreOfADefinedChaincode) {
  const Network network({});
  BlockMaker maker(network, LoopbackChannel(network, 7000));
  state::MemoryState state;
  validation::ChainValidator validator(state, state::StateDatabase::kLevelDb, IsNew, {});
  state.Apply(validator.Validate(base::Bytes(maker.genesis())).value());
  const auto changes = validator.Validate(base::Bytes(maker.Invoke(Assets({.block = 1}).Trade(1, 2, 200)))).value();
  constexpr char kInvalidChaincode = 25;
  EXPECT_THAT(changes.codes, Each(kInvalidChaincode));
}

TEST(Assets, AreCreatedAndHandedOn) {
  ValidatedChannel channel(2);
  std::map<std::string, std::vector<std::string>> owners;
  for (int i = 0; i < 100; ++i) {
    const auto invocations = channel.assets.Trade(channel.maker.height(), 1, 200);
    const std::string& key = invocations.front().arguments[1];
    channel.Validate(channel.maker.Invoke(invocations));
    const json asset = channel.Asset(key);
    EXPECT_EQ(asset["id"], key);
    EXPECT_EQ(asset.dump().size(), 200U);
    EXPECT_EQ(invocations.front().event, owners.contains(key) ? "Transferred" : "Created");
    EXPECT_EQ(json::parse(invocations.front().event_payload), json({{"id", key}, {"owner", asset["owner"]}}));
    std::vector<std::string>& known = owners[key];
    const auto owner = asset["owner"].get<std::string>();
    EXPECT_TRUE(known.empty() || known.back() != owner) << key;
    known.push_back(owner);
  }
  EXPECT_EQ(owners.size(), 75U);
  // 25 transfers of the first ten.
  EXPECT_EQ(owners["asset1"], (std::vector<std::string>{"Alice", "Bob", "Carol", "Dave"}));
  EXPECT_EQ(owners["asset10"].size(), 3U);
  EXPECT_EQ(owners["asset11"].size(), 1U);
}

TEST(Assets, WriteAsManyBytesAsAsked) {
  for (const std::size_t bytes : {1, 30, 50, 60, 100, 100'000}) {
    ValidatedChannel channel(1);
    channel.Validate(channel.maker.Invoke(channel.assets.Trade(2, 1, bytes)));
    EXPECT_EQ(channel.state.Get(Assets::kChaincode, "asset1").value().value().value.size(), bytes);
  }
}

}  // namespace
}  // namespace grapevine::testnet
