#include "runtime/platform/processors.h"

#include <gtest/gtest.h>
#include <sched.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

class ProcessorQuotaTest : public ::testing::Test {
 protected:
  void Write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((scratch_.path() / name).parent_path());
    std::ofstream(scratch_.path() / name) << text;
  }
  std::optional<unsigned> QuotaOf(const std::string& memberships) const {
    Write("cgroup", memberships);
    return ReadProcessorQuota(scratch_.path() / "cgroup", scratch_.path() / "fs");
  }

  const test::ScratchFolder scratch_;
};

TEST_F(ProcessorQuotaTest, IsTheSmallestOfAGroupAndItsParentsRoundedUp) {
  Write("fs/pods/cpu.max", "250000 100000\n");
  Write("fs/pods/free/cpu.max", "max 100000\n");
  Write("fs/pods/a:b/cpu.max", "5000 100000\n");
  Write("fs/pods/large/cpu.max", "800000 100000\n");
  EXPECT_EQ(QuotaOf("0::/\n"), std::nullopt);
  EXPECT_EQ(QuotaOf("0::/pods/free\n"), 3U);
  EXPECT_EQ(QuotaOf("0::/pods/a:b\n"), 1U);
  EXPECT_EQ(QuotaOf("0::/pods/large\n"), 3U);
}

TEST_F(ProcessorQuotaTest, IsFoundInVersion1WhereTheOwnGroupIsMountedAtTheTop) {
  Write("fs/cpu/cpu.cfs_period_us", "100000\n");
  Write("fs/cpu/cpu.cfs_quota_us", "-1\n");
  const std::string memberships = "5:cpuset:/other\n4:cpu,cpuacct:/docker/1234\n0::/\n";
  EXPECT_EQ(QuotaOf(memberships), std::nullopt);
  Write("fs/cpu/cpu.cfs_quota_us", "200000\n");
  EXPECT_EQ(QuotaOf(memberships), 2U);
  EXPECT_EQ(QuotaOf("5:cpuset:/other\n"), std::nullopt);
  EXPECT_EQ(QuotaOf("damaged"), std::nullopt);
}

TEST(UsableProcessorsTest, FollowTheAffinityMask) {
  const std::jthread pinned([] {
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    ASSERT_EQ(sched_setaffinity(0, sizeof(one), &one), 0);
    EXPECT_EQ(UsableProcessors(), 1U);
  });
}

}  // namespace
}  // namespace grapevine::runtime
