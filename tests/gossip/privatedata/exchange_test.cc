// Checks which peers get pushes and requests, and how their answers end waits (docs/protocol/private-data.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/damage_mark.h"
#include "privatedata/channel_world.h"
#include "privatedata/sharing/push_receivers.h"
#include "privatestore/store/pushed_records.h"

namespace grapevine::privatedata {
namespace {

using ::testing::HasSubstr;

// Peer 0 belongs to the node's organisation, and peer 1 to Org2MSP.
class PrivateFetchingTest : public PrivateChannelWorld {
 protected:
  PrivateFetchingTest() : PrivateChannelWorld(1) {
    for (const auto& one : givers_) one->play = PlayedGiver::Refuse;
  }

  void Add(const std::string& transaction, const std::set<std::size_t>& invalid = {}) {
    chain_.AddUnsigned({transaction}, invalid);
    data_->HeightChanged();
  }
  // Starts a read of the transactions from `first` to block 1. Its outcome is appended to `read_`.
  base::Handle Read(const state::Version& first) {
    return data_
        ->AwaitSets(name_, first, {1, 0}, [this](const base::Result<void>& done) { read_ += done ? "ok" : "failed"; })
        .value_or(base::Handle());
  }

  const privatestore::CollectionName name_{testing::kChaincode, testing::kCollection};
  std::string read_;
};

TEST_F(PrivateFetchingTest, ListenersWaitForAnInvalidSetOnlyWhileAnEndorserOrOrganisationIsUnreachable) {
  Open();
  const auto is_pending = [&](const std::vector<std::string>& members, const base::Bytes& endorser) {
    const std::uint64_t block = chain_.height();
    chain_.Define(testing::kChaincode, block - 1, testing::ConfigsFor(members, testing::kCollection));
    Add(testing::PrivateTransaction(std::to_string(block), {{testing::kCollection, {{"a", "1"}}}},
                                    {endorser.ToString()}),
        {0});
    EXPECT_TRUE(data_->IsPending(block));
    Pass(2500ms);
    return data_->IsPending(block);
  };
  EXPECT_FALSE(is_pending({kOrg1, kOrg2}, node_->identity()));
  EXPECT_FALSE(is_pending({kOrg1, kOrg2}, giver(1).peer.identity()));
  EXPECT_TRUE(is_pending({kOrg1}, authority_.Issue(kOrg1, "retired")));
  EXPECT_TRUE(is_pending({kOrg1, "Org3MSP"}, node_->identity()));
  Open({}, {.pull_retry_threshold = 0s});
  EXPECT_FALSE(is_pending({kOrg1, "Org3MSP"}, node_->identity()));
}

TEST_F(PrivateFetchingTest, APartOfASetIsKeptWithoutBlameAndTheRestIsStillAwaited) {
  Open();
  std::string key = "a";
  giver(0).play = [&](const PlayedGiver::Request& request) {
    PlayedGiver::Give(request, [&](const std::string&) { return testing::WriteSet({{key, "1"}}); });
  };
  Add(testing::PrivateTransaction("tx", {{testing::kCollection, {{"a", "1"}, {"b", "1"}}}}));
  Pass(900ms);
  EXPECT_EQ(giver(0).requests.size(), 2U) << "only the first attempt is repeated at once";
  EXPECT_TRUE(data_->IsAwaited(1, 2));
  EXPECT_EQ(Counted("gossip_privdata_wrong_sets_received"), 0U);
  EXPECT_EQ(data_->asked()->at(name_), std::set{Id(0)});
  key = "b";
  Pass(5s);
  EXPECT_FALSE(data_->IsAwaited(1, 2));
  EXPECT_TRUE(data_->asked()->empty());
}

TEST_F(PrivateFetchingTest, ALatePushEndsTheWaitAndTheAsking) {
  Open();
  Commit("refused");
  EXPECT_EQ(Push(PushOf("refused", "of refused")), "ok");
  Pass(500ms);
  EXPECT_EQ(giver(0).requests.size(), 1U);
  giver(0).play = PlayedGiver::BeSilent;
  Commit("unanswered");
  EXPECT_TRUE(data_->HasUnasked(3));
  EXPECT_EQ(Push(PushOf("unanswered", "of unanswered")), "ok");
  EXPECT_FALSE(data_->HasUnasked(3) || data_->IsAwaited(1, 3));
}

TEST_F(PrivateFetchingTest, WithoutReconciliationARestartedPeerAsksUntilTheThreshold) {
  const privatestore::PrivateDataConfig config{.pull_retry_threshold = 4s, .reconciliation_enabled = false};
  Open({}, config);
  Commit("tx");
  Open({}, config);
  EXPECT_FALSE(data_->HasUnasked(2));
  giver(0).requests.clear();
  const base::Handle read = Read({});
  Pass(3s);
  EXPECT_EQ(read_, "");
  EXPECT_FALSE(giver(0).requests.empty());
  Pass(2s);
  giver(0).requests.clear();
  Pass(5s);
  EXPECT_EQ(read_, "ok");
  EXPECT_TRUE(giver(0).requests.empty());
}

TEST_F(PrivateFetchingTest, OnlyAReadOfOneOldSetWaitsForTheFirstAttemptAndAtMostForTheThreshold) {
  chain_.AddUnsigned({TransactionWith("old", "1")});
  Open();
  Open({}, {.pull_retry_threshold = 3s});
  giver(0).play = PlayedGiver::BeSilent;
  Pass(1s);
  const base::Handle query = Read({});
  const base::Handle read = Read({1, 0});
  Pass(2500ms);
  EXPECT_EQ(read_, "");
  Pass(2s);
  EXPECT_EQ(read_, "ok");
  EXPECT_EQ(Push(PushOf("old", "1")), "ok");
  EXPECT_EQ(read_, "ok");
}

TEST_F(PrivateFetchingTest, AReadOfABlockThatTheStoreNeverGetsFailsAtTheThreshold) {
  Open({}, {.pull_retry_threshold = 3s});
  const base::Handle read = Read({});
  Pass(5s);
  EXPECT_EQ(read_, "failed");
}

TEST_F(PrivateFetchingTest, ARoundSurvivesAFaultAndReachesTheOldestSetBehindAFullPage) {
  chain_.AddUnsigned({});
  privatestore::CommittedStore store(index_, kChannel);
  ASSERT_TRUE(store.Load());
  for (std::uint64_t i = 0; i <= 1000; ++i) {
    ASSERT_TRUE(store.Miss({1, i, name_.first, i < 1000 ? "without members" : name_.second}, {}));
  }
  ASSERT_TRUE(store.WriteProgress({.next = 2, .first_block = 0}));
  Open();
  index_.left = 0;
  EXPECT_TRUE(RunUntil([&] { return giver(0).digests() == 1; }, 5s));
}

TEST_F(PrivateFetchingTest, SearchesForStateResponsesOverlapAndCanBeCancelled) {
  giver(0).play = PlayedGiver::GiveAll;
  Open();
  for (const char* id : {"1", "2", "3"}) Commit(id);
  data_->companion()->Find({}, 0, 9, 1000, [](const BlockCompanion::Payloads&) { ADD_FAILURE(); }).Reset();
  std::optional<std::size_t> for_stranger;
  const base::Handle search = data_->companion()->Find(
      {}, 0, 9, 1000, [&](const BlockCompanion::Payloads& sets) { for_stranger = sets.size(); });
  EXPECT_EQ(Carried(2 * ContentOf("1").size()), 2U);
  EXPECT_EQ(for_stranger, 0U);
}

TEST_F(PrivateFetchingTest, ALossEndsOnlyAfterALongRoundThatBroughtNothing) {
  for (const char* id : {"found", "gone"}) chain_.AddUnsigned({TransactionWith(id, std::string("of ") + id)});
  ASSERT_TRUE(ledger_->reader().WriteNote(privatestore::kStoreHeightNote, "3\n"));
  Open({}, {.pull_retry_threshold = 1s});
  Pass(10s);
  giver(0).play = [](const PlayedGiver::Request& request) {
    PlayedGiver::Give(request, [](const std::string& id) { return id == "found" ? ContentOf(id) : ""; });
  };
  const auto has_ended = [&] { return !data_->health().loss(); };
  EXPECT_FALSE(RunUntil(has_ended, 40s));
  EXPECT_TRUE(RunUntil(has_ended, 30s));
  EXPECT_EQ(data_->health().missing(), 1U);
}

TEST_F(PrivateFetchingTest, ASetWithoutRoomIsUnaskedUntilARoundAndAFailingStoreDelaysNothing) {
  Open({.max_wanted = 0});
  Commit("has no room");
  Pass(1500ms);
  EXPECT_TRUE(data_->HasUnasked(2));
  index_.left = 0;
  Commit("fails");
  EXPECT_FALSE(data_->HasUnasked(3));
}

TEST_F(PrivateFetchingTest, ARequestThatMeetsAnErrorMakesTheStoreLookForDamage) {
  Open();
  Commit("tx");
  index_.records[std::string(base::kDamageMark)] = "repaired";
  index_.left = 0;
  EXPECT_EQ(Request({DigestOf("tx")}), "0");
  EXPECT_TRUE(data_->health().loss());
}

TEST_F(PrivateFetchingTest, AfterTheThresholdThePausesGrowUntilAllIsFound) {
  Open({}, {.pull_retry_threshold = 10ms});
  for (const std::string id : {"first", "second"}) {
    giver(0).requests.clear();
    Commit(id);
    Pass(5s);
    EXPECT_EQ(giver(0).requests.size(), 3U) << id;
    EXPECT_EQ(Push(PushOf(id, "of " + id)), "ok");
    Pass(5s);
  }
}

TEST_F(PrivateFetchingTest, APeerWithoutValidationWaitsForNothing) {
  data_.emplace(node_->host().environment(), PrivateDataParts{node_->gossip(), *crypto_, *ledger_, index_}, kChannel,
                privatestore::PrivateDataConfig());
  EXPECT_FALSE(data_->IsAwaited(0, 9) || data_->IsPending(1) || data_->AwaitSets(name_, {}, {1, 0}, nullptr));
  EXPECT_TRUE(data_->WaitEnd(9, Now()) == Now() + data_->block_wait());
  EXPECT_EQ(Push(PushOf("tx", "1")), "ok");
  EXPECT_EQ(Request({DigestOf("")}), "") << "a reconciler would ask again at once";
}

using PrivatePushingTest = PrivateChannelWorld;

TEST_F(PrivatePushingTest, ASilentPeerIsReplacedButARefusalIsFinal) {
  Open({}, {.push_ack_timeout = 200ms});
  acks_[0] = acks_[1] = "refused";
  EXPECT_THAT(Distribute({Endorsed(1)}), HasSubstr("Failed disseminating"));
  EXPECT_EQ(std::exchange(pushed_to_, "").size(), 1U);
  acks_[0] = acks_[1] = std::nullopt;
  for (int i = 0; i < 4; ++i) {
    EXPECT_THAT(Distribute({Endorsed(0, "not pushed"), Endorsed(1)}), HasSubstr("Failed disseminating"));
    EXPECT_THAT(std::exchange(pushed_to_, ""), ::testing::AnyOf("01", "10"));
  }
  EndorsedSet empty = Endorsed(1);
  empty.rwset = {};
  EXPECT_NE(Distribute({empty}), "ok");
  EXPECT_EQ(pushed_to_.size(), 1U) << "a set that cannot be kept here gets no second attempt";
}

TEST_F(PrivatePushingTest, AStoreThatFillsUpPushesOnlyWhatItHasKept) {
  Open({.max_bytes = 2000});
  EXPECT_EQ(Distribute({Endorsed(2, std::string(500, 'x'))}), "ok");
  EXPECT_THAT(Distribute({Endorsed(2, std::string(2000, 'x')), Endorsed(2)}), HasSubstr("no space"));
  EXPECT_EQ(pushed_to_.size(), 2U);
}

TEST_F(PrivatePushingTest, EndorsementsOverlapAndKeepTheirHeights) {
  Open();
  bool is_endorsed = false;
  const base::Handle other =
      data_->Distribute("a", 7, {Endorsed(1)}, [&](const base::Result<void>& done) { is_endorsed = done.has_value(); });
  EXPECT_EQ(Distribute({Endorsed(1)}), "ok");
  EXPECT_TRUE(is_endorsed);
  EXPECT_EQ(privatestore::ReadPushedSet(index_, kChannel, privatestore::ListPushedSets(index_, kChannel).value().at(0))
                .value()
                .value()
                .height,
            7U);
}

TEST_F(PrivatePushingTest, APeerIsChosenLastUntilAnythingComesFromIt) {
  Open();
  PushReceivers receivers(node_->host().executor(), node_->host().random(), node_->gossip().comm());
  channel::ChannelMember members[2];
  members[0].peer.pki_id = Id(0);
  const auto is_last = [&] {
    int times = 0;
    for (int i = 0; i < 40; ++i) times += receivers.Choose({&members[0], &members[1]}, 2).at(1) == &members[0] ? 1 : 0;
    return times == 40;
  };
  world_.network().Partition({&node_->host()}, false);
  Pass();
  receivers.Pushed(Id(0));
  EXPECT_FALSE(is_last());
  Pass(1s);
  receivers.Pushed(Id(0));
  EXPECT_TRUE(is_last());
  world_.network().Partition({&node_->host()}, true);
  Request({DigestOf("any")});
  EXPECT_TRUE(RunUntil([&] { return !is_last(); }, 10s));
  receivers.Pushed(Id(0));
  EXPECT_FALSE(is_last());
  giver(0).peer.Crash(simulation::CrashKind::kProcess);
  Pass(20ms);
  EXPECT_TRUE(is_last()) << "its stream was reset";
}

TEST_F(PrivatePushingTest, APushCountsFromAHeightThatAMemberHasAndMayFillEachBound) {
  wire::PrivateDataMessage push = PushOf("tx", "1");
  push.simulation_height = 500;
  const std::size_t names = push.tx_id.size() + push.chaincode.size() + push.collection.size();
  const std::size_t all = names + push.rwset.size() + push.collection_configs.size();
  Open({.max_set_bytes = all,
        .max_name_bytes = names,
        .max_config_bytes = push.collection_configs.size(),
        .max_waiting_bytes = all},
       {.transient_store_blocks = 10});
  giver(1).peer.gossip().UpdateLedgerHeight(kChannel, 400);
  Pass(6s);
  EXPECT_EQ(Push(push), "ok");
  EXPECT_EQ(privatestore::ReadPushedSet(index_, kChannel, privatestore::ListPushedSets(index_, kChannel).value().at(0))
                .value()
                .value()
                .height,
            400U);
}

TEST_F(PrivatePushingTest, EachKindOfFailureIsLoggedOnceInTenSeconds) {
  Open();
  EXPECT_EQ(Distribute({Endorsed(1)}), "ok");
  acks_[0] = acks_[1] = "full";
  for (int i = 0; i < 2; ++i) {
    Distribute({Endorsed(1)});
    index_.left = 0;
    Push(PushOf("pushed", "1"));
    Pass(1100ms);
    index_.left = 0;
    Request({DigestOf("tx")});
  }
  for (const char* text :
       {"taken by 0 of 1", "refused: the peer's disk", "cannot be stored", "cannot read private data"}) {
    EXPECT_EQ(log_.With(text).size(), 1U) << text;
  }
  Pass(10s);
  for (const char* value : {"2", "3"}) {
    index_.left = 0;
    EXPECT_THAT(Distribute({Endorsed(0, value)}), HasSubstr("its log says why"));
  }
  EXPECT_EQ(log_.With("cannot be stored: injected fault").size(), 2U);
}

// Sets of block 1 are backlog, and those of block 2 are awaited. Sets that arrive wait for the test's verdict.
class RequestSharesTest : public ::testing::Test, public RequesterWorld {
 protected:
  RequestSharesTest() : RequesterWorld(1) {
    Build(1);
    const auto received = [this](const std::vector<privatestore::ReceivedSet>& sets, auto done) {
      received_ += sets.size();
      if (accepts_) return done(std::vector(sets.size(), true));
      verdicts_.push_back(std::move(done));
    };
    requester_.reset();
    requester_ = std::make_unique<SetRequester>(
        node_->host().environment(), node_->gossip(), kChannel, privatestore::PrivateDataLimits(),
        SetRequester::Observers{received, [](const privatestore::MissingSet&, const std::vector<wire::PkiId>&) {},
                                [](const privatestore::SetPlace& place) { return place.block == 2; }});
  }

  std::vector<privatestore::MissingSet> Sets(std::size_t backlog, std::size_t awaited) {
    std::vector<privatestore::MissingSet> sets = ManyMissing(backlog + awaited);
    for (std::size_t i = backlog; i < sets.size(); ++i) sets[i].place.block = 2;
    return sets;
  }
  // Returns the block of each digest in the first request.
  std::string FirstRequest(std::size_t backlog, std::size_t awaited) {
    giver(0).requests.clear();
    AskAndWait(Sets(backlog, awaited));
    std::string blocks;
    for (const wire::PrivateDataDigest& digest : giver(0).requests.at(0).digests)
      blocks += std::to_string(digest.block);
    return blocks;
  }

  bool accepts_ = true;
  std::size_t received_ = 0;
  std::vector<std::move_only_function<void(const std::vector<bool>&)>> verdicts_;
};

TEST_F(RequestSharesTest, TheBacklogGoesLastAndGetsAQuarterForAMinute) {
  EXPECT_EQ(FirstRequest(6, 2), "221");
  world_.scheduler().RunFor(61s);
  EXPECT_EQ(FirstRequest(6, 0), "1111") << "the size of sets is measured anew";
  EXPECT_EQ(FirstRequest(6, 0), "111111");
}

TEST_F(RequestSharesTest, ALateAnswerCountsOnceAndItsSetWaitsForTheVerdict) {
  accepts_ = false;
  giver(0).play = PlayedGiver::BeSilent;
  requester_->Ask(Sets(0, 1));
  world_.scheduler().RunFor(2s);
  const PlayedGiver::Request request = giver(0).requests.at(0);
  const base::Bytes copy("set");
  for (int i = 0; i < 2; ++i) PlayedGiver::Answer(request, {{request.digests.at(0), {base::Bytes(), copy, copy}}});
  world_.scheduler().RunFor(11s);
  EXPECT_EQ(received_, 2U);
  EXPECT_EQ(requester_->size(), 1U);
  verdicts_.at(0)({true, true});
  EXPECT_EQ(Counted("gossip_privdata_sets_received"), 1U);
}

TEST_F(RequestSharesTest, AnAnswerThatBeginsLateIsAwaitedWhileItArrives) {
  giver(0).play = PlayedGiver::BeSilent;
  requester_->Ask(Sets(0, 1));
  world_.scheduler().RunFor(8s);
  world_.network().SetLink(giver(0).peer.host(), node_->host(), {.bytes_per_second = 100'000});
  PlayedGiver::Give(giver(0).requests.at(0), [](const std::string&) { return std::string(600'000, 'x'); });
  world_.scheduler().RunFor(2s);
  requester_->Ask(Sets(0, 2));
  world_.scheduler().RunFor(3s);
  EXPECT_EQ(giver(0).requests.size(), 1U) << "a request would queue behind the answer";
  EXPECT_TRUE(RunUntil([&] { return received_ == 1 && giver(0).requests.size() == 2; }, 3s));
}

TEST_F(RequestSharesTest, APeerThatIsLeftOutForItsSilenceIsAskedAgainWhenItReturns) {
  giver(0).play = PlayedGiver::BeSilent;
  requester_->Ask(Sets(0, 1));
  for (std::size_t requests = 1; requests <= 6; ++requests) {
    world_.scheduler().RunFor(10ms);
    EXPECT_EQ(giver(0).requests.size(), requests);
    world_.scheduler().RunFor(1200ms);
    if (requests < 6) requester_->AskAgain(Id(0));
  }
  giver(0).play = PlayedGiver::GiveAll;
  for (int i = 0; i < 2; ++i) PlayedGiver::GiveAll(giver(0).requests.at(0));
  world_.scheduler().RunFor(10ms);
  EXPECT_EQ(FirstRequest(0, 2).front(), '2');
}

}  // namespace
}  // namespace grapevine::privatedata
