// What reaches a chaincode and the log when queries go wrong, and that the replay of recordings sees differences.
#include "couchdb/answers/replay.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "couchdb/answers/chaincodes.h"
#include "endorsement/refused_query.h"
#include "support/paths.h"

namespace grapevine::couchdb_answers {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(CouchDbReplay, FindsWhatIsNotAsRecorded) {
  auto sessions = ReadRecording(testing::TestData() / "couchdb");
  Session& sample = *std::ranges::find(sessions, true, &Session::is_sample);
  sample.requests.at(3).answer->payload[2] = 'A';
  sample.requests.at(6).answer->rwset.pop_back();
  sample.requests.at(11).answer = {
      .status = 500, .message = "GET_QUERY_RESULT failed: Error:bad_arg", .payload = {}, .rwset = {}};
  sample.requests.at(25).answer->message += ".";
  Verdicts verdicts;
  Replay(sample, verdicts);
  EXPECT_THAT(verdicts.differences,
              ElementsAre(HasSubstr("the payload differs at byte 2"), HasSubstr("line 2 of the read-write set"),
                          HasSubstr("Fabric has the status 500"), HasSubstr("the message differs")));
  EXPECT_EQ(verdicts.equal, sample.requests.size() - 4);
}

TEST(CouchDbQueries, TheLogSaysOnceThatAnIndexIsMissing) {
  Peer peer({.name = "cc",
             .files = {{"META-INF/statedb/couchdb/indexes/a.json", R"({"index":{"fields":["a"]}})"},
                       {"META-INF/statedb/couchdb/indexes/b.json", R"({"index":{"fields":["b"]}})"}}});
  const auto sort_by = [&](const std::string& field) {
    return peer.Endorse(RunPassThrough, {"query", R"({"selector":{},"sort":[")" + field + "\"]}"}).status;
  };
  EXPECT_EQ(sort_by("a"), 200);
  EXPECT_EQ(sort_by("b"), 200);
  EXPECT_THAT(peer.log(), ElementsAre());
  EXPECT_EQ(sort_by("c"), 200);
  EXPECT_EQ(sort_by("c"), 200);
  EXPECT_THAT(peer.log(), ElementsAre(HasSubstr("chaincode cc sorts by c, and no index")));
}

TEST(CouchDbQueries, TheLogNamesAScanWithoutRepeatingItOrItsValues) {
  Peer peer({.name = "cc", .files = {{"META-INF/statedb/couchdb/indexes/a.json", R"({"index":{"fields":["a"]}})"}}});
  const auto select = [&](const std::string& field) {
    return peer.Endorse(RunPassThrough, {"query", R"({"selector":{")" + field + R"(":"secret"}})"}).status;
  };
  EXPECT_EQ(select("a"), 200);
  EXPECT_EQ(select("_id"), 200);
  EXPECT_THAT(peer.log(), ElementsAre());
  EXPECT_EQ(select("b"), 200);
  EXPECT_EQ(select("c"), 200);
  ASSERT_THAT(peer.log(), ElementsAre(HasSubstr(R"(the index {"index":{"fields":["b"]})")));
  EXPECT_FALSE(peer.log().front().contains("secret"));
}

TEST(CouchDbQueries, ThePublicIndexesOfThePackageAreStored) {
  Peer peer({.name = "cc",
             .files = {{"META-INF/statedb/couchdb/indexes/a.json", R"({"index":{"fields":["a"]}})"},
                       {"META-INF/statedb/couchdb/collections/c/indexes/b.json", R"({"index":{"fields":["b"]}})"}}});
  peer.Commit({peer.Endorse(RunPassThrough, {"put", "x", R"({"a":2})", "y", R"({"a":1})", "z", R"({"b":1})"})});
  EXPECT_THAT(peer.KeysOfIndex({"a"}), ElementsAre("y", "x"));
  EXPECT_ANY_THROW(peer.KeysOfIndex({"b"}));
}

TEST(CouchDbQueries, AQueryOverTheLimitFailsTheCallEvenIfTheChaincodeIgnoresTheError) {
  Peer peer({.name = "cc", .collections = {{.name = "own"}}},
            {.keys = {.total_query_limit = 2}, .implicit_collections = {}});
  const Chaincode write = [](Stub& stub, const Arguments& keys) {
    for (const char* const collection : {"", "own"}) stub.Put(keys.at(0), "{}", collection);
    stub.Put("0", keys.at(0));
    return std::string();
  };
  const Chaincode count = [](Stub& stub, const Arguments& arguments) {
    const std::string& kind = arguments.at(0);
    try {
      if (kind == "history") return std::to_string(stub.History("0").size());
      const Page page{.size = kind.ends_with("page") ? 1000 : 0, .bookmark = {}};
      const std::string collection = kind.ends_with("private") ? "own" : "";
      return std::to_string(kind.starts_with("range")
                                ? stub.Range("a", "z", page, collection).rows.size()
                                : stub.Query(R"({"selector":{"_id":{"$gte":"a"}}})", page, collection).rows.size());
    } catch (const ChaincodeError&) {
      return std::string("0");
    }
  };
  const Arguments kinds = {"range", "range page", "range private", "query", "query page", "query private", "history"};
  for (const char* const key : {"a", "b"}) peer.Commit({peer.Endorse(write, {key})});
  for (const std::string& kind : kinds) EXPECT_EQ(peer.Endorse(count, {kind}).payload, "2") << kind;
  peer.Commit({peer.Endorse(write, {"c"})});
  for (const std::string& kind : kinds) {
    const Endorsed endorsed = peer.Endorse(count, {kind});
    EXPECT_EQ(endorsed.status, 500) << kind;
    EXPECT_THAT(endorsed.message, HasSubstr("the 2 rows of ledger.state.totalQueryLimit")) << kind;
    EXPECT_EQ(endorsed.refusal, std::to_underlying(endorsement::QueryRefusal::kOverLimit)) << kind;
    EXPECT_NE(endorsed.results, "") << "Fabric's gateway asks another peer after an error without a payload";
  }
}

TEST(CouchDbQueries, AnswersEndWhenTheyPassWhatChaincodesTake) {
  Peer peer({.name = "cc"}, {.implicit_collections = {}, .max_answer_bytes = 2500});
  const std::string value(1000, 'x');
  peer.Commit({peer.Endorse(RunPassThrough, {"put", "a", value, "b", value, "c", value})});
  const Chaincode get = [](Stub& stub, const Arguments& keys) { return stub.GetMultiple(keys).at(0); };
  EXPECT_EQ(peer.Endorse(get, {"a", "b"}).payload, value);
  EXPECT_EQ(peer.Endorse(RunPassThrough, {"rangep", "", "", "2", ""}).status, 200);
  for (const Endorsed& endorsed :
       {peer.Endorse(get, {"a", "b", "a"}), peer.Endorse(RunPassThrough, {"rangep", "", "", "3", ""}),
        peer.Endorse(RunPassThrough, {"query", R"({"selector":{}})"})}) {
    EXPECT_THAT(endorsed.message, HasSubstr("the answer has more than the 2500 bytes that chaincodes take"));
  }
}

TEST(CouchDbQueries, ASetOverItsLimitIsNotEndorsedEvenIfTheChaincodeIgnoresTheError) {
  Peer peer({.name = "cc"}, {.keys = {.max_set_bytes = 10'000}, .implicit_collections = {}});
  for (int i = 0; i < 30; ++i) peer.Commit({peer.Endorse(RunPassThrough, {"put", std::to_string(i), "{}"})});
  const Chaincode ignore = [](Stub& stub, const Arguments& arguments) {
    try {
      if (arguments.at(0) == "query") stub.Query(R"({"selector":{}})", {}, "");
      stub.Put("key", arguments.at(0));
    } catch (const ChaincodeError&) {
      return std::string("ignored");
    }
    return std::string("done");
  };
  EXPECT_EQ(peer.Endorse(ignore, {std::string(5000, 'x')}).payload, "done");
  for (const Endorsed& endorsed : {peer.Endorse(ignore, {std::string(10'000, 'x')}), peer.Endorse(ignore, {"query"})}) {
    EXPECT_EQ(endorsed.status, 500);
    EXPECT_THAT(endorsed.message, HasSubstr("allowed size 10000 of ledger.state.maxRWSetSize"));
  }
}

}  // namespace
}  // namespace grapevine::couchdb_answers
