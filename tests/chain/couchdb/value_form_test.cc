// The form in which GetState gives JSON values. Each test is a situation that Fabric's peers with CouchDB were seen in.
#include <gtest/gtest.h>

#include <string>

#include "couchdb/answers/chaincodes.h"
#include "couchdb/answers/peer.h"

namespace grapevine::couchdb_answers {
namespace {

constexpr char kWritten[] = R"({"b": 1.0, "a": "<"})";
constexpr char kRebuilt[] = R"({"a":"\u003c","b":1})";

class ValueFormTest : public ::testing::Test {
 protected:
  explicit ValueFormTest(const endorsement::EndorserConfig& config = {})
      : peer_({.name = "cc", .collections = {{.name = "secret"}}}, config) {}

  Endorsed Endorse(const Arguments& arguments) { return peer_.Endorse(RunPassThrough, arguments); }
  void Submit(const Arguments& arguments) { peer_.Commit({Endorse(arguments)}); }
  void Put(const std::string& key) { Submit({"put", key, kWritten}); }
  std::string Get(const std::string& key, const std::string& collection = {}) {
    return peer_.Endorse([&](Stub& stub, const Arguments&) { return stub.Get(key, collection); }, {"get"}).payload;
  }

  Peer peer_;
};

TEST_F(ValueFormTest, IsRebuiltUntilAKeyThatWasReadIsWrittenAgain) {
  Put("k");
  EXPECT_EQ(Get("k"), kRebuilt);
  EXPECT_EQ(Get("k"), kRebuilt);
  Put("k");
  EXPECT_EQ(Get("k"), kWritten);
  EXPECT_EQ(Get("k"), kWritten);
  Put("k");
  Put("k");
  EXPECT_EQ(Get("k"), kWritten);
  peer_.Restart();
  EXPECT_EQ(Get("k"), kRebuilt);
}

TEST_F(ValueFormTest, IsRebuiltIfOnlyRangesAndQueriesHaveSeenTheKey) {
  EXPECT_EQ(Get("k"), "");
  Put("k");
  Endorse({"range", "", ""});
  Endorse({"query", R"({"selector":{}})"});
  Put("k");
  EXPECT_EQ(Get("k"), kRebuilt);
}

TEST_F(ValueFormTest, IsRebuiltAfterADeletionThatOutlastsItsBlock) {
  Put("k");
  Get("k");
  Submit({"del", "k"});
  Put("k");
  Put("k");
  EXPECT_EQ(Get("k"), kRebuilt);
  peer_.Commit({Endorse({"del", "k"}), Endorse({"put", "k", kWritten})});
  EXPECT_EQ(Get("k"), kWritten);
}

TEST_F(ValueFormTest, IsAsWrittenForAllOverwrittenKeysOnceOneHasAPolicy) {
  Put("early");
  Put("early");
  Put("guarded");
  Endorse({"sbe", "guarded", "Org1MSP"});  // is not submitted
  Put("k");
  Put("k");
  EXPECT_EQ(Get("k"), kRebuilt);
  Submit({"sbe", "guarded", "Org1MSP"});
  Put("new");
  Put("twice");
  Put("twice");
  EXPECT_EQ(Get("twice"), kWritten);
  EXPECT_EQ(Get("new"), kRebuilt);
  EXPECT_EQ(Get("early"), kRebuilt);
  EXPECT_EQ(Get("guarded"), kRebuilt);
  Submit({"sbe", "guarded", "Org2MSP"});
  EXPECT_EQ(Get("guarded"), kRebuilt) << "a new policy is no new value";
  peer_.Restart();
  Put("guarded");
  EXPECT_EQ(Get("guarded"), kWritten);
}

TEST_F(ValueFormTest, FollowsTheSameRuleInCollections) {
  Submit({"pput", "secret", "k", kWritten});
  Put("k");
  EXPECT_EQ(Get("k", "secret"), kRebuilt);
  Submit({"pput", "secret", "k", kWritten});
  Put("k");
  EXPECT_EQ(Get("k", "secret"), kWritten);
  EXPECT_EQ(Get("k"), kRebuilt);
  Submit({"pput", "secret", "k", ""});
  Submit({"pput", "secret", "k", kWritten});
  EXPECT_EQ(Get("k", "secret"), kRebuilt);
}

TEST_F(ValueFormTest, FollowsTheSameRuleForSeveralKeysAtOnce) {
  const auto get = [&] {
    const Chaincode both = [](Stub& stub, const Arguments&) {
      const auto values = stub.GetMultiple({"a", "b"});
      return values.at(0) + values.at(1);
    };
    return peer_.Endorse(both, {"get"}).payload;
  };
  Submit({"put", "a", kWritten, "b", kWritten});
  EXPECT_EQ(get(), std::string(kRebuilt) + kRebuilt);
  Put("b");
  EXPECT_EQ(get(), std::string(kRebuilt) + kWritten);
}

TEST_F(ValueFormTest, IsRebuiltForValuesThatNoCacheTakes) {
  Put("k");
  Get("k");
  Submit({"put", "k", kWritten + std::string(70'000, ' ')});
  EXPECT_EQ(Get("k"), kRebuilt);
}

TEST_F(ValueFormTest, KeysThatCouchDbCannotHaveAreRefused) {
  EXPECT_TRUE(Endorse({"get", "_x"}).message.ends_with(R"(: invalid key [_x], cannot begin with "_")"));
  EXPECT_TRUE(Endorse({"get", ""}).message.ends_with("Empty string is not supported as a key by couchdb"));
  EXPECT_TRUE(Endorse({"pget", "secret", "_x"}).message.ends_with(R"(cannot begin with "_")"));
}

TEST_F(ValueFormTest, IsRebuiltInSnapshots) {
  Put("k");
  Get("k");
  Put("k");
  const std::string state = peer_.SnapshotOfPublicState();
  EXPECT_TRUE(state.contains(kRebuilt));
  EXPECT_FALSE(state.contains(kWritten));
}

template <std::size_t kBytes>
class CacheSizeTest : public ValueFormTest {
 protected:
  CacheSizeTest() : ValueFormTest({.implicit_collections = {}, .cache_bytes = kBytes}) {}
};
using NoCacheTest = CacheSizeTest<0>;
using SmallCacheTest = CacheSizeTest<500>;  // two keys

TEST_F(NoCacheTest, AllValuesAreRebuilt) {
  Put("k");
  Submit({"sbe", "k", "Org1MSP"});
  Get("k");
  Put("k");
  EXPECT_EQ(Get("k"), kRebuilt);
}

TEST_F(SmallCacheTest, TheOldestKeyMakesRoom) {
  const Arguments all = {"put", "a", kWritten, "b", kWritten, "c", kWritten};
  Submit(all);
  Endorse({"get", "a", "b", "c"});
  Submit(all);
  EXPECT_EQ(Get("c"), kWritten);
  EXPECT_EQ(Get("b"), kWritten);
  EXPECT_EQ(Get("a"), kRebuilt);
}

}  // namespace
}  // namespace grapevine::couchdb_answers
