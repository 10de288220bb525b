// The views of the development network's page and `state list`, on a recorded chain. tests/page has the page itself.
#include "dev/page/ledger_views.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/validating_peer.h"
#include "client/decoding/state_report.h"
#include "client/printable.h"
#include "dev/page/private_writes.h"
#include "privatestore/faulty_store.h"
#include "privatestore/gathering/gatherer.h"
#include "support/private_sets.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class LedgerViewsTest : public ValidatingPeer {
 protected:
  using View = base::Result<json> (*)(const BrowsedLedger&, const LedgerQuestion&);
  using Arguments = std::map<std::string, std::string>;

  void SetUp() override { Follow("state"); }

  committer::ValidatedBlocks Blocks() const { return peer_->FindChannel("mychannel")->committer()->blocks(); }

  // Returns the error as {"error"}.
  json Ask(View view, const Arguments& arguments, const LedgerViewBounds& bounds = {}) const {
    const auto question = ParseLedgerQuestion(arguments);
    if (!question) return {{"error", question.error().message}};
    const auto answer = view({.blocks = Blocks(), .bounds = bounds}, *question);
    return answer ? *answer : json{{"error", answer.error().message}};
  }

  // Expects the same rows in one answer and in the several answers that each tight bound makes of it. Returns them.
  json ExpectPagedAlike(View view, const Arguments& arguments, const char* cursor,
                        const std::vector<LedgerViewBounds>& tight) const {
    const json whole = Ask(view, arguments, {.rows = 10'000});
    EXPECT_FALSE(whole.contains("next"));
    for (const LedgerViewBounds& bounds : tight) {
      json part = Ask(view, arguments, bounds);
      EXPECT_TRUE(part.contains("next"));
      json rows = part.at("rows");
      for (Arguments later = arguments; part.contains("next");) {
        later[cursor] = part["next"];
        part = Ask(view, later, bounds);
        EXPECT_LE(part.at("rows").size(), bounds.rows);
        rows.insert(rows.end(), part["rows"].begin(), part["rows"].end());
      }
      EXPECT_EQ(rows, whole.at("rows"));
    }
    return whole.at("rows");
  }
};

TEST_F(LedgerViewsTest, ADefinitionIsDecoded) {
  const Arguments commit = {{"id", Ask(ViewTransactions, {{"chaincode", "_lifecycle"}}).at("rows").at(0).at("id")}};
  const json decoded = Ask(ViewTransaction, commit);
  EXPECT_THAT(decoded.at("summary").dump(), HasSubstr(", sequence "));
  EXPECT_EQ(decoded.at("arguments").size(), 1U);
}

TEST_F(LedgerViewsTest, PagesLeaveNothingOutAtAnyBound) {
  std::size_t recorded = 0;
  std::size_t invalid = 0;
  for (const json& block : index_["blocks"]) {
    recorded += block["transactions"].size();
    for (const json& transaction : block["transactions"]) invalid += transaction["code"] != 0 ? 1 : 0;
  }
  EXPECT_EQ(ExpectPagedAlike(ViewTransactions, {}, "from", {{.rows = 7}}).size(), recorded);
  EXPECT_EQ(ExpectPagedAlike(ViewTransactions, {{"only", "invalid"}}, "from",
                             {{.examined_transactions = 2}, {.read_bytes = 1}})
                .size(),
            invalid);
  EXPECT_EQ(ExpectPagedAlike(ViewBlocks, {}, "from", {{.rows = 7}, {.read_bytes = 1}}).size(), height_);

  const json keys =
      ExpectPagedAlike(ViewKeys, {{"chaincode", "s"}}, "start", {{.rows = 2}, {.examined_keys = 1}, {.read_bytes = 1}});
  // A cursor may be shorter than its key.
  const LedgerViewBounds short_links{.rows = 1, .linked_key_bytes = 1};
  std::size_t pages = 1;
  for (json part = Ask(ViewKeys, {{"chaincode", "s"}}, short_links); part.contains("next") && pages <= keys.size();
       ++pages) {
    part = Ask(ViewKeys, {{"chaincode", "s"}, {"start", part["next"]}}, short_links);
  }
  EXPECT_EQ(pages, keys.size());

  std::vector<std::string> places;
  for (const json& change :
       ExpectPagedAlike(ViewKey, {{"chaincode", "s"}, {"key", "a"}}, "from", {{.rows = 1}, {.read_bytes = 1}})) {
    places.push_back(PlaceText({.block = change["block"], .transaction = change["transaction"]}));
  }
  EXPECT_THAT(places, ElementsAre("9.0", "8.0", "6.2", "6.0", "4.0"));

  EXPECT_EQ(RunJson({"state", "list", "s"})["keys"].size(), keys.size());
  const json two = DescribeKeys(Blocks(), {.channel = "mychannel", .chaincode = "s", .max_keys = 2}).value();
  EXPECT_EQ(two["keys"].size(), 2U);
  EXPECT_EQ(keys[2]["link"], TypedKey(two["next"].get<std::string>()));
}

TEST_F(LedgerViewsTest, PlainKeysComeBeforeCompositeOnesOnRequest) {
  const json sorted = Ask(ViewKeys, {{"chaincode", "s"}}, {.rows = 10'000}).at("rows");
  json plain = json::array();
  json composite = json::array();
  for (const json& row : sorted) (row.value("key", "").starts_with("\\0") ? composite : plain).push_back(row);
  ASSERT_GT(composite.size(), 1U);
  plain.insert(plain.end(), composite.begin(), composite.end());
  EXPECT_EQ(ExpectPagedAlike(ViewKeys, {{"chaincode", "s"}, {"first", "plain"}}, "start", {{.rows = 1}, {.rows = 2}}),
            plain);
  EXPECT_NE(plain, sorted);
}

TEST_F(LedgerViewsTest, FindsWhatIsThereAndExplainsWhatIsNot) {
  EXPECT_EQ(Ask(ViewSearch, {{"text", IdOf(5, 1).substr(0, 8)}})["ids"], json::array({IdOf(5, 1)}));
  EXPECT_EQ(Ask(ViewSearch, {{"text", IdOf(5, 1) + "0"}})["ids"], json::array());
  EXPECT_EQ(Ask(ViewSearch, {{"text", "45"}})["block"], 45);
  EXPECT_FALSE(Ask(ViewSearch, {{"text", "46"}}).contains("block"));
  EXPECT_EQ(Ask(ViewTransaction, {{"id", IdOf(5, 1)}})["codeName"], "MVCC_READ_CONFLICT");
  const json deleted = Ask(ViewKey, {{"chaincode", "s"}, {"key", "x"}});
  EXPECT_FALSE(deleted.contains("value"));
  EXPECT_FALSE(deleted["rows"][0].contains("value"));
  EXPECT_EQ(Ask(ViewBlocks, {{"from", "18446744073709551615"}})["rows"][0]["number"], 45);

  const auto error = [&](View view, const Arguments& arguments) { return Ask(view, arguments).value("error", ""); };
  EXPECT_THAT(error(ViewTransaction, {{"from", "46.0"}}), HasSubstr("there is no block 46"));
  EXPECT_THAT(error(ViewTransaction, {{"from", "5.99"}}), HasSubstr("block 5 has "));
  for (const char* place : {"-1", "1.", ".1", "1.2.3", "99999999999999999999"}) {
    EXPECT_THAT(error(ViewBlocks, {{"from", place}}), HasSubstr("'from' must be"));
  }
  EXPECT_THAT(error(ViewKey, {{"chaincode", "s"}, {"key", "a\\"}}), HasSubstr("\\0 stands for"));
  EXPECT_THAT(error(ViewKeys, {{"chaincode", "s"}, {"collection", "c"}, {"start", "z"}}), HasSubstr("hexadecimal"));

  EXPECT_THAT(Run({"state", "list", "s", "\\0type\\0b"}).out, HasSubstr("\\0type\\0b\\0\t2\n"));
  EXPECT_EQ(Run({"state", "list", "s", "nothing"}).out, "");
  EXPECT_THAT(Run({"state", "list", "other"}).err, HasSubstr("no chaincode 'other' is defined in channel 'mychannel'"));
}

TEST(BrowsedPrivateWrites, TheValueOfOneKeyIsFoundWithoutItsSet) {
  using testing::kChaincode;
  using testing::kCollection;
  const std::string configs = testing::ConfigsFor({testing::kOrg1}, kCollection);
  std::vector<testing::PrivateWrite> writes(1000, {"", std::string(100, 'v')});
  for (std::size_t i = 0; i < writes.size(); ++i) writes[i].key = std::to_string(i);
  privatestore::FaultyIndex index;
  privatestore::TransientStore pushed(index, "mychannel", {});
  const std::vector<privatestore::PushedSet> sets{{.name = {"load", kChaincode, kCollection},
                                                   .rwset = base::Bytes(testing::WriteSet(writes)),
                                                   .collection_configs = base::Bytes(configs),
                                                   .sender = {}}};
  ASSERT_TRUE(pushed.Add(sets).front());
  privatestore::PlayedChain chain(::common::Block().SerializeAsString());
  chain.Define(kChaincode, 0, configs);
  chain.AddUnsigned({testing::PrivateTransaction("load", {{kCollection, writes}})});
  const std::string key_hash = crypto::Sha256("7").ToString();
  const state::StoredValue hashed{
      .version = {.block = 1}, .value = crypto::Sha256(writes[7].value).ToString(), .metadata = {}};
  chain.SetKey(kChaincode, kCollection, {key_hash, hashed.value, 1, 0});
  const auto view = chain.View(chain.height());
  privatestore::Gatherer gatherer(index, "mychannel", testing::kOrg1, pushed, {});
  for (bool more = true; more;) {
    more = gatherer.Gather(*view, {}).value().more ||
           gatherer.store().UpdateIndexes(*view, nullptr, chain.height()).value().has_more;
  }

  const BrowsedLedger browsed{.blocks = *view, .private_sets = gatherer.store()};
  index.bytes_read = 0;
  EXPECT_EQ(PrivateWrites(browsed, "7").FindCurrent(kChaincode, kCollection, key_hash, hashed), writes[7].value);
  EXPECT_LT(index.bytes_read, 2000U);
}

}  // namespace
}  // namespace grapevine::tools
