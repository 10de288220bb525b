// A peer whose processors cannot keep up with its clients' transactions delays calls, and aborts none.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "node/serving_node.h"

namespace grapevine::node {
namespace {

class SlowProcessors : public ::testing::Test, public ServingNode {};

TEST_F(SlowProcessors, NoEndorsementIsAbortedWhileBlocksComeFasterThanTheyAreValidated) {
  host.workers().SetCosts({.sign = 1ms, .verify = 2ms, .block = 200ms, .disk = 2ms});
  std::vector<Call> calls;
  for (int block = 0; block < 40; ++block) {
    // The blocks are small, so this stands for the time that large values take.
    if (block % 20 == 0) {
      for (const auto kind : {base::WorkKind::kValidate, base::WorkKind::kCatchUp}) host.workers().Stall(kind, 7s);
    }
    Store(blocks.Next({.value_bytes = 1}));
    wire::FieldWriter request;
    request.Bytes(2, kChannel).Bytes(3, Proposal(testing::kChaincode, {"get"}, own.users[1]));
    calls.push_back(Stream("/gateway.Gateway/Endorse", request.Bytes(4, "Org1MSP").Take()));
  }
  ASSERT_LT(channel().committer()->height(), height());
  ASSERT_TRUE(
      RunUntil([&] { return std::ranges::all_of(calls, [](auto& call) { return call().status.has_value(); }); }));
  for (const Call& call : calls) EXPECT_TRUE(call().status->ok()) << call().status->details;
}

}  // namespace
}  // namespace grapevine::node
