// Checks when the writer starts a job of the private store, what it passes to it, and what it reports.
#include "privatestore/gathering/set_writer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "privatestore/store_world.h"
#include "support/kept_log.h"

namespace grapevine::privatestore {
namespace {

using namespace std::chrono_literals;

class SetWriterJobsTest : public OpenStoreWorld {
 protected:
  SetWriterJobsTest() { host_.SetLog(&log_); }

  void Open(const PrivateDataConfig& config = {}) {
    const auto chain = [this] { return has_state_ ? chain_.View(chain_.height()) : nullptr; };
    writer_.emplace(
        host_.environment(),
        SetWriterParts{index_, ledger_->reader(), chain_.height(), testing::kOrg1, chain, nullptr, readers_},
        "mychannel", config, limits_);
    writer_->OnOutcome([this](const StoreOutcome& outcome) { failures_ += outcome.health ? 0 : 1; });
    writer_->OnChange([this] { ++jobs_; });
    Pass();
  }
  void Pass(base::Duration time = 100ms) { world_.scheduler().RunFor(time); }
  // Gives the writer the new pushes and blocks.
  void Update() {
    for (const PushedSet& set : std::exchange(work_.pushed, {})) writer_->Store(set, [](const base::Result<void>&) {});
    writer_->SetHeight(chain_.height());
    Pass();
  }
  std::int64_t Gauge(const char* kind) { return UnerasedGauge(host_.environment(), "mychannel", kind).value(); }

  testing::KeptLog log_;
  simulation::Host& host_ = world_.AddHost("writer");
  std::shared_ptr<ReaderHeights> readers_ = std::make_shared<ReaderHeights>();
  std::optional<SetWriter> writer_;
  bool has_state_ = true;
  int failures_ = 0;
  int jobs_ = 0;
};

TEST_F(SetWriterJobsTest, TheLogNamesAPurgedKeyOnlyIfAuditingIsOn) {
  for (const bool audits : {false, true}) {
    Open({.logs_purged_keys = audits});
    log_.lines.clear();
    PushAndCommit(audits ? "audited" : "silent", {{"secret", "1"}});
    Update();
    PushAndCommit(audits ? "purges again" : "purges", {Purge("secret")});
    Update();
    EXPECT_EQ(log_.With("secret").size(), audits ? 2U : 0U) << "the value and its purge both name the key";
    EXPECT_EQ(log_.With("keyHash=" + base::ToHex(Hash("secret"))).size(), audits ? 0U : 2U);
    EXPECT_THAT(log_.With("numKeysPurged"), ::testing::IsEmpty());
    EXPECT_TRUE(writer_->unerased().purged && Gauge("purged") == 1);
    Pass(1min);
    EXPECT_THAT(log_.With("numKeysPurged"), ::testing::ElementsAre(::testing::HasSubstr("numKeysPurged=1")));
    EXPECT_FALSE(writer_->unerased().purged || Gauge("purged") == 1);
  }
  Pass(2min);
  Update();
  EXPECT_EQ(Records(kGarbageKind), 0U);
  EXPECT_EQ(failures_, 0);
}

TEST_F(SetWriterJobsTest, AnUncommittedSetKeepsAPurgedKeyForAnHourDespiteRestarts) {
  limits_.max_purged = 1;
  Open();
  const auto stored = [&] {
    std::string text;
    for (const auto& [key, value] : index_.records) text += key.starts_with(Prefix('d')) ? Text(value) + "| " : "";
    return text;
  };
  Push("1", {{"a", "1"}, {"b", "1"}});
  Push("2", {{"a", "2"}});
  PushAndCommit("purge", {Purge("a")});
  Push("3", {{"a", "3"}});
  Update();
  for (int i = 0; i < 6; ++i) {
    Pass(10min - 1s);
    EXPECT_EQ(Gauge("uncommitted"), 1);
    Open();
  }
  EXPECT_EQ(stored(), "a1 b1 | a2 | a3 | ");
  Pass(4min);
  EXPECT_EQ(stored(), "b1 | a3 | ");
  EXPECT_EQ(writer_->use().sets, 2U);
  EXPECT_EQ(Gauge("uncommitted") + Gauge("purged"), 0);
  EXPECT_EQ(log_.With("numKeysPurged=2").size(), 1U);
  Push("1", {{"a", "1"}, {"b", "1"}});
  Update();
  Pass(2h);
  EXPECT_EQ(stored(), "a1 b1 | a3 | ") << "the transaction was endorsed again after the purge";
  EXPECT_EQ(writer_->use().sets, 2U);
}

TEST_F(SetWriterJobsTest, ExpiredValuesAreReportedUntilTheyAreErased) {
  Define(1);
  Open();
  PushAndCommit("brief", {{"a", "1"}});
  Update();
  AddEmptyBlocks(3);
  Update();
  Pass(58min);
  EXPECT_TRUE(writer_->unerased().expired && Gauge("expired") == 1);
  Pass(2min);
  EXPECT_FALSE(writer_->unerased().expired || Gauge("expired") == 1);
  EXPECT_EQ(log_.With("has left the disk").size(), 1U);
}

TEST_F(SetWriterJobsTest, TheEndOfAWaitIsStoredWithoutANewBlockOnceThereIsAState) {
  Open();
  for (const char* id : {"first", "second"}) Commit(id, {{"a", id}});
  Update();
  jobs_ = 0;
  writer_->EndWaits({});
  writer_->EndWaits({At(1)});
  Pass();
  EXPECT_EQ(jobs_, 1);
  EXPECT_FALSE(reader_.FindMissing(At(1)).value().value().is_awaited);
  has_state_ = false;
  writer_->EndWaits({At(2)});
  Pass();
  EXPECT_EQ(writer_->gathered_to(), 3U);
  has_state_ = true;
  writer_->Suspect();
  AddEmptyBlocks(1);
  writer_->SetHeight(4);
  writer_->EndWaits({});
  Pass();
  EXPECT_EQ(writer_->gathered_to(), 4U);
  EXPECT_FALSE(reader_.FindMissing(At(2)).value().value().is_awaited);
}

TEST_F(SetWriterJobsTest, AFailedJobIsReportedAndRepeated) {
  Open();
  has_state_ = false;
  index_.left = 0;
  Update();
  EXPECT_TRUE(writer_->health().is_failing() && writer_->is_confirmed());
  EXPECT_EQ(failures_, 1);
  EXPECT_EQ(log_.With("cannot be used").size(), 1U);
  Pass(2s);
  EXPECT_FALSE(writer_->health().is_failing());
}

TEST_F(SetWriterJobsTest, IndexesAreRebuiltAndPrunedAsFarAsReadersAllow) {
  for (const char* id : {"1", "2"}) PushAndCommit(id, {{"a", id}});
  Settle();
  index_.records.erase(Prefix(kCatalogKind));
  auto pin = readers_->Pin(2);
  Open();
  EXPECT_EQ(Records(kEntryKind), 2U);
  pin = nullptr;
  Update();
  EXPECT_EQ(Records(kEntryKind), 1U);
}

TEST_F(SetWriterJobsTest, TheRetentionCountsValidatedBlocks) {
  Open({.transient_store_blocks = 2});
  EXPECT_TRUE(writer_->empty() && !writer_->IsFillingUp());
  Push("waits", {{"a", "1"}});
  Update();
  writer_->SetHeight(8);
  Pass();
  EXPECT_FALSE(writer_->empty());
  AddEmptyBlocks(8);
  Update();
  EXPECT_TRUE(writer_->empty());
}

TEST_F(SetWriterJobsTest, WithoutReconciliationALossEndsAtOnce) {
  Commit("lost", {{"a", "1"}});
  ASSERT_TRUE(ledger_->reader().WriteNote(kStoreHeightNote, "2\n"));
  for (const bool reconciles : {true, false}) {
    Open({.reconciliation_enabled = reconciles});
    EXPECT_EQ(writer_->health().loss().has_value(), reconciles);
  }
}

TEST_F(SetWriterJobsTest, NoCallbackRunsAfterOneHasDestroyedTheWriter) {
  Open();
  writer_->Suspect();  // All that follows shares the next job.
  Commit("missing", {{"a", "1"}});
  writer_->Store(Push("first", {{"a", "1"}}), [&](const base::Result<void>&) {
    writer_.reset();
    jobs_ = 0;
  });
  writer_->Store(Push("second", {{"a", "1"}}), [](const base::Result<void>&) { ADD_FAILURE(); });
  writer_->Complete({}, [](const std::vector<bool>&) { ADD_FAILURE(); });
  Pass();
  EXPECT_EQ(jobs_, 0);
}

TEST_F(SetWriterJobsTest, OnlyAJobThatLooksForOldSetsCountsAsAPurge) {
  Open({.transient_store_blocks = 100});
  AddEmptyBlocks(100);
  const auto& purges =
      host_.metrics().GetTimeHistogram("gossip_privdata_purge_duration", "", {{"channel", "mychannel"}});
  Update();
  EXPECT_EQ(purges.count(), 0U);
  Push("waits", {{"a", "1"}});
  for (const std::uint64_t count : {1U, 1U, 2U}) {
    Update();
    EXPECT_EQ(purges.count(), count);
    AddEmptyBlocks(1);
  }
}

}  // namespace
}  // namespace grapevine::privatestore
