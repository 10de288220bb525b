// The members that a channel of many organisations tells and asks in turn.
#include "channel/state_info_schedule.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "channel/marks.h"

namespace grapevine::channel {
namespace {

using Turn = StateInfoSchedule::Members;

class StateInfoScheduleTest : public ::testing::Test {
 protected:
  static spreading::Peer PeerOf(char letter) {
    spreading::Peer peer;
    peer.pki_id = *wire::PkiId::From(std::string(wire::PkiId::kSize, letter));
    return peer;
  }
  void Cache(const spreading::Peer& peer, wire::PeerTime timestamp) {
    cache_.Put({.peer = peer, .properties = {}, .timestamp = timestamp, .state_info = {}});
  }
  Turn TellAt(int second) { return schedule_.ToTell({&a_, &c_, &d_}, base::SteadyTime(std::chrono::seconds(second))); }

  const spreading::Peer a_ = PeerOf('a');
  const spreading::Peer self_ = PeerOf('b');
  const spreading::Peer c_ = PeerOf('c');
  const spreading::Peer d_ = PeerOf('d');
  StateInfoCache cache_;
  StateInfoSchedule schedule_{cache_, self_.pki_id};
};

TEST_F(StateInfoScheduleTest, TellsEachJoinedMemberTwiceAndAgainAfterAChangeOrItsRestart) {
  Cache(a_, {1, 1});
  Cache(c_, {1, 1});
  EXPECT_EQ(TellAt(0), Turn()) << "nothing is published yet";
  Cache(self_, {1, 1});
  EXPECT_EQ(TellAt(4), (Turn{&a_, &c_}));
  EXPECT_EQ(TellAt(8), Turn());
  EXPECT_EQ(TellAt(16), (Turn{&a_, &c_}));
  EXPECT_EQ(TellAt(40), Turn());
  Cache(a_, {1, 2});
  Cache(c_, {2, 1});
  EXPECT_EQ(TellAt(44), Turn{&c_});
  Cache(self_, {1, 2});
  EXPECT_EQ(TellAt(48), Turn{&a_}) << "no member can raise the rate by restarting";
  EXPECT_EQ(TellAt(56), Turn{&c_});
}

TEST_F(StateInfoScheduleTest, AMemberThatSendsSummariesIsToldOfARisingHeightOnlyOnceAMinute) {
  const wire::Envelope with_role = wire::Envelope::Make(WithRoles({}, kSummaryRole));
  cache_.Put({.peer = a_, .properties = {}, .timestamp = {1, 1}, .state_info = with_role});
  Cache(c_, {1, 1});
  ChannelMember own{.peer = self_, .properties = {}, .timestamp = {1, 1}, .state_info = {}};
  const auto rise_and_tell = [&](int second) {
    own.timestamp.sequence = ++own.properties.ledger_height;
    cache_.Put(own);
    return TellAt(second);
  };
  EXPECT_EQ(rise_and_tell(0), (Turn{&a_, &c_}));
  EXPECT_EQ(rise_and_tell(12), Turn{&c_});
  EXPECT_EQ(rise_and_tell(60), (Turn{&a_, &c_}));
  own.properties.chaincodes = {{.name = "assets"}};
  EXPECT_EQ(rise_and_tell(64), Turn());
  EXPECT_EQ(rise_and_tell(72), (Turn{&a_, &c_})) << "a new chaincode does not wait";
  EXPECT_EQ(rise_and_tell(84), Turn{&c_});
  EXPECT_EQ(TellAt(88), Turn{&a_}) << "the last height does not wait";
}

TEST_F(StateInfoScheduleTest, AsksJoinedMembersAndOthersInTurn) {
  Cache(a_, {1, 1});
  Cache(c_, {1, 1});
  EXPECT_EQ(schedule_.ToAsk({&a_, &c_, &d_}), (Turn{&c_, &d_}));
  EXPECT_EQ(schedule_.ToAsk({&a_, &c_, &d_}), (Turn{&a_, &d_}));
  EXPECT_EQ(schedule_.ToAsk({&a_, &c_}), Turn{&c_});
  EXPECT_EQ(schedule_.ToAsk({}), Turn());
}

TEST_F(StateInfoScheduleTest, TellsAMemberAgainAfterItsAbsenceButNotAfterItHasLeft) {
  Cache(self_, {1, 1});
  Cache(a_, {1, 1});
  cache_.Put({.peer = c_, .properties = {.left_channel = true}, .timestamp = {1, 1}, .state_info = {}});
  EXPECT_EQ(TellAt(0), Turn{&a_});
  EXPECT_EQ(TellAt(10), Turn{&a_});
  EXPECT_EQ(schedule_.ToTell({}, base::SteadyTime(std::chrono::seconds(20))), Turn());
  EXPECT_EQ(TellAt(30), Turn{&a_});
}

}  // namespace
}  // namespace grapevine::channel
