// Backlogs and rescues at the pace of played followers (docs/protocol/mixed.md#pace).
#include "channel/marks.h"
#include "statetransfer/leader_push.h"
#include "statetransfer/ledger_world.h"
#include "statetransfer/rescue.h"

namespace grapevine::statetransfer {
namespace {

// The blocks are not valid, so the followers' own gossip neither commits nor forwards them.
class PaceTest : public LedgerTransferWorld {
 protected:
  struct Follower {
    std::uint64_t height = 1;
    bool commits = false;
    std::vector<std::uint64_t> received;
    comm::AcceptedMessages blocks;
  };

  // Builds a follower for each letter: Fabric (f), Grapevine (g), Grapevine with state transfer (t), or foreign (o).
  void Start(const std::string& letters, std::uint64_t height, bool is_sponsor = true) {
    adjust_options_ = [=, this](simulation::GossipPeerOptions& options) {
      const char letter = node_ == nullptr ? 'g' : letters[servers_.size()];
      options.gossip.channel = {.pull = {.pull_interval = 1h},
                                .repair_jitter_min = 1h,
                                .repair_jitter_max = 1h,
                                .announces_blocks = is_sponsor && (letter == 'g' || letter == 't'),
                                .has_state_transfer = letter == 't'};
    };
    const std::size_t own = std::min(letters.find('o'), letters.size());
    Build(own, letters.size() - own);
    GrowLedger(height);
    followers_.resize(letters.size());
    for (std::size_t i = 0; i < letters.size(); ++i) Play(i);
    parts_.emplace(
        PacedSender::Parts{node_->gossip(), *ledger_, std::bind_front(&PaceTest::Read, this), kChannel, 4s, 20});
  }

  void Play(std::size_t i) {
    server(i).Listen();
    server(i).play = [this, i](const Server::Request& probe) {
      probe.range.first < followers_[i].height ? Server::Serve(probe) : Server::Answer(probe, {});
    };
    followers_[i].blocks = gossip(i).AcceptUnvalidated("blocks", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::DataMessage>() != nullptr;
    });
    followers_[i].blocks.ReceiveAll([this, i](const comm::ReceivedMessagePtr& received) {
      Deliver(i, received->message().As<wire::DataMessage>()->payload.number);
    });
  }

  void Deliver(std::size_t i, std::uint64_t number) {
    Follower& follower = followers_[i];
    follower.received.push_back(number);
    if (follower.commits && number == follower.height) gossip(i).UpdateLedgerHeight(kChannel, ++follower.height);
  }

  base::Handle Read(std::uint64_t first, std::uint64_t last, std::size_t, ledger::Done<std::vector<base::Bytes>> done) {
    EXPECT_LE(first, last);
    ++reads_;
    base::Result<std::vector<base::Bytes>> blocks = std::vector(last - first + 1, block_);
    if (first == unreadable_) blocks = base::Fail(base::ErrorCode::kIo, "unreadable");
    return node_->host().executor().After(1ms, [blocks, done = std::move(done)]() mutable { done(blocks); });
  }

  // Starts a stream from block 1 up to `end` that waits for these followers.
  void Stream(const std::vector<std::size_t>& to, std::uint64_t end) {
    dropped_.clear();
    sender_.emplace(LoggingEnvironment(), *parts_,
                    PacedSender::Observers{
                        .send =
                            [this, to](std::uint64_t number, const msp::Block&) {
                              for (const std::size_t i : to) Deliver(i, number);
                            },
                        .dropped = [this](const comm::RemotePeer& peer,
                                          const std::string& reason) { dropped_ += peer.endpoint + " " + reason; }});
    for (const std::size_t i : to) sender_->Add(server(i).peer.pki_id(), 1);
    sender_->Seek(1);
    sender_->SendUpTo(end);
  }

  // Returns the blocks that the follower has received since the last call, such as "1-11 20-29".
  std::string Received(std::size_t i = 0) {
    const std::vector<std::uint64_t> numbers = std::exchange(followers_[i].received, {});
    std::string text;
    for (std::size_t at = 0; at < numbers.size(); ++at) {
      if (at == 0 || numbers[at - 1] + 1 != numbers[at]) text += (at == 0 ? "" : " ") + std::to_string(numbers[at]);
      if (at + 1 == numbers.size() || numbers[at] + 1 != numbers[at + 1]) text += "-" + std::to_string(numbers[at]);
    }
    return text;
  }
  std::string ReceivedAfter(base::Duration time) {
    RunFor(time);
    return Received();
  }
  double SecondsUntil(const std::function<bool()>& reached) {
    const base::SteadyTime since = Now();
    RunUntil(reached, 1min);
    return static_cast<double>((Now() - since) / 1ms) / 1000;
  }
  channel::GossipService& gossip(std::size_t i) { return server(i).peer.gossip(); }

  base::Bytes block_ = BlockOf(0);
  std::uint64_t unreadable_ = 0;
  int reads_ = 0;
  std::string dropped_;
  std::deque<Follower> followers_;
  std::optional<PacedSender::Parts> parts_;
  std::optional<PacedSender> sender_;
};

TEST_F(PaceTest, TheLeadDependsOnTheFollowersProgramDistanceAndBuffer) {
  struct Row {
    std::size_t follower;
    base::Duration latency;
    std::uint64_t buffer;
    const char* sent;
  };
  Start("fg", 110);
  for (const Row& row : {Row{0, 1ms, 20, "1-11"}, Row{0, 1ms, 5, "1-5"}, Row{1, 1ms, 20, "1-100"},
                         Row{0, 50ms, 20, "1-16"}, Row{0, 150ms, 50, "1-20"}}) {
    sender_.reset();
    world_.network().SetDefaultLink({.latency_min = row.latency, .latency_max = row.latency});
    node_->gossip().comm().CloseConn(server(0).peer.pki_id());
    RunFor(8s);
    parts_->buffer_blocks = row.buffer;
    Stream({row.follower}, 110);
    RunFor(1s);
    EXPECT_EQ(Received(row.follower), row.sent);
  }
}

TEST_F(PaceTest, AQuickFollowerGetsABacklogInOrderWithinASecondAndThenSteadyBlocksWithoutProbes) {
  Start("f", 110);
  followers_[0].commits = true;
  Stream({0}, 110);
  EXPECT_EQ(ReceivedAfter(500ms), "1-109");
  EXPECT_EQ(reads_, 3);
  RunFor(20s);
  server(0).requests.clear();
  for (std::uint64_t number = 110; number < 117; ++number) sender_->Offer(number, block_);
  EXPECT_EQ(Received(), "110-116");
  sender_->SendUpTo(118);  // The ledger does not have that block yet.
  RunFor(10s);
  EXPECT_TRUE(server(0).requests.empty());
  EXPECT_EQ(dropped_, "");
}

TEST_F(PaceTest, AFollowerIsGivenUpInTheDocumentedTime) {
  Start("f", 30);
  const auto expect_drop = [&](std::uint64_t end, double seconds, const std::string& reason) {
    Stream({0}, end);
    EXPECT_NEAR(SecondsUntil([&] { return !dropped_.empty(); }), seconds, 0.26) << reason;
    EXPECT_TRUE(dropped_.starts_with("server0:7051 it does not " + reason)) << dropped_;
    EXPECT_EQ(ReceivedAfter(10ms), "1-" + std::to_string(end - 1));
  };
  expect_drop(30, 8, "commit");
  EXPECT_NEAR(static_cast<double>(server(0).requests.size()), 10, 1) << "the pauses between early probes double";
  server(0).play = [](const Server::Request& probe) { Server::Answer(probe, {}, probe.nonce() + 1); };
  expect_drop(30, 2, "answer");
  expect_drop(10, 8, "commit");  // Its silence holds no block back.
  world_.network().AddSite({&server(0).peer.host()}, {.upload = 10'000});
  Server::Serve(server(0).requests[0], 200'000);
  expect_drop(30, 8, "commit");  // Its answer may be behind that message.
  server(0).peer.Crash(simulation::CrashKind::kProcess);
  node_->gossip().comm().CloseConn(server(0).peer.pki_id());
  expect_drop(30, 0.5, "answer");
}

TEST_F(PaceTest, ASlowFollowerIsGivenUpOnlyWhenItHasHeldAnotherOneBackForTwoMinutes) {
  Start("fff", 200);
  followers_[1].commits = true;
  followers_[2].height = 200;
  Advertise({1, 1, 200});
  for (const std::size_t other : {2U, 1U}) {
    followers_[0].height = 1;
    Stream({0, other}, 200);
    int seconds = 0;
    for (; seconds < 150 && dropped_.empty(); seconds += 6) {
      followers_[0].height += 7;
      RunFor(6s);
    }
    EXPECT_EQ(dropped_, other == 1 ? "server0:7051 it holds other peers back" : "");
    EXPECT_GE(seconds, 120);
  }
}

TEST_F(PaceTest, TheFirstProbeCorrectsAnOldHeight) {
  Start("f", 60);
  followers_[0].height = 60;
  Stream({0}, 60);
  EXPECT_EQ(ReceivedAfter(1s), "1-11 49-59");
  EXPECT_EQ(server(0).requests.size(), 1U);
  EXPECT_EQ(sender_->HeightOf(server(0).peer.pki_id()), 56U);
}

TEST_F(PaceTest, AStateInfoMakesUpForALostProbe) {
  Start("f", 30);
  Stream({0}, 30);
  RunFor(15ms);
  server(0).play = nullptr;
  Advertise({5});
  EXPECT_EQ(ReceivedAfter(3s), "1-15");
  EXPECT_EQ(server(0).requests.size(), 3U);
}

TEST_F(PaceTest, AFollowerThatLeavesOrDiesIsForgottenAndAPeerThatLeavesStops) {
  Start("fff", 30);
  parts_->state_info_interval = 1min;
  Stream({0, 1}, 30);
  RunFor(1s);
  gossip(0).LeaveChannel(kChannel);
  server(1).peer.Stop();
  EXPECT_EQ(ReceivedAfter(10s), "1-29");
  EXPECT_EQ(dropped_, "");
  Stream({2}, 30);
  node_->gossip().LeaveChannel(kChannel);
  RunFor(1s);
  EXPECT_EQ(sender_->unsent(), 0U);
  EXPECT_EQ(Received(2), "");
}

TEST_F(PaceTest, AnUnreadableBlockEndsTheStreamOnlyForTheFollowersThatLackIt) {
  Start("ff", 5);
  Advertise({2, 1});
  unreadable_ = 1;
  Stream({0, 1}, 5);
  EXPECT_EQ(ReceivedAfter(100ms), "2-4");
  EXPECT_EQ(dropped_, "server1:7051 unreadable");
}

// ---- Backlogs

class BacklogPaceTest : public PaceTest {
 protected:
  LeaderPush& leader() {
    if (!leader_) leader_.emplace(LoggingEnvironment(), *parts_, [this] { return may_push_; });
    return *leader_;
  }
  // Returns the number of blocks that gossip has had by then.
  std::uint64_t Push(std::uint64_t count, base::Duration pause = 1ms) {
    for (; count > 0; --count) {
      leader().Push(next_++, block_);
      RunFor(pause);
    }
    return std::max<std::uint64_t>(node_->gossip().FindChannel(kChannel)->blocks().window_end(), 1) - 1;
  }
  // Pushes 30 blocks before the follower starts.
  void PushEarly(const std::string& letter) {
    Start(letter, 40);
    server(0).peer.Stop();
    RunFor(10s);
    EXPECT_EQ(Push(30), 0U);
    server(0).peer.Restart();
    Play(0);
    ASSERT_TRUE(RunUntil([&] { return !node_->gossip().PeersOfChannel(kChannel).empty(); }, 20s));
    RunFor(200ms);
  }

  std::uint64_t next_ = 1;
  bool may_push_ = true;
  std::optional<LeaderPush> leader_;
};

TEST_F(BacklogPaceTest, SteadyBlocksLeaveAtOnceAndTenWithinATenthOfASecondArePaced) {
  Start("f", 1);
  EXPECT_EQ(Push(30, 12ms), 30U);
  EXPECT_EQ(ReceivedAfter(1s), "1-30");
  EXPECT_TRUE(server(0).requests.empty());
  EXPECT_EQ(Push(30, 11ms), 39U);
}

TEST_F(BacklogPaceTest, AFollowerIsGivenUpForOneBacklogOnly) {
  Start("f", 1);
  leader().ExpectBacklog();
  EXPECT_EQ(Push(30, 250ms), 11U);
  RunFor(1s);
  EXPECT_EQ(Push(20), 50U);
  EXPECT_EQ(log_.With("without waiting for server0:7051").size(), 1U);
  Advertise({51});
  RunFor(5s);
  EXPECT_EQ(Push(30), 61U);
}

TEST_F(BacklogPaceTest, PacingEndsWhenNoBacklogHasWaitedForFourSeconds) {
  Start("f", 1);
  leader().ExpectBacklog();
  EXPECT_EQ(Push(16, 200ms), 11U);
  followers_[0].height = 12;
  RunFor(3s);
  EXPECT_LT(Push(4, 20ms), 20U) << "the backlog has prolonged the pacing";
  followers_[0].height = 20;
  RunFor(5s);
  EXPECT_EQ(Push(20, 20ms), 40U);
}

TEST_F(BacklogPaceTest, OnlyAFollowerThatHasKeptUpIsWaitedFor) {
  Start("f", 1);
  EXPECT_EQ(Push(12, 1s), 12U);
  RunFor(9s);
  EXPECT_EQ(Push(20), 32U);
  Advertise({22});  // Its window still reaches the next block.
  RunFor(10s);
  leader().ExpectBacklog();
  EXPECT_EQ(Push(20), 32U);
}

TEST_F(BacklogPaceTest, AStuckFollowerIsNotLoggedWithoutABacklog) {
  Start("f", 1);
  leader().ExpectBacklog();
  Push(1, 10s);
  EXPECT_TRUE(log_.lines.empty());
}

TEST_F(BacklogPaceTest, NeitherAPeerWithStateTransferNorAForeignOneIsServedOrWaitedFor) {
  Start("to", 10);
  next_ = 10;
  EXPECT_EQ(Push(120), 129U);
  EXPECT_EQ(ReceivedAfter(10ms), "10-129");
}

TEST_F(BacklogPaceTest, APeerThatIsNoSponsorDoesNotPace) {
  Start("f", 1, /*is_sponsor=*/false);
  EXPECT_EQ(Push(30), 30U);
}

TEST_F(BacklogPaceTest, ANewLeaderContinuesAtItsHighestSiblingAndStopsWhenItMayNotPush) {
  Start("ffo", 40);
  Advertise({15, 1, 30});
  next_ = 40;
  Push(1);
  EXPECT_EQ(ReceivedAfter(100ms), "15-25");
  may_push_ = false;
  followers_[0].height = 26;
  RunFor(1s);
  may_push_ = true;
  EXPECT_EQ(ReceivedAfter(10s), "");
}

TEST_F(BacklogPaceTest, ALeaderWaitsThirtySecondsForItsFirstSibling) {
  Start("o", 40);
  EXPECT_EQ(Push(29, 1s), 0U);
  RunFor(1100ms);
  EXPECT_EQ(Push(0), 29U);
  EXPECT_EQ(Push(1), 30U);
}

TEST_F(BacklogPaceTest, ALeaderThatHasKnownASiblingWaitsForNoOther) {
  Start("f", 1);
  Push(1);
  server(0).peer.Stop();
  RunFor(10s);
  EXPECT_EQ(Push(1), 2U);
}

TEST_F(BacklogPaceTest, EarlyBlocksArePacedForAFabricSibling) {
  PushEarly("f");
  EXPECT_EQ(Received(), "1-11");
}

TEST_F(BacklogPaceTest, EarlyBlocksOnlyEnterTheWindowForASiblingWithStateTransfer) {
  PushEarly("t");
  EXPECT_EQ(Push(0), 30U);
  Push(1);
  EXPECT_EQ(ReceivedAfter(10ms), "31-31");
}

// ---- Rescues

class RescuePaceTest : public PaceTest {
 protected:
  void StartRescuer() {
    rescue_.emplace(LoggingEnvironment(), *parts_, [this](bool is_on) { is_fetching_ = is_on; });
  }
  void SetRescuer(std::size_t i, bool is_rescuer = true) {
    gossip(i).FindChannel(kChannel)->state_infos().SetRole(channel::kRescueRole, is_rescuer);
  }
  double SecondsUntilPush() {
    Received();
    return SecondsUntil([&] { return !followers_[0].received.empty(); });
  }

  bool is_fetching_ = false;
  std::optional<Rescue> rescue_;
};

TEST_F(RescuePaceTest, StalledSiblingsAreSuppliedAndFabricsAreNamedUntilTheyRestart) {
  Start("fggfo", 30);
  SetRescuer(2);
  Advertise({1, 5, 1, 30});
  followers_[1].height = 5;
  for (Follower& follower : followers_) follower.commits = true;
  StartRescuer();
  EXPECT_NEAR(SecondsUntilPush(), 8.5, 0.1);
  EXPECT_EQ(ReceivedAfter(5s), "1-29");
  EXPECT_EQ(Received(1), "5-29");
  EXPECT_EQ(Counted("rescue_blocks"), 29U + 25U);
  EXPECT_EQ(log_.With("is stalled").size(), 2U);
  EXPECT_TRUE(
      channel::HasRole(gossip(0).FindChannel(kChannel)->state_infos().Find(node_->pki_id()), channel::kRescueRole));
  EXPECT_TRUE(rescue_->trouble().contains(": server0:7051;")) << rescue_->trouble();
  server(0).peer.Stop();
  server(0).peer.Restart();
  gossip(0).UpdateLedgerHeight(kChannel, 30);
  RunFor(10s);
  EXPECT_EQ(rescue_->trouble(), "");
}

TEST_F(RescuePaceTest, EachSmallerRescuerThatCouldHelpGetsEightSeconds) {
  Start("fgggg", 5);
  std::size_t smaller = 1;
  while (servers_.at(smaller)->peer.pki_id() > node_->pki_id()) ++smaller;
  for (const std::string state : {"behind", "no rescuer", "helps", "dead"}) {
    rescue_.reset();
    SetRescuer(smaller, state != "no rescuer");
    gossip(smaller).UpdateLedgerHeight(kChannel, state == "behind" ? 1 : 5);
    RunFor(5s);
    StartRescuer();
    if (state == "dead") server(smaller).peer.Stop();
    EXPECT_NEAR(SecondsUntilPush(), state == "helps" ? 16.5 : 8.5, 0.1) << state;
  }
}

TEST_F(RescuePaceTest, ARescueEndsAfterTwoMinutesAndASuccessResetsThePauses) {
  Start("f", 2);
  StartRescuer();
  RunFor(18s);
  followers_[0].commits = true;
  EXPECT_NEAR(SecondsUntilPush(), 7, 0.6);
  RunFor(110s);
  GrowLedger(3);
  EXPECT_LT(SecondsUntilPush(), 0.6);
  RunFor(15s);
  followers_[0].commits = false;
  GrowLedger(4);
  EXPECT_NEAR(SecondsUntilPush(), 8, 0.6);
  RunFor(10s);
  EXPECT_EQ(log_.With("not rescuing server0:7051 for 8 s").size(), 2U);
}

TEST_F(RescuePaceTest, AFabricSiblingThatNeedsTheBlocksNextGetsThemUnlessItIsPausedOrDead) {
  Start("ffgff", 40);
  followers_[0].commits = true;
  Advertise({1, 1, 1, 11, 10});
  StartRescuer();
  RunFor(1s);
  server(4).peer.Stop();
  Advertise({1, 10, 10, 10});
  SecondsUntilPush();
  EXPECT_EQ(ReceivedAfter(400ms), "1-20") << "the stream waits for the second receiver too";
  EXPECT_EQ(Received(1), "10-20");
  EXPECT_EQ(Counted("rescue_blocks"), 31U);
  EXPECT_EQ(log_.lines.size(), 1U);
}

TEST_F(RescuePaceTest, ASiblingThatBecomesARescuerOrLosesBlocksNoLongerHoldsTheStream) {
  Start("fgf", 110);
  followers_[0].commits = true;
  Advertise({1, 1, 2});
  StartRescuer();
  SecondsUntilPush();
  SetRescuer(1);
  gossip(2).UpdateLedgerHeight(kChannel, 1);
  EXPECT_EQ(ReceivedAfter(6s), "1-109");
  EXPECT_EQ(log_.With("its height has decreased").size(), 1U);
}

TEST_F(RescuePaceTest, ARescuerFetchesFromWhenItStallsForAsLongAsItIsBehind) {
  Start("f", 1);
  Advertise({50});
  StartRescuer();
  for (std::uint64_t height = 2; height < 5; ++height) {
    RunFor(3s);
    GrowLedger(height);
  }
  EXPECT_NEAR(SecondsUntil([&] { return is_fetching_; }), 4.5, 0.1);
  RunFor(130s);
  EXPECT_EQ(log_.With("fetching").size(), 1U);
}

}  // namespace
}  // namespace grapevine::statetransfer
