// What applications learn about the network, and who does.
#include "services/discovery/discovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "endorsement/admission.h"
#include "msp/msp_config.pb.h"
#include "peer/collection.pb.h"
#include "services/discovery_world.h"

namespace grapevine::services {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAre;

discovery::Query InChannel(const std::string& channel = "mychannel") {
  discovery::Query query;
  query.set_channel(channel);
  return query;
}

discovery::Query ForPeers() {
  discovery::Query query = InChannel();
  query.mutable_peer_query();
  return query;
}

protos::ChaincodeCall CallOf(const std::string& chaincode, const std::vector<std::string>& collections = {}) {
  protos::ChaincodeCall call;
  call.set_name(chaincode);
  for (const std::string& collection : collections) call.add_collection_names(collection);
  return call;
}

discovery::Query ForEndorsers(const std::vector<protos::ChaincodeCall>& calls) {
  discovery::Query query = InChannel();
  auto& interest = *query.mutable_cc_query()->add_interests();
  for (const protos::ChaincodeCall& call : calls) *interest.add_chaincodes() = call;
  return query;
}

// "peer0.org1", for each.
std::vector<std::string> NamesOf(const discovery::Peers& peers) {
  std::vector<std::string> names;
  for (const discovery::Peer& peer : peers.peers()) {
    const std::string name = peer.membership_info().substr(std::string("alive ").size());
    EXPECT_EQ(peer.state_info(), "state " + name);
    names.push_back(name.substr(0, name.find(".example")));
  }
  return names;
}

using Groups = std::vector<std::vector<std::string>>;

// The groups of each layout, by their peers; a group of which two must sign is there twice.
std::vector<Groups> LayoutsOf(const discovery::QueryResult& result) {
  EXPECT_EQ(result.error().content(), "");
  std::vector<Groups> layouts;
  for (const discovery::EndorsementDescriptor& descriptor : result.cc_query_res().content()) {
    for (const discovery::Layout& layout : descriptor.layouts()) {
      Groups& groups = layouts.emplace_back();
      for (const auto& [group, quantity] : layout.quantities_by_group()) {
        groups.insert(groups.end(), quantity, NamesOf(descriptor.endorsers_by_groups().at(group)));
      }
      std::ranges::sort(groups);
    }
  }
  return layouts;
}

const std::vector<std::string> kOrg1 = {"peer0.org1", "peer1.org1"};
const std::vector<std::string> kOrg2 = {"peer0.org2", "peer1.org2"};

TEST(Discovery, Peers) {
  DiscoveryWorld world;
  world.members.members[1].external_endpoint.clear();  // hides
  world.members.members[0].chaincodes.clear();         // as a node that executes none
  const auto peers = world.Ask(ForPeers()).members().peers_by_org();
  EXPECT_EQ(peers.size(), 2U);
  EXPECT_THAT(NamesOf(peers.at("Org1MSP")), ElementsAre("peer0.org1"));
  EXPECT_THAT(NamesOf(peers.at("Org2MSP")), ElementsAre("peer0.org2", "peer1.org2"));
  EXPECT_EQ(peers.at("Org1MSP").peers(0).identity(), world.network.peer(0, 0).SerializedIdentity().ToString());

  discovery::Query with_chaincode = ForPeers();
  *with_chaincode.mutable_peer_query()->mutable_filter()->add_chaincodes() = CallOf("basic");
  const auto endorsing = world.Ask(with_chaincode).members().peers_by_org();
  EXPECT_EQ(endorsing.size(), 1U);
  EXPECT_THAT(NamesOf(endorsing.at("Org2MSP")), ElementsAre("peer0.org2", "peer1.org2"));
}

TEST(Discovery, Configuration) {
  DiscoveryWorld world;
  discovery::Query query = InChannel();
  query.mutable_config_query();
  const discovery::ConfigResult config = world.Ask(query).config_result();
  std::vector<std::string> names;
  for (const auto& [name, serialized] : config.msps()) {
    ::msp::FabricMSPConfig msp;
    ASSERT_TRUE(msp.ParseFromString(serialized));
    EXPECT_EQ(msp.name(), name);
    EXPECT_EQ(msp.root_certs_size(), 1);
    names.push_back(name);
  }
  EXPECT_THAT(names, UnorderedElementsAre("OrdererMSP", "Org1MSP", "Org2MSP"));
  ASSERT_EQ(config.orderers().size(), 1U);
  const auto& orderer = config.orderers().at("OrdererMSP");
  ASSERT_EQ(orderer.endpoint_size(), 1);
  EXPECT_EQ(orderer.endpoint(0).host(), "127.0.0.1");
  EXPECT_EQ(orderer.endpoint(0).port(), 17050U);
}

TEST(Discovery, EndorsersHaveTheChaincodeAsItIsDefined) {
  DiscoveryWorld world;
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic")}))), ElementsAre(Groups{kOrg1, kOrg2}));
  world.members.members[0].chaincodes.clear();           // as a node that executes none
  world.members.members[2].chaincodes[0].version = "1";  // of an earlier definition
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic")}))),
              ElementsAre(Groups{{"peer1.org1"}, {"peer1.org2"}}));
  world.members.members[3].external_endpoint.clear();
  EXPECT_THAT(world.Ask(ForEndorsers({CallOf("basic")})).error().content(),
              HasSubstr("1 of 3 peers have 'basic' (sequence or version 2)"));
}

// fabric-sdk-go asks again if the error has these words.
TEST(Discovery, WhatMayPassSoonIsSaidInFabricsWords) {
  DiscoveryWorld world;
  const std::string again = "failed constructing descriptor for chaincodes";
  EXPECT_THAT(world.Ask(ForEndorsers({CallOf("unknown")})).error().content(),
              StartsWith(again + ":{name:\"unknown\"}: "));
  for (Member& member : world.members.members) member.chaincodes.clear();  // they have not told of it yet
  EXPECT_THAT(world.Ask(ForEndorsers({CallOf("basic")})).error().content(), StartsWith(again));
}

TEST(Discovery, EndorsersOfSeveralChaincodes) {
  DiscoveryWorld world;
  world.Define("other", 1, DiscoveryWorld::Reference("/Channel/Application/Org2MSP/Endorsement"));
  world.members.members[3].chaincodes.push_back({"other", "1", {}});
  world.members.members[0].chaincodes.push_back({"other", "1", {}});
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic"), CallOf("other")}))),
              ElementsAre(Groups{{"peer0.org1"}, {"peer1.org2"}}));
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("other")}))), ElementsAre(Groups{{"peer1.org2"}}));
  for (Member& member : world.members.members) member.chaincodes.push_back({"_lifecycle", "1", {}});
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("_lifecycle")}))), ElementsAre(Groups{kOrg1, kOrg2}));
}

// Who writes private data needs the collection's policy, who reads it must have it.
TEST(Discovery, EndorsersOfPrivateData) {
  DiscoveryWorld world;
  protos::CollectionConfigPackage package;
  for (const char* name : {"own", "common"}) {
    auto& collection = *package.add_config()->mutable_static_collection_config();
    collection.set_name(name);
    auto& policy = *collection.mutable_member_orgs_policy()->mutable_signature_policy();
    policy.mutable_rule()->mutable_n_out_of()->set_n(1);
    policy.mutable_rule()->mutable_n_out_of()->add_rules()->set_signed_by(0);
    common::MSPRole member;
    member.set_msp_identifier("Org1MSP");
    policy.add_identities()->set_principal(member.SerializeAsString());
    if (std::string(name) == "own") *collection.mutable_endorsement_policy()->mutable_signature_policy() = policy;
  }
  world.Define("basic", 2, DiscoveryWorld::Reference("/Channel/Application/Endorsement"), package.SerializeAsString());

  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic", {"own"})}))), ElementsAre(Groups{kOrg1}));
  EXPECT_THAT(world.Ask(ForEndorsers({CallOf("basic", {"common"})})).error().content(), HasSubstr("2 of 4 peers"));
  protos::ChaincodeCall writes_only = CallOf("basic", {"common"});
  writes_only.set_no_private_reads(true);
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({writes_only}))), ElementsAre(Groups{kOrg1, kOrg2}));
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic", {"_implicit_org_Org2MSP"})}))),
              ElementsAre(Groups{kOrg2}));
  EXPECT_THAT(world.Ask(ForEndorsers({CallOf("basic", {"none"})})).error().content(),
              HasSubstr("'basic' has no collection 'none'"));

  // Keys with a policy of their own.
  protos::ChaincodeCall key = CallOf("basic");
  key.set_disregard_namespace_policy(true);
  EXPECT_THAT(world.Ask(ForEndorsers({key})).error().content(), HasSubstr("disregarded"));
  key.add_key_policies(
      package.config(0).static_collection_config().endorsement_policy().signature_policy().SerializeAsString());
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({key}))), ElementsAre(Groups{kOrg1}));
}

TEST(Discovery, WhoIsAnswered) {
  DiscoveryWorld world;
  const testnet::Member& stranger = world.network.orderer_organization().admin();
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask(ForPeers(), stranger).error().content(), "access denied");
    EXPECT_EQ(world.Ask(ForPeers(), world.network.peer(0, 0)).error().content(), "access denied") << "only a reader";
    EXPECT_TRUE(world.Ask(ForPeers()).has_members());
  }
  EXPECT_EQ(world.Ask(InChannel()).error().content(), "unknown or missing kind of query");

  discovery::Request request;
  *request.add_queries() = ForPeers();
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  for (int round = 0; round < 2; ++round) {
    const base::UnaryResult forged = world.Call(request, world.admin);
    discovery::Response response;
    ASSERT_TRUE(response.ParseFromString(forged.response.ToString()));
    EXPECT_EQ(response.results(0).error().content(), "access denied");
    EXPECT_EQ(world.Ask(InChannel("other")).error().content(), "access denied");
    EXPECT_TRUE(world.Ask(ForPeers()).has_members());
  }
}

TEST(Discovery, AnExpiredClientIsRefusedUnlessThePeerIgnoresExpiry) {
  for (const bool refuses_expired : {true, false}) {
    DiscoveryWorld world({.refuses_expired = refuses_expired});
    const testnet::Member expired = testnet::IssueMember(
        {.lifetime = std::chrono::hours(1)}, world.network.organizations()[0], testnet::Role::kAdmin, "expired");
    discovery::Query local;
    local.mutable_local_peers();
    for (const discovery::Query& query : {ForPeers(), local}) {
      EXPECT_EQ(world.Ask(query, expired).error().content(), refuses_expired ? "access denied" : "");
    }
  }
}

TEST(Discovery, OnlyTheLogSaysWhyAClientIsRefused) {
  DiscoveryWorld world;
  const testnet::Network earlier({.seed = 77, .organizations = 1, .peers = 1});
  EXPECT_EQ(world.Ask(ForPeers(), earlier.organizations()[0].users[1]).error().content(), "access denied");
  EXPECT_THAT(world.log.With("refused discovery of channel 'mychannel' by"),
              ElementsAre(::testing::AllOf(HasSubstr("CN=User1@"), HasSubstr("has no chain to a root certificate"))));
  world.Ask(InChannel("other"));
  EXPECT_THAT(world.log.With("channel 'other'"), ElementsAre(HasSubstr("the peer is not in that channel")));
}

TEST(Discovery, PeersWhateverTheirChannels) {
  discovery::Query query;
  query.mutable_local_peers();
  DiscoveryWorld world;
  testnet::Member forged = world.admin;
  forged.key = world.user.key;
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(world.Ask(query, forged).error().content(), "access denied");
    EXPECT_EQ(world.Ask(query).error().content(), "access denied");
    EXPECT_EQ(world.Ask(query, world.network.organizations()[1].admin()).error().content(), "access denied");
    EXPECT_EQ(world.Ask(query, world.admin).members().peers_by_org().size(), 2U);
  }
  query.mutable_config_query();
  EXPECT_THAT(world.Ask(query, world.admin).error().content(), HasSubstr("needs a channel"));

  DiscoveryWorld open({.members_see_peers = true});
  query.mutable_local_peers();
  EXPECT_EQ(open.Ask(query).members().peers_by_org().size(), 2U);
  open.members.members[1].external_endpoint.clear();
  EXPECT_EQ(open.Ask(query).members().peers_by_org().at("Org1MSP").peers_size(), 1) << "the other one is hidden";
}

// As Fabric's peers do.
TEST(Discovery, PeersOfAPeerWithoutChannels) {
  DiscoveryWorld world;
  bool opens = false;
  world.discoverer.reset();
  world.channels.Close("mychannel");
  world.discoverer = std::make_unique<Discovery>(
      world.peer.environment(), world.peer.server(), world.own_msp,
      DiscoverySources{.channels = world.channels, .members = world.members, .opens_channels = [&] { return opens; }});
  discovery::Query query;
  query.mutable_local_peers();
  EXPECT_EQ(world.Ask(query, world.admin).members().peers_by_org().size(), 2U);
  EXPECT_EQ(world.Ask(ForPeers()).error().content(), "access denied");

  opens = true;  // it may be one of those
  discovery::Request request;
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  *request.add_queries() = ForPeers();
  EXPECT_EQ(world.Call(request, world.user).status.code, base::StatusCode::kUnavailable);
}

TEST(Discovery, AnswersComeInTheOrderOfTheQueries) {
  DiscoveryWorld world;
  discovery::Request request;
  *request.add_queries() = ForEndorsers({CallOf("basic")});
  *request.add_queries() = ForEndorsers({CallOf("unknown")});
  *request.add_queries() = ForPeers();
  request.add_queries()->set_channel("other");
  const discovery::Response response = world.Ask(request, world.user);
  ASSERT_EQ(response.results_size(), 4);
  EXPECT_TRUE(response.results(0).has_cc_query_res());
  EXPECT_THAT(response.results(1).error().content(), HasSubstr("'unknown' is not defined"));
  EXPECT_TRUE(response.results(2).has_members());
  EXPECT_TRUE(response.results(3).has_error());
}

TEST(Discovery, RequestsThatAreRefused) {
  DiscoveryWorld world;
  EXPECT_EQ(world.Send(base::Bytes("garbage")).status.code, base::StatusCode::kInvalidArgument);
  discovery::Request request;
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(world.Call(request, world.user).status.message, HasSubstr("client identity"));
  }
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  for (int i = 0; i < 100; ++i) *request.add_queries() = InChannel(i % 2 == 0 ? "other" : "mychannel");
  EXPECT_TRUE(world.Call(request, world.admin).status.ok()) << "the signer is not the client, so each query is denied";
  *request.add_queries() = ForPeers();
  EXPECT_EQ(world.Call(request, world.admin).status.code, base::StatusCode::kPermissionDenied);
  EXPECT_THAT(world.Ask(ForEndorsers({})).error().content(), HasSubstr("names no chaincode"));
}

// fabric-sdk-java sends one query for each chaincode of the channel.
TEST(Discovery, ARequestMayAskAboutAnyNumberOfChaincodes) {
  DiscoveryWorld world;
  discovery::Request request;
  for (int i = 0; i < 2000; ++i) *request.add_queries() = ForEndorsers({CallOf(i % 20 == 0 ? "basic" : "absent")});
  const discovery::Response response = world.Ask(request, world.user);
  EXPECT_EQ(std::ranges::count_if(response.results(), &discovery::QueryResult::has_cc_query_res), 100);
}

TEST(Discovery, OnlyTheQueryThatExceedsABoundFails) {
  const discovery::Query small = ForEndorsers({CallOf("basic")});
  const std::size_t result_bytes = DiscoveryWorld().Ask(small).ByteSizeLong();
  const auto times = [&](int interests) {
    discovery::Query query;
    for (int i = 0; i < interests; ++i) query.MergeFrom(small);
    return query;
  };
  DiscoveryWorld world({.max_interests = 3, .max_response_bytes = result_bytes * 5 / 2});
  discovery::Request request;
  for (const auto& query : {times(4), ForEndorsers(std::vector(5000, CallOf("basic"))), times(3), small}) {
    *request.add_queries() = query;
  }
  const discovery::Response response = world.Ask(request, world.user);
  EXPECT_THAT(response.results(0).error().content(), HasSubstr("4 interests, more than the limit of 3"));
  EXPECT_THAT(response.results(1).error().content(), HasSubstr("limit of 10000 fields"));
  EXPECT_THAT(response.results(2).error().content(), HasSubstr("peer.maxSendMsgSize"));
  EXPECT_TRUE(response.results(3).has_cc_query_res());

  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  for (int i = 0; i < 200; ++i) *request.add_queries() = ForPeers();
  EXPECT_EQ(world.Call(request, world.user).status.code, base::StatusCode::kResourceExhausted) << "no error fits";
}

TEST(Discovery, OneClientDoesNotUseUpAllPlaces) {
  DiscoveryWorld world({.max_calls = 10});
  discovery::Request request;
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  *request.add_queries() = ForPeers();
  const base::Bytes question = DiscoveryWorld::Signed(request, world.user);
  const auto other = world.Dial(world.world.AddHost("other"));
  std::vector<base::StatusCode> own;
  std::vector<base::StatusCode> others;
  std::vector<base::Handle> calls;
  const auto ask = [&](base::Connection& client, std::vector<base::StatusCode>& codes) {
    calls.push_back(client.Unary(DiscoveryWorld::kMethod, question, {},
                                 [&codes](const base::UnaryResult& result) { codes.push_back(result.status.code); }));
  };
  for (int i = 0; i < 10; ++i) ask(*world.connection, own);
  ask(*other, others);
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return own.size() + others.size() == 11; }, 5s));
  EXPECT_EQ(std::ranges::count(own, base::StatusCode::kResourceExhausted), 1);
  EXPECT_THAT(others, ElementsAre(base::StatusCode::kOk));
}

TEST(Discovery, AChannelThatIsLeftEndsItsCalls) {
  DiscoveryWorld world;
  discovery::Request request;
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  *request.add_queries() = ForEndorsers({CallOf("basic")});
  std::optional<base::StatusCode> code;
  const auto call = world.connection->Unary(DiscoveryWorld::kMethod, DiscoveryWorld::Signed(request, world.user), {},
                                            [&](const base::UnaryResult& result) { code = result.status.code; });
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return world.chain.reads() > 0; }, 5s));
  world.channels.Close("mychannel");
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return code.has_value(); }, 5s));
  EXPECT_EQ(code, base::StatusCode::kUnavailable);
  EXPECT_EQ(world.Ask(ForPeers()).error().content(), "access denied");
}

TEST(Discovery, ARevokedPeerIsNoEndorserAnyMore) {
  DiscoveryWorld world;
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic")}))), ElementsAre(Groups{kOrg1, kOrg2}));
  const testnet::Organization& organization = world.network.organizations()[0];
  const std::string list = testnet::IssueRevocationList(organization.ca.issuer, {world.network.peer(0, 0).serial},
                                                        world.network.config().not_before + 24h);
  world.Configure({"Application", "Org1MSP"}, "MSP", testnet::MspValue(organization, {list}));
  EXPECT_THAT(LayoutsOf(world.Ask(ForEndorsers({CallOf("basic")}))), ElementsAre(Groups{kOrg2, {"peer1.org1"}}));
}

TEST(Discovery, TheAclForProposalsNeitherAdmitsNorRefusesAClient) {
  DiscoveryWorld world;
  for (const char* policy : {"Org1MSP/Admins", "Readers"}) {
    protos::ACLs acls;
    (*acls.mutable_acls())["peer/Propose"].set_policy_ref(policy);
    world.Configure({"Application"}, "ACLs", acls.SerializeAsString());
    EXPECT_TRUE(world.Ask(ForPeers()).has_members()) << policy;
    EXPECT_EQ(world.Ask(ForPeers(), world.network.peer(0, 0)).error().content(), "access denied") << policy;
  }
}

TEST(Discovery, OnlyQueriesThatNeedTheWorldStateWaitForIt) {
  DiscoveryWorld world;
  discovery::Query config = InChannel();
  config.mutable_config_query();
  discovery::Query filtered = ForPeers();
  *filtered.mutable_peer_query()->mutable_filter()->add_chaincodes() = CallOf("basic");
  const auto waiting = [&](std::uint64_t& awaited) {
    std::string names;
    for (const auto& [name, query] : {std::pair("config ", config),
                                      {"peers ", ForPeers()},
                                      {"filtered ", filtered},
                                      {"public ", ForEndorsers({CallOf("basic")})},
                                      {"private ", ForEndorsers({CallOf("basic", {"_implicit_org_Org1MSP"})})}}) {
      const std::uint64_t height = world.chain.height();
      awaited = height + 1;
      const base::Handle commit = world.peer.executor().After(500ms, [&] { world.AddBlock(); });
      EXPECT_FALSE(world.Ask(query).has_error()) << name;
      if (world.chain.height() > height) names += name;
    }
    return names;
  };
  EXPECT_EQ(waiting(world.chain.new_collections_height), "private ");
  EXPECT_EQ(waiting(world.chain.stored_height), "filtered public private ");
}

TEST(Discovery, DecodedRequestsWaitForMemoryAndGiveItBack) {
  constexpr std::int64_t kMemory = 8 << 20;
  constexpr int kCalls = 8;
  DiscoveryWorld world;
  endorsement::Admission admission(world.peer.executor(), world.peer.metrics(), {.memory_bytes = kMemory});
  world.discoverer.reset();
  const Discovery discoverer(world.peer.environment(), world.peer.server(), world.own_msp,
                             {world.channels, world.members}, {.admission = &admission});
  const base::Gauge& held = world.peer.metrics().GetGauge("grapevine_admission_memory_bytes", "");
  const base::Gauge& waiting =
      world.peer.metrics().GetGauge("grapevine_admission_waiting_calls", "", {{"resource", "memory"}});
  discovery::Request request;
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  *request.add_queries() = ForEndorsers(std::vector(4000, CallOf("absent")));
  world.chain.stored_height = world.chain.height() + 1;  // The queries wait for the next block.
  int answered = 0;
  std::vector<base::Handle> calls(kCalls);
  for (base::Handle& call : calls) {
    call = world.connection->Unary(DiscoveryWorld::kMethod, DiscoveryWorld::Signed(request, world.user), {},
                                   [&](const base::UnaryResult& result) { answered += result.status.ok() ? 1 : 0; });
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return waiting.value() >= kCalls / 2; }, 500ms));
  EXPECT_GT(held.value(), kMemory / 8);
  EXPECT_LE(held.value(), kMemory);
  world.AddBlock();
  EXPECT_TRUE(world.world.scheduler().RunUntil([&] { return answered == kCalls; }, 5s));
  EXPECT_EQ(held.value(), 0);
}

TEST(Discovery, LongResponsesTakeTurnsAtTheMemory) {
  constexpr std::int64_t kMemory = 1 << 20;
  constexpr int kCalls = 6;
  constexpr int kQueries = 100;
  DiscoveryWorld world;
  endorsement::Admission admission(world.peer.executor(), world.peer.metrics(), {.memory_bytes = kMemory});
  world.discoverer.reset();
  const Discovery discoverer(world.peer.environment(), world.peer.server(), world.own_msp,
                             {world.channels, world.members}, {.admission = &admission});
  discovery::Request request;
  request.mutable_authentication()->set_client_identity(world.user.SerializedIdentity().ToString());
  // The peer comes to expect short responses, and so admits all calls at once.
  for (int i = 0; i < 30; ++i) world.Ask(ForPeers());
  for (int i = 0; i < kQueries; ++i) *request.add_queries() = ForEndorsers({CallOf("basic")});
  std::vector<int> results;
  std::vector<base::Handle> calls(kCalls);
  for (base::Handle& call : calls) {
    call = world.connection->Unary(DiscoveryWorld::kMethod, DiscoveryWorld::Signed(request, world.user), {},
                                   [&](const base::UnaryResult& result) {
                                     discovery::Response response;
                                     response.ParseFromString(result.response.ToString());
                                     results.push_back(response.results_size());
                                   });
  }
  ASSERT_TRUE(world.world.scheduler().RunUntil([&] { return results.size() == kCalls; }, 60s));
  EXPECT_EQ(results, std::vector(kCalls, kQueries));
  EXPECT_GT(world.peer.metrics().CounterValue("grapevine_admission_repeated_executions", {}), 0U);
}

TEST(Discovery, AQueryThatCannotBeAnsweredGetsAnError) {
  DiscoveryWorld world({.max_calls = 1});
  EXPECT_THAT(world.Send(base::Bytes("\xff")).status.message, HasSubstr("malformed"));
  EXPECT_THAT(world.Send(base::Bytes("\x0a\x01\xff")).status.message, HasSubstr("malformed"));
  discovery::Query query = InChannel();
  query.mutable_cc_query();
  EXPECT_THAT(world.Ask(query).error().content(), HasSubstr("names no chaincode"));
  query.mutable_config_query();
  world.Write("", std::string(state::kConfigurationKey), "\xff");
  EXPECT_TRUE(world.Ask(query).has_error());
}

}  // namespace
}  // namespace grapevine::services
