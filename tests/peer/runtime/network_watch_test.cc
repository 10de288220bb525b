// What the page of a running peer shows, with real peers.
#include "runtime/network_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "peer_world.h"

namespace grapevine::runtime {
namespace {

using nlohmann::json;

class NetworkWatchTest : public ::testing::Test {
 protected:
  void StartTwo() {
    first_ = world_.Start(world_.Options(0, 0, "first"));
    auto options = world_.Options(0, 1, "second");
    options.configuration.gossip.bootstrap = {first_->endpoint()};
    options.configuration.state.enabled = false;  // so that gossip is the only way of a block
    second_ = world_.Start(std::move(options));
    ASSERT_TRUE(world_.Join(*first_, world_.blocks.genesis()));
    ASSERT_TRUE(world_.Join(*second_, world_.blocks.genesis()));
  }
  bool Until(NetworkWatch& watch, const std::function<bool(const json& all)>& is_shown) {
    return world_.AdvanceUntil([&] { return is_shown(json::parse(watch.Answer(""))); });
  }

  test::PeerWorld world_;
  LogOutput log_{{.write = [](std::string_view) {}}};
  std::unique_ptr<RealPeer> first_;
  std::unique_ptr<RealPeer> second_;
};

TEST_F(NetworkWatchTest, ShowsMembersHeightsAndWhereABlockCameFrom) {
  StartTwo();
  NetworkWatch watch(world_.manual_time, *second_, log_, "1.0", {});
  ASSERT_TRUE(Until(watch, [](const json& all) { return all["peers"].size() == 2 && !all["streams"].empty(); }));
  const json known = json::parse(watch.Answer(""));
  EXPECT_EQ(known["peers"][0]["endpoint"], second_->endpoint());
  EXPECT_EQ(known["peers"][1]["endpoint"], first_->endpoint());
  EXPECT_FALSE(known["peers"][1]["name"].get<std::string>().empty());
  EXPECT_EQ(known["channels"], json({"mychannel"}));

  // A block is pushed only to the peers whose state info is known.
  const auto& gossip = first_->node()->gossip();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return !gossip.PeersOfChannel("mychannel").empty(); }));
  world_.Offer(*first_, 1, world_.blocks.Next());
  // Time, peer, channel, block, from, way; the first peer may have told of its own one before.
  const auto own = [](const json& all) {
    const json& arrivals = all["arrivals"];
    const auto found = std::ranges::find_if(arrivals, [](const json& arrival) { return arrival[1] == 0; });
    return found == arrivals.end() ? json() : *found;
  };
  ASSERT_TRUE(Until(watch, [&](const json& all) { return !own(all).is_null(); }));
  const json news = json::parse(watch.Answer(known["next"].get<std::string>()));
  EXPECT_FALSE(news["whole"]);
  const json arrival = own(news);
  EXPECT_EQ(arrival[3], 1);
  EXPECT_EQ(arrival[4], 1) << "from the first peer";
  EXPECT_EQ(news["ways"][arrival[5].get<std::size_t>()], "gossip");
}

TEST_F(NetworkWatchTest, TellsWarningsOfTheLog) {
  first_ = world_.Start(world_.Options(0, 0, "first"));
  NetworkWatch watch(world_.manual_time, *first_, log_, "1.0", {});
  log_.Write(base::LogLevel::kWarn, "gossip", "before anybody looked");
  EXPECT_EQ(json::parse(watch.Answer(""))["events"].size(), 0U);
  log_.Write(base::LogLevel::kInfo, "gossip", "as usual");
  log_.Write(base::LogLevel::kError, "ledger", "the disk is full \xff");
  ASSERT_TRUE(Until(watch, [](const json& all) { return !all["events"].empty(); }));
  const json events = json::parse(watch.Answer(""))["events"];
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0][2], "error");
  EXPECT_EQ(events[0][3], "the disk is full \xEF\xBF\xBD");
  const json hidden = json::parse(watch.AnswerWithoutLog(""))["events"];
  EXPECT_EQ(hidden[0][2], "error");
  EXPECT_FALSE(hidden.dump().contains("disk"));
}

TEST_F(NetworkWatchTest, ForgetsWhenNobodyAsksAnyMore) {
  first_ = world_.Start(world_.Options(0, 0, "first"));
  NetworkWatch watch(world_.manual_time, *first_, log_, "1.0", {.interval = 1s, .patience = 3s});
  const json before = json::parse(watch.Answer(""));
  world_.manual_time.Advance(2s);
  EXPECT_FALSE(json::parse(watch.Answer(before["next"].get<std::string>()))["whole"]);
  world_.manual_time.Advance(3s);
  const json after = json::parse(watch.Answer(before["next"].get<std::string>()));
  EXPECT_TRUE(after["whole"]);
  EXPECT_NE(after["source"]["started"], before["source"]["started"]);
}

}  // namespace
}  // namespace grapevine::runtime
