// The small classes that track private data in memory, and the readers of its encodings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "privatedata/asking/carried_sets.h"
#include "privatedata/asking/givers.h"
#include "privatestore/gathering/store_health.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/index_walk.h"
#include "privatestore/store/removed_sets.h"
#include "privatestore/store/value_entries.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"
#include "support/kept_log.h"
#include "support/private_sets.h"
#include "wire/field_writer.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class PrivateBookkeepingTest : public ::testing::Test {
 protected:
  PrivateBookkeepingTest() { host_.SetLog(&log_); }

  static privatestore::SetPlace At(std::uint64_t block, std::uint64_t transaction = 0) {
    return {block, transaction, "cc", "c"};
  }
  static privatestore::MissingSet MissingAt(const privatestore::SetPlace& place) {
    return {place, "id", "hash", {"Org1MSP"}, {}};
  }
  static std::string Hash(const std::string& text) { return crypto::Sha256(text).ToString(); }
  std::string TakeLog() {
    std::string all;
    for (const std::string& line : std::exchange(log_.lines, {})) all += line;
    return all;
  }
  std::int64_t Gauge(const char* name) { return host_.metrics().GetGauge(name, "", {{"channel", "a"}}).value(); }

  testing::KeptLog log_;
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
};

TEST_F(PrivateBookkeepingTest, CarriedSetsAreBoundedAndGiveTheirRoomBack) {
  CarriedSets carried(host_.executor(), 600, 10s);
  const auto add = [&](std::uint64_t block, std::string payload = "set") {
    for (const char* name : {"c", "cc", "", ""})
      payload = wire::FieldWriter().Bytes(1, name).Element(2, payload).Take();
    carried.Add({}, {{{.number = block, .block = {}, .private_data = {base::Bytes(std::move(payload))}}}});
  };
  add(9, "");
  for (const std::uint64_t block : {1U, 1U, 2U, 3U}) add(block);
  EXPECT_FALSE(carried.Take(At(3)));
  EXPECT_EQ(carried.Take(At(2)).value().rwset.ToString(), "set");
  world_.scheduler().RunFor(5s);
  add(4);
  world_.scheduler().RunFor(6s);
  EXPECT_FALSE(carried.Take(At(1)));
  add(5);
  EXPECT_TRUE(carried.Take(At(4)));
  world_.scheduler().RunFor(20s);
  EXPECT_FALSE(carried.Take(At(5)));
  EXPECT_EQ(world_.scheduler().pending(), 0U);
}

TEST_F(PrivateBookkeepingTest, RequestsFollowTheSizeOfAnswersAndSpareASilentPeer) {
  const privatestore::PrivateDataLimits limits{.max_asked_peers = 1, .good_answer_bytes = 100};
  Givers givers(host_.random(), limits);
  std::vector<channel::ChannelMember> members(1);
  members[0].peer.organization = "Org1MSP";
  const auto choose = [&] { return givers.Choose(MissingAt(At(1)), {}, {}, [](const wire::PkiId&) { return false; }); };
  const auto request = [&] {
    givers.Update(members);
    std::size_t sets = 0;
    for (; !choose().value().busy; ++sets) givers.Put(*choose());
    EXPECT_FALSE(givers.HasRoom());
    givers.Sent({});
    return sets;
  };
  std::vector<std::size_t> sizes;
  for (const std::size_t bytes : {50U, 100U, 101U}) givers.Answered({}, sizes.emplace_back(request()), bytes);
  for (int i = 0; i < 5; ++i) givers.Unanswered({}, sizes.emplace_back(request()), {});
  EXPECT_EQ(sizes, (std::vector<std::size_t>{16, 32, 32, 16, 8, 4, 2, 1}));
  EXPECT_FALSE(choose());
  givers.Lives({});
  EXPECT_FALSE(givers.IsSilent({}));
  request();
  givers.Update({});
  EXPECT_FALSE(choose());
  givers.Answered({}, 1, 0);
  givers.Update({});
  givers.Lives({});
  givers.NoteVerdict({}, false);
  EXPECT_EQ(request(), 16U) << "a peer that has left is forgotten";
}

TEST_F(PrivateBookkeepingTest, RemovedValuesStayForOlderReadersWithinABound) {
  privatestore::RemovedSets removed;
  const auto find = [&](std::uint64_t height, const char* collection = "c") {
    const auto found = privatestore::RemovedValues(&removed, {"cc", collection}, height).Find("key", Hash("old"));
    return found ? found->value_or("") : found.error().message;
  };
  removed.SetOldestReader(1);
  removed.Keep(At(1), testing::PrivateSet("other"), 5);
  removed.Keep(At(1), testing::PrivateSet("old"), 5);
  removed.Keep(At(1), testing::WriteSet({{"another key", "old"}}), 6);
  EXPECT_EQ(find(4), "old");
  EXPECT_EQ(find(5) + find(0) + find(4, "d"), "");
  removed.SetOldestReader(5);
  removed.Keep(At(1), testing::PrivateSet("old"), 5);
  EXPECT_EQ(find(4), "");
  removed.Keep({1, 0, "cc", "large"}, std::string(privatestore::RemovedSets::kMaxBytes, '\0'), 7);
  EXPECT_THAT(find(5), HasSubstr("later blocks have removed private data"));
  EXPECT_EQ(find(6) + find(5, "large"), "");
}

TEST_F(PrivateBookkeepingTest, TheHealthReportsEachChangeOnce) {
  auto health = std::make_unique<privatestore::StoreHealth>(host_.environment(), "a");
  privatestore::StoreOutcome outcome;
  const auto update = [&](std::uint64_t missing, bool is_lost) {
    outcome.uses[{"cc", "c"}].missing = missing;
    outcome.loss = is_lost ? std::optional(privatestore::StoreLoss{.end = 5}) : std::nullopt;
    health->Update(outcome);
    EXPECT_EQ(Gauge("grapevine_private_data_trouble"), health->trouble().empty() ? 0 : 1);
    return TakeLog();
  };
  EXPECT_EQ(update(2, true), "") << "nothing is known before the first block";
  outcome.gathered_to = 9;
  EXPECT_THAT(update(2, true), HasSubstr("below 5 was lost"));
  EXPECT_EQ(update(0, true), "");
  EXPECT_THAT(update(0, false), HasSubstr("here again"));
  EXPECT_EQ(update(0, false), "");
  update(2, true);
  EXPECT_THAT(update(1, false), HasSubstr("1 sets are held by no reachable peer"));
  outcome.health = base::Fail(base::ErrorCode::kIo, "broken");
  outcome.was_foreign = true;
  EXPECT_THAT(update(0, false), HasSubstr("earlier chain"));
  EXPECT_THAT(health->trouble(), HasSubstr("broken"));
  EXPECT_EQ(Gauge("gossip_privdata_missing"), 1);
  health.reset();
  EXPECT_EQ(Gauge("gossip_privdata_missing") + Gauge("grapevine_private_data_trouble"), 0);
}

TEST_F(PrivateBookkeepingTest, AWalkVisitsEachKeyOnceAcrossPages) {
  base::IndexBatch batch;
  for (int i = 1000; i <= 2000; ++i) batch.Put("k" + std::to_string(i), "");
  ASSERT_TRUE(index_->Write(batch, false));
  int next = 1000;
  EXPECT_TRUE(privatestore::WalkKeys(*index_, "k", [&](base::ByteView rest) -> base::Result<void> {
    if (rest == std::to_string(next++)) return {};
    return base::Fail(base::ErrorCode::kInvalid, "out of order");
  }));
  EXPECT_EQ(next, 2001);
}

TEST_F(PrivateBookkeepingTest, NoTruncatedKeyDecodes) {
  const std::string named = privatestore::CollectionKey({"cc", "c"}) + Hash("key") + privatestore::VersionKey(300, 2);
  EXPECT_TRUE(privatestore::PlaceOfNamedKey(named) == At(300, 2));
  for (std::size_t size = 0; size < named.size(); ++size)
    EXPECT_FALSE(privatestore::PlaceOfNamedKey(named.substr(0, size)));
  const std::string newest = privatestore::NewestFirstKey(At(300, 2));
  for (std::size_t size = 0; size < newest.size(); ++size)
    EXPECT_FALSE(privatestore::TakeNewestFirst(newest.substr(0, size)));
}

TEST_F(PrivateBookkeepingTest, OnlyAWholeCatalogIsRead) {
  const auto read = [&](const std::string& encoded) {
    EXPECT_TRUE(index_->Write({{{std::string(1, privatestore::kCatalogKind), encoded}}}, false));
    return privatestore::ReadValueCatalog(*index_, "").value();
  };
  const privatestore::ValueCatalog::Index index{
      {{"cc", "c"}, {"x", "y"}}, privatestore::ValueCatalog::Phase::kRemoving, "version", "next"};
  const std::string whole = privatestore::EncodeValueCatalog({{{}, index}, 7});
  const privatestore::ValueCatalog catalog = read(whole).value();
  EXPECT_EQ(catalog.min_height, 7U);
  const privatestore::ValueCatalog::Index& found = catalog.indexes.at(1);
  EXPECT_TRUE(found.name == index.name && found.phase == index.phase);
  EXPECT_EQ(found.sort_version + " " + found.next, "version next");
  for (const char* damage : {"\xff", "\x12\x01\xff", "\x12\x02\x20\x03"}) EXPECT_FALSE(read(whole + damage));
  EXPECT_FALSE(read(privatestore::EncodeValueCatalog({{}, 7})));
  EXPECT_FALSE(read(privatestore::EncodeValueCatalog({{index}, 7})));
}

TEST_F(PrivateBookkeepingTest, EveryKindOfPrincipalNamesItsOrganisation) {
  using Principal = ::common::MSPPrincipal;
  ::protos::CollectionConfigPackage package;
  ASSERT_TRUE(package.ParseFromString(testing::ConfigsFor({"A", "A"}, "c")));
  auto& config = *package.mutable_config(0)->mutable_static_collection_config();
  auto& policy = *config.mutable_member_orgs_policy()->mutable_signature_policy();
  char name = 'B';
  for (const auto kind : {Principal::ROLE, Principal::ORGANIZATION_UNIT, Principal::IDENTITY, Principal::ANONYMITY}) {
    for (const std::string& content : {std::string("\n\1") + name++, std::string("\xff")}) {
      Principal& principal = *policy.add_identities();
      principal.set_principal_classification(kind);
      principal.set_principal(content);
    }
  }
  const auto read = [&] { return privatestore::ReadCollection(package.SerializeAsString(), "c"); };
  EXPECT_EQ(read().value().organizations, (std::vector<std::string>{"A", "B", "C", "D"}));
  policy.clear_identities();
  EXPECT_FALSE(read());
  config.clear_member_orgs_policy();
  EXPECT_THAT(read().error().message, HasSubstr("no member policy"));
  EXPECT_THAT(privatestore::ReadCollection("\xff", "c").error().message, HasSubstr("does not decode"));
}

TEST_F(PrivateBookkeepingTest, TheRestOfASetHasOnlyCommittedWrites) {
  const std::string hashes[] = {Hash("a"), Hash("b"), Hash("1")};
  const state::KeyWrite write{.key = hashes[0], .value = hashes[2]};
  state::KeyWrite deletion{.key = hashes[1], .value = {}};
  deletion.is_delete = true;
  const privatestore::CommittedSet committed{"cc", "c", "hash", {&write, &deletion}, hashes[0] + hashes[1]};
  const auto is_rest = [&](const std::vector<testing::PrivateWrite>& writes, const char* end = "") {
    const std::string set = testing::WriteSet(writes) + end;
    return !set.empty() && privatestore::CompareSet(set, committed).proved == set;
  };
  EXPECT_TRUE(is_rest({{"a", "1"}}) && is_rest({{"b", ""}}));
  EXPECT_FALSE(is_rest({{"b", "not proved", true}}));
  EXPECT_FALSE(is_rest({}) || is_rest({{"a", "2"}}) || is_rest({{"a", "1", true}}) || is_rest({{"b", "1"}}));
  EXPECT_FALSE(is_rest({{"a", "1"}, {"c", "1"}}) || is_rest({{"a", "1"}}, "\xff"));
  EXPECT_FALSE(privatestore::IsCommittedSet(testing::WriteSet({{"a", "1"}, {"b", ""}}), committed, [](base::ByteView) {
    return false;
  })) << "a whole set must have the committed hash";
}

TEST_F(PrivateBookkeepingTest, MetadataNamesAKeyWithoutWritingIt) {
  const std::string unknown_field = "\x08\x01";
  const std::string set = unknown_field + testing::WriteSet({{"x", "1"}}) + "\x22\x03\n\1x\x22\x03\n\1y";
  EXPECT_TRUE(privatestore::CheckPrivateSet(set));
  EXPECT_FALSE(privatestore::CheckPrivateSet("\x1a\x01\xff" + set));
  EXPECT_EQ(privatestore::NamedKeyHashes(set), Hash("x") + Hash("x") + Hash("y"));
  EXPECT_EQ(privatestore::KeysWithMetadata(set), (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(privatestore::WrittenValuesOf(set).size(), 1U);
  EXPECT_EQ(privatestore::WithoutKeys(set, [](base::ByteView) { return true; }), unknown_field);
}

TEST_F(PrivateBookkeepingTest, AnOutageKeepsTheSetsThatExpireAfterItsBeginning) {
  privatestore::RemovedSets removed;
  const auto keep = [&](const privatestore::SetPlace& place, const char* key, std::uint64_t height,
                        bool has_expired = true) {
    removed.Keep(place, testing::WriteSet({{key, "1"}, {"deleted", "", true}}), height, has_expired);
  };
  removed.SetOldestReader(9, 4);
  keep(At(0), "before", 4);
  keep(At(1), "a", 5);
  for (int i = 0; i < 2; ++i) keep(At(2), "b", 6);
  keep(At(3), "purged", 7, false);
  keep({3, 0, "cc", "other"}, "foreign", 7);
  keep(At(4), "c", 9);
  EXPECT_TRUE(removed.ExpiredIn(0).empty());
  for (const std::uint64_t block : {1U, 2U, 3U, 4U}) EXPECT_EQ(removed.ExpiredIn(block).size(), 1U) << block;
  removed.SetOldestReader(9, 5);
  EXPECT_TRUE(removed.ExpiredIn(1).empty());
  EXPECT_EQ(removed.ExpiredIn(2).size(), 1U);
}

TEST_F(PrivateBookkeepingTest, AReaderSeesNewRemovalsAfterOldOnesWereDropped) {
  privatestore::RemovedSets removed;
  privatestore::RemovedValues values(&removed, {"cc", "c"}, 5);
  for (const std::uint64_t height : {5U, 6U}) removed.Keep(At(1), testing::PrivateSet("first"), height);
  ASSERT_TRUE(values.Update());
  removed.SetOldestReader(5);
  removed.Keep(At(2), testing::PrivateSet("second"), 7);
  EXPECT_EQ(values.Find("key", Hash("second")).value(), "second");
  EXPECT_EQ(values.values().size(), 2U);
}

TEST_F(PrivateBookkeepingTest, AHeightCountsUntilItsLastReaderEnds) {
  privatestore::ReaderHeights heights;
  auto first = heights.Pin(3);
  auto later = heights.Pin(5);
  heights.Pin(3);
  EXPECT_EQ(heights.Oldest(9), 3U);
  first = nullptr;
  EXPECT_EQ(heights.Oldest(9), 5U);
  later = nullptr;
  EXPECT_EQ(heights.Oldest(9), 9U);
}

TEST_F(PrivateBookkeepingTest, APeerIsCutOffOnceNothingHasComeForTwoSecondsOfSilence) {
  Givers givers(host_.random(), {});
  givers.Update(std::vector<channel::ChannelMember>(1));
  const base::SteadyTime since(1h);
  EXPECT_FALSE(givers.IsCutOff({}, since, 0));
  for (const base::SteadyTime time : {since, since + 1s}) {
    givers.Put({{}, 1});
    givers.Unanswered({}, 1, time, 100);
  }
  EXPECT_TRUE(givers.IsSilent({}) && givers.IsCutOff({}, since + 2s, 100) && givers.IsCutOff({}, since + 2s, 0));
  EXPECT_FALSE(givers.IsCutOff({}, since + 1s, 100) || givers.IsCutOff({}, since + 2s, 101));
}

TEST_F(PrivateBookkeepingTest, ASetWaitsWhileNoRequestThatSuitsItHasRoom) {
  Givers givers(host_.random(), {.max_asked_peers = 1});
  std::vector<channel::ChannelMember> members(2);
  members[1].peer.pki_id = *wire::PkiId::From(Hash("second"));
  for (channel::ChannelMember& member : members) member.peer.organization = "Org1MSP";
  PeersAsked asked;
  const auto choose = [&](bool is_occupied = false) {
    return givers.Choose(MissingAt(At(1)), asked, {}, [&](const wire::PkiId&) { return is_occupied; }).value();
  };
  std::set<wire::PkiId> drawn;
  for (int i = 0; i < 40; ++i) {
    givers.Update(members);
    drawn.insert(choose().peer);
  }
  EXPECT_EQ(drawn.size(), 2U);
  EXPECT_TRUE(choose(/*is_occupied=*/true).busy);
  const Givers::Choice first = choose();
  givers.Put(first);
  EXPECT_TRUE(givers.HasRoom());
  asked.Add(first.peer);
  EXPECT_TRUE(choose().busy) << "a second request exceeds the bound";
  for (const wire::PkiId& peer : drawn) asked.Add(peer);
  EXPECT_EQ(asked.All().size(), 2U);
  for (const std::size_t together : {15U, 16U}) {
    asked.Find(first.peer)->again = together;
    EXPECT_EQ(choose().busy, together < privatestore::PrivateDataLimits().first_request_sets);
  }
  givers.Sent(first.peer);
  EXPECT_FALSE(givers.HasRoom());
}

TEST_F(PrivateBookkeepingTest, ExpiredSetsAreBoundedAndGiveTheirRoomBack) {
  privatestore::RemovedSets removed;
  removed.Keep(At(1), std::string(privatestore::RemovedSets::kMaxBytes, '\0'), 5, true);
  removed.Keep(At(2), testing::PrivateSet("2"), 5, true);
  EXPECT_TRUE(removed.ExpiredIn(2).empty());
  removed.SetOldestReader(5);
  for (const char* value : {"3", "4"}) removed.Keep(At(3), testing::PrivateSet(value), 6, true);
  EXPECT_EQ(removed.ExpiredIn(3).size(), 1U);
  EXPECT_EQ(privatestore::RemovedValues(&removed, {"cc", "c"}, 5).Find("key", Hash("3")).value(), "3");
}

}  // namespace
}  // namespace grapevine::privatedata
