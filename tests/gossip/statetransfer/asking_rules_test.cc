// Which peer is asked for which blocks, and when (docs/protocol/state-transfer.md#asking).
#include "statetransfer/ledger_world.h"
#include "statetransfer/nonces.h"
#include "statetransfer/state_responder.h"

namespace grapevine::statetransfer {
namespace {

// The servers answer only when the test says so.
class AskingRulesTest : public LedgerTransferWorld {
 protected:
  void Start(const std::vector<std::uint64_t>& heights, StateTransferLimits limits = {},
             StateTransferConfig config = {.enabled = true}) {
    if (servers_.empty()) Build(heights.size());
    for (const auto& one : servers_) one->play = nullptr;
    Advertise(heights);
    asking_.emplace(LoggingEnvironment(), StateTransferParts{node_->gossip(), *crypto_, *sink_}, kChannel, config,
                    limits);
  }

  // Runs for this time, and returns the ranges that the server was asked for since the last call.
  std::string Asked(base::Duration time = 10ms, std::size_t index = 0) {
    RunFor(time);
    std::string ranges;
    for (std::size_t& seen = seen_[index]; seen < server(index).requests.size(); ++seen) {
      const BlockRange range = server(index).requests[seen].range;
      ranges += (ranges.empty() ? "" : " ") + std::to_string(range.first) + "-" + std::to_string(range.last);
    }
    return ranges;
  }
  const Server::Request& last(std::size_t index = 0) {
    return server(index).requests.at(server(index).requests.size() - 1);
  }
  // Answers the last request with these blocks; a negative number stands for an invalid block.
  void Answer(const std::vector<int>& numbers, std::size_t index = 0) {
    std::vector<wire::BlockPayload> payloads;
    for (const int number : numbers)
      payloads.push_back(Server::Payload(std::abs(number), BlockOf(std::max(number, 0))));
    Server::Answer(last(index), std::move(payloads));
  }

  static constexpr StateTransferLimits kOneRange{
      .max_requests = 1, .small_gap_blocks = 0, .first_request_blocks = 11, .max_far_requests = 1};
  std::map<std::size_t, std::size_t> seen_;
  std::optional<StateTransfer> asking_;
};

TEST_F(AskingRulesTest, EachTransferBeginsWithOneBlockAndIsLoggedAndCounted) {
  Start({13});
  server(0).play = [](const Server::Request& request) { Server::Serve(request, 100); };
  EXPECT_EQ(Asked(21s), "1-1 2-12");
  Advertise({25});
  EXPECT_EQ(Asked(1s), "13-13 14-24");
  EXPECT_EQ(log_.With("no known peer has more").size(), 2U);
  EXPECT_EQ(Counted("requests"), 4U);
  EXPECT_EQ(Counted("blocks_received"), 24U);
  EXPECT_EQ(Counted("bytes_received"), 2400U);
  Server::Answer(last(), {}, ComparisonNonce(world_.random()));
  RunFor(10ms);
  EXPECT_EQ(Refused("nonce"), 0U) << "that answer belongs to a comparison";
}

TEST_F(AskingRulesTest, ASmallGapIsAskedForWhenGossipStopsAdvancing) {
  Start({8});
  for (std::uint64_t next = 2; next < 5; ++next) {
    EXPECT_EQ(Asked(900ms), "");
    sink_->SetNext(next);
  }
  EXPECT_EQ(Asked(1400ms), "4-4");
  Answer({4});
  EXPECT_EQ(Asked(), "5-7");
}

TEST_F(AskingRulesTest, ASmallGapThatClosesIsNotLogged) {
  Start({3});
  RunFor(500ms);
  sink_->SetNext(3);
  RunFor(12s);
  EXPECT_TRUE(log_.lines.empty());
}

TEST_F(AskingRulesTest, ARescueAsksOnlyTheOwnOrganisation) {
  Build(1, 1);
  Start({20, 50}, {.own_organization_only = true});
  EXPECT_EQ(Asked(), "1-1");
  EXPECT_EQ(asking_->progress().target, 20U);
}

TEST_F(AskingRulesTest, ATimeoutHalvesTheRangeAndALateAnswerEndsThePauseAndAGoodBlockTheBlame) {
  Start({40}, kOneRange);
  EXPECT_EQ(Asked(4s), "1-11");
  sink_->held = true;
  Server::Serve(last());
  EXPECT_EQ(Asked(), "12-16");
  sink_->Advance();
  Server::Serve(last());
  EXPECT_EQ(Asked(5900ms), "17-26");
  EXPECT_EQ(Asked(200ms), "17-21");
}

TEST_F(AskingRulesTest, APeerThatCannotBeReachedIsReplacedAtOnceAndItsHeightIsNoGoal) {
  Start({40, 1}, kOneRange, {.enabled = true, .check_interval = 1h, .response_timeout = 1h});
  Advertise({40, 5});
  RunFor(1s);
  server(0).peer.Stop();
  ASSERT_TRUE(RunUntil([&] { return node_->gossip().Peers().size() == 1; }, 30s));
  EXPECT_EQ(Asked(10ms, 1), "1-4");
  Server::Serve(last(1));
  RunFor(1s);
  EXPECT_FALSE(asking_->progress().active);
}

TEST_F(AskingRulesTest, AfterItsAttemptsARangeWaitsForTheNextComparisonAndTheLogNamesTheCause) {
  Start({40}, {}, {.enabled = true, .check_interval = 30s, .max_retries = 0});
  EXPECT_EQ(Asked(), "1-1");
  Answer({1});
  EXPECT_EQ(Asked(4s), "2-12 13-23 24-34 35-39");
  EXPECT_EQ(Unanswered("timeout"), 1U) << "the other requests are given up with the first";
  EXPECT_EQ(log_.With("because the peer did not answer").size(), 1U);
  Advertise({41});
  EXPECT_EQ(Asked(10s), "");
  EXPECT_EQ(Asked(17s), "2-2");
}

TEST_F(AskingRulesTest, MissingBlocksAreAFailureOnlyInTheMiddleOrBesideUselessOnes) {
  struct Row {
    std::vector<int> answer;
    const char *at_once, *after_a_pause;
  };
  const Row rows[] = {{{1, 2}, "3-11", ""}, {{1, 11}, "", "2-10"}, {{99}, "", "1-11"}, {{}, "", ""}, {{3}, "", ""}};
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows);
    asking_.reset();
    if (sink_ != nullptr) sink_ = std::make_unique<PlayedSink>(node_->host().environment());
    Start({40}, kOneRange);
    EXPECT_EQ(Asked(), "1-11");
    Answer(row.answer);
    EXPECT_EQ(Asked(2s), row.at_once);
    EXPECT_EQ(Asked(2s), row.after_a_pause);
  }
}

TEST_F(AskingRulesTest, AllPendingBlocksOfAPeerThatSentAWrongOneAreAskedForElsewhere) {
  Start({4, 1}, kOneRange, {.enabled = true, .response_timeout = 1min});
  sink_->held = true;
  EXPECT_EQ(Asked(), "1-3");
  Answer({-1, 2, 3});
  Advertise({4, 6});
  EXPECT_EQ(Asked(300ms, 1), "4-5");
  Answer({4, 5}, 1);
  RunFor(10ms);
  sink_->Advance();
  EXPECT_EQ(Asked(10ms, 1), "1-3");
  EXPECT_EQ(log_.With("block 1 from").size(), 1U);
}

TEST_F(AskingRulesTest, BlocksThatGossipHasBroughtOrHoldsAreNeitherOfferedNorAskedFor) {
  Start({40}, kOneRange);
  EXPECT_EQ(Asked(), "1-11");
  sink_->SetNext(20);
  node_->gossip().FindChannel(kChannel)->blocks().Keep(25, BlockOf(25));
  Server::Serve(last());
  EXPECT_EQ(Asked(), "20-24");
  EXPECT_TRUE(sink_->offers.empty());
}

TEST_F(AskingRulesTest, ASinkThatGetsRoomWithoutAnEventIsNoticed) {
  Start({12}, kOneRange);
  sink_->window = 0;
  EXPECT_EQ(Asked(1s), "");
  sink_->window = 20;
  EXPECT_EQ(Asked(20ms), "1-11");
  sink_->window = 0;
  Server::Serve(last());
  RunFor(1s);
  EXPECT_TRUE(sink_->offers.empty());
  sink_->window = 20;
  EXPECT_TRUE(RunUntilHeight(12, 110ms));
}

TEST_F(AskingRulesTest, BlocksBeyondTheMemoryAreAskedForAgainExceptTheNextOne) {
  for (const std::size_t bytes : {50U, 300U}) {
    StateTransferLimits limits = kOneRange;
    limits.max_pending_bytes = bytes;
    Start({12}, limits);
    sink_->full = true;
    EXPECT_EQ(Asked(), "1-11");
    Server::Serve(last(), 100);
    EXPECT_EQ(Asked(), bytes == 50 ? "2-2" : "4-5");
  }
}

// The server sends all that it is asked for, as a Fabric peer does, and one with a higher limit.
TEST_F(AskingRulesTest, APeerWithALowerMessageLimitThanItsSourceCatchesUp) {
  adjust_options_ = [](simulation::GossipPeerOptions& options) {
    if (options.name == "node") options.gossip.comm.max_receive_bytes = 100'000;
  };
  const auto dropped = [&] {
    return node_->host().metrics().CounterValue("gossip_comm_dropped_messages",
                                                {{"direction", "received"}, {"reason", "too_large"}});
  };
  Start({60}, {.max_answer_bytes = base::AnswerBytes(100'000)});
  server(0).play = [](const Server::Request& request) { Server::Serve(request, 30'000); };
  EXPECT_TRUE(RunUntilHeight(60, 2s));
  EXPECT_EQ(dropped(), 0U) << "the first block has told the size";

  // Larger blocks follow a small one, and one of them fits into no message.
  std::size_t largest = 200'000;
  server(0).play = [&](const Server::Request& request) {
    Server::Serve(request, request.range.first == 60 ? 100 : request.range.first == 90 ? largest : 60'000);
  };
  Advertise({100});
  EXPECT_TRUE(RunUntilHeight(90, 20s));
  EXPECT_TRUE(WantsBlocksOnly(last().nonce()) && !IsComparisonNonce(last().nonce()));
  EXPECT_FALSE(RunUntilHeight(91, 3min));
  EXPECT_FALSE(log_.With("within the size of peer.maxRecvMsgSize").empty());
  for (const char* direction : {"incoming", "outgoing"}) {
    const base::Labels broken = {{"direction", direction}, {"reason", "broken"}};
    EXPECT_EQ(node_->host().metrics().CounterValue("gossip_comm_stream_ends", broken), 0U);
  }
  largest = 60'000;
  EXPECT_TRUE(RunUntilHeight(100, 2min));
}

TEST_F(AskingRulesTest, TheMeasuredRateBoundsTheBlocksInFlight) {
  Start({40});
  EXPECT_EQ(Asked(2s), "1-1");
  EXPECT_FALSE(node_->gossip().FindChannel(kChannel)->blocks().transfers()->ShouldWait());
  Server::Serve(last(), 300'000);
  EXPECT_EQ(Asked(), "2-2 3-3");
  EXPECT_TRUE(node_->gossip().FindChannel(kChannel)->blocks().transfers()->ShouldWait()) << "pull and repair wait";
}

TEST_F(AskingRulesTest, ASourceGetsEightRequestsUntilItAnswersAndForAWhileAfterAFailure) {
  Sources sources(world_.random(), 3s, 100s);
  std::vector<channel::ChannelMember> members(1);
  members[0].properties.ledger_height = 9;
  sources.Update(members);
  const auto places_after = [&](base::Duration time) {
    int places = 0;
    for (; places < 100 && sources.Choose(1, {}, Now() + time); ++places) sources.Asked({});
    for (int i = 0; i < places; ++i) sources.Released({});
    return places;
  };
  EXPECT_EQ(places_after(0s), 8);
  sources.Answered({}, 1ms);
  EXPECT_EQ(places_after(0s), 64);
  EXPECT_FALSE(sources.Choose(1, {}, Now(), [](const wire::PkiId&) { return true; }));
  sources.Failed({}, Now());
  EXPECT_EQ(places_after(99s), 8);
  EXPECT_EQ(places_after(100s), 64);
}

TEST_F(AskingRulesTest, PrivateDataGoesWithBlocksExceptToAComparison) {
  Build(1);
  GrowLedger(2);
  int searches = 0;
  const auto find = [&](const comm::ConnectionInfo&, std::uint64_t first, std::uint64_t end, std::size_t, auto done) {
    ++searches;
    EXPECT_EQ(first, 0U);
    EXPECT_EQ(end, 2U) << "the end is exclusive, and the search must cover the answer's last block";
    return node_->host().executor().After(1ms,
                                          [done = std::move(done)]() mutable { done({{1, {base::Bytes("set")}}}); });
  };
  const StateResponder responder(LoggingEnvironment(), {node_->gossip(), *crypto_, *ledger_, nullptr, find}, kChannel,
                                 {}, {.max_answers_per_peer = 1});
  channel::GossipService& requester = server(0).peer.gossip();
  std::string sets;
  const base::Handle answers =
      requester.dispatcher().Register<wire::StateResponse>(kChannel, [&](const comm::ReceivedMessagePtr& answer) {
        for (const wire::BlockPayload& block : answer->message().As<wire::StateResponse>()->payloads)
          sets += std::to_string(block.private_data.size());
      });
  for (const std::uint64_t nonce : {kComparisonBit, ComparisonNonce(world_.random())}) {
    requester.Send(wire::NewMessage(wire::StateRequest{0, 1}, kChannel, nonce), {node_->gossip().Self().remote()});
  }
  RunFor(100ms);
  EXPECT_EQ(sets, "0100");
  EXPECT_EQ(searches, 1);
}

TEST_F(AskingRulesTest, OnlyTheAskedPeerCanAnswerLateAndNoOtherIsAskedWhileThatArrives) {
  Start({40, 1}, kOneRange);
  EXPECT_EQ(Asked(3500ms), "1-11");
  server(1).peer.gossip().Send(wire::NewMessage(wire::StateResponse{}, kChannel, last().nonce()),
                               {node_->gossip().Self().remote()});
  RunFor(10ms);
  EXPECT_EQ(Refused("nonce"), 1U);
  world_.network().SetLink(server(0).peer.host(), node_->host(), {.bytes_per_second = 22'000});
  Server::Serve(last(), 24'000);
  RunFor(1s);
  Advertise({40, 40});
  EXPECT_EQ(Asked(1s, 1), "");
  EXPECT_EQ(Asked(), "");
  EXPECT_TRUE(RunUntilHeight(12, 12s));
}

TEST_F(AskingRulesTest, ASmallGapIsLeftToABlockThatIsArriving) {
  Start({3});
  world_.network().SetLink(server(0).peer.host(), node_->host(), {.bytes_per_second = 50'000});
  server(0).peer.gossip().Send(wire::NewMessage(wire::DataMessage{Server::Payload(1, BlockOf(1, 250'000))}, kChannel),
                               {node_->gossip().Self().remote()});
  RunFor(4s);
  EXPECT_FALSE(asking_->progress().active);
  EXPECT_EQ(Asked(3s), "1-1");
}

TEST_F(AskingRulesTest, APeerWhoseRequestsHaveTimedOutIsAskedAgain) {
  Start({40}, {}, {.enabled = true, .check_interval = 1s, .response_timeout = 100ms, .max_retries = 0});
  server(0).play = [this](const Server::Request& request) {
    if (request.range.size() == 1 && request.range.first == sink_->next() && server(0).requests.size() % 2 == 1)
      Server::Serve(request);
  };
  EXPECT_TRUE(RunUntilHeight(20, 5min));
}

TEST_F(AskingRulesTest, APeerThatHasGoneDoesNotEndTheRequestsToOthers) {
  Start({40, 1}, kOneRange, {.enabled = true, .check_interval = 1h, .response_timeout = 1h});
  server(1).peer.Stop();
  EXPECT_EQ(Asked(30s), "1-11");
  EXPECT_EQ(Unanswered("gone"), 0U);
}

TEST_F(AskingRulesTest, AFarPeerIsAskedForOneBlockUntilItsRateIsKnown) {
  latency_ = 300ms;
  Start({400, 400});
  const std::size_t first = Asked(400ms).empty() ? 1 : 0;
  Server::Serve(last(first));
  RunFor(1s);
  ASSERT_EQ(server(1 - first).requests.size(), 1U);
  EXPECT_EQ(last(1 - first).range.size(), 1U);
}

}  // namespace
}  // namespace grapevine::statetransfer
