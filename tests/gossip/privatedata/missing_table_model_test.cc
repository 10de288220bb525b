// Drives the table of missing sets with a played store and requester, and checks all of it after each step.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "privatedata/missing_table_check.h"
#include "support/seeds.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;

class PlayedMissingSets {
 public:
  using Wait = MissingTable::Wait;
  using Request = MissingTable::Request;
  static constexpr base::Duration kThreshold = 8s;

  explicit PlayedMissingSets(std::uint64_t seed)
      : random_(seed),
        config_{.reconciliation_enabled = !random_.Chance(1, 4), .waits_one_round = random_.Chance(1, 5)},
        limits_{.max_wanted = 1 + random_.Below(6), .max_missing = random_.Chance(1, 3) ? 4U : 1000U} {
    table_.emplace(kThreshold, config_, limits_);
  }

  void Step() {
    const std::uint64_t kind = random_.Below(100);
    bool may_end_waits = false;
    if (kind < 18) {
      AddBlock();
    } else if (kind < 28) {
      if (!disk_.empty()) Remove(Any(disk_).first, /*is_stored=*/random_.Chance(1, 2), /*is_answer=*/false);
    } else if (kind < 65) {
      may_end_waits = Answer();
    } else if (kind < 77) {
      ReadPage();
    } else if (kind < 79) {
      Resume(/*restarts=*/kind == 77);
    } else if (kind < 80) {
      may_end_waits = true;
      table_->SetIncomplete(random_.Chance(1, 2) ? std::set<privatestore::CollectionName>{{"cc", "c"}}
                                                 : std::set<privatestore::CollectionName>(),
                            now_);
    } else {
      may_end_waits = true;
      Pass(static_cast<int>(random_.Below(40)) * 100ms);
    }
    Act(may_end_waits);
  }

  // Without new blocks, every wait must end, and every record must go.
  void Drain() {
    for (int i = 0; i < 5000 && (deadline_ != MissingTable::kNever || table_->busy() > 0 || !asked_.empty()); ++i) {
      asked_.empty() ? Pass(kThreshold) : static_cast<void>(Answer());
      Act(true);
    }
    for (const auto& [place, set] : all_) EXPECT_EQ(table_->Find(place), nullptr);
    EXPECT_TRUE(deadline_ == MissingTable::kNever && table_->SkipGap(next_block_ / 2) == next_block_ / 2);
  }

 private:
  struct Stored {
    bool is_awaited = false;
    base::SteadyTime since;  // Its block was validated then.
  };

  template <typename Container>
  typename Container::value_type Any(const Container& all) {
    return *std::next(all.begin(), static_cast<std::ptrdiff_t>(random_.Below(all.size())));
  }

  void AddBlock() {
    privatestore::StoreOutcome outcome;
    const std::uint64_t block = next_block_++;
    const bool is_new = !random_.Chance(1, 5);
    const std::vector<wire::PkiId> endorsers(random_.Below(2));
    if (is_new && !endorsers.empty()) last_endorsed_ = now_;
    for (std::uint64_t i = 1 + random_.Below(3); i > 0; --i) {
      const privatestore::SetPlace place{block, i, random_.Chance(1, 10) ? "_lifecycle" : "cc", "c"};
      const privatestore::MissingSet set{
          place, "id", "hash", {"Org1MSP"}, endorsers, !random_.Chance(1, 6), random_.Chance(1, 5) ? block + 3 : 0};
      all_[place] = set;
      disk_[place] = {is_new && set.is_valid, now_};
      if (random_.Chance(1, 10)) table_->Listed({set}, false, now_);  // A round has seen it first.
      outcome.gathered.missing.push_back(set);
    }
    outcome.gathered.new_missing = is_new ? outcome.gathered.missing.size() : 0;
    began_[block] = now_;
    table_->Update(outcome, now_);
  }

  void Remove(const privatestore::SetPlace& place, bool is_stored, bool is_answer) {
    if (disk_.erase(place) == 0) return;
    privatestore::StoreOutcome outcome;
    outcome.found = {place};
    if (is_answer) outcome.received = {true};
    if (is_stored) outcome.arrived = {place};
    if (!is_stored && random_.Chance(1, 2)) outcome.overtaken = {{place, next_block_}};
    for (auto block = began_.lower_bound(place.block); is_stored && block != began_.end(); ++block)
      block->second = now_;
    table_->Update(outcome, now_);
  }

  // Returns whether the answer lacks the set.
  bool Answer() {
    if (asked_.empty()) return false;
    const privatestore::SetPlace place = Any(asked_);
    asked_.erase(place);
    if (random_.Chance(1, 4)) {
      Remove(place, /*is_stored=*/true, /*is_answer=*/true);
      table_->Received(place, now_);
      return false;
    }
    table_->NotFound(place, random_.Below(3), random_.Chance(1, 4), now_);
    return true;
  }

  void ReadPage() {
    const std::optional<privatestore::SetPlace> after = table_->NextUnread(now_);
    std::vector<privatestore::MissingSet> page;
    for (const auto& [place, stored] : disk_) {
      if (after ? place.block > after->block : random_.Chance(1, 4)) page.push_back(all_.at(place));
    }
    after ? table_->Read(page, now_) : table_->Listed(page, random_.Chance(1, 2), now_);
  }

  // The store lists its records after a restart, and after a failed job.
  void Resume(bool restarts) {
    if (restarts) {
      table_.emplace(kThreshold, config_, limits_);
      asked_.clear();
    }
    privatestore::StoreOutcome outcome;
    for (const auto& [place, stored] : disk_) {
      privatestore::MissingRecord& record =
          outcome.listed_missing.emplace_back(place, privatestore::MissingRecord()).second;
      record.is_awaited = stored.is_awaited;
      record.facts.expires_with = all_.at(place).expires_with;
      last_endorsed_ = began_[place.block] = now_;
    }
    table_->Update(outcome, now_);
  }

  void Pass(base::Duration time) {
    now_ = std::min(now_ + time, deadline_);
    table_->SetReached(random_.Chance(1, 2) ? Holders{{}, {"Org1MSP"}} : Holders());
    table_->Advance(now_);
    if (random_.Chance(1, 2)) table_->EndFleeting(now_);
  }

  void Act(bool may_end_waits) {
    const MissingTable::Actions actions = table_->Take();
    ASSERT_EQ(MissingTableCheck::Of(*table_), "");
    EXPECT_TRUE(may_end_waits || !actions.has_changed) << "the collector would call the writer from its callback";
    EXPECT_TRUE(actions.has_changed || actions.overdue.empty());
    EXPECT_TRUE(actions.deadline > now_);
    EXPECT_TRUE(!table_->has_waits() || actions.deadline <= now_ + kThreshold);
    EXPECT_TRUE(actions.outage == privatestore::kNoOutage || actions.deadline != MissingTable::kNever)
        << "the outage never ends";
    deadline_ = actions.deadline;
    if (actions.asks_chain_end) table_->SetChainEnd(random_.Chance(1, 4) ? std::nullopt : std::optional(next_block_));
    for (const privatestore::MissingSet& set : actions.ask) {
      EXPECT_TRUE(set.hash == "hash" && !set.organizations.empty() && disk_.contains(set.place));
      asked_.insert(set.place);
    }
    for (const privatestore::SetPlace& ended : actions.overdue) {
      for (auto& [place, stored] : disk_) {
        if (place != ended && (!ended.chaincode.empty() || place.block != ended.block)) continue;
        EXPECT_TRUE(!stored.is_awaited || all_.at(place).expires_with != 0 || now_ >= stored.since + kThreshold)
            << "the wait ends early";
        stored.is_awaited = false;
      }
    }
    CheckWaits();
    CheckRequests();
  }

  void CheckWaits() {
    for (const auto& [place, set] : all_) {
      const MissingTable::Record* const record = table_->Find(place);
      const Wait wait = record == nullptr ? Wait::kOver : record->wait;
      const auto stored = disk_.find(place);
      if (stored == disk_.end()) {
        EXPECT_EQ(wait, Wait::kOver) << "a set that is not missing is waited for";
        continue;
      }
      const bool is_awaited = table_->FindAwaited({place.block, place.transaction}, {place.block, place.transaction});
      EXPECT_TRUE(wait > Wait::kNobody || now_ < std::max(began_.at(place.block), last_endorsed_) + kThreshold)
          << "only arrivals and the blocks of unreachable endorsers prolong a wait";
      EXPECT_TRUE(wait != Wait::kBlock || (is_awaited && stored->second.is_awaited));
      EXPECT_TRUE(!stored->second.is_awaited || table_->IsPending(place.block)) << "the store was not told of the end";
      const bool is_lasting = set.expires_with == 0 && place.chaincode == "cc" && !config_.waits_one_round;
      EXPECT_TRUE(!is_lasting || !stored->second.is_awaited || is_awaited);
    }
  }

  void CheckRequests() {
    std::size_t asked[2] = {};
    std::size_t due[2] = {};
    for (const auto& [place, set] : all_) {
      const MissingTable::Record* const record = table_->Find(place);
      if (record == nullptr) continue;
      EXPECT_TRUE(record->request != Request::kAsked || asked_.contains(place)) << "no answer will come";
      EXPECT_TRUE(record->request != Request::kIdle);
      EXPECT_TRUE(record->request != Request::kResting || deadline_ <= now_ + 1s);
      asked[table_->IsUrgent(place)] += record->request == Request::kAsked ? 1 : 0;
      due[table_->IsUrgent(place)] += record->request == Request::kDue ? 1 : 0;
    }
    const std::size_t all = asked[0] + asked[1];
    EXPECT_LE(all, 2 * limits_.max_wanted);
    EXPECT_TRUE(due[1] == 0 || asked[1] >= limits_.max_wanted || all == 2 * limits_.max_wanted) << "there is room";
    EXPECT_TRUE(due[0] == 0 || all >= limits_.max_wanted) << "there is room for the backlog";
    EXPECT_EQ(table_->busy(), all + due[0] + due[1]);
  }

  base::Random random_;
  privatestore::PrivateDataConfig config_;
  privatestore::PrivateDataLimits limits_;
  std::optional<MissingTable> table_;
  base::SteadyTime now_ = base::SteadyTime() + 1h;
  base::SteadyTime deadline_ = MissingTable::kNever;
  base::SteadyTime last_endorsed_{};  // No wait for a set with endorsers has begun later.
  std::uint64_t next_block_ = 1;
  std::map<privatestore::SetPlace, privatestore::MissingSet> all_;
  std::map<privatestore::SetPlace, Stored> disk_;
  std::map<std::uint64_t, base::SteadyTime> began_;  // No timeout of the block has begun or restarted later.
  std::set<privatestore::SetPlace> asked_;           // The requester has these sets.
};

TEST(MissingTableModelTest, TheWholeTableIsRightAfterEachStep) {
  for (const std::uint64_t seed : testing::Seeds(20)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    PlayedMissingSets played(seed);
    for (int step = 0; step < 150 && !HasFailure(); ++step) played.Step();
    if (HasFailure()) return;
    played.Drain();
  }
}

// The holder answers for 2,000 sets a second, and the requester sends the oldest first. It lacks all sets at first, so
// that later sets need a retry too.
TEST(MissingTableModelTest, TwentyThousandLostSetsDoNotMakeLaterOnesTimeOut) {
  constexpr std::uint64_t kLost = 20'000;
  constexpr std::uint64_t kLater = 2'000;
  constexpr std::uint64_t kPerBlock = 100;
  MissingTable table(1min, {}, {});
  const base::SteadyTime began;
  privatestore::StoreOutcome missed;
  for (std::uint64_t i = 0; i < kLost + kLater; ++i) {
    missed.gathered.missing.push_back({{1 + i / kPerBlock, i % kPerBlock, "cc", "c"}, "id", "hash", {}, {}});
  }
  missed.gathered.new_missing = kLost + kLater;
  table.Update(missed, began);
  std::set<privatestore::SetPlace> asked;
  const state::Version first_later{1 + kLost / kPerBlock, 0};
  for (base::SteadyTime now = began; table.FindAwaited(first_later, {UINT64_MAX, 0}) != nullptr; now += 100ms) {
    ASSERT_TRUE(now - began < 1min);
    table.Advance(now);
    for (const privatestore::MissingSet& set : table.Take().ask) asked.insert(set.place);
    ASSERT_LE(asked.size(), privatestore::PrivateDataLimits().max_wanted);
    for (int i = 0; i < 200 && !asked.empty(); ++i) {
      const privatestore::SetPlace place = asked.extract(asked.begin()).value();
      const bool is_given = place.block >= first_later.block && now - began > 10500ms;
      is_given ? table.Received(place, now) : table.NotFound(place, 1, /*has_waited=*/false, now);
    }
  }
  EXPECT_NE(table.FindAwaited({}, first_later), nullptr) << "the lost sets still wait";
}

}  // namespace
}  // namespace grapevine::privatedata
