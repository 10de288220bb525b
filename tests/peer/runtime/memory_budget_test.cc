// Where a peer's memory budget comes from, and what follows from it.
#include "node/settings/memory_budget.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "os/memory_limit.h"
#include "support/scratch_folder.h"

namespace grapevine::runtime {
namespace {

using node::MemoryBudget;

TEST(MemoryLimit, IsTheSmallestOfBothVersionsAndOfAllParents) {
  const test::ScratchFolder scratch;
  const auto write = [&](const std::string& name, const std::string& text) {
    std::filesystem::create_directories((scratch.path() / name).parent_path());
    std::ofstream(scratch.path() / name) << text;
  };
  const auto limit = [&] {
    return ReadMemoryLimit({.memberships = scratch.path() / "cgroup", .mounts = scratch.path() / "mountinfo"});
  };
  EXPECT_EQ(limit(), std::nullopt);
  write("cgroup", "4:memory:/pod/peer\n0::/pod/peer\n");
  write("mountinfo", fmt::format("36 27 0:32 / {0}/one rw - cgroup cgroup rw,memory\n"
                                 "37 27 0:33 / {0}/two rw - cgroup2 cgroup2 rw\n",
                                 scratch.path().string()));
  write("one/pod/peer/memory.limit_in_bytes", "9223372036854771712\n");
  write("two/pod/peer/memory.max", "max\n");
  EXPECT_EQ(limit(), std::nullopt);
  write("one/pod/peer/memory.stat", "rss 10\nhierarchical_memory_limit 4000\nhierarchical_memsw_limit 20\n");
  EXPECT_EQ(limit(), 4000U);
  write("one/pod/memory.limit_in_bytes", "3000\n");
  EXPECT_EQ(limit(), 3000U);
  write("two/pod/memory.max", "2000\n");
  EXPECT_EQ(limit(), 2000U);
  write("two/pod/peer/memory.high", "1000\n");
  EXPECT_EQ(limit(), 1000U);
}

TEST(MemoryBudget, IsTheKeyOrElseTheUsualSizeWithinTheContainer) {
  config::Configuration configuration;
  const auto megabytes = [&] { return MemoryBudget(configuration).total() >> 20; };
  EXPECT_EQ(megabytes(), 1024U);
  configuration.container_memory_bytes = std::uint64_t{16} << 30;
  EXPECT_EQ(megabytes(), 1024U);
  configuration.max_receive_bytes = 500U << 20;
  EXPECT_EQ(MemoryBudget(configuration).requests(), configuration.max_receive_bytes) << "raised limits take effect";
  configuration.container_memory_bytes = 256U << 20;
  EXPECT_EQ(megabytes(), 256U);
  configuration.memory_megabytes = 300;
  EXPECT_EQ(megabytes(), 300U);
}

TEST(MemoryBudget, OneRequestMayTakeAQuarterOfTheContainer) {
  config::Configuration configuration;
  configuration.container_memory_bytes = 256U << 20;
  EXPECT_EQ(MemoryBudget(configuration).requests(), 32U << 20);
  EXPECT_EQ(MemoryBudget(configuration).largest_request() >> 20, 64U);
}

TEST(MemoryBudget, OneCallMayTakeHalfOfTheLimitIfThereIsOne) {
  config::Configuration configuration;
  EXPECT_EQ(MemoryBudget(configuration).largest_call(), SIZE_MAX);
  configuration.container_memory_bytes = std::uint64_t{4} << 30;
  EXPECT_EQ(MemoryBudget(configuration).largest_call() >> 20, 2048U);
  EXPECT_EQ(MemoryBudget(configuration).reads(), 0U);
  configuration.memory_megabytes = 256;
  EXPECT_EQ(MemoryBudget(configuration).largest_call() >> 20, 128U);
  EXPECT_EQ(MemoryBudget(configuration).reads(), 2U);
}

TEST(MemoryBudget, ListenersGetWhatTheOtherPartsLeave) {
  const auto megabytes = [](std::size_t limit, const char* database) {
    config::Configuration configuration;
    configuration.container_memory_bytes = limit << 20;
    configuration.validation.state_database = database;
    delivery::DeliverServiceConfig listeners;
    MemoryBudget(configuration).Fit(listeners);
    return listeners.max_total_unsent_bytes >> 20;
  };
  EXPECT_EQ(megabytes(256, "goleveldb"), 256U - (128 + 8 + 32 + 8 + 32 + 12 + 4 + 4));
  EXPECT_EQ(megabytes(256, "CouchDB"), 12U);
  EXPECT_EQ(megabytes(1024, "goleveldb"), 1024U - (512 + 32 + 128 + 32 + 64 + 24 + 16 + 16));
  EXPECT_EQ(megabytes(2048, "CouchDB"), 256U);
  EXPECT_EQ(megabytes(0, "CouchDB"), 256U);
}

TEST(MemoryBudget, ShrinksQueuesAndDatabasesOnlyInASmallContainer) {
  config::Configuration configuration;
  node::NodeConfig node;
  MemoryBudget(configuration).Fit(node);
  EXPECT_EQ(node.channel.appender.max_pending_bytes, node::BlockAppenderConfig().max_pending_bytes);
  EXPECT_EQ(MemoryBudget(configuration).storage_megabytes(), 64U);
  configuration.container_memory_bytes = 256U << 20;
  MemoryBudget(configuration).Fit(node);
  EXPECT_EQ(node.channel.appender.max_pending_bytes, 16U << 20);
  EXPECT_EQ(MemoryBudget(configuration).storage_megabytes(), 32U);
  configuration.storage_megabytes = 100;
  EXPECT_EQ(MemoryBudget(configuration).storage_megabytes(), 100U);
}

}  // namespace
}  // namespace grapevine::runtime
