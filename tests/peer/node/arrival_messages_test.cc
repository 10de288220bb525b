// What nodes tell one another about the ways of blocks.
#include "node/arrivals/arrival_messages.h"

#include <gtest/gtest.h>

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;  // NOLINT

TEST(ArrivalMessages, SayWhatWasMeant) {
  const auto question = DecodeArrivalQuestion(
      Encode(ArrivalQuestion{.identity = base::Bytes("me"), .signature = base::Bytes("really"), .next = 7}));
  ASSERT_TRUE(question);
  EXPECT_EQ(question->identity.view(), "me");
  EXPECT_EQ(question->signature.view(), "really");
  EXPECT_EQ(question->next, 7U);

  const auto peer = *wire::PkiId::From(std::string(wire::PkiId::kSize, 'p'));
  ArrivalAnswer said{.now = base::SteadyTime(5s), .next = 8, .arrivals = {}};
  said.arrivals.push_back(
      {.time = base::SteadyTime(4s), .channel = "mychannel", .number = 3, .way = ArrivalWay::kGossip, .peer = peer});
  said.arrivals.push_back(
      {.time = base::SteadyTime(3s), .channel = {}, .way = ArrivalWay::kOrderer, .orderer = "orderer:7050"});
  const auto answer = DecodeArrivalAnswer(Encode(said));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->now, said.now);
  EXPECT_EQ(answer->next, 8U);
  ASSERT_EQ(answer->arrivals.size(), 2U);
  EXPECT_EQ(answer->arrivals[0].time, said.arrivals[0].time);
  EXPECT_EQ(answer->arrivals[0].channel, "mychannel");
  EXPECT_EQ(answer->arrivals[0].number, 3U);
  EXPECT_EQ(answer->arrivals[0].way, ArrivalWay::kGossip);
  EXPECT_EQ(answer->arrivals[0].peer, peer);
  EXPECT_EQ(answer->arrivals[1].orderer, "orderer:7050");
}

TEST(ArrivalMessages, AreRefusedIfMalformedOrTooLarge) {
  EXPECT_FALSE(DecodeArrivalQuestion(base::Bytes("\x0a\x05me")));
  EXPECT_FALSE(DecodeArrivalAnswer(base::Bytes("\x0a\x05me")));
  const std::string last_moment = "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01";
  EXPECT_FALSE(DecodeArrivalAnswer(base::Bytes(last_moment)));
  EXPECT_FALSE(DecodeArrivalAnswer(base::Bytes(std::string(kMaxAnswerBytes + 1, '\0'))));
  const ArrivalAnswer many{.now = {}, .next = 0, .arrivals = std::vector<BlockArrival>(kMaxAnswerArrivals + 1)};
  EXPECT_FALSE(DecodeArrivalAnswer(Encode(many)));
}

}  // namespace
}  // namespace grapevine::node
