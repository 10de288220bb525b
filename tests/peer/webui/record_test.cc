#include "webui/record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "webui/page.h"

namespace grapevine::webui {
namespace {

using namespace std::chrono_literals;  // NOLINT
using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

Record MakeRecord(RecordLimits limits = {}) {
  return Record({.title = "test", .seed = 7, .version = "1.0", .started = base::WallTime(5s)}, limits);
}

TEST(Record, KeepsOnlyWhatChanges) {
  Record record = MakeRecord();
  const PeerIndex peer = record.AddPeer({.name = "peer0", .organization = "Org1MSP"});
  record.SetProgress(1s, peer, "mychannel", {.height = 5});
  record.SetProgress(2s, peer, "mychannel", {.height = 5});
  record.SetProgress(3s, peer, "mychannel", {.height = 6, .leader = true});
  const json data = json::parse(record.ToJson());
  EXPECT_EQ(data["progress"], json::parse("[[1000,0,0,5,0,0,0],[3000,0,0,6,0,0,1]]"));
  EXPECT_EQ(data["channels"], json({"mychannel"}));
  EXPECT_EQ(data["peers"][0]["organization"], "Org1MSP");
}

TEST(Record, AnswersACursorWithWhatIsNew) {
  Record record = MakeRecord();
  const PeerIndex peer = record.AddPeer({.name = "peer0", .organization = "Org1MSP"});
  record.SetState(1s, peer, PeerState::kAlive);
  const json first = json::parse(record.ToJson());
  EXPECT_TRUE(first["whole"]);
  record.SetState(2s, peer, PeerState::kDead);
  const json second = json::parse(record.ToJson(first["next"].get<std::string>()));
  EXPECT_FALSE(second["whole"]);
  EXPECT_EQ(second["states"], json::parse("[[2000,0,2]]"));
  EXPECT_TRUE(second["peers"].empty());
  for (const char* foreign : {"", "5000000000-", "5000000000-99", "7-1", "5000000000-1x", "5000000000--1"}) {
    EXPECT_TRUE(json::parse(record.ToJson(foreign))["whole"]) << foreign;
  }
}

TEST(Record, ThinsOutWhatIsOldAndSaysSo) {
  Record record = MakeRecord({.max_changes = 1000, .max_arrivals = 1000, .max_events = 100});
  const PeerIndex peer = record.AddPeer({.name = "peer0", .organization = "Org1MSP"});
  const std::string early = json::parse(record.ToJson())["next"];
  for (std::uint64_t i = 1; i <= 10'000; ++i) {
    const auto time = base::Duration(1s) * i;
    record.SetProgress(time, peer, "mychannel", {.height = i});
    record.AddArrival(time, {.peer = peer, .channel = "mychannel", .block = i});
    record.AddEvent(time, {.text = std::to_string(i)});
  }
  const json data = json::parse(record.ToJson(early));
  EXPECT_TRUE(data["whole"]);
  EXPECT_LE(data["progress"].size(), 1000U);
  EXPECT_GE(data["progress"].size(), 400U);
  EXPECT_LT(data["progress"][0][3], 2000) << "old times are still told";
  EXPECT_LE(data["arrivals"].size(), 1000U);
  EXPECT_LE(data["events"].size(), 100U);
  for (const char* list : {"progress", "arrivals", "events"}) EXPECT_EQ(data[list].back()[0], 10'000'000) << list;
}

TEST(Record, KeepsAStateForEachPeerHoweverMany) {
  Record record = MakeRecord({.max_changes = 10});
  for (int i = 0; i < 100; ++i) {
    record.SetState(1s * i, record.AddPeer({.name = "peer", .organization = "Org1MSP"}), PeerState::kAlive);
  }
  EXPECT_EQ(json::parse(record.ToJson())["states"].size(), 100U);
}

TEST(Page, HoldsTextsOfOthersAsText) {
  Record record = MakeRecord();
  record.AddPeer({.name = "</script><script>alert(1)</script>", .organization = "\xff\"\\\n<!--"});
  const std::string page = PageWith(record);
  EXPECT_THAT(page, Not(HasSubstr("<script>alert")));
  EXPECT_THAT(page, HasSubstr("\\u003c/script>"));
  EXPECT_LT(Page().size(), 300'000U);
}

}  // namespace
}  // namespace grapevine::webui
