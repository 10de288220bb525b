// Queries by what values say.
#include "endorsement/rich_query.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/random.h"
#include "endorsement/given_state.h"
#include "state/read_write_set.h"
#include "support/seeds.h"
#include "wire/field_reader.h"

namespace grapevine::endorsement::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Rows = std::vector<std::string>;

constexpr std::size_t kTotalLimit = 5000;

class RichQueryTest : public ::testing::Test {
 protected:
  void Put(const std::string& key, const std::string& value) {
    state_->values[key] = {
        .version = {.block = 7, .transaction = state_->values.size()}, .value = value, .metadata = ""};
  }

  // Answers of one query, until there are no more. `page`: at most so many rows of it, and only one answer.
  std::vector<std::string> Ask(RichQuery query, std::int32_t page = 0) {
    query.chaincode = "cc";
    auto rows = RichQueryOf(simulation_, query, queries_.RowsNeeded(page));
    if (!rows) return {rows.error().message};
    std::vector<std::string> found;
    auto answer = page > 0 ? queries_.OpenPage(std::move(*rows), page) : queries_.Open(std::move(*rows));
    while (Take(answer, found)) answer = queries_.Next(id_);
    return found;
  }
  std::vector<std::string> Ask(const std::string& text) {
    return Ask({.chaincode = {}, .collection = {}, .text = text, .bookmark = {}});
  }

  // All pages of a query, one after the other.
  std::vector<std::string> AskForPages(const std::string& text, std::int32_t size) {
    std::vector<std::string> found;
    bookmark_.clear();
    while (true) {
      const auto page = Ask({.chaincode = {}, .collection = {}, .text = text, .bookmark = bookmark_}, size);
      EXPECT_LE(page.size(), static_cast<std::size_t>(size));
      if (page.empty()) return found;
      found.insert(found.end(), page.begin(), page.end());
    }
  }

  Rows KeysRead() const {
    const auto results = simulation_.Finish();
    Rows keys;
    const auto sets = state::ParseReadWriteSet(results->results);
    for (const auto& part : sets->namespaces) {
      for (const auto& read : part.reads) keys.emplace_back(read.key);
    }
    return keys;
  }

  std::shared_ptr<GivenState> state_ = std::make_shared<GivenState>();
  Simulation simulation_{state_, "tx"};
  StateQueries queries_{kTotalLimit, std::size_t{100} << 20};
  std::string id_;
  std::string bookmark_;
  int parts_ = 0;  // of the last answer

 private:
  // True if there are further answers.
  bool Take(base::Result<QueryAnswer>& answer, std::vector<std::string>& found) {
    for (parts_ = 1; answer && !*answer; ++parts_) answer = queries_.Continue();
    if (!answer) {
      found.push_back(answer.error().message);
      return false;
    }
    protos::QueryResponse response;
    EXPECT_TRUE(response.ParseFromString(**answer));
    for (const auto& result : response.results()) {
      std::string row;  // queryresult.KV: namespace, key, value
      for (wire::FieldReader field(result.content()); field.Next();) {
        if (field.field().number == 2) row = std::string(field.field().bytes) + " ";
        if (field.field().number == 3) row += field.field().bytes;
      }
      found.push_back(std::move(row));
    }
    protos::QueryResponseMetadata metadata;
    metadata.ParseFromString(response.metadata());
    bookmark_ = metadata.bookmark();
    id_ = response.id();
    return response.has_more();
  }
};

TEST_F(RichQueryTest, GivesWhatMatchesByKeyAndAsCouchDbKeepsIt) {
  Put("b", R"({"owner": "tom", "size": 1.0, "a<b": [ ]})");
  Put("a", R"({"size":5,"owner":"tom"})");
  Put("c", R"({"owner":"ann"})");
  Put("d", "tom");
  EXPECT_EQ(Ask(R"({"selector":{"owner":"tom"}})"),
            (Rows{R"(a {"owner":"tom","size":5})", R"(b {"a\u003cb":[],"owner":"tom","size":1})"}));
  EXPECT_EQ(Ask(R"({"selector":{"_attachments":{"$exists":true}}})"), Rows{"d tom"});
  EXPECT_EQ(Ask(R"({"selector":{"owner":"ann"},"fields":["size"]})"), Rows{"c {}"});
}

TEST_F(RichQueryTest, NotesEachRowAsAKeyThatWasRead) {
  Put("a", R"({"x":1})");
  Put("b", R"({"x":2})");
  Put("c", R"({"x":1})");
  Ask(R"({"selector":{"x":1}})");
  EXPECT_EQ(KeysRead(), (Rows{"a", "c"}));
}

TEST_F(RichQueryTest, SortsAndLeavesOutWhatLacksTheField) {
  Put("1", R"({"name":"b"})");
  Put("2", R"({"name":"B"})");
  Put("3", R"({"name":"a"})");
  Put("4", R"({"other":"a"})");
  Put("5", R"({"name":3})");
  EXPECT_EQ(Ask(R"({"selector":{},"sort":["name"],"fields":[]})"), (Rows{"5 {}", "3 {}", "1 {}", "2 {}"}));
  EXPECT_EQ(Ask(R"({"selector":{},"sort":[{"name":"desc"}],"fields":[]})"), (Rows{"2 {}", "1 {}", "3 {}", "5 {}"}));
  EXPECT_EQ(Ask(R"({"selector":{"_id":{"$lt":"3"}},"sort":[{"_id":"desc"}],"fields":[]})"), (Rows{"2 {}", "1 {}"}));
}

TEST_F(RichQueryTest, RowsComeInTheOrderOfTheIndexThatCouchDbWouldUse) {
  Put("1", R"({"size":3,"owner":"b"})");
  Put("2", R"({"size":1,"owner":"b"})");
  Put("3", R"({"size":2,"owner":"a"})");
  const std::vector<query::Index> indexes = {{.design = "d", .name = "bySize", .columns = {"size"}},
                                             {.design = "d", .name = "byOwner", .columns = {"owner", "size"}}};
  const auto ask = [&](const std::string& text) {
    return Ask({.chaincode = {}, .collection = {}, .text = text, .bookmark = {}, .indexes = indexes});
  };
  EXPECT_EQ(ask(R"({"selector":{"size":{"$gt":0}},"fields":[]})"), (Rows{"2 {}", "3 {}", "1 {}"}));
  EXPECT_EQ(ask(R"({"selector":{"owner":"b","size":{"$gt":0}},"fields":[]})"), (Rows{"2 {}", "1 {}"}));
  EXPECT_EQ(ask(R"({"selector":{"owner":{"$in":["a","b"]}},"fields":[]})"), (Rows{"1 {}", "2 {}", "3 {}"}));
}

TEST_F(RichQueryTest, FollowsCouchDbWithUnusualIndexes) {
  Put("B", R"({"x":2,"y":1})");
  Put("C", R"({"x":3,"y":1})");
  Put("a", R"({"x":2})");
  Put("c", R"({"x":1,"y":1})");
  const auto ask = [&](const std::vector<std::string>& definitions, const std::string& members, std::int32_t page = 0) {
    std::vector<query::Index> indexes;
    for (const std::string& definition : definitions) indexes.push_back(query::ParseIndex(definition).value());
    std::string keys;
    const std::string text = R"({"fields":[],)" + members + "}";
    for (const std::string& row :
         Ask({.chaincode = {}, .collection = {}, .text = text, .bookmark = {}, .indexes = indexes}, page)) {
      keys += row[0];
    }
    return keys;
  };
  // Keys are texts in an index, and bytes in a selector: "a" is outside of the one, "C" of neither.
  EXPECT_EQ(ask({R"({"index":{"fields":["_id","x"]}})"}, R"("selector":{"_id":{"$gt":"B"},"x":{"$gt":0}})"), "cC");
  EXPECT_EQ(ask({R"({"index":{"fields":["_id"]}})"}, R"("selector":{})"), "aBcC");
  const std::string by_x = R"({"index":{"fields":["x"]}})";
  const std::string by_nothing = R"({"index":{"fields":[]}})";
  EXPECT_EQ(ask({by_x}, R"("selector":{"x":{"$ne":0}})"), "cBaC");
  EXPECT_EQ(ask({by_x, by_nothing}, R"("selector":{"x":{"$ne":0}})"), "BCac");
  EXPECT_EQ(ask({by_x, by_nothing}, R"("selector":{"x":{"$gt":0}})"), "cBaC");
  const std::string partial = R"({"index":{"fields":["x"],"partial_filter_selector":{"y":1}},"ddoc":"part"})";
  EXPECT_EQ(ask({partial}, R"("selector":{"x":{"$gt":0}})"), "BCac");
  EXPECT_EQ(ask({partial}, R"("selector":{"x":{"$gt":0}},"use_index":"part")"), "cBC");
  EXPECT_EQ(ask({by_x}, R"("selector":{"x":{"$gt":2,"$lt":2}})", 5), "");
  EXPECT_EQ(bookmark_, "") << "CouchDB does not begin to read an empty range";
}

TEST_F(RichQueryTest, AsksPrivateDataWithoutARecord) {
  state_->private_values = {{"a", R"({"x":1})"}, {"b", R"({"x":2})"}};
  EXPECT_EQ(Ask({.chaincode = {}, .collection = "secret", .text = R"({"selector":{"x":2}})", .bookmark = {}}),
            Rows{R"(b {"x":2})"});
  EXPECT_EQ(Ask({.chaincode = {},
                 .collection = "secret",
                 .text = R"({"selector":{},"sort":[{"x":"desc"}]})",
                 .bookmark = {}}),
            (Rows{R"(b {"x":2})", R"(a {"x":1})"}));
  EXPECT_EQ(KeysRead(), Rows{});
}

TEST_F(RichQueryTest, PagesTogetherAreTheWhole) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(20)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    base::Random random(seed);
    state_->values.clear();
    for (int i = 0; i < 60; ++i) {
      Put(std::to_string(random.Below(1000)),
          R"({"x":)" + std::to_string(random.Below(5)) + R"(,"y":")" + std::string(random.Below(3), 'y') + "\"}");
    }
    for (const char* query : {R"({"selector":{"x":{"$gt":1}}})", R"({"selector":{"x":{"$gt":1}},"sort":["y","x"]})",
                              R"({"selector":{},"sort":[{"x":"desc"}]})"}) {
      const auto whole = Ask(query);
      EXPECT_EQ(AskForPages(query, static_cast<std::int32_t>(1 + random.Below(20))), whole) << query;
    }
  }
}

TEST_F(RichQueryTest, SaysWithBookmarksWhatCouchDbSays) {
  Put("a", R"({"x":1})");
  const std::string query = R"({"selector":{"x":2}})";
  EXPECT_EQ(Ask({.chaincode = {}, .collection = {}, .text = query, .bookmark = {}}, 5), Rows{});
  EXPECT_EQ(bookmark_, "nil");
  EXPECT_EQ(Ask({.chaincode = {}, .collection = {}, .text = R"({"selector":{"$or":[]}})", .bookmark = {}}, 5), Rows{});
  EXPECT_EQ(bookmark_, "");
  EXPECT_EQ(Ask({.chaincode = {}, .collection = {}, .text = query, .bookmark = "nil"}, 5),
            Rows{"error handling CouchDB request. Error:invalid_bookmark,  Status Code:400,  Reason:Invalid bookmark "
                 "value: \"nil\""});
}

TEST_F(RichQueryTest, ManyRowsComeInSeveralAnswersUpToTheLimit) {
  for (std::size_t i = 0; i <= kTotalLimit; ++i) Put(std::to_string(100'000 + i), R"({"x":1})");
  for (const std::string query : {R"({"selector":{})", R"({"selector":{},"sort":["x"])"}) {
    const auto rows = Ask(query + "}");
    ASSERT_EQ(rows.size(), kTotalLimit + 1) << query;
    EXPECT_TRUE(std::ranges::is_sorted(rows));
    EXPECT_THAT(rows.back(), HasSubstr("more than the 5000 rows of ledger.state.totalQueryLimit"));
    EXPECT_EQ(KeysRead().size(), kTotalLimit) << "the row behind the limit is not recorded";
  }
}

TEST_F(RichQueryTest, SkipsOnce) {
  Rows expected;
  for (std::size_t i = 0; i < kTotalLimit + 2; ++i) {
    Put(std::to_string(100'000 + i), R"({"x":1})");
    if (i >= 2) expected.push_back(std::to_string(100'000 + i) + R"( {"x":1})");
  }
  EXPECT_EQ(Ask(R"({"selector":{},"skip":2})"), expected);
  EXPECT_EQ(Ask(R"({"selector":{},"skip":2,"sort":["x"]})"), expected);
}

TEST_F(RichQueryTest, RefusesOperatorsThatAreNotImplemented) {
  Put("a", R"({"x":[1]})");
  EXPECT_THAT(Ask(R"({"selector":{"$text":"b"}})"), ElementsAre(HasSubstr("Unsupported operator: $text")));
  EXPECT_THAT(Ask(R"({"selector":{"x":{"$elemMatch":{"$nor":[{"$eq":2}]}}}})"),
              ElementsAre(HasSubstr("use $not with $or")));
  EXPECT_EQ(Ask(R"({"selector":{"x":{"$elemMatch":{"$not":{"$or":[{"$eq":2}]}}}}})"), Rows{R"(a {"x":[1]})"});
}

TEST_F(RichQueryTest, ALongSearchGivesWayToOthers) {
  for (int i = 0; i < 100; ++i) Put(std::to_string(100 + i), R"({"x":")" + std::string(200'000, 'x') + "\"}");
  EXPECT_EQ(Ask(R"({"selector":{"x":"y"}})"), Rows{});
  EXPECT_GE(parts_, 4);
  EXPECT_EQ(Ask(R"({"selector":{"_id":"150","x":"y"}})"), Rows{});
  EXPECT_EQ(parts_, 1);
}

TEST_F(RichQueryTest, HardWorkOnShortValuesGivesWayToo) {
  for (int i = 0; i < 10; ++i) Put(std::to_string(100 + i), R"({"x":")" + std::string(19, 'a') + "b\"}");
  EXPECT_EQ(Ask(R"({"selector":{"x":{"$regex":"^(a+)+$"}}})"), Rows{});
  EXPECT_GE(parts_, 10);
}

TEST_F(RichQueryTest, ARegularExpressionFindsItsRowOrFails) {
  Put("k", R"({"x":")" + std::string(6000, 'a') + " bob@example\"}");
  EXPECT_EQ(Ask(R"({"selector":{"x":{"$regex":"\\w+@example"}},"fields":[]})"), Rows{"k {}"});
  EXPECT_THAT(Ask(R"({"selector":{"x":{"$regex":"^(a+)+$"}}})"), ElementsAre(HasSubstr("simpler regular expressions")));
}

TEST_F(RichQueryTest, RefusesMoreWorkOnOneDocumentThanAJobMayTake) {
  const auto repeated = [](const std::string& element, int count) {
    std::string list = "[" + element;
    for (int i = 1; i < count; ++i) list += "," + element;
    return list + "]";
  };
  const std::string text = '"' + std::string(100'000, 'a') + '"';
  Put("k", R"({"text":)" + text + R"(,"list":)" + repeated("\"a\"", 50'000) + "}");
  for (const std::string& members :
       {R"("selector":{"text":{"$in":)" + repeated("\"b\"", 10'000) + "}}",
        R"("selector":{"list":{"$elemMatch":{"$in":[)" + text + "]}}}",
        R"("selector":{"list":{"$all":[)" + text + "]}}", R"("selector":{},"sort":)" + repeated("\"text\"", 5000),
        R"("selector":{},"fields":)" + repeated("\"text\"", 5000)}) {
    EXPECT_THAT(Ask("{" + members + "}"), ElementsAre(HasSubstr("steps on one document"))) << members.substr(0, 40);
  }
}

TEST_F(RichQueryTest, BoundsTheBytesThatASortRemembers) {
  for (char key = 'a'; key <= 'z'; ++key) Put({key}, R"({"x":")" + std::string(1000, key) + "\"}");
  const RichQuery query{.chaincode = {},
                        .collection = {},
                        .text = R"({"selector":{},"sort":[{"x":"desc"}],"fields":[]})",
                        .bookmark = {},
                        .max_sorted_bytes = 5000};
  EXPECT_THAT(Ask(query), ElementsAre(HasSubstr("sorting the rows takes more than 5000 bytes")));
  EXPECT_EQ(Ask(query, 2), (Rows{"z {}", "y {}"}));
}

TEST_F(RichQueryTest, RefusesWhatCannotBeRemembered) {
  EXPECT_EQ(Ask(R"({"selector":{},"sort":["x"],"skip":1000001})"),
            Rows{"a query with \"sort\" cannot skip 1000001 rows: use bookmarks"});
}

}  // namespace
}  // namespace grapevine::endorsement::testing
