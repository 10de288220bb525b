// `grapevine tx`, `state get`, `privatedata status` and the codes of `node status`, asked of a real peer that has
// validated a recorded chain.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "cli/validating_peer.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::AnyOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

using TransactionCommandTest = ValidatingPeer;

TEST_F(TransactionCommandTest, SaysWhatBecameOfATransaction) {
  Follow("state");
  const Outcome valid = Run({"tx", IdOf(5, 0)});
  EXPECT_EQ(valid.status, 0) << valid.err;
  EXPECT_THAT(valid.out, AllOf(StartsWith("valid: it has taken effect (VALID)\n"),
                               HasSubstr("block 5, transaction 0 of channel mychannel\n"),
                               HasSubstr("\ncreator    Org1MSP, "), HasSubstr("\nendorser   Org1MSP, "),
                               HasSubstr("\nchaincode  s 1.0\n"), HasSubstr("\nfunction   do\n")));
  const Outcome invalid = Run({"tx", IdOf(5, 1), "-c", "mychannel"});
  EXPECT_EQ(invalid.status, 0) << invalid.err;
  EXPECT_THAT(invalid.out, AllOf(StartsWith("invalid: another transaction changed what it had read"),
                                 HasSubstr("(MVCC_READ_CONFLICT)\n")));
  for (const std::size_t block : {1, 3, 6, 18}) {
    for (std::size_t i = 0; i < index_["blocks"][block]["transactions"].size(); ++i) {
      if (IdOf(block, i).empty()) continue;
      const json shown = RunJson({"tx", IdOf(block, i)});
      EXPECT_EQ(shown["block"], block);
      EXPECT_EQ(shown["transaction"], i);
      EXPECT_EQ(shown["code"], Recorded(block, i)["code"]);
      EXPECT_EQ(shown["codeName"], Recorded(block, i)["code_name"]);
      EXPECT_EQ(shown["time"].get<std::string>().size(), std::string("2026-12-01T10:00:00Z").size());
    }
  }
  const Outcome unknown = Run({"tx", "4711"});
  EXPECT_EQ(unknown.status, 1);
  EXPECT_EQ(unknown.err, "Error: no transaction '4711' in channel 'mychannel' up to height 46\n");
  EXPECT_EQ(Run({"tx", "4711", "-c", "other"}).err, "Error: the peer is not in channel 'other'; it is in mychannel\n");
}

TEST_F(TransactionCommandTest, ShowsTheFirstOfSeveralTransactionsWithOneId) {
  Follow("random");
  std::map<std::string, std::pair<std::size_t, std::size_t>> first;
  int duplicates = 0;
  for (std::size_t block = 0; block < height_; ++block) {
    for (std::size_t i = 0; i < index_["blocks"][block]["transactions"].size(); ++i) {
      const auto [known, added] = first.try_emplace(IdOf(block, i), block, i);
      if (added || Recorded(block, i)["code_name"] != "DUPLICATE_TXID") continue;
      ++duplicates;
      const json shown = RunJson({"tx", IdOf(block, i)});
      EXPECT_EQ(std::pair(shown["block"].get<std::size_t>(), shown["transaction"].get<std::size_t>()), known->second);
      EXPECT_NE(shown["codeName"], "DUPLICATE_TXID");
    }
  }
  EXPECT_GT(duplicates, 0);
}

TEST_F(TransactionCommandTest, ShowsKeysAndTheirHistory) {
  Follow("state");
  const auto get = [](const std::string& key, std::vector<std::string> more = {}) {
    std::vector<std::string> arguments = {"state", "get", "-c", "mychannel", "s", key};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return arguments;
  };
  EXPECT_EQ(Run(get("a")).out, "value    5\nversion  block 9, transaction 0\n");
  EXPECT_EQ(Run(get("\\0type\\0b\\0")).out, "value    2\nversion  block 27, transaction 0\n");
  EXPECT_THAT(Run(get("bin")).out, StartsWith("value    (base64) "));
  EXPECT_TRUE(RunJson(get("bin")).contains("valueBase64"));

  const json history = RunJson(get("a", {"--history"}))["history"];
  ASSERT_EQ(history.size(), 5U);
  const std::vector<std::pair<int, int>> places = {{9, 0}, {8, 0}, {6, 2}, {6, 0}, {4, 0}};
  for (std::size_t i = 0; i < places.size(); ++i) {
    EXPECT_EQ(std::pair(history[i]["block"].get<int>(), history[i]["transaction"].get<int>()), places[i]);
    EXPECT_EQ(history[i]["id"], IdOf(places[i].first, places[i].second));
  }
  EXPECT_EQ(history[0]["value"], "5");

  const Outcome gone = Run(get("x"));
  EXPECT_EQ(gone.status, 1);
  EXPECT_EQ(gone.err, "Error: chaincode 's' has no key 'x' in channel 'mychannel' (height 46)\n");
  EXPECT_THAT(Run(get("x", {"--history"})).out, AllOf(StartsWith("deleted\nhistory, newest first:\n"),
                                                      HasSubstr("\n    deleted\n"), HasSubstr("\n    value ")));
  EXPECT_THAT(Run(get("a\\b")).err, HasSubstr("\\0 stands for a zero byte"));
}

TEST_F(TransactionCommandTest, CountsTheCodesInTheStatus) {
  Follow("state");
  EXPECT_THAT(Run({"node", "status"}).out,
              HasSubstr("    transactions from block 0 on: 170 valid, 50 invalid (3 ENDORSEMENT_POLICY_FAILURE, 23 "
                        "MVCC_READ_CONFLICT, 24 PHANTOM_READ_CONFLICT)\n"));
  const json transactions = RunJson({"node", "status"})["channels"][0]["validation"]["transactions"];
  EXPECT_EQ(transactions["valid"], 170);
  EXPECT_EQ(transactions["codes"]["MVCC_READ_CONFLICT"], 23);
}

TEST_F(TransactionCommandTest, AnswersAgainOnceTheStateIsBuiltAnew) {
  Follow("state");
  committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
  committer->Rebuild("a test wants it");
  const Outcome meanwhile = Run({"tx", IdOf(5, 0)});
  EXPECT_THAT(meanwhile.out + meanwhile.err,
              AnyOf(StartsWith("valid: "), HasSubstr(" is validated yet"), HasSubstr("no transaction '")));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return committer->height() == height_; })) << committer->status().reason;
  EXPECT_FALSE(committer->status().is_trouble());
  EXPECT_THAT(Run({"tx", IdOf(5, 0)}).out, StartsWith("valid: "));
  EXPECT_EQ(RunJson({"node", "status"})["channels"][0]["validation"]["transactions"]["valid"], 170);
}

// The recorded network's private data is gone, and nobody is there who could have it.
TEST_F(TransactionCommandTest, ShowsWhatPrivateDataIsMissing) {
  Follow("state");
  const privatedata::PrivateData* data = peer_->FindChannel("mychannel")->private_data();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return data->gathered_to() == height_; }));
  const json channel = RunJson({"privatedata", "status"})["channels"][0];
  EXPECT_EQ(channel["channel"], "mychannel");
  EXPECT_EQ(channel["height"], height_);
  std::uint64_t missing = 0;
  std::uint64_t expired = 0;
  for (const json& collection : channel["collections"]) {
    missing += collection["missing"].get<std::uint64_t>();
    expired += collection["expired"].get<std::uint64_t>();
    if (collection["missing"] == 0) continue;
    EXPECT_EQ(collection["missingSets"].size(), std::min(collection["missing"].get<std::size_t>(), std::size_t{100}));
    EXPECT_FALSE(collection["missingSets"][0]["id"].get<std::string>().empty());
  }
  EXPECT_GT(missing, 0U);
  EXPECT_GT(expired, 0U);
  const Outcome table = Run({"privatedata", "status", "-c", "mychannel"});
  EXPECT_EQ(table.status, 0) << table.err;
  EXPECT_THAT(table.out,
              AllOf(StartsWith("channel mychannel: private data of blocks below 46;"), HasSubstr("\nCHAINCODE "),
                    HasSubstr("\ns/c: 11 missing, the first since 2"), HasSubstr("\n  asked without success: ")));
  EXPECT_EQ(Run({"privatedata", "status", "-c", "other"}).err,
            "Error: the peer is not in channel 'other'; it is in mychannel\n");
  EXPECT_THAT(table.out, HasSubstr("\nthe store has been compared with all blocks\n"));
}

TEST_F(TransactionCommandTest, ShowsALossAndAcceptsIt) {
  Follow("state");
  const committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
  ASSERT_TRUE(world_.AdvanceUntil([&] { return committer->shown().height == height_; }, std::chrono::minutes(2)));
  const json loss = RunJson({"privatedata", "accept-loss", "-c", "mychannel", "s", "c"});
  ASSERT_EQ(loss["state"], "incomplete");
  const std::string last = std::max(loss["lastBlock"], loss["lastSetBlock"]).dump();
  EXPECT_THAT(Run({"privatedata", "accept-loss", "-c", "mychannel", "s", "c"}).out, HasSubstr("--through " + last));
  EXPECT_THAT(Run({"privatedata", "accept-loss", "-c", "mychannel", "s", "c", "--through", "46"}).err,
              HasSubstr("below the shown height"));
  EXPECT_THAT(Run({"privatedata", "accept-loss", "-c", "mychannel", "s", "none", "--through", "1"}).err,
              HasSubstr("has no collection 'none'"));
  const json accepted = RunJson({"privatedata", "accept-loss", "-c", "mychannel", "s", "c", "--through", last});
  EXPECT_EQ(accepted["state"], "accepted");
  EXPECT_EQ(accepted["lackingKeys"], loss["lackingKeys"]);
  EXPECT_THAT(Run({"privatedata", "status"}).out, HasSubstr("lack their values, accepted through block " + last));
}

}  // namespace
}  // namespace grapevine::tools
