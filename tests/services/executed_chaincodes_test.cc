// Proposals for chaincodes, where a peer executes some.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "chaincode/launcher.h"
#include "services/given_control.h"
#include "services/query_world.h"
#include "simulation/simulated_disk.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

class NoChaincodes final : public chaincode::Launcher {
 public:
  base::Handle Launch(const std::string&, Launched) override { return {}; }
};

class NoPeers final : public endorsement::PrivateSetSink {
 public:
  base::Handle Distribute(const std::string&, const std::string&, std::uint64_t,
                          std::vector<endorsement::DistributedSet>,
                          std::move_only_function<void(base::Result<void>)>) override {
    return {};
  }
};

struct ExecutingWorld : QueryWorld {
  explicit ExecutingWorld(const EndorserConfig& config = {}, ChannelControl* control = nullptr) {
    endorser.reset();  // there is one for each server
    endorser = std::make_unique<ProposalService>(peer.environment(), peer.server(),
                                                 EndorserIdentity{.msp = local->msp,
                                                                  .identity = local->serialized_identity,
                                                                  .crypto = *crypto,
                                                                  .sign = msp::SignerOf(*local)},
                                                 config, &executor, control);
    endorser->AddChannel("mychannel", chain);
  }
  ~ExecutingWorld() { endorser.reset(); }  // before the executor, which it borrows

  NoChaincodes launcher;
  NoPeers peers;
  simulation::SimulatedDisk disk;
  chaincode::Chaincodes chaincodes{peer.environment(), launcher};
  chaincode::InstalledPackages packages{peer.environment(), disk, "packages", {}, {}};
  endorsement::Endorser executor{peer.environment(),
                                 {.msp = local->msp,
                                  .identity = local->serialized_identity,
                                  .sign = msp::SignerOf(*local),
                                  .chaincodes = chaincodes,
                                  .packages = packages,
                                  .private_sets = peers}};
};

TEST(ExecutedChaincodes, AreAskedAndNotPassedOn) {
  ExecutingWorld world;
  const protos::ProposalResponse answer = world.Ask({.chaincode = "basic", .arguments = {"put"}});
  EXPECT_EQ(answer.response().status(), 500);
  EXPECT_EQ(answer.response().message(), "channel 'mychannel' not found");  // the executor was not told of it
}

// Libraries turn to another peer after an error of gRPC only.
TEST(ExecutedChaincodes, AChannelThatIsStillBeingOpenedIsNotUnknown) {
  GivenControl control;
  control.channels = {"mychannel", "opening"};
  ExecutingWorld world({}, &control);
  const base::UnaryResult answer =
      world.Send({.channel = "opening", .chaincode = "_lifecycle", .arguments = {"QueryChaincodeDefinitions", ""}});
  EXPECT_EQ(answer.status.code, base::StatusCode::kUnavailable);
  EXPECT_THAT(answer.status.message, ::testing::HasSubstr("nothing of channel 'opening' is validated here yet"));
  EXPECT_EQ(world.Ask({.channel = "other", .chaincode = "basic", .arguments = {"put"}}).response().message(),
            "channel 'other' not found");
}

TEST(ExecutedChaincodes, QueriesOfTheLedgerAreAnsweredHere) {
  ExecutingWorld world;
  EXPECT_EQ(world.Result("qscc", {"GetBlockByNumber", "mychannel", "2"}), world.chain.block(2).ToString());
}

// Go's decoder refuses a number of more than 64 bits, and protobuf's reads on to the second name.
TEST(ExecutedChaincodes, AHeaderThatReadsInTwoWaysIsRefused) {
  ExecutingWorld world;
  world.Result("qscc", {"GetChainInfo", "mychannel"});  // the creator is known from now on
  const auto send_with = [&](const auto& change) {
    protos::Proposal proposal;
    common::Header header;
    EXPECT_TRUE(proposal.ParseFromString(world.ProposalOf({.arguments = {"GetChainInfo", "mychannel"}}, world.user)));
    EXPECT_TRUE(header.ParseFromString(proposal.header()));
    change(*header.mutable_channel_header());
    proposal.set_header(header.SerializeAsString());
    return world.Send(proposal.SerializeAsString(), world.user).status;
  };
  const std::string too_long = wire::FieldWriter().Integer(15, UINT64_MAX).Take().substr(0, 10) + '\x7f';
  protos::ChaincodeHeaderExtension other;
  other.mutable_chaincode_id()->set_name("basic");
  for (const std::string& field :
       {wire::FieldWriter().Element(7, other.SerializeAsString()).Take(), wire::FieldWriter().Element(4, "").Take()}) {
    const base::Status status = send_with([&](std::string& channel_header) { channel_header += too_long + field; });
    EXPECT_EQ(status.code, base::StatusCode::kUnknown);
    EXPECT_THAT(status.message, ::testing::HasSubstr("error unmarshalling ChannelHeader"));
  }
}

TEST(ExecutedChaincodes, OfAFloodEachProposalIsAnsweredOrRefusedWithTheLimit) {
  ExecutingWorld world({.max_calls = 100});
  int answered = 0;
  int refused = 0;
  std::vector<base::Handle> calls;
  for (int i = 0; i < 1000; ++i) {
    const std::string proposal =
        world.ProposalOf({.chaincode = "basic", .arguments = {"put"}, .nonce = std::to_string(i)}, world.user);
    protos::SignedProposal signed_proposal;
    signed_proposal.set_proposal_bytes(proposal);
    signed_proposal.set_signature(world.user.key.Sign(proposal));
    calls.push_back(world.connection->Unary(
        "/protos.Endorser/ProcessProposal", base::Bytes(signed_proposal.SerializeAsString()), {},
        [&](const base::UnaryResult& result) {
          if (result.status.ok()) {
            ++answered;
            return;
          }
          EXPECT_EQ(result.status.code, base::StatusCode::kResourceExhausted);
          EXPECT_THAT(result.status.message, ::testing::HasSubstr("exceeding concurrency limit (100)"));
          ++refused;
        }));
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return answered + refused == 1000; }, std::chrono::minutes(1)));
  EXPECT_GE(answered, 90);
  EXPECT_GT(refused, 0);
  EXPECT_THAT(world.log.With("too many proposals at a time"), ::testing::SizeIs(refused));
  EXPECT_EQ(world.Ask({.chaincode = "basic", .arguments = {"put"}}).response().status(), 500);  // places are free again
}

TEST(ExecutedChaincodes, NamesThatClientsInventDoNotFillTheMetrics) {
  ExecutingWorld world;
  const std::string long_name(100'000, 'x');
  world.Ask({.channel = "", .chaincode = long_name, .arguments = {"put"}});
  for (int i = 0; i < 50; ++i) world.Ask({.channel = "", .chaincode = "cc" + std::to_string(i), .arguments = {"put"}});
  world.Ask({.channel = "", .chaincode = "_lifecycle", .arguments = {"QueryInstalledChaincodes", ""}});
  const auto answered = [&](const std::string& chaincode) {
    return world.peer.metrics()
        .GetTimeHistogram("endorser_proposal_duration", "",
                          {{"channel", ""}, {"chaincode", chaincode}, {"success", "false"}})
        .count();
  };
  EXPECT_EQ(answered("cc0"), 1U) << "a mistyped name is shown";
  EXPECT_EQ(answered("unknown"), 46U);
  EXPECT_EQ(answered(long_name), 0U);
  EXPECT_EQ(answered("_lifecycle"), 1U);
}

// Whose clients have a limit of their own.
TEST(ExecutedChaincodes, TheGatewayIsNoClientAmongOthers) {
  ExecutingWorld world({.max_calls = 10});
  std::vector<base::StatusCode> answers;
  std::vector<base::Handle> calls;
  for (int i = 0; i < 50; ++i) {
    calls.push_back(world.endorser->Answer(
        base::Bytes("nonsense"), [&](const base::UnaryResult& result) { answers.push_back(result.status.code); }));
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return answers.size() == 50; }, std::chrono::minutes(1)));
  EXPECT_EQ(std::ranges::count(answers, base::StatusCode::kResourceExhausted), 0);
}

TEST(ExecutedChaincodes, GiveUpWithTheService) {
  ExecutingWorld world;
  const auto call = world.connection->Unary("/protos.Endorser/ProcessProposal", base::Bytes("nonsense"), {},
                                            [](const base::UnaryResult&) {});
  world.world.scheduler().RunFor(std::chrono::milliseconds(1));
  world.endorser.reset();
  world.world.scheduler().RunFor(std::chrono::seconds(1));
}

}  // namespace
}  // namespace grapevine::services
