// Every service checks clients against the newest stored configuration, however far validation is behind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/serving_node.h"
#include "peer/configuration.pb.h"

namespace grapevine::node {
namespace {

enum class AccessChange : std::uint8_t { kRevokedUser, kRemovedOrganisation, kTightenedAcl, kAddedMember };

class AccessWhileBehind : public ::testing::TestWithParam<AccessChange>, public ServingNode {
 protected:
  using Outcome = std::function<std::string()>;  // "served", "refused", "unavailable" or "silent"
  struct Service {
    std::string name;
    std::string resource;  // The name of its ACL is empty if it has none.
    bool needs_state;      // It cannot answer from a state that is being rebuilt.
    std::function<Outcome()> call;
  };

  AccessWhileBehind() {
    transaction_ = Store(blocks.Invoke({PrivateWrite("42"), Emitting()}))[0];
    block_ = height() - 1;
    Send(AddPeer(own, own.nodes[1]), testing::PushOf(transaction_, "42"));
    RunFor(1s);
  }

  static testnet::Invocation Emitting() {
    testnet::Invocation invocation = PublicWrite();
    invocation.event = "event";
    return invocation;
  }
  virtual bool IsAdded() const { return GetParam() == AccessChange::kAddedMember; }
  // The client's organisation. The member that is added later has the fourth one's MSP id, and a new CA.
  const testnet::Organization& organization() const { return IsAdded() ? renewed_ : network.organizations()[2]; }
  const testnet::Member& client() const { return organization().users[1]; }

  void StoreChange() {
    testnet::ConfigChange change{.group = {"Application", organization().msp_id}, .key = "MSP", .value = {}};
    if (GetParam() == AccessChange::kRevokedUser) {
      const std::string list = testnet::IssueRevocationList(
          organization().ca.issuer, {client().serial, organization().nodes[0].serial}, network.config().not_before);
      change.value = testnet::MspValue(organization(), {list});
    } else if (GetParam() == AccessChange::kRemovedOrganisation) {
      change.key.clear();
    } else if (GetParam() == AccessChange::kTightenedAcl) {
      protos::ACLs acls;
      for (const Service& service : Services()) {
        if (!service.resource.empty()) (*acls.mutable_acls())[service.resource].set_policy_ref("Org1MSP/Admins");
      }
      change = {.group = {"Application"}, .key = "ACLs", .value = acls.SerializeAsString()};
    } else {
      change.value = testnet::MspValue(renewed_);
      Store(blocks.NextConfig({change}, {&network.organizations()[3].admin(), &renewed_.admin()}));
      return;
    }
    Store(blocks.NextConfig({change}));
  }
  bool IsAdmittedAfterwards(const Service& service) const {
    return IsAdded() || (GetParam() == AccessChange::kTightenedAcl && service.resource.empty());
  }

  // `is_answer` says whether the first message is what the client asked for.
  static Outcome OutcomeOf(const Call& call, const std::function<bool(const std::string&)>& is_answer = nullptr) {
    return [call, is_answer]() -> std::string {
      const Reply reply = call();
      // Deliver says SERVICE_UNAVAILABLE, 503, in field 1 of a response.
      if (reply.messages == std::vector<std::string>{"\x08\xf7\x03"}) return "unavailable";
      if (!reply.messages.empty()) return !is_answer || is_answer(reply.messages[0]) ? "served" : "refused";
      if (!reply.status) return "silent";
      // The gateway's Endorse says ABORTED if its endorser is unavailable, and has the reason in the details.
      const bool is_behind = base::ByteView(reply.status->details).contains("ask another peer");
      return is_behind || reply.status->code == base::StatusCode::kUnavailable ? "unavailable" : "refused";
    };
  }
  Service Delivering(const std::string& method, const std::string& resource) {
    return {method, resource, false, [this, method] {
              // A response that begins with field 1 is a status.
              return OutcomeOf(Deliver(method, block_, client()), [](const auto& first) { return first[0] != '\x08'; });
            }};
  }
  Service Proposing(const std::string& resource, bool needs_state, const std::string& chaincode,
                    const std::vector<std::string>& arguments) {
    return {chaincode + " " + arguments[0], resource, needs_state, [this, chaincode, arguments] {
              return OutcomeOf(Propose(chaincode, arguments, client()), [](const std::string& message) {
                protos::ProposalResponse response;
                return response.ParseFromString(message) && response.response().status() == 200;
              });
            }};
  }
  Service CallingGateway(const std::string& method) {
    return {method, "peer/Propose", true, [this, method] {
              wire::FieldWriter request;
              request.Bytes(2, kChannel).Bytes(3, Proposal(testing::kChaincode, {"get"}, client()));
              return OutcomeOf(Stream("/gateway.Gateway/" + method, request.Bytes(4, "Org1MSP").Take()));
            }};
  }
  Service Discovering(const std::string& name, bool needs_state, const std::function<void(discovery::Query&)>& ask) {
    return {name, "", needs_state, [this, ask] {
              discovery::Request request;
              request.mutable_authentication()->set_client_identity(client().SerializedIdentity().ToString());
              request.add_queries()->set_channel(kChannel);
              ask(*request.mutable_queries(0));
              return OutcomeOf(Unary("/discovery.Discovery/Discover", Signed(request.SerializeAsString(), client())),
                               [](const std::string& message) { return !message.contains("access denied"); });
            }};
  }
  Outcome ListenToChaincode() {
    ::gateway::ChaincodeEventsRequest request;
    request.set_channel_id(kChannel);
    request.set_chaincode_id(testing::kChaincode);
    request.set_identity(client().SerializedIdentity().ToString());
    request.mutable_start_position()->mutable_specified()->set_number(block_);
    return OutcomeOf(Stream("/gateway.Gateway/ChaincodeEvents", Signed(request.SerializeAsString(), client())));
  }
  std::string Envelope() {
    return testnet::MakeEnvelope(
        testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, kChannel, host.executor().WallNow()),
        testnet::MakeSignatureHeader(network, client(), "broadcast"), "data", &client());
  }
  // No orderer is there, so the envelope of a client that is admitted gets SERVICE_UNAVAILABLE.
  Outcome Broadcast() {
    return OutcomeOf(Stream("/orderer.AtomicBroadcast/Broadcast", Envelope()), [](const std::string& message) {
      orderer::BroadcastResponse response;
      return response.ParseFromString(message) && response.status() != common::FORBIDDEN;
    });
  }
  Outcome Submit() {
    const std::string envelope = Envelope();
    const Call call =
        Stream("/gateway.Gateway/Submit", wire::FieldWriter().Bytes(2, kChannel).Bytes(3, envelope).Take());
    return [call] {
      const auto status = call().status;
      return status && status->code == base::StatusCode::kPermissionDenied ? "refused" : "served";
    };
  }
  // A peer that is refused hears nothing, or gets an answer without the set.
  Outcome PullPrivateData() {
    if (peer_ == nullptr) peer_ = &AddPeer(organization(), organization().nodes[0]);
    peer_->sets.clear();
    Send(*peer_, wire::PrivateDataRequest{{testing::DigestOf(transaction_, block_, 0)}});
    return [this] { return peer_->sets.empty() ? "refused" : "served"; };
  }

  // These wait for the validation of block_, or of all stored blocks.
  std::vector<Service> WaitingServices() {
    return {Delivering(services::kBlocks, "event/Block"),
            Delivering(services::kFilteredBlocks, "event/FilteredBlock"),
            Delivering(services::kPrivateBlocks, "event/Block"),
            {"CommitStatus", "gateway/CommitStatus", false,
             [this] { return OutcomeOf(CommitStatus(transaction_, client())); }},
            {"ChaincodeEvents", "gateway/ChaincodeEvents", false, [this] { return ListenToChaincode(); }},
            Proposing("peer/Propose", true, testing::kChaincode, {"get"}),
            Proposing("_lifecycle/QueryChaincodeDefinitions", true, "_lifecycle", {"QueryChaincodeDefinitions", ""}),
            Proposing("event/Block", true, "_state", {"Get", testing::kChaincode, "public"}),
            Proposing("lscc/GetInstantiatedChaincodes", true, "lscc", {"getchaincodes"}),
            CallingGateway("Evaluate"),
            CallingGateway("Endorse"),
            Discovering("endorsers", true, [](discovery::Query& query) {
              query.mutable_cc_query()->add_interests()->add_chaincodes()->set_name(testing::kChaincode);
            })};
  }
  std::vector<Service> Services() {
    std::vector<Service> all = WaitingServices();
    all.insert(all.end(),
               {Proposing("qscc/GetBlockByNumber", false, "qscc", {"GetBlockByNumber", kChannel, "1"}),
                Proposing("cscc/GetConfigBlock", true, "cscc", {"GetConfigBlock", kChannel}),
                Discovering("configuration", true, [](discovery::Query& query) { query.mutable_config_query(); }),
                Discovering("peers", false, [](discovery::Query& query) { query.mutable_peer_query(); }),
                Delivering("/orderer.AtomicBroadcast/Deliver", "event/Block"),
                {"Broadcast", "", false, [this] { return Broadcast(); }},
                {"Submit", "gateway/Submit", false, [this] { return Submit(); }},
                {"gossip's private data", "", false, [this] { return PullPrivateData(); }}});
    return all;
  }

  static std::vector<Outcome> CallAll(const std::vector<Service>& services) {
    std::vector<Outcome> outcomes;
    for (const Service& service : services) outcomes.push_back(service.call());
    return outcomes;
  }
  // Calls all services, and lets their waits for the state end.
  void ExpectOfAll(const std::function<::testing::Matcher<std::string>(const Service&)>& expected) {
    const std::vector<Service> services = Services();
    const std::vector<Outcome> outcomes = CallAll(services);
    RunFor(committer::ChannelView::kMaxWait + 1s);
    for (std::size_t i = 0; i < services.size(); ++i) {
      EXPECT_THAT(outcomes[i](), expected(services[i])) << services[i].name;
    }
  }
  void ExpectDuringRebuild() {
    ExpectOfAll([&](const Service& service) -> ::testing::Matcher<std::string> {
      if (IsAdmittedAfterwards(service)) return service.needs_state ? "unavailable" : "served";
      // An ACL is checked in the same job that reads the state.
      if (service.needs_state && GetParam() == AccessChange::kTightenedAcl) return "unavailable";
      return "refused";
    });
  }

  const testnet::Organization renewed_ = testnet::MakeOrganization(
      {.seed = 2}, {.domain = "org4.test", .msp_id = "Org4MSP", .peers = {"peer0.org4.test"}, .users = {"User1"}});
  std::string transaction_;  // writes private data
  std::uint64_t block_ = 0;  // has that transaction, and a chaincode event
  OtherPeer* peer_ = nullptr;
};

TEST_P(AccessWhileBehind, TheNewestStoredConfigurationDecides) {
  ExpectOfAll([&](const Service&) { return IsAdded() ? "refused" : "served"; });
  const std::uint64_t before = height();
  HoldValidation();
  StoreChange();
  {
    SCOPED_TRACE("the configuration block is stored, and not validated");
    ExpectOfAll([&](const Service& service) { return IsAdmittedAfterwards(service) ? "served" : "refused"; });
  }
  ReleaseValidation();
  RunFor(1s);
  ExpectOfAll([&](const Service& service) { return IsAdmittedAfterwards(service) ? "served" : "refused"; });
  SCOPED_TRACE("the world state is rebuilt");
  Rejoin(before);
  RunFor(1s);
  ExpectDuringRebuild();
}

TEST_P(AccessWhileBehind, AClientIsCheckedAgainAfterAWait) {
  if (IsAdded()) StoreChange();
  // The organisations endorse in turns, and the fourth one's earlier CA may be gone.
  while (height() % 4 != 0) Store(blocks.Next({.value_bytes = 1}));
  ReleaseValidation();
  RunFor(1s);
  HoldValidation();
  transaction_ = Store(blocks.Invoke({Emitting()}))[0];
  block_ = height() - 1;
  std::vector<Service> services = WaitingServices();
  std::erase_if(services, [](const Service& service) { return service.name == "Evaluate"; });  // It does not wait.
  const std::vector<Outcome> outcomes = CallAll(services);
  RunFor(500ms);
  for (std::size_t i = 0; i < services.size(); ++i) EXPECT_EQ(outcomes[i](), "silent") << services[i].name;
  StoreChange();
  ReleaseValidation();
  RunFor(1s);
  for (std::size_t i = 0; i < services.size(); ++i) {
    EXPECT_EQ(outcomes[i](), IsAdmittedAfterwards(services[i]) ? "served" : "refused") << services[i].name;
  }
}

std::string NameOfAccessChange(const ::testing::TestParamInfo<AccessChange>& change) {
  return std::array{"RevokedUser", "RemovedOrganisation", "TightenedAcl", "AddedMember"}.at(change.index);
}

INSTANTIATE_TEST_SUITE_P(Changes, AccessWhileBehind,
                         ::testing::Values(AccessChange::kRevokedUser, AccessChange::kRemovedOrganisation,
                                           AccessChange::kTightenedAcl, AccessChange::kAddedMember),
                         NameOfAccessChange);

class AnswersInDispute : public AccessWhileBehind {
 protected:
  bool IsAdded() const override { return false; }
};

TEST_F(AnswersInDispute, NothingThatDependsOnTheDifferingBlockIsAnswered) {
  const auto expect_of_waiting = [&](const std::function<std::string(const Service&)>& expected) {
    for (const Service& service : WaitingServices()) {
      const Outcome outcome = service.call();
      RunFor(1s);
      EXPECT_EQ(outcome(), expected(service)) << service.name;
    }
  };
  channel().committer()->SetDispute("others differ", block_ + 1);
  expect_of_waiting([](const Service& service) { return service.needs_state ? "unavailable" : "served"; });
  channel().committer()->SetDispute("others differ", block_);
  expect_of_waiting([](const Service&) { return "unavailable"; });
  channel().committer()->SetDispute({});
  expect_of_waiting([](const Service&) { return "served"; });
}

class AnswersWhileBehind : public AnswersInDispute {
 protected:
  void FallFarBehind() {
    HoldValidation();
    for (std::uint64_t i = 0; i <= committer::CommitterConfig().near_blocks; ++i)
      Store(blocks.Next({.value_bytes = 1}));
    RunFor(1min);
  }
  std::string OutcomeAfter(base::Duration time, const Service& service) {
    const Outcome outcome = service.call();
    RunFor(time);
    return outcome();
  }
};

TEST_F(AnswersWhileBehind, EveryServiceAnswersAtOnceAtTheValidatedHeight) {
  const std::uint64_t validated = height();
  FallFarBehind();
  for (const Service& service : WaitingServices()) EXPECT_EQ(OutcomeAfter(100ms, service), "served") << service.name;
  channel().committer()->Rebuild("a test wants it");
  ASSERT_TRUE(RunUntil([&] { return channel().committer()->height() == validated; }));
  RunFor(1s);
  EXPECT_EQ(OutcomeAfter(100ms, CallingGateway("Evaluate")), "served") << "no greater height was shown";
}

TEST_F(AnswersWhileBehind, OnlyEndorsementsWaitForABlockThatIsBeingCommitted) {
  HoldValidation();
  Store(blocks.Invoke({PublicWrite()}));
  const Outcome endorsement = CallingGateway("Endorse").call();
  EXPECT_EQ(OutcomeAfter(100ms, CallingGateway("Evaluate")), "served");
  EXPECT_EQ(endorsement(), "silent");
  ReleaseValidation();
  RunFor(100ms);
  EXPECT_EQ(endorsement(), "served");
}

TEST_F(AnswersWhileBehind, TheMembersOfCollectionsNeverComeFromAnOutdatedState) {
  const Service members = Discovering("members", true, [](discovery::Query& query) {
    auto& call = *query.mutable_cc_query()->add_interests()->add_chaincodes();
    call.set_name(testing::kChaincode);
    call.add_collection_names(testing::kCollection);
  });
  const auto define = [&](const std::string& chaincode) {
    Store(blocks.Invoke(
        {testnet::CommitDefinition(chaincode, {"Org1MSP"}, testing::ConfigsFor({"Org1MSP"}, testing::kCollection))}));
  };
  FallFarBehind();
  EXPECT_EQ(OutcomeAfter(100ms, members), "served");
  define("another");
  EXPECT_EQ(OutcomeAfter(100ms, CallingGateway("Evaluate")), "served");
  define(testing::kChaincode);
  for (const Service& service : {members, Proposing("", true, testing::kChaincode, {"range"})}) {
    EXPECT_EQ(OutcomeAfter(6s, service), "unavailable") << service.name;
  }
  for (const char* method : {"Evaluate", "Endorse"}) EXPECT_EQ(OutcomeAfter(100ms, CallingGateway(method)), "served");
  const Outcome waiting = members.call();
  RunFor(2s);
  ReleaseValidation();
  RunFor(1s);
  EXPECT_EQ(waiting(), "served");
}

TEST_F(AnswersWhileBehind, DuringARebuildNoEndorsersAreChosenAndNoPackageLooksUnused) {
  const auto list_packages = [&] {
    const auto call = Propose("_lifecycle", {"QueryInstalledChaincodes", ""}, own.admin(), "");
    RunFor(10s);
    protos::ProposalResponse response;
    EXPECT_TRUE(response.ParseFromString(call().messages.at(0)));
    return response.response().message();
  };
  FallFarBehind();
  EXPECT_EQ(list_packages(), "") << "a channel that catches up is described at its height";
  Rejoin(1);
  const std::string proposal = Proposal(testing::kChaincode, {"get"}, own.users[1]);
  const auto endorse =
      Stream("/gateway.Gateway/Endorse", wire::FieldWriter().Bytes(2, kChannel).Bytes(3, proposal).Take());
  EXPECT_THAT(list_packages(), ::testing::HasSubstr("the chaincodes of channel mychannel are not known"));
  EXPECT_EQ(endorse().status.value().code, base::StatusCode::kUnavailable);
  EXPECT_THAT(endorse().status.value().message, ::testing::HasSubstr("the endorsers are not known"));
  ReleaseValidation();
  EXPECT_EQ(list_packages(), "");
}

}  // namespace
}  // namespace grapevine::node
