// Installed headers that only released programs use keep working.
#include "services/released_program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "crypto/hash.h"
#include "follower/follower_world.h"
#include "follower/snapshot_reader.h"
#include "follower/snapshot_writer.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "privatedata/store/committed_store.h"
#include "services/queries/channel_queries.h"
#include "services/queries/proposal.h"
#include "services/query_world.h"

namespace grapevine::services {
namespace {

class ReleasedProgram : public ::testing::Test {
 protected:
  static constexpr char kCollection[] = "_implicit_org_Org1MSP";
  static constexpr char kApproved[] = "namespaces/fields/or#1/Collections";
  static constexpr char kCommitted[] = "namespaces/fields/or/Collections";

  void SetUp() override { ASSERT_TRUE(world_.Start()); }
  void JudgeAll() {
    world_.CommitAll();
    ASSERT_TRUE(world_.Reaches(world_.golden->blocks().size()));
  }
  // Returns the answer, or the message of the error.
  template <typename Begin>
  std::string Await(Begin begin) {
    std::optional<std::string> text;
    const base::Handle pending =
        begin([&](base::Result<base::Bytes> result) { text = result ? result->ToString() : result.error().message; });
    EXPECT_TRUE(world_.scheduler.RunUntil([&] { return text.has_value(); }, 10s));
    return text.value_or("");
  }
  std::string Read(JudgedState& channel, StateJob job) {
    return Await([&](Done<base::Bytes> done) { return channel.ReadState(std::move(job), std::move(done)); });
  }

  follower::testing::FollowerWorld world_{"policies"};
};

TEST_F(ReleasedProgram, WritesBlocksWithItsOwnPauses) {
  std::vector<std::uint64_t> written;
  const auto writer = released::MakeWriter(world_.environment(), *world_.ledger, written);
  const auto& blocks = world_.golden->blocks();
  world_.disk.SetReadOnly(true);
  writer->Write(0, blocks[0]);
  writer->Write(1, blocks[1]);
  world_.scheduler.RunFor(1s);
  EXPECT_FALSE(writer->health());
  world_.disk.SetReadOnly(false);
  world_.scheduler.RunFor(50s);
  EXPECT_EQ(writer->pending(), 2U);
  EXPECT_EQ(writer->pending_bytes(), blocks[0].size() + blocks[1].size());

  world_.scheduler.RunFor(20s);
  EXPECT_THAT(written, ::testing::ElementsAre(0, 1));
  EXPECT_TRUE(writer->health());
  EXPECT_EQ(writer->pending() + writer->pending_bytes(), 0U);
}

TEST_F(ReleasedProgram, ReadsBlocksAndHistory) {
  JudgeAll();
  node::FollowedChannel channel(*world_.follower);
  const base::Bytes block = released::MakeChain(*world_.follower)->ReadBlock(2).value();
  const std::string hash = ledger::ParseBlock(block)->header.Hash().ToString();
  EXPECT_EQ(hash, ledger::ParseBlock(world_.golden->blocks()[2])->header.Hash().ToString());
  EXPECT_EQ(Await([&](Done<base::Bytes> done) { return channel.ReadBlockByHash(hash, std::move(done)); }),
            block.ToString());
  EXPECT_EQ(Read(channel, released::CountChanges("_lifecycle", kCommitted)), "1");
  EXPECT_FALSE(channel.snapshot_block());
}

TEST_F(ReleasedProgram, AsksForTheLastBlockOfASnapshot) {
  JudgeAll();
  ASSERT_TRUE(world_.disk.MakeFolder("snapshot"));
  ASSERT_TRUE(WriteSnapshot(world_.disk, "snapshot", "mychannel", world_.config.database, world_.follower->blocks()));
  const auto last = ledger::ParseBlock(world_.golden->blocks().back())->header;
  follower::testing::FollowerWorld joined("policies");
  joined.folder.beginning = {.files = &world_.disk, .folder = "snapshot"};
  joined.start = {.first_block = last.number + 1, .previous_hash = last.Hash().ToString()};
  ASSERT_TRUE(joined.Start());
  ASSERT_TRUE(joined.Reaches(last.number + 1));
  const SnapshotBlock block = node::FollowedChannel(*joined.follower).snapshot_block().value();
  EXPECT_EQ(block.hash, last.Hash().ToString());
  EXPECT_EQ(block.previous_hash, last.previous_hash);
}

TEST_F(ReleasedProgram, ReadsPrivateData) {
  JudgeAll();
  const auto index = world_.disk.OpenIndex("private").value();
  node::FollowedChannel channel(*world_.follower, privatedata::CommittedReader(*index, "mychannel"));
  EXPECT_EQ(Read(channel, released::ReadPrivate("_lifecycle", kCollection, "unknown")), "no such key");
  EXPECT_THAT(Read(channel, released::ReadPrivate("_lifecycle", kCollection, kApproved)),
              ::testing::StartsWith("this peer does not have the private data of block"));

  const auto chain = released::MakeChain(*world_.follower);
  const std::string value = chain->Get("_lifecycle", kCommitted).value().value().value;
  const privatedata::HashedKey key =
      chain->KeyOf("_lifecycle", kCollection, crypto::Sha256(kApproved).view()).value().value();
  EXPECT_EQ(key.value_hash, crypto::Sha256(value).ToString());
  ::kvrwset::KVRWSet writes;
  writes.add_writes()->set_key(kApproved);
  writes.mutable_writes(0)->set_value(value);
  privatedata::CommittedStore store(*index, "mychannel");
  ASSERT_TRUE(store.Load());
  ASSERT_TRUE(
      store.Hold({key.block, key.transaction, "_lifecycle", kCollection}, writes.SerializeAsString(), {}, false));
  ASSERT_TRUE(store.Write());
  EXPECT_EQ(Read(channel, released::ReadPrivate("_lifecycle", kCollection, kApproved)), value);
  EXPECT_EQ(Read(channel, released::ListPrivate("_lifecycle", kCollection, "z")), std::string(kApproved) + ";");
  EXPECT_EQ(Read(channel, released::ListPrivate("_lifecycle", kCollection, kApproved)), "");
}

TEST_F(ReleasedProgram, ParsesAProposalAndAnswersItAsQscc) {
  QueryWorld world;
  protos::SignedProposal message;
  message.set_proposal_bytes(world.ProposalOf({.arguments = {"GetBlockByNumber", "mychannel", "2"}}, world.user));
  message.set_signature(world.user.key.Sign(message.proposal_bytes()));
  const base::Bytes bytes(message.SerializeAsString());
  const Proposal proposal = ParseProposal(bytes).value();
  EXPECT_EQ(proposal.chaincode, "qscc");
  EXPECT_THAT(proposal.arguments, ::testing::ElementsAre("GetBlockByNumber", "mychannel", "2"));
  EXPECT_EQ(std::chrono::seconds(proposal.seconds),
            std::chrono::floor<std::chrono::seconds>(world.peer.executor().WallNow().time_since_epoch()));
  EXPECT_EQ(ParseProposal("\xff").error().code, base::ErrorCode::kInvalid);

  ChannelQueries qscc(world.peer.environment(), world.local->msp, "qscc");
  const auto ask = [&] {
    std::optional<protos::Response> response;
    const base::Handle call = qscc.Invoke(endorsement::ParseProposal(bytes).value(),
                                          [&](protos::Response answer) { response = std::move(answer); });
    EXPECT_TRUE(world.world.scheduler().RunUntil([&] { return response.has_value(); }, 5s));
    return response.value();
  };
  qscc.AddChannel("mychannel", world.chain);
  EXPECT_EQ(ask().payload(), world.chain.block(2).ToString());
  qscc.RemoveChannel("mychannel");
  EXPECT_EQ(ask().message(), "Invalid chain ID, mychannel");
}

}  // namespace
}  // namespace grapevine::services
