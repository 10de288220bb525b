// Requests that say which state infos the requester has (docs/protocol/dissemination.md#summaries).
#include "channel/state_info_summary.h"

#include <set>

#include "channel/played_peers.h"
#include "simulation/gossip_network.h"
#include "support/seeds.h"

namespace grapevine::channel {
namespace {

constexpr std::uint64_t kSequenceSecond = std::uint64_t{1} << 30;
// Other releases depend on this number, so the tests take it from docs/protocol/mixed.md.
constexpr std::uint8_t kDocumentedSummaryRole = 32;

ChannelMember SummarisedRecord(std::uint64_t author, wire::PeerTime timestamp) {
  ChannelMember record{};
  record.peer.pki_id = *wire::PkiId::From(fmt::format("{:<32}", author));
  record.timestamp = timestamp;
  return record;
}

StateInfoSummary SummaryAsReceived(std::uint32_t salt, const std::vector<ChannelMember>& records) {
  std::vector<const ChannelMember*> pointers;
  for (const ChannelMember& record : records) pointers.push_back(&record);
  return StateInfoSummary::ReadFrom(StateInfoSummary(salt, pointers).AppendTo({}).view(), records.size()).value();
}

TEST(StateInfoSummaryTest, CoversWhatIsKnownOrOlderButHidesNoNewsForLong) {
  for (const std::uint64_t seed : testing::Seeds(5)) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    base::Random random(seed);
    std::vector<ChannelMember> known;
    for (std::uint64_t author = 0; author < 50; ++author) {
      known.push_back(SummarisedRecord(author, {7, kSequenceSecond + (random.Next() >> (1 + random.Below(32)))}));
    }
    std::vector<StateInfoSummary> summaries;
    for (int i = 0; i < 4; ++i)
      summaries.push_back(SummaryAsReceived(static_cast<std::uint32_t>(random.Next()), known));
    const auto times_covered = [&](const ChannelMember& record) {
      return std::ranges::count_if(summaries, [&](const StateInfoSummary& one) { return one.Covers(record); });
    };
    for (std::uint64_t author = 0; author < known.size(); ++author) {
      const std::uint64_t sequence = known[author].timestamp.sequence;
      EXPECT_GE(times_covered(known[author]), 3);
      EXPECT_GE(times_covered(SummarisedRecord(author, {7, sequence - kSequenceSecond})), 3);
      EXPECT_LE(times_covered(SummarisedRecord(author, {7, sequence + 1})), 3) << "a new salt ends a collision";
      EXPECT_EQ(times_covered(SummarisedRecord(author, {7, sequence + kSequenceSecond})), 0);
      EXPECT_LE(times_covered(SummarisedRecord(author, {8, 1})), 1) << "its author's clock was set back";
      EXPECT_LE(times_covered(SummarisedRecord(author + 100, {7, 1})), 1);
    }
  }
}

// A script that follows the manual computed these bytes.
TEST(StateInfoSummaryTest, HasTheDocumentedEncoding) {
  const ChannelMember older = SummarisedRecord(1, {7, 1000 * kSequenceSecond + 5});
  const ChannelMember newer = SummarisedRecord(2, {7, 1003 * kSequenceSecond});
  const std::vector<const ChannelMember*> records = {&older, &newer};
  EXPECT_EQ(base::ToHex(StateInfoSummary(99, records).AppendTo({}).view()), "baf50810086310eb0718bcb6c30b18d1c4baa103");
}

TEST(StateInfoSummaryTest, KeepsAnEntryWhoseBitsAreAllZero) {
  const std::string request("\xba\xf5\x08\x02\x18\x00", 6);
  EXPECT_EQ(StateInfoSummary::ReadFrom(request, 1).value().AppendTo({}).view(), request);
}

TEST(StateInfoSummaryTest, RefusesANewestSecondBehindAnEntry) {
  EXPECT_TRUE(StateInfoSummary::ReadFrom("\xba\xf5\x08\x04\x10\x07\x18\x41", 1));
  EXPECT_FALSE(StateInfoSummary::ReadFrom("\xba\xf5\x08\x04\x18\x41\x10\x07", 1));
}

TEST(StateInfoSummaryTest, RefusesACutOrOversizedSummary) {
  const ChannelMember one = SummarisedRecord(1, {7, 1});
  const ChannelMember other = SummarisedRecord(2, {7, 1});
  const std::vector<const ChannelMember*> records = {&one, &other};
  const base::Bytes request = StateInfoSummary(1, records).AppendTo({});
  EXPECT_TRUE(StateInfoSummary::ReadFrom(request.view(), 2));
  EXPECT_FALSE(StateInfoSummary::ReadFrom(request.view(), 1));
  EXPECT_FALSE(StateInfoSummary::ReadFrom(request.view().substr(0, request.size() - 1), 2));
}

class SummaryExchangeTest : public PlayedPeersTest {
 protected:
  void JoinWithRounds() {
    config_.request_state_info_interval = 4s;
    Join();
  }
  // Returns the requests that the peer has received since the last call.
  static std::vector<wire::Envelope> TakeRequests(PlayedPeer& peer) {
    std::vector<wire::Envelope> requests;
    for (const auto& got : std::exchange(peer.received, {})) {
      if (got->message().As<wire::StateInfoPullRequest>() != nullptr) requests.push_back(got->envelope());
    }
    return requests;
  }
  std::optional<StateInfoSummary> NextSummary(PlayedPeer& peer) {
    peer.received.clear();
    RunFor(8s);
    return StateInfoSummary::ReadFrom(TakeRequests(peer).at(0).payload_view(), 100);
  }
  const ChannelMember& RecordOf(const PlayedPeer& peer) { return *state_infos().Find(peer.pki_id()); }
  std::set<wire::PkiId> AnswerTo(const PlayedPeer& peer, const std::vector<const ChannelMember*>& known) {
    answers_.clear();
    Receive(peer, wire::Envelope::Make(StateInfoSummary(1, known).AppendTo(PullRequestBy(peer.id).payload_view())));
    const std::vector<wire::PkiId> named = Named(answers_.at(0));
    return {named.begin(), named.end()};
  }
};

TEST_F(SummaryExchangeTest, OnlyAPeerWithTheRoleGetsASummary) {
  PlayedPeer& current = Meet({.roles = kDocumentedSummaryRole});
  PlayedPeer& earlier = Meet({.roles = kSponsorRole});
  PlayedPeer& fabric = Meet({.nonce = 0});
  JoinWithRounds();
  EXPECT_TRUE(NextSummary(current).value().Covers(RecordOf(fabric)));
  const OtherPeer self{{}, node_.pki_id(), kOrg1};
  EXPECT_EQ(TakeRequests(earlier).at(0), PullRequestBy(self));
  EXPECT_EQ(TakeRequests(fabric).at(0), PullRequestBy(self));
  state_infos().SetChaincodes({});
  RunFor(20ms);
  EXPECT_TRUE(HasRole(state_infos().Find(node_.pki_id()), kDocumentedSummaryRole));
}

TEST_F(SummaryExchangeTest, TheAnswerHasOnlyWhatIsNewToTheRequester) {
  const PlayedPeer& asking = Meet();
  const PlayedPeer& advancing = Meet();
  const PlayedPeer& unknown = Meet();
  const ChannelMember former = RecordOf(advancing);
  Advertise(advancing, 2);
  EXPECT_EQ(AnswerTo(asking, {&RecordOf(asking), &former}), (std::set{advancing.pki_id(), unknown.pki_id()}));
  EXPECT_TRUE(AnswerTo(asking, {&RecordOf(asking), &RecordOf(advancing), &RecordOf(unknown)}).empty());
}

TEST_F(SummaryExchangeTest, AHiddenSiblingIsNeitherInAForeignSummaryNorInTheAnswerToOne) {
  PlayedPeer& foreign = Meet({.roles = kDocumentedSummaryRole, .organization = kOrg2});
  const PlayedPeer& listed = Meet();
  const PlayedPeer& hidden = Meet();
  std::ranges::find(node_.peers.alive, hidden.pki_id(), &spreading::Peer::pki_id)->external_endpoint.clear();
  EXPECT_EQ(AnswerTo(foreign, {}), (std::set{foreign.pki_id(), listed.pki_id()}));
  JoinWithRounds();
  const StateInfoSummary summary = NextSummary(foreign).value();
  EXPECT_TRUE(summary.Covers(RecordOf(listed)));
  EXPECT_FALSE(summary.Covers(RecordOf(hidden)));
}

TEST_F(SummaryExchangeTest, AForeignPeerOfAnIdleChannelGetsTheDigestAlone) {
  PlayedPeer& foreign = Meet({.roles = kDocumentedSummaryRole, .organization = kOrg2});
  JoinWithRounds();
  RunFor(70s);
  EXPECT_FALSE(NextSummary(foreign));
  Advertise(foreign, 2);
  EXPECT_TRUE(NextSummary(foreign));
}

// Every peer announces a new height in each round. Returns how many state infos a peer gets in a round that it has
// already, and checks that the last heights reach everybody.
double DuplicatesInABusyChannel(std::uint64_t seed, std::vector<std::size_t> peers) {
  constexpr int kRounds = 5;
  simulation::GossipNetwork network(seed, {.peers = std::move(peers)});
  std::uint64_t height = 1;
  const auto run_rounds = [&] {
    std::uint64_t duplicates = 0;
    for (int round = 0; round < kRounds; ++round) {
      ++height;
      for (std::size_t i = 0; i < network.size(); ++i)
        network.peer(i).gossip().UpdateLedgerHeight(kMyChannel, 1, height);
      network.RunFor(4s);
    }
    for (std::size_t i = 0; i < network.size(); ++i) {
      duplicates += network.peer(i).host().metrics().CounterValue("gossip_channel_state_info_duplicates");
    }
    return static_cast<double>(duplicates) / static_cast<double>(network.size() * kRounds);
  };
  network.StartAll();
  const double before = run_rounds();
  const double after = run_rounds();
  network.RunFor(20s);
  for (std::size_t i = 0; i < network.size(); ++i) {
    const std::vector<ChannelMember> members = network.peer(i).gossip().PeersOfChannel(kMyChannel);
    EXPECT_EQ(members.size(), network.size() - 1);
    for (const ChannelMember& member : members) EXPECT_EQ(member.properties.ledger_height, height);
  }
  return after - before;
}

// Three whole snapshots would bring about 30 known state infos in each round.
TEST(StateInfoSummaryTest, ABusyChannelSendsFewStateInfosTwice) {
  for (const std::uint64_t seed : testing::Seeds(1)) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    EXPECT_LT(DuplicatesInABusyChannel(seed, {12}), 3);
    EXPECT_LT(DuplicatesInABusyChannel(seed, {2, 2, 2, 2, 2, 2}), 12);
  }
}

}  // namespace
}  // namespace grapevine::channel
