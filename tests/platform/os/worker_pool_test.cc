// base::Workers as the real pool keeps it.
#include "os/worker_pool.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <latch>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "os/event_loop.h"

namespace grapevine::runtime {
namespace {

using base::Handle;
using base::WorkKind;
using namespace std::chrono_literals;  // NOLINT

class WorkerPoolTest : public ::testing::Test {
 protected:
  bool Until(const std::function<bool()>& done) { return loop_.RunUntil(done, 60s); }

  EventLoop loop_;
  base::Metrics metrics_;
  std::optional<WorkerPool> pool_{std::in_place, loop_, 2, &metrics_};
};

// Programs inherit the policy of the loop's thread, which launches them.
TEST_F(WorkerPoolTest, WorkersDoNotInterruptTheLoopWhosePolicyStays) {
  const int own = sched_getscheduler(0);
  std::optional<int> policy;
  const Handle handle =
      pool_->Run(WorkKind::kQuery, [] { return sched_getscheduler(0); }, [&](int found) { policy = found; });
  ASSERT_TRUE(Until([&] { return policy.has_value(); }));
  EXPECT_EQ(policy, own == SCHED_OTHER ? SCHED_BATCH : own);
  EXPECT_EQ(sched_getscheduler(0), own);
}

TEST_F(WorkerPoolTest, JobRunsOnAnotherThreadAndItsResultComesToTheExecutor) {
  const auto here = std::this_thread::get_id();
  std::optional<std::thread::id> there;
  const Handle handle = pool_->Run(
      WorkKind::kVerify, [] { return std::this_thread::get_id(); },
      [&](std::thread::id id) {
        EXPECT_EQ(std::this_thread::get_id(), here);
        there = id;
      });
  EXPECT_EQ(pool_->in_flight(), 1U);
  ASSERT_TRUE(Until([&] { return there.has_value(); }));
  EXPECT_NE(*there, here);
  EXPECT_EQ(pool_->in_flight(), 0U);
}

TEST_F(WorkerPoolTest, MoreCoresLetWaitingJobsBegin) {
  constexpr int kCores = 5;
  std::latch all_run(kCores);
  int done = 0;
  std::vector<Handle> handles;
  for (int i = 0; i < kCores; ++i) {
    handles.push_back(pool_->Submit(WorkKind::kVerify, [&] { all_run.arrive_and_wait(); }, [&] { ++done; }));
  }
  pool_->SetCores(kCores);
  EXPECT_TRUE(Until([&] { return done == kCores; }));
}

TEST_F(WorkerPoolTest, AllOfManyJobsAreReported) {
  std::vector<Handle> handles;
  std::vector<bool> done(500, false);
  std::size_t count = 0;
  for (std::size_t i = 0; i < done.size(); ++i) {
    handles.push_back(pool_->Run(
        WorkKind::kSign, [i] { return i; },
        [&](std::size_t result) {
          EXPECT_FALSE(done[result]);
          done[result] = true;
          ++count;
        }));
  }
  EXPECT_EQ(metrics_.Snapshot().at("worker_queue_length"), 500);
  ASSERT_TRUE(Until([&] { return count == done.size(); }));
  EXPECT_EQ(metrics_.Snapshot().at("worker_queue_length"), 0);
}

TEST_F(WorkerPoolTest, DestroyedHandleSuppressesTheReport) {
  std::latch begun(1);
  bool cancelled_ran = false;
  bool kept_ran = false;
  Handle cancelled = pool_->Submit(WorkKind::kDisk, [&] { begun.count_down(); }, [&] { cancelled_ran = true; });
  begun.wait();
  cancelled.Reset();
  const Handle kept = pool_->Submit(WorkKind::kDisk, [] {}, [&] { kept_ran = true; });
  ASSERT_TRUE(Until([&] { return kept_ran && pool_->in_flight() == 0; }));
  EXPECT_FALSE(cancelled_ran);
}

TEST_F(WorkerPoolTest, CancelledJobsThatWaitDoNotRun) {
  std::latch go(1);
  std::atomic<int> ran = 0;
  int reported = 0;
  std::vector<Handle> handles;
  for (int i = 0; i < 10; ++i) {
    handles.push_back(pool_->Submit(
        WorkKind::kBlock,
        [&] {
          go.wait();
          ++ran;
        },
        [&] { ++reported; }));
  }
  handles.resize(4);  // two run
  EXPECT_EQ(pool_->in_flight(), 4U);
  EXPECT_EQ(metrics_.Snapshot().at("worker_queue_length"), 4);
  go.count_down();
  ASSERT_TRUE(Until([&] { return reported == 4; }));
  EXPECT_EQ(pool_->in_flight(), 0U);
  EXPECT_EQ(ran, 4);
}

TEST_F(WorkerPoolTest, AThreadThatIsFreeTakesTheNextJob) {
  std::set<std::thread::id> threads;
  for (std::size_t i = 0; i < 50; ++i) {
    bool reported = false;
    const Handle job = pool_->Run(
        WorkKind::kDisk, [] { return std::this_thread::get_id(); },
        [&](std::thread::id id) {
          threads.insert(id);
          reported = true;
        });
    ASSERT_TRUE(Until([&] { return reported; }));
  }
  EXPECT_EQ(threads.size(), 1U);
}

TEST_F(WorkerPoolTest, JobsThatHangDelayNoOtherLane) {
  const std::vector<WorkKind> lanes = {WorkKind::kResolve, WorkKind::kDisk, WorkKind::kBlock, WorkKind::kVerify,
                                       WorkKind::kSign};
  std::latch go(1);
  std::size_t ended = 0;
  std::vector<Handle> hanging;
  for (const WorkKind kind : lanes) {
    bool reported = false;
    const Handle job = pool_->Submit(kind, [] {}, [&] { reported = true; });
    ASSERT_TRUE(Until([&] { return reported; })) << "behind " << hanging.size() << " jobs that hang";
    for (int i = 0; i < 20; ++i) {
      hanging.push_back(pool_->Submit(kind, [&] { go.wait(); }, [&] { ++ended; }));
    }
  }
  go.count_down();
  EXPECT_TRUE(Until([&] { return ended == hanging.size(); }));
}

TEST_F(WorkerPoolTest, ValidatingGivesWayUnlessManyBlocksWait) {
  const auto nice_of = [this](WorkKind kind) {
    std::optional<int> nice;
    const Handle job = pool_->Run(kind, [] { return getpriority(PRIO_PROCESS, 0); }, [&](int value) { nice = value; });
    EXPECT_TRUE(Until([&] { return nice.has_value(); }));
    return nice.value_or(0);
  };
  const int usual = nice_of(WorkKind::kVerify);
  EXPECT_EQ(nice_of(WorkKind::kValidate), std::min(usual + 10, 19));
  EXPECT_EQ(nice_of(WorkKind::kCatchUp), usual);
  EXPECT_EQ(nice_of(WorkKind::kHandshake), std::min(usual + 3, 19));
}

// Nothing interrupts the system's resolver.
TEST_F(WorkerPoolTest, DestructionDoesNotWaitForANameServer) {
  std::latch begun(1);
  std::latch answer(1);
  bool reported = false;
  bool ended = false;
  std::promise<void> posted;  // the loop outlives the call
  std::shared_ptr<void> end(nullptr, [&](void*) {
    loop_.Post([&] { ended = true; });
    posted.set_value();
  });
  const Handle look_up = pool_->Submit(
      WorkKind::kResolve,
      [&, end = std::move(end)] {
        begun.count_down();
        answer.wait();
      },
      [&] { reported = true; });
  begun.wait();
  pool_.reset();
  answer.count_down();
  EXPECT_TRUE(Until([&] { return ended; }));
  posted.get_future().wait();
  EXPECT_FALSE(reported);
}

TEST_F(WorkerPoolTest, DestructionDropsWhatHasNotBegunAndWaitsForTheRest) {
  std::latch begun(2);
  std::latch go(1);
  std::atomic<int> finished = 0;
  bool third_ran = false;
  std::vector<Handle> handles;
  for (int i = 0; i < 2; ++i) {
    handles.push_back(pool_->Submit(
        WorkKind::kBlock,
        [&] {
          begun.count_down();
          go.wait();
          ++finished;
        },
        [] {}));
  }
  // Lets the others end when it is dropped: both processors are busy until then.
  std::shared_ptr<void> release(nullptr, [&](void*) { go.count_down(); });
  handles.push_back(pool_->Submit(WorkKind::kBlock, [&, release = std::move(release)] { third_ran = true; }, [] {}));
  begun.wait();
  pool_.reset();
  EXPECT_EQ(finished, 2);
  EXPECT_FALSE(third_ran);
}

TEST_F(WorkerPoolTest, ReportsThatWaitWhenThePoolGoesAreHarmless) {
  std::latch begun(1);
  auto owned = std::make_shared<int>(0);
  Handle handle = pool_->Submit(WorkKind::kDisk, [&] { begun.count_down(); }, [owned] { ++*owned; });
  begun.wait();
  pool_.reset();
  handle.Reset();
  EXPECT_EQ(owned.use_count(), 1);
  bool later = false;
  loop_.Post([&] { later = true; });
  ASSERT_TRUE(Until([&] { return later; }));
  EXPECT_EQ(*owned, 0);
}

// Passes tasks on to a loop, and notes whether an object still exists when one is posted.
struct PostObserver final : base::Executor {
  explicit PostObserver(base::Executor& to) : real(to) {}
  void Post(base::Task task) override {
    existed_at_post = !observed.expired();
    real.Post(std::move(task));
  }
  Handle After(base::Duration delay, base::Task task) override { return real.After(delay, std::move(task)); }
  base::SteadyTime Now() const override { return real.Now(); }
  base::WallTime WallNow() const override { return real.WallNow(); }

  base::Executor& real;
  std::weak_ptr<int> observed;
  std::atomic<bool> existed_at_post = true;
};

TEST_F(WorkerPoolTest, WhatAJobOwnedIsGoneBeforeItsResultIsSeen) {
  auto owned = std::make_shared<int>(0);
  PostObserver executor(loop_);
  executor.observed = owned;
  WorkerPool pool(executor, 2);
  bool reported = false;
  const Handle handle = pool.Submit(WorkKind::kDisk, [owned = std::move(owned)] {}, [&] { reported = true; });
  ASSERT_TRUE(Until([&] { return reported; }));
  EXPECT_FALSE(executor.existed_at_post);
}

}  // namespace
}  // namespace grapevine::runtime
