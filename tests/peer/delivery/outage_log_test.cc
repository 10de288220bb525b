// What an operator reads of outages of the ordering service.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "delivery/deliver_client_world.h"

namespace grapevine::delivery {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::StartsWith;

constexpr char kBegins[] = "WARN channel 'mychannel': no blocks from the ordering service: ";

class OutageLogTest : public ::testing::Test {
 protected:
  // An orderer that gives blocks.
  void StartDelivery() {
    world_.AddOrderer();
    world_.chain.Order();
    world_.Start();
    ASSERT_TRUE(world_.RunUntil([&] { return world_.Complete(); }, 5s));
    EXPECT_THAT(lines(), ElementsAre(HasSubstr("BlockDeliverer for channel `mychannel`"),
                                     "INFO channel 'mychannel': receiving blocks from orderer0:7051"));
    lines().clear();
  }
  void Break() { world_.world.network().ResetConnections(world_.host, *world_.hosts[0]); }
  std::vector<std::string>& lines() { return world_.log.lines; }

  DeliverClientWorld world_;
};

TEST_F(OutageLogTest, AnOutageIsTwoLines) {
  StartDelivery();
  world_.hosts[0]->SetListening(false);
  Break();
  world_.RunFor(20s);
  EXPECT_THAT(lines(), ElementsAre(StartsWith(kBegins + std::string("orderer0:7051: the stream ended: "))));
  world_.hosts[0]->SetListening(true);
  world_.chain.Order();
  ASSERT_TRUE(world_.RunUntil([&] { return world_.Complete(); }, 10s));
  ASSERT_EQ(lines().size(), 2U);
  EXPECT_THAT(lines()[1], MatchesRegex("INFO channel 'mychannel': receiving blocks again, from orderer0:7051, after "
                                       "2[0-9]\\.[0-9] s \\(failures: [0-9]+\\)"));
  world_.RunFor(1h);
  EXPECT_EQ(lines().size(), 2U);
}

// No block need come to end it: there may be none for hours.
TEST_F(OutageLogTest, AnOpenStreamIsEnough) {
  StartDelivery();
  Break();
  world_.RunFor(1min);
  ASSERT_EQ(lines().size(), 2U);
  EXPECT_THAT(lines()[1], HasSubstr("receiving blocks again, from orderer0:7051, after 0.1 s (failures: 1)"));
}

// A stream that is refused at once is none.
TEST_F(OutageLogTest, RefusalsAreOneOutage) {
  StartDelivery();
  world_.orderers[0]->Behave({.status = DeliverStatus::kForbidden});
  Break();
  world_.RunFor(30min);
  EXPECT_THAT(lines(), ElementsAre(StartsWith(kBegins)));
}

TEST_F(OutageLogTest, OutagesWithoutEndDoNotFillTheLog) {
  StartDelivery();
  for (int i = 0; i < 200; ++i) {
    Break();
    world_.chain.Order();
    ASSERT_TRUE(world_.RunUntil([&] { return world_.Complete(); }, 10s));
  }
  EXPECT_GE(lines().size(), 2U);
  EXPECT_LE(lines().size(), 2U * 20U);
}

}  // namespace
}  // namespace grapevine::delivery
