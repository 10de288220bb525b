#include "base/job_sequence.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace grapevine::base {
namespace {

// Jobs run when the test says so, in any order.
class GivenWorkers final : public Workers {
 public:
  Handle Submit(WorkKind, Task job, Task done) override {
    jobs.push_back({std::move(job), std::move(done)});
    return {};
  }
  void RunNext() {
    auto [job, done] = std::move(jobs.front());
    jobs.erase(jobs.begin());
    job();
    done();
  }

  std::vector<std::pair<Task, Task>> jobs;
};

class JobSequenceTest : public ::testing::Test {
 protected:
  Handle Add(const std::string& name) {
    return sequence_.Run(
        [this, name] {
          log_ += "(" + name;
          return name;
        },
        [this](const std::string& result) { log_ += result + ")"; });
  }

  GivenWorkers workers_;
  JobSequence sequence_{workers_, WorkKind::kDisk};
  std::string log_;
};

TEST_F(JobSequenceTest, OneAfterTheOther) {
  const Handle a = Add("a");
  const Handle b = Add("b");
  ASSERT_EQ(workers_.jobs.size(), 1U);
  workers_.RunNext();
  ASSERT_EQ(workers_.jobs.size(), 1U);
  workers_.RunNext();
  EXPECT_EQ(log_, "(aa)(bb)");
  const Handle c = Add("c");
  workers_.RunNext();
  EXPECT_EQ(log_, "(aa)(bb)(cc)");
}

TEST_F(JobSequenceTest, WhatNobodyWaitsForIsLeftOut) {
  Handle a = Add("a");
  Handle b = Add("b");
  const Handle c = Add("c");
  a.Reset();  // runs already
  b.Reset();
  workers_.RunNext();
  workers_.RunNext();
  EXPECT_TRUE(workers_.jobs.empty());
  EXPECT_EQ(log_, "(a(cc)");
}

}  // namespace
}  // namespace grapevine::base
