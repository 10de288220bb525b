// Rich queries take turns in a part of the disk lane.
#include "endorsement/searches.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "simulation/workers.h"

namespace grapevine::endorsement {
namespace {

using namespace std::chrono_literals;

class SearchesTest : public ::testing::Test {
 protected:
  // Begins a part of the search of another transaction.
  void Search() {
    const std::size_t number = handles_.size();
    handles_.push_back(searches_.Run(
        std::make_shared<base::JobSequence>(workers_, base::WorkKind::kDisk),
        [this, number] {
          worked_.push_back(number);
          return base::Result<QueryAnswer>();
        },
        [this, number](const base::Result<QueryAnswer>&) { ended_.push_back(number); }));
  }
  void RunAll() {
    scheduler_.RunUntil([] { return false; }, 1h);
  }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  simulation::SimulatedWorkers workers_{executor_, 2, {.disk = 1s}};
  Searches searches_;
  std::vector<base::Handle> handles_;
  std::vector<std::size_t> worked_;
  std::vector<std::size_t> ended_;
};

TEST_F(SearchesTest, LeaveRoomForBlocks) {
  for (int i = 0; i < 100; ++i) Search();
  const auto begin = executor_.Now();
  bool is_written = false;
  const base::Handle block = workers_.Submit(base::WorkKind::kDisk, [] {}, [&] { is_written = true; });
  ASSERT_TRUE(scheduler_.RunUntil([&] { return is_written; }, 1h));
  EXPECT_EQ(executor_.Now() - begin, 1s);
  RunAll();
  EXPECT_EQ(ended_.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(ended_));
}

TEST_F(SearchesTest, ThatAreGivenUpKeepTheirPlacesOnlyWhileTheirJobsRun) {
  for (std::size_t i = 0; i < 3 * Searches::kMaxJobs; ++i) Search();
  for (base::Handle& handle : handles_) handle.Reset();
  Search();
  EXPECT_EQ(workers_.submitted(), Searches::kMaxJobs);
  RunAll();
  EXPECT_EQ(worked_.size(), Searches::kMaxJobs + 1);
  EXPECT_EQ(ended_, std::vector{3 * Searches::kMaxJobs});
  for (std::size_t i = 0; i < Searches::kMaxJobs; ++i) Search();
  EXPECT_EQ(workers_.submitted(), 2 * Searches::kMaxJobs + 1) << "all places are free again";
}

}  // namespace
}  // namespace grapevine::endorsement
