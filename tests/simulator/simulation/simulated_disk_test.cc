// The simulated disk keeps no more than POSIX promises.
#include "simulation/simulated_disk.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace grapevine::simulation {
namespace {

TEST(SimulatedDiskFaults, NamesSurviveInAnyOrderButARenameIsAtomic) {
  std::set<std::string> outcomes;
  base::Random random(1);
  for (int cut = 0; cut < 100; ++cut) {
    SimulatedDisk disk;
    ASSERT_TRUE(disk.OpenForAppend("a") && disk.OpenForAppend("c") && disk.SyncFolder("."));
    ASSERT_TRUE(disk.Rename("a", "b") && disk.Remove("c"));
    disk.Restart(Unsynced::kScrambled, random);
    std::string names;
    for (const char* name : {"a", "b", "c"}) names += disk.OpenForRead(name) ? name : "";
    outcomes.insert(names);
  }
  EXPECT_EQ(outcomes, (std::set<std::string>{"a", "ac", "b", "bc"}));
}

TEST(SimulatedDiskFaults, TheBytesOfAFailedSyncMustBeWrittenAgain) {
  for (const bool rewrites : {false, true}) {
    SimulatedDisk disk;
    const auto file = disk.OpenForAppend("a").value();
    ASSERT_TRUE(disk.SyncFolder(".") && file->Append("old") && file->Sync() && file->Append("new"));
    disk.FailAt(disk.operations() + 1);
    ASSERT_FALSE(file->Sync());
    ASSERT_TRUE(!rewrites || (file->Truncate(3) && file->Append("new")));
    ASSERT_TRUE(file->Sync());
    base::Random random(1);
    disk.Restart(Unsynced::kLost, random);
    EXPECT_EQ(disk.OpenForRead("a").value()->ReadAt(0, 6), rewrites ? "oldnew" : "old" + std::string(3, '\0'));
  }
}

}  // namespace
}  // namespace grapevine::simulation
