// Who reads when blocks came, and how much is kept for him.
#include "node/arrivals/arrival_log.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "simulation/gossip_peer.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;

class ArrivalLogTest : public ::testing::Test {
 protected:
  ArrivalLogTest() {
    peer_.Start();
    log_.emplace(peer_.host().executor(), peer_.gossip(), ArrivalLogConfig{.patience = 1min, .max_arrivals = 3});
  }
  void Add(std::uint64_t number) { log_->Add("mychannel", number, ledger::BlockOrigin::kOrderer, "orderer:7050"); }
  // Numbers of the blocks that came since the last call.
  std::vector<std::uint64_t> Read() {
    const ArrivalLog::News news = log_->Read(next_);
    next_ = news.next;
    std::vector<std::uint64_t> numbers;
    for (const BlockArrival& arrival : news.arrivals) numbers.push_back(arrival.number);
    return numbers;
  }

  simulation::World world_{1};
  simulation::Authority authority_{1};
  simulation::GossipPeer peer_{
      world_, authority_, {.name = "peer", .organization = "Org1MSP", .gossip = {}, .host = {}}};
  std::optional<ArrivalLog> log_;
  std::uint64_t next_ = 0;
};

TEST_F(ArrivalLogTest, EachArrivalIsToldOnceAndOfManyTheNewest) {
  EXPECT_TRUE(Read().empty());
  Add(1);
  Add(2);
  EXPECT_EQ(Read(), (std::vector<std::uint64_t>{1, 2}));
  EXPECT_TRUE(Read().empty());
  for (std::uint64_t number = 3; number < 10; ++number) Add(number);
  EXPECT_EQ(Read(), (std::vector<std::uint64_t>{7, 8, 9}));
}

// The page may stay open on a machine that sleeps: it goes on where it was.
TEST_F(ArrivalLogTest, WhoComesBackAfterHoursHearsWhatIsNew) {
  EXPECT_TRUE(Read().empty());
  Add(1);
  EXPECT_EQ(Read(), std::vector<std::uint64_t>{1});
  world_.scheduler().RunFor(59s);
  EXPECT_TRUE(log_->is_read());
  Add(2);
  world_.scheduler().RunFor(8h);
  EXPECT_FALSE(log_->is_read());
  EXPECT_TRUE(Read().empty());
  EXPECT_TRUE(log_->is_read());
  Add(3);
  EXPECT_EQ(Read(), std::vector<std::uint64_t>{3});
}

}  // namespace
}  // namespace grapevine::node
