// A peer that joined by a snapshot of a channel in which nothing happens any more: applications get from it at once
// what other peers give them, and hear of the next block when it comes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "committer/committer_world.h"
#include "committer/snapshot_reader.h"
#include "committer/snapshot_writer.h"
#include "discovery/protocol.pb.h"
#include "gateway/gateway.pb.h"
#include "node/following_view.h"
#include "services/discovery_world.h"
#include "services/gateway_world.h"
#include "services/query_world.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::uint64_t kSnapshotHeight = 4;

// A ledger with its committer.
struct ValidatedLedger {
  ValidatedLedger(const base::Environment& environment, simulation::SimulatedDisk& on, const ledger::ChainStart& start,
                  std::optional<committer::SnapshotSource> beginning)
      : disk(on), ledger(ledger::Ledger::Open(environment, disk, *index, {"chain", "mychannel", {}, start}).value()) {
    folder.beginning = std::move(beginning);
    committer =
        std::make_unique<committer::Committer>(environment, *ledger, folder, "mychannel", committer::CommitterConfig());
  }

  void Commit(const std::string& block) {
    commits.push_back(ledger->Commit(base::Bytes(block), [this](const base::Result<void>& stored) {
      ASSERT_TRUE(stored) << stored.error().message;
      committer->HeightChanged();
    }));
  }

  simulation::SimulatedDisk& disk;
  std::unique_ptr<base::KeyValueIndex> index = disk.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger;
  committer::testing::SimulatedStateFolder folder{disk};
  std::unique_ptr<committer::Committer> committer;
  std::vector<base::Handle> commits;
};

class QuietSnapshotTest : public ::testing::Test {
 protected:
  QuietSnapshotTest() {
    world_.channels.Close("mychannel");  // It has a chain in memory.
    ValidatedLedger whole(world_.peer.environment(), elsewhere_, {}, {});
    for (std::uint64_t number = 0; number < kSnapshotHeight; ++number) {
      whole.Commit(world_.chain.block(number).ToString());
    }
    EXPECT_TRUE(RunUntil([&] { return whole.committer->height() == kSnapshotHeight; }));
    EXPECT_TRUE(elsewhere_.MakeFolder("snapshot"));
    const auto info = committer::WriteSnapshot(elsewhere_, "snapshot", "mychannel", state::StateDatabase::kLevelDb,
                                               whole.committer->blocks());
    EXPECT_TRUE(info) << info.error().message;
    validated_ = std::make_unique<ValidatedLedger>(
        world_.peer.environment(), disk_,
        ledger::ChainStart{.first_block = kSnapshotHeight, .previous_hash = info->last_block_hash},
        committer::SnapshotSource{.files = &elsewhere_, .folder = "snapshot"});
    members_.members.push_back({.organization = "Org1MSP",
                                .identity = world_.local->serialized_identity,
                                .endpoint = "peer:7051",
                                .external_endpoint = "peer:7051",
                                .height = kSnapshotHeight,
                                .is_self = true});
    EXPECT_TRUE(RunUntil([&] { return validated_->committer->height() == kSnapshotHeight; }));
    world_.channels.Open("mychannel", view_.emplace(*validated_->committer));
  }
  ~QuietSnapshotTest() override { world_.channels.Close("mychannel"); }

  bool RunUntil(const std::function<bool()>& condition) { return world_.world.scheduler().RunUntil(condition, 1min); }
  void AddBlock() { validated_->Commit(world_.blocks.Next()); }
  discovery::QueryResult Discover(const std::function<void(discovery::Query&)>& choose) {
    discovery::Request request;
    request.mutable_authentication()->set_client_identity(world_.user.SerializedIdentity().ToString());
    discovery::Query& query = *request.add_queries();
    query.set_channel("mychannel");
    choose(query);
    discovery::Response response;
    EXPECT_TRUE(response.ParseFromString(
        Call("/discovery.Discovery/Discover", services::DiscoveryWorld::Signed(request, world_.user))
            .response.ToString()));
    EXPECT_EQ(response.results_size(), 1);
    return response.results_size() == 1 ? response.results(0) : discovery::QueryResult();
  }
  base::UnaryResult Call(const std::string& method, const base::Bytes& request) {
    std::optional<base::UnaryResult> result;
    const auto call = world_.connection->Unary(method, request, {},
                                               [&](base::UnaryResult answered) { result = std::move(answered); });
    EXPECT_TRUE(RunUntil([&] { return result.has_value(); }));
    EXPECT_TRUE(result && result->status.ok()) << method << ": " << (result ? result->status.message : "no answer");
    return result.value_or(base::UnaryResult());
  }

  services::QueryWorld world_;
  simulation::SimulatedDisk elsewhere_;  // of the peer that has made the snapshot
  simulation::SimulatedDisk disk_;
  std::unique_ptr<ValidatedLedger> validated_;
  services::GivenMembers members_;
  std::optional<FollowingView> view_;
  services::Discovery discovery_{
      world_.peer.environment(), world_.peer.server(), world_.local->msp, {world_.channels, members_}};
  services::Gateway gateway_{
      world_.peer.environment(),
      {.server = world_.peer.server(),
       .transport = world_.peer.transport(),
       .channels = world_.channels,
       .members = members_},
      {.msp = world_.local->msp, .identity = world_.local->serialized_identity, .crypto = *world_.crypto}};
};

TEST_F(QuietSnapshotTest, EventsBeginWithTheNextBlock) {
  using namespace delivery;  // NOLINT(google-build-using-namespace)
  const auto newest = world_.Listen(services::kBlocks, From(Newest(), services::Forever()));
  const auto only_newest = world_.Listen(services::kBlocks, From(Newest(), Newest()));
  const auto filtered = world_.Listen(services::kFilteredBlocks, From(NextCommit(), services::Forever()));
  EXPECT_THAT(world_.Answer(services::kBlocks, From(Oldest(), Newest())), ElementsAre("NOT_FOUND", "end OK"));
  EXPECT_THAT(newest->heard(), IsEmpty());
  AddBlock();
  AddBlock();
  EXPECT_TRUE(RunUntil([&] { return newest->heard().size() == 2 && filtered->heard().size() == 2; }));
  EXPECT_THAT(newest->heard(), ElementsAre("block 4", "block 5"));
  EXPECT_THAT(only_newest->heard(), ElementsAre("block 4", "SUCCESS"));
  EXPECT_THAT(filtered->heard(), ElementsAre("filtered 4", "filtered 5"));
  EXPECT_THAT(world_.Answer(services::kBlocks, From(Newest(), Newest())), ElementsAre("block 5", "SUCCESS"));
}

TEST_F(QuietSnapshotTest, QueriesAreAnswered) {
  const auto last = ledger::ParseBlock(world_.chain.block(kSnapshotHeight - 1)).value();
  EXPECT_EQ(world_.Result("qscc", {"GetChainInfo", "mychannel"}),
            "\x08\x04\x12\x20" + last.header.Hash().ToString() + "\x1a\x20" + std::string(last.header.previous_hash) +
                "\x22\x02\x08\x03");
  EXPECT_THAT(world_.Failure("qscc", {"GetBlockByNumber", "mychannel", "3"}),
              ::testing::HasSubstr("First available block = [4]"));
  EXPECT_EQ(world_.Result("_lifecycle", {"QueryChaincodeDefinitions", ""}), "");
  AddBlock();
  EXPECT_TRUE(RunUntil([&] { return validated_->committer->height() == kSnapshotHeight + 1; }));
  EXPECT_THAT(world_.Result("qscc", {"GetChainInfo", "mychannel"}), ::testing::StartsWith("\x08\x05"));
}

TEST_F(QuietSnapshotTest, DiscoveryTellsOfTheChannel) {
  const auto config = Discover([](discovery::Query& query) { query.mutable_config_query(); }).config_result();
  EXPECT_EQ(config.msps().count("Org2MSP"), 1U);
  EXPECT_EQ(config.orderers_size(), 1);
  const auto peers = Discover([](discovery::Query& query) { query.mutable_peer_query(); }).members();
  EXPECT_EQ(peers.peers_by_org().at("Org1MSP").peers_size(), 1);
}

TEST_F(QuietSnapshotTest, TheGatewayWaitsForACommit) {
  const std::string block = world_.blocks.Next();
  const std::string id = msp::InspectTransaction(ledger::ParseBlock(block)->transactions[0])->id;
  gateway::CommitStatusRequest request;
  request.set_transaction_id(id);
  request.set_channel_id("mychannel");
  request.set_identity(world_.user.SerializedIdentity().ToString());
  gateway::SignedCommitStatusRequest signed_request;
  signed_request.set_request(request.SerializeAsString());
  signed_request.set_signature(world_.user.key.Sign(signed_request.request()));
  const services::ClientCall call(world_.connection->Open("/gateway.Gateway/CommitStatus", {}),
                                  base::Bytes(signed_request.SerializeAsString()), 1);
  world_.Settle();
  EXPECT_FALSE(call.end()) << call.end()->message;
  validated_->Commit(block);
  EXPECT_TRUE(RunUntil([&] { return call.end().has_value(); }));
  EXPECT_EQ(call.Parsed<gateway::CommitStatusResponse>().block_number(), kSnapshotHeight);
}

TEST_F(QuietSnapshotTest, ItsOwnSnapshotIsTheSame) {
  EXPECT_TRUE(disk_.MakeFolder("again"));
  const auto again = committer::WriteSnapshot(disk_, "again", "mychannel", state::StateDatabase::kLevelDb,
                                              validated_->committer->blocks());
  ASSERT_TRUE(again) << again.error().message;
  const committer::SnapshotSource first{.files = &elsewhere_, .folder = "snapshot"};
  EXPECT_EQ(*again, committer::ReadSnapshotInfo(first).value());
}

}  // namespace
}  // namespace grapevine::node
