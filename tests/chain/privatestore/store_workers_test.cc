#include "privatestore/store/store_workers.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "simulation/world.h"

namespace grapevine::privatestore {
namespace {

using namespace std::chrono_literals;

// Empty, and open when the test says so.
class PlayedIndex final : public base::KeyValueIndex {
 public:
  bool IsOpen() const override { return is_open; }
  base::Result<std::optional<std::string>> Get(base::ByteView /*key*/) const override { return std::nullopt; }
  base::Result<void> Scan(base::ByteView /*prefix*/,
                          const std::function<bool(base::ByteView, base::ByteView)>& /*visit*/) const override {
    return {};
  }
  base::Result<void> Write(const base::IndexBatch& /*batch*/, bool /*sync*/) override { return {}; }

  bool is_open = false;
};

class StoreWorkersTest : public ::testing::Test {
 protected:
  // A job that adds its name to `begun_`, then to `done_`.
  base::Handle Submit(const std::string& name) {
    return workers_.Submit(base::WorkKind::kDisk, [this, name] { begun_ += name; }, [this, name] { done_ += name; });
  }

  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("node");
  PlayedIndex index_;
  StoreWorkers workers_{host_.environment(), index_};
  std::string begun_;
  std::string done_;
};

TEST_F(StoreWorkersTest, JobsWaitUntilTheStoreIsOpen) {
  Submit("a").Detach();
  const base::Handle kept = Submit("b");
  base::Handle cancelled = Submit("c");
  world_.scheduler().RunFor(10min);
  EXPECT_EQ(begun_, "");
  cancelled.Reset();
  index_.is_open = true;
  Submit("d").Detach();  // does not overtake them
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(begun_, "abd");
  EXPECT_EQ(done_, "abd");
}

TEST_F(StoreWorkersTest, AJobThatHasBegunCanBeCancelled) {
  base::Handle job = Submit("a");
  index_.is_open = true;
  world_.scheduler().RunFor(100'100us);  // handed on after 100 ms, it takes 300 us
  job.Reset();
  world_.scheduler().RunFor(1s);
  EXPECT_EQ(begun_, "a");
  EXPECT_EQ(done_, "");
}

}  // namespace
}  // namespace grapevine::privatestore
