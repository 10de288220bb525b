#include "os/processors.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sched.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "node/settings/processor_limits.h"
#include "runtime/processor_use.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

class ProcessorQuotaTest : public ::testing::Test {
 protected:
  void Write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((scratch_.path() / name).parent_path());
    std::ofstream(scratch_.path() / name) << text;
  }
  // Mounts the group `root` of a hierarchy at the folder `name`.
  void Mount(const std::string& root, const std::string& name, const std::string& type, const std::string& options) {
    mounts_ += fmt::format("36 27 0:32 {} {} rw shared:9 - {} cgroup {}\n", root, (scratch_.path() / name).string(),
                           type, options);
  }
  std::optional<unsigned> QuotaOf(const std::string& memberships) const {
    Write("cgroup", memberships);
    Write("mountinfo", mounts_);
    return ReadProcessorQuota({.memberships = scratch_.path() / "cgroup", .mounts = scratch_.path() / "mountinfo"});
  }

  std::string mounts_ = "damaged\n22 1 8:1 / / rw - ext4 /dev/vda rw\n";
  const test::ScratchFolder scratch_;
};

TEST_F(ProcessorQuotaTest, IsTheSmallestOfAGroupAndItsParentsRoundedUp) {
  Mount("/", "fs", "cgroup2", "rw");
  Write("fs/pods/cpu.max", "250000 100000\n");
  Write("fs/pods/free/cpu.max", "max 100000\n");
  Write("fs/pods/a:b/cpu.max", "5000 100000\n");
  Write("fs/pods/large/cpu.max", "800000 100000\n");
  EXPECT_EQ(QuotaOf("0::/\n"), std::nullopt);
  EXPECT_EQ(QuotaOf("0::/pods/free\n"), 3U);
  EXPECT_EQ(QuotaOf("0::/pods/a:b\n"), 1U);
  EXPECT_EQ(QuotaOf("0::/pods/large\n"), 3U);
}

TEST_F(ProcessorQuotaTest, IsThatOfTheNamespacesTopOnlyForAProcessInsideIt) {
  Mount("/", "fs", "cgroup2", "rw");
  Write("fs/cpu.max", "200000 100000\n");
  EXPECT_EQ(QuotaOf("0::/\n"), 2U);
  EXPECT_EQ(QuotaOf("0::/init.scope\n"), 2U);
  EXPECT_EQ(QuotaOf("0::/../other\n"), std::nullopt);
}

TEST_F(ProcessorQuotaTest, IsFoundInVersion1WhereAContainersGroupIsMountedAtTheTop) {
  Mount("/other", "fs/cpuset", "cgroup", "rw,cpuset");
  Mount(R"(/pod\134x2d1)", "fs/cpuacct,cpu", "cgroup", "rw,cpuacct,cpu");
  Mount("/", "fs/unified", "cgroup2", "rw");
  const auto set_quota = [&](const std::string& folder, const std::string& quota) {
    Write(folder + "/cpu.cfs_period_us", "100000\n");
    Write(folder + "/cpu.cfs_quota_us", quota + "\n");
  };
  const std::string memberships = "5:cpuset:/other\n4:cpuacct,cpu:/pod\\x2d1/peer\n0::/\n";
  set_quota("fs/cpuacct,cpu", "-1");
  EXPECT_EQ(QuotaOf(memberships), std::nullopt);
  set_quota("fs/cpuacct,cpu", "400000");
  EXPECT_EQ(QuotaOf(memberships), 4U);
  set_quota("fs/cpuacct,cpu/peer", "200000");
  EXPECT_EQ(QuotaOf(memberships), 2U);
  EXPECT_EQ(QuotaOf("4:cpuacct,cpu:/pod\\x2d12\n"), std::nullopt);
  EXPECT_EQ(QuotaOf("5:cpuset:/other\n"), std::nullopt);
  EXPECT_EQ(QuotaOf("damaged"), std::nullopt);
}

TEST(ProcessorUseTest, TheKeyOverridesWhatIsFound) {
  config::Configuration configuration;
  EXPECT_EQ(ProcessorsToUse(configuration), UsableProcessors());
  configuration.processors = 1000;
  EXPECT_EQ(ProcessorsToUse(configuration), 1000U);
}

TEST(ProcessorUseTest, JobsFollowTheProcessorsAndReadingAheadHasABound) {
  const auto limits_for = [](std::size_t processors) {
    committer::CommitterConfig scaled;
    node::ScaleToProcessors(processors, scaled);
    return std::vector{scaled.max_jobs, scaled.max_ahead_bytes >> 20, node::MaxSearchJobs(processors)};
  };
  EXPECT_EQ(limits_for(1), (std::vector<std::size_t>{4, 2, 4}));
  EXPECT_EQ(limits_for(8), (std::vector<std::size_t>{16, 8, 8}));
  EXPECT_EQ(limits_for(64), (std::vector<std::size_t>{128, 16, 64}));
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
