// Who may ask for snapshots, and what `peer snapshot` hears.
#include "services/queries/snapshot_service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/query_world.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class GivenRequests final : public SnapshotRequests {
 public:
  void Submit(std::uint64_t block, Done done) override {
    heard.push_back(fmt::format("submit {}", block));
    done({});
  }
  void Cancel(std::uint64_t block, Done done) override {
    heard.push_back(fmt::format("cancel {}", block));
    done(base::Fail(base::ErrorCode::kInvalid, "no snapshot request exists for block number {}", block));
  }
  std::vector<std::uint64_t> Pending() const override { return {7, 300}; }

  std::vector<std::string> heard;
};

struct SnapshotWorld : QueryWorld {
  base::UnaryResult Call(const std::string& method, const std::string& channel, std::uint64_t block,
                         const testnet::Member& signer) {
    const std::string header = wire::FieldWriter().Bytes(1, signer.SerializedIdentity()).Bytes(2, "nonce").Take();
    const std::string request = wire::FieldWriter().Bytes(1, header).Bytes(2, channel).Integer(3, block).Take();
    return CallRaw(method, wire::FieldWriter().Bytes(1, request).Bytes(2, signer.key.Sign(request)).Take());
  }
  base::UnaryResult CallRaw(const std::string& method, const std::string& request) {
    std::optional<base::UnaryResult> result;
    const auto call = connection->Unary("/protos.Snapshot/" + method, base::Bytes(request), {},
                                        [&](base::UnaryResult answered) { result = std::move(answered); });
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return result.has_value(); }, 5s));
    return result.value_or(base::UnaryResult{});
  }

  GivenRequests requests;
  SnapshotService snapshots{peer.environment(), peer.server(), local->msp, [this](const std::string& channel) {
                              return channel == "mychannel" ? &requests : nullptr;
                            }};
};

TEST(SnapshotServiceTest, AdministratorsAskForSnapshots) {
  SnapshotWorld world;
  EXPECT_TRUE(world.Call("Generate", "mychannel", 5, world.admin).status.ok());
  const base::UnaryResult cancelled = world.Call("Cancel", "mychannel", 6, world.admin);
  EXPECT_EQ(cancelled.status.code, base::StatusCode::kUnknown);
  EXPECT_EQ(cancelled.status.message, "no snapshot request exists for block number 6");
  EXPECT_THAT(world.requests.heard, ElementsAre("submit 5", "cancel 6"));
  EXPECT_EQ(world.Call("Generate", "other", 5, world.admin).status.message, "cannot find ledger for channel other");
  EXPECT_EQ(world.Call("QueryPendings", "mychannel", 0, world.admin).response.ToString(), "\x0a\x03\x07\xac\x02");
}

TEST(SnapshotServiceTest, NobodyElseDoes) {
  SnapshotWorld world;
  EXPECT_EQ(
      world.Call("Generate", "mychannel", 5, world.user).status.message,
      "failed verifying that the signed data identity satisfies local MSP principal during channelless check "
      "policy with policy [Admins]: [The identity is not an admin under this MSP [Org1MSP]: The identity does not "
      "contain OU [ADMIN], MSP: [Org1MSP]]");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(
        world.Call("Cancel", "mychannel", 5, world.network.organizations()[1].admin()).status.message,
        "failed deserializing signed data identity during channelless check policy with policy [Admins]: [expected "
        "MSP ID Org1MSP, received Org2MSP]");
  }
  EXPECT_EQ(world.Call("Generate", "", 5, world.admin).status.message, "missing channel ID");
  // The damage is in the signed request, in its content, or in the signature header.
  for (const char* malformed : {"garbage", "\x0a\x01\xff", "\x0a\x03\x0a\x01\xff"}) {
    EXPECT_THAT(world.CallRaw("Generate", malformed).status.message, HasSubstr("snapshot request"));
  }
  EXPECT_EQ(world.CallRaw("Generate", "").status.message, "missing signature header");
  const std::string header = wire::FieldWriter().Bytes(1, world.admin.SerializedIdentity()).Take();
  const std::string request = wire::FieldWriter().Bytes(1, header).Bytes(2, "mychannel").Take();
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.CallRaw("Generate", wire::FieldWriter().Bytes(1, request).Bytes(2, "forged").Take()).status.message,
              "The signature is invalid");
  }
  EXPECT_TRUE(world.requests.heard.empty());
  EXPECT_TRUE(world.Call("QueryPendings", "mychannel", 0, world.admin).status.ok());
  world.peer.executor().SetWallOffset(world.network.config().lifetime + 24h);
  for (const char* method : {"Generate", "Cancel", "QueryPendings"}) {
    EXPECT_THAT(world.Call(method, "mychannel", 5, world.user).status.message, HasSubstr("is not an admin"));
    EXPECT_EQ(world.Call(method, "mychannel", 5, world.admin).status.message, "client identity expired");
  }
}

TEST(SnapshotServiceTest, ARefusedClientTakesNoPlace) {
  SnapshotWorld world;
  for (int i = 0; i < 100; ++i) EXPECT_FALSE(world.Call("Generate", "mychannel", 5, world.user).status.ok());
  EXPECT_TRUE(world.Call("Generate", "mychannel", 5, world.admin).status.ok());
}

TEST(SnapshotServiceTest, EachRequestOfABurstIsAnsweredAndOnlyAHundredAreChecked) {
  SnapshotWorld world;
  const base::Bytes request(
      wire::FieldWriter().Bytes(1, wire::FieldWriter().Bytes(1, "\x0a\x01x").Bytes(2, "mychannel").Take()).Take());
  std::vector<std::string> refusals;
  std::vector<base::Handle> calls(101);
  for (base::Handle& call : calls) {
    call = world.connection->Unary("/protos.Snapshot/Generate", request, {},
                                   [&](const base::UnaryResult& result) { refusals.push_back(result.status.message); });
  }
  world.Settle();
  EXPECT_THAT(refusals, ::testing::Contains(HasSubstr("failed deserializing")).Times(100));
  EXPECT_THAT(refusals, ::testing::Contains(HasSubstr("too many requests")));
}

}  // namespace
}  // namespace grapevine::services
