// What answers take of the bounds, and give back.
#include "statetransfer/answer_turns.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "simulation/world.h"

namespace grapevine::statetransfer {
namespace {

using namespace std::chrono_literals;

class AnswerTurnsTest : public ::testing::Test {
 protected:
  // Answers to it are on their way until the test lets them arrive.
  comm::ReceivedMessagePtr Request(char peer) {
    auto connection = std::make_shared<comm::ConnectionInfo>();
    connection->pki_id = *wire::PkiId::From(std::string(wire::PkiId::kSize, peer));
    return std::make_shared<comm::ReceivedMessage>(
        wire::Envelope(), wire::NewMessage(wire::StateRequest{1, 2}, "mychannel", 1), std::move(connection),
        std::make_shared<const comm::ReceivedMessage::Responder>(
            [this, peer](const wire::Envelope&, base::Handle on_its_way) {
              on_their_way_.emplace(peer, std::move(on_its_way));
            }));
  }
  // Answers the next request; the bytes that it might take. 0: nobody has a turn.
  std::size_t Answer() {
    const auto id = turns_.Next();
    if (!id) return 0;
    const std::size_t bytes = turns_.Reserve(*id);
    turns_.Respond(*id, answer_);
    return bytes;
  }

  simulation::World world_{1};
  int told_ = 0;
  AnswerTurns turns_{world_.AddHost("node").executor(),
                     {.max_requests = 100,
                      .max_requests_per_peer = 50,
                      .max_answers = 2,
                      .max_answers_per_peer = 3,
                      .max_answer_bytes = 1000,
                      .max_unsent_bytes = 2000},
                     [this] { ++told_; }};
  const wire::Envelope answer_ = wire::Envelope::Make(base::Bytes(std::string(400, 'x')));
  std::multimap<char, base::Handle> on_their_way_;  // by peer
};

TEST_F(AnswerTurnsTest, WhatHasArrivedTakesNothingMore) {
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(turns_.Push(Request('a')));
    ASSERT_EQ(Answer(), 500U) << i;
    on_their_way_.clear();
  }
}

// As when the requester turns out to be no member, or the node has no room.
TEST_F(AnswerTurnsTest, ATurnThatIsDroppedTakesNothingMore) {
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(turns_.Push(Request('a')));
    const auto id = turns_.Next();
    ASSERT_TRUE(id) << i;
    ASSERT_EQ(turns_.Reserve(*id), 500U) << i;
    turns_.Drop(*id);
  }
}

// Three answers to it are on their way; the fourth has its turn when one of them has arrived.
TEST_F(AnswerTurnsTest, WhoReadsSlowlyWaitsForItselfAndIsNotForgotten) {
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(turns_.Push(Request('a')));
  for (int i = 0; i < 3; ++i) EXPECT_GT(Answer(), 0U);
  EXPECT_EQ(Answer(), 0U);
  ASSERT_TRUE(turns_.Push(Request('b')));
  EXPECT_GT(Answer(), 0U) << "others do not wait";
  for (int round = 1; round <= 2; ++round) {
    on_their_way_.erase(on_their_way_.find('a'));
    world_.scheduler().RunFor(1s);
    EXPECT_EQ(told_, round);
    EXPECT_GT(Answer(), 0U);
    EXPECT_EQ(Answer(), 0U);
  }
  on_their_way_.clear();
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(told_, 2) << "nobody waits";
}

TEST_F(AnswerTurnsTest, SoManyAreMadeAtATimeWhoeverAsks) {
  for (const char peer : {'a', 'b', 'c'}) ASSERT_TRUE(turns_.Push(Request(peer)));
  const auto first = turns_.Next();
  ASSERT_TRUE(first);
  EXPECT_TRUE(turns_.Next());
  EXPECT_FALSE(turns_.Next());
  turns_.Drop(*first);
  EXPECT_TRUE(turns_.Next());
}

}  // namespace
}  // namespace grapevine::statetransfer
