// Gives every kind of client to every access check, and changes the client's rights while a check waits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <span>

#include "committer/empty_state.h"
#include "endorsement/access.h"
#include "endorsement/chaincode_call.h"
#include "endorsement/collections.h"
#include "endorsement/execution.h"
#include "endorsement/proposal.h"
#include "msp/msp_folder.h"
#include "ordering/access.h"
#include "ordering/test_channel.h"
#include "peer/configuration.pb.h"
#include "services/defined_chaincodes.h"
#include "services/discovery/discovery_access.h"
#include "services/given_channels.h"
#include "services/permission.h"
#include "simulation/world.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::node {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class AccessChecksTest : public ::testing::Test {
 protected:
  using TestChannel = ordering::TestChannel;
  using Request = const msp::SignedData&;

  struct GivenView final : committer::ChannelView {
    // Freezing it gives the view's `state`.
    struct Current final : committer::testing::EmptyState {
      explicit Current(const GivenView& of) : view(of) {}
      base::Result<std::shared_ptr<const StateView>> Freeze() const override { return view.state; }
      const GivenView& view;
    };

    GivenView(const base::Environment& environment, msp::ChannelConfigPtr first)
        : ChannelView(environment, {.state = [this] { return std::make_unique<Current>(*this); },
                                    .current_height = std::identity()}) {
      Configure(std::move(first));
    }
    void Configure(msp::ChannelConfigPtr next) { Advance({.height = 1, .config = std::move(next)}); }

    base::Result<std::shared_ptr<const committer::StateView>> state =
        std::make_shared<committer::testing::EmptyState>();
  };

  static msp::SignedData Signed(const testnet::Member& member, const char* text = "request") {
    return {base::Bytes("request"), member.SerializedIdentity(), base::Bytes(member.key.Sign(text))};
  }
  static msp::ChannelConfigPtr ConfigOf(const std::string& block) {
    return msp::ChannelConfig::FromBlock(base::Bytes(block)).value();
  }
  std::string RevokeUser() {
    const std::string list = testnet::IssueRevocationList(own_.ca.issuer, {user_.serial}, network_.config().not_before);
    return chain_.blocks.NextConfig({{{"Application", own_.msp_id}, "MSP", testnet::MspValue(own_, {list})}});
  }
  msp::ChannelConfigPtr SetAcl(const std::string& resource, const std::string& policy) {
    protos::ACLs acls;
    (*acls.mutable_acls())[resource].set_policy_ref(policy);
    return ConfigOf(chain_.blocks.NextConfig({{{"Application"}, "ACLs", acls.SerializeAsString()}}));
  }
  // Returns the names of the clients that pass the check.
  std::string Admitted(const std::function<bool(Request)>& check) const {
    std::string names;
    for (const auto& [name, request] : clients_) {
      if (check(request)) names += (names.empty() ? "" : " ") + name;
    }
    return names;
  }
  // Returns the administrator's request with another MSP id or certificate.
  msp::SignedData Claiming(const std::string& msp_id, const std::string& certificate) const {
    msp::SignedData request = Signed(own_.admin());
    request.identity = base::Bytes(wire::FieldWriter().Bytes(1, msp_id).Bytes(2, certificate).Take());
    return request;
  }

  const testnet::Network& network_ = TestChannel::network();
  const testnet::Organization& own_ = network_.organizations()[0];
  const testnet::Member& user_ = TestChannel::user();
  const std::vector<std::pair<std::string, msp::SignedData>> clients_ = {
      {"admin", Signed(own_.admin())},
      {"user", Signed(user_)},
      {"peer", Signed(own_.nodes[0])},
      {"foreign", Signed(network_.organizations()[1].admin())},
      {"orderer", Signed(TestChannel::orderer())},
      {"wrong-signature", Signed(own_.admin(), "other")},
      {"wrong-msp", Claiming("OtherMSP", own_.admin().certificate)},
      {"no-certificate", Claiming(own_.msp_id, "text")},
      {"no-identity", {base::Bytes("request"), base::Bytes("\xff"), {}}}};
  TestChannel chain_;
  msp::ChannelConfigPtr config_ = ConfigOf(chain_.blocks.genesis());
  const msp::MspPtr local_ = msp::LoadLocalMsp(testnet::LocalMspFolder(own_, own_.nodes[0]), own_.msp_id,
                                               msp::MspVersion::kV1_4_3, TestChannel::now())
                                 .value()
                                 .msp;
  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
  GivenView channel_{host_.environment(), config_};
};

TEST_F(AccessChecksTest, TheChannelsPoliciesAdmitOnlyValidSigners) {
  for (const std::string user : {"user ", ""}) {
    if (user.empty()) config_ = ConfigOf(RevokeUser());
    EXPECT_EQ(Admitted([&](Request r) { return endorsement::CheckAccess(*config_, "event/Block", r).has_value(); }),
              "admin " + user + "peer foreign");
    EXPECT_EQ(
        Admitted([&](Request r) { return endorsement::FindPermitted(*config_, "event/Block", r, {}).has_value(); }),
        "admin " + user + "peer foreign");
    EXPECT_EQ(Admitted([&](Request r) { return services::CheckWriter(*config_, r).has_value(); }),
              "admin " + user + "foreign");
    EXPECT_EQ(Admitted([&](Request r) { return ordering::CheckReader(*config_, r).has_value(); }),
              "admin " + user + "peer foreign orderer");
  }
  EXPECT_THAT(services::CheckWriter(*config_, Signed(user_)).error().message, HasSubstr("revoked"));
}

TEST_F(AccessChecksTest, TheLocalMspAdmitsOnlyItsOwnMembers) {
  EXPECT_EQ(Admitted([&](Request r) { return services::CheckOrganization(*local_, r, false).has_value(); }), "admin");
  EXPECT_EQ(Admitted([&](Request r) { return services::CheckOrganization(*local_, r, true).has_value(); }),
            "admin user peer");
  for (const auto part : {endorsement::SignedPart::kProposal, endorsement::SignedPart::kData}) {
    EXPECT_EQ(Admitted([&](Request r) { return endorsement::CheckAdmin(*local_, r.identity, part).has_value(); }),
              "admin wrong-signature")
        << "its caller verifies the signature";
    EXPECT_THAT(endorsement::CheckAdmin(*local_, "\xff", part).error().message, HasSubstr("deserializing"));
  }
}

TEST_F(AccessChecksTest, AnAclReplacesTheDefaultPolicyUnlessItIsEmpty) {
  const std::array<const char*, 3> cases[] = {{"Org1MSP/Admins", "admin", "check policy [Org1MSP/Admins]"},
                                              {"/Channel/Orderer/Readers", "orderer", "check policy [/Channel/"},
                                              {"Unknown", "", "check policy [Unknown]"},
                                              {"", "admin user peer foreign", "on channel [mychannel]"}};
  for (const auto& [policy, admitted, refusal] : cases) {
    config_ = SetAcl("event/Block", policy);
    EXPECT_EQ(Admitted([&](Request r) { return endorsement::CheckAccess(*config_, "event/Block", r).has_value(); }),
              admitted);
    EXPECT_THAT(endorsement::CheckAccess(*config_, "event/Block", std::span<const msp::IdentityPtr>()).error().message,
                HasSubstr(refusal));
  }
}

TEST_F(AccessChecksTest, AResourceThatIsNotListedAdmitsNoCaller) {
  EXPECT_EQ(Admitted([&](Request r) { return endorsement::CheckAccess(*config_, "event/Blok", r).has_value(); }), "");
}

TEST_F(AccessChecksTest, AnOrdererAdmitsOnlyTransactionsOfUnexpiredWriters) {
  ordering::ChannelRules rules = *ordering::RulesOfBlock(chain_.blocks.genesis()).value();
  ordering::Message message = ordering::ParseMessage(chain_.Transaction()).value();
  base::WallTime now = TestChannel::now();
  const auto refusal = [&](Request request) {
    message.payload = request.data;
    message.creator = request.identity;
    message.signature = request.signature;
    ordering::KnownSenders known;
    const auto checked = ordering::CheckTransaction(rules, message, now, known);
    return checked ? "" : checked.error().info;
  };
  EXPECT_EQ(Admitted([&](Request r) { return refusal(r).empty(); }), "admin user foreign orderer");
  EXPECT_EQ(Admitted([&](Request r) { return refusal(r).contains("expired"); }), "");
  now += network_.config().lifetime;
  EXPECT_EQ(Admitted([&](Request r) { return !refusal(r).contains("expired"); }), "no-certificate no-identity");
  rules.checks_expiry = false;
  EXPECT_EQ(refusal(Signed(user_)), "");
  message.envelope = {};
  EXPECT_THAT(refusal(Signed(user_)), HasSubstr("peers would refuse"));
  rules.batch_size.absolute_max_bytes = 10;
  EXPECT_THAT(refusal(Signed(user_)), HasSubstr("exceeds maximum"));
  message.type = ::common::CONFIG;
  EXPECT_THAT(refusal(Signed(user_)), HasSubstr("cannot be processed directly"));
  message.type = ::common::ORDERER_TRANSACTION;
  EXPECT_THAT(refusal(Signed(user_)), HasSubstr("no longer supported"));
}

TEST_F(AccessChecksTest, AnOrdererRefusesClientsInMaintenanceAndWithoutAPolicy) {
  ::common::Config tree = ordering::RulesOfBlock(chain_.blocks.genesis()).value()->tree;
  const auto refusal = [&] {
    const auto rules = ordering::MakeRules("mychannel", tree).value();
    config_ = rules->config;
    ordering::KnownSenders known;
    const auto checked = ordering::CheckTransaction(*rules, ordering::ParseMessage(chain_.Transaction()).value(),
                                                    TestChannel::now(), known);
    return checked ? "" : checked.error().info;
  };
  tree.mutable_channel_group()->mutable_policies()->erase("Writers");
  EXPECT_THAT(refusal(), HasSubstr("could not find policy"));
  auto& consensus = tree.mutable_channel_group()->mutable_groups()->at("Orderer").mutable_values()->at("ConsensusType");
  consensus.mutable_value()->append(wire::FieldWriter().Integer(3, 1).Take());  // This sets STATE_MAINTENANCE.
  EXPECT_THAT(refusal(), HasSubstr("maintenance mode"));
  EXPECT_EQ(Admitted([&](Request r) { return ordering::CheckReader(*config_, r).has_value(); }), "orderer");
}

TEST_F(AccessChecksTest, APermissionEndsWithTheIdentityAndWithTheConfiguration) {
  services::Turns turns(host_.executor(), 1);
  msp::ProofTurns proofs(host_.executor());
  endorsement::KnownCreators known;
  services::Permission user(host_.environment(), turns, proofs, {}, known, channel_, "event/Block", Signed(user_));
  services::Permission admin(host_.environment(), turns, proofs, {}, known, channel_, "event/Block",
                             Signed(own_.admin()));
  std::string outcome;
  const auto ask = [&](services::Permission& permission) {
    permission.Ask([&](const base::Result<void>& result) { outcome = result ? "granted" : result.error().message; });
    world_.scheduler().RunFor(1s);
    EXPECT_EQ(permission.holds(), outcome == "granted");
    return std::exchange(outcome, "");
  };
  EXPECT_EQ(ask(user), "granted");
  EXPECT_NE(known.Find(config_, user_.SerializedIdentity()).identity, nullptr);
  channel_.Configure(ConfigOf(RevokeUser()));
  EXPECT_FALSE(user.holds());
  EXPECT_THAT(ask(user), HasSubstr("event/Block needs"));
  EXPECT_EQ(ask(admin), "granted");
  host_.SetWallOffset(network_.config().lifetime);
  EXPECT_FALSE(admin.holds());
  EXPECT_THAT(ask(admin), HasSubstr("expired"));
}

TEST_F(AccessChecksTest, APermissionDoesNotHoldUnderAConfigurationThatArrivesDuringItsCheck) {
  services::Turns turns(host_.executor(), 1);
  msp::ProofTurns proofs(host_.executor());
  endorsement::KnownCreators known;
  bool is_granted = false;
  services::Permission user(host_.environment(), turns, proofs, {}, known, channel_, "event/Block", Signed(user_));
  world_.scheduler().RunFor(1s);
  user.Ask([&](const base::Result<void>& result) { is_granted = result.has_value(); });
  ASSERT_TRUE(world_.scheduler().Step());  // This event starts the check.
  ASSERT_FALSE(is_granted);
  channel_.Configure(ConfigOf(RevokeUser()));
  world_.scheduler().RunFor(1s);
  EXPECT_TRUE(is_granted) << "the check has used the earlier configuration";
  EXPECT_FALSE(user.holds());
}

TEST_F(AccessChecksTest, ACollectionRefusesNonMembersAsDefinedAndEverybodyIfItIsUnreadable) {
  services::ValidatedChain ledger(host_.environment());
  // Returns a letter for each check that passes: the collection exists, may be read, and may be written.
  const auto rights = [&](const testnet::Member& client, const std::string& collection = "secrets") {
    const auto state = std::make_shared<committer::testing::EmptyState>();
    state->memory = state::MemoryState(static_cast<const state::StateReader&>(ledger.state.memory));
    endorsement::Simulation simulation(state, "transaction");
    endorsement::Collections collections(simulation, *config_, "cc");
    const auto signers = msp::AcceptedSigners(config_->msp_manager(), std::array{Signed(client)});
    return std::string(collections.CheckExists(collection) ? "e" : "") +
           (collections.CheckRead(collection, signers) ? "r" : "") +
           (collections.CheckWrite(collection, signers) ? "w" : "");
  };
  EXPECT_EQ(rights(user_), "");
  EXPECT_EQ(rights(user_, "_implicit_org_Org2MSP"), "erw");
  protos::CollectionConfigPackage package;
  auto& defined = *package.add_config()->mutable_static_collection_config();
  defined.set_name("secrets");
  *defined.mutable_member_orgs_policy()->mutable_signature_policy() = services::MembersOf({own_.msp_id});
  for (const std::string foreign : {"erw", "er", "ew", "e"}) {
    defined.set_member_only_read(!foreign.contains('r'));
    defined.set_member_only_write(!foreign.contains('w'));
    services::DefineChaincode(ledger, "cc", 1, "", package.SerializeAsString());
    EXPECT_EQ(rights(user_), "erw");
    EXPECT_EQ(rights(network_.organizations()[1].admin()), foreign);
  }
  defined.mutable_member_orgs_policy()->mutable_signature_policy()->clear_identities();
  services::DefineChaincode(ledger, "cc", 1, "", package.SerializeAsString());
  EXPECT_EQ(rights(user_), "e");
  services::DefineChaincode(ledger, "cc", 1, "", "\xff");
  EXPECT_EQ(rights(user_, "_implicit_org_Org1MSP"), "");
}

TEST(ImplicitCollectionCounts, ApplyOnlyToTheOwnOrganisation) {
  const auto counts = [](const std::string& organization) {
    const auto config = endorsement::ImplicitCollection(organization, "Own", {.required_peers = 2, .max_peers = 3});
    return std::pair(config.required_peer_count(), config.maximum_peer_count());
  };
  EXPECT_EQ(counts("Own"), std::pair(2, 3));
  EXPECT_EQ(counts("Other"), std::pair(0, 0));
}

class ProposalAccessTest : public AccessChecksTest {
 protected:
  // Returns why a proposal in the name of `creator` is refused; empty if it is not.
  std::string Refusal(const testnet::Member& creator, const testnet::Member& signer) const {
    const auto pair = [](base::ByteView first, base::ByteView second) {
      return wire::FieldWriter().Bytes(1, first).Bytes(2, second).Take();
    };
    const std::string identity = creator.SerializedIdentity().ToString();
    auto header = testnet::MakeChannelHeader(::common::ENDORSER_TRANSACTION, "mychannel", TestChannel::now());
    header.set_tx_id(testnet::MakeTransactionId("nonce", identity));
    header.set_extension(pair("", pair("", "cc")));
    protos::ChaincodeInvocationSpec invocation;
    invocation.mutable_chaincode_spec()->mutable_input();
    const std::string proposal =
        pair(pair(header.SerializeAsString(), pair(identity, "nonce")), pair(invocation.SerializeAsString(), ""));
    const auto checked = endorsement::CheckProposal(base::Bytes(pair(proposal, signer.key.Sign(proposal))), terms_);
    if (!checked) return checked.error().message;
    return checked->access ? "" : checked->access.error().message;
  }

  endorsement::ProposalTerms terms_{.own = local_, .config = config_, .now = TestChannel::now()};
};

TEST_F(ProposalAccessTest, NoRightsComeFromAnotherClientOrAnotherChannel) {
  const testnet::Member& admin = own_.admin();
  terms_.config = SetAcl("peer/Propose", "Org1MSP/Admins");
  terms_.known = {.serialized = admin.SerializedIdentity().ToString(),
                  .identity = terms_.config->msp_manager().Deserialize(admin.SerializedIdentity()).value(),
                  .may_propose = true};
  EXPECT_EQ(Refusal(admin, admin), "");
  EXPECT_THAT(Refusal(user_, user_), HasSubstr("[Org1MSP/Admins]"));
  EXPECT_THAT(Refusal(user_, admin), HasSubstr("access denied"));
  EXPECT_THAT(Refusal(admin, user_), HasSubstr("access denied"));
  const testnet::Network expired({.lifetime = 1h, .organizations = 1, .peers = 1});
  EXPECT_EQ(Refusal(expired.peer(0, 0), expired.peer(0, 0)), "proposal client identity expired");
  terms_.config = ConfigOf(TestChannel("other").blocks.genesis());
  EXPECT_EQ(Refusal(admin, admin), "channel 'mychannel' not found");
}

TEST_F(ProposalAccessTest, TheTimeWindowAndTheCertificateIncludeTheirLastSecond) {
  terms_.now = config_->msp_manager().Deserialize(user_.SerializedIdentity()).value()->not_after();
  EXPECT_EQ(Refusal(user_, user_), "");
  terms_.now += 1s;
  EXPECT_EQ(Refusal(user_, user_), "proposal client identity expired");
  for (const auto& [window, text] : {std::pair(59s, " 59s"), {60s, " 1m0s"}, {3600s, " 1h0m0s"}}) {
    terms_.time_window = window;
    for (const int sign : {-1, 1}) {
      terms_.now = TestChannel::now() + sign * window;
      EXPECT_EQ(Refusal(user_, user_), "");
      terms_.now += sign * 1s;
      EXPECT_THAT(Refusal(user_, user_), ::testing::EndsWith(text));
    }
  }
}

// A chaincode in the channel "home" calls another one. No chaincode is defined, so an admitted call is "not found".
class ChaincodeCallAccessTest : public AccessChecksTest {
 protected:
  // Runs `meanwhile` during the call's first wait.
  std::string Send(const std::string& request, const std::function<void()>& meanwhile = [] {}) {
    const auto proposal = std::make_shared<endorsement::Proposal>();
    proposal->request = Signed(*client_);
    proposal->transaction_id = "transaction";
    answer_.clear();
    call_.emplace(context_, proposal, scope_, [this](const base::Result<std::string>& result) {
      answer_ = result ? *result : result.error().message;
    });
    call_->Start(request);
    meanwhile();
    world_.scheduler().RunFor(1min);
    return answer_;
  }
  static std::string CallOf(const std::string& target, const std::vector<std::string>& arguments = {}) {
    protos::ChaincodeSpec spec;
    spec.mutable_chaincode_id()->set_name(target);
    for (const std::string& argument : arguments) spec.mutable_input()->add_args(argument);
    return spec.SerializeAsString();
  }

  const testnet::Member* client_ = &user_;
  services::GivenChannels channels_{"mychannel", channel_};
  endorsement::EndorserContext context_{.environment = host_.environment(),
                                        .parts = {.msp = local_, .identity = {}},
                                        .config = {},
                                        .channels = channels_};
  const std::shared_ptr<endorsement::Scope> scope_ =
      std::make_shared<endorsement::Scope>(host_.workers(), ConfigOf(TestChannel("home").blocks.genesis()),
                                           std::make_shared<endorsement::Simulation>(*channel_.state, "transaction"));
  std::string answer_;
  std::optional<endorsement::ChaincodeCall> call_;
};

TEST_F(ChaincodeCallAccessTest, TheOtherChannelIsCheckedAsItIsAfterTheWait) {
  const std::string request = CallOf("cc:1/mychannel");
  scope_->record = std::make_shared<endorsement::Execution>();
  EXPECT_THAT(Send(request), HasSubstr("[channel mychannel] failed to get chaincode container info for cc:"));
  EXPECT_GT(scope_->record.use_count(), 1) << "the called chaincode writes to the caller's record";
  EXPECT_THAT(Send(request, [&] { channel_.Configure(ConfigOf(RevokeUser())); }), HasSubstr("evaluating policy"));
  client_ = &own_.admin();
  EXPECT_THAT(Send(request), HasSubstr("not found"));
  EXPECT_THAT(Send(request, [&] { channel_.Configure(SetAcl("peer/ChaincodeToChaincode", "Org2MSP/Admins")); }),
              HasSubstr("[Org2MSP/Admins]"));
  EXPECT_THAT(Send(request, [&] { channels_.Close("mychannel"); }),
              HasSubstr("policy manager for channel [mychannel]"));
}

TEST_F(ChaincodeCallAccessTest, TheOwnChannelChecksTheProposalsSigners) {
  EXPECT_THAT(Send(CallOf("cc/home")), HasSubstr("evaluating policy"));
  scope_->signers = msp::AcceptedSigners(scope_->config->msp_manager(), std::array{Signed(user_)});
  EXPECT_THAT(Send(CallOf("cc")), HasSubstr("not found"));
}

TEST_F(ChaincodeCallAccessTest, AnUnavailableStateMakesTheWholeProposalUnavailable) {
  channel_.state = base::Fail(base::ErrorCode::kIo, "damaged");
  EXPECT_EQ(Send(CallOf("cc/mychannel")), "damaged");
  EXPECT_EQ(scope_->unavailable, "");
  channel_.state = base::Fail(base::ErrorCode::kUnavailable, "rebuilding");
  EXPECT_EQ(Send(CallOf("cc/mychannel")), "rebuilding");
  EXPECT_EQ(scope_->unavailable, "rebuilding");
}

TEST_F(ChaincodeCallAccessTest, MalformedCallsAndSystemChaincodesAreRefused) {
  EXPECT_THAT(Send("\xff"), HasSubstr("unmarshal failed"));
  EXPECT_EQ(Send(""), "panic during execution");
  EXPECT_THAT(Send(CallOf("lscc")), HasSubstr("does not run here"));
  EXPECT_THAT(Send(CallOf("qscc")), HasSubstr("Rejecting invoke of QSCC"));
  chaincode::Message message;
  ASSERT_TRUE(message.ParseFromString(Send(CallOf("cscc"))));
  EXPECT_THAT(message.payload(), HasSubstr("Rejecting invoke of CSCC"));
  EXPECT_EQ(message.type(), chaincode::Message::COMPLETED);
  EXPECT_EQ(message.txid() + " " + message.channel_id(), "transaction home");
  const std::string packages = CallOf("_lifecycle", {"QueryInstalledChaincodes", ""});
  EXPECT_THAT(Send(packages), HasSubstr("failed ACL check"));
  client_ = &own_.admin();
  EXPECT_THAT(Send(packages), HasSubstr("cannot ask about packages"));
  context_.config.system_chaincodes.lifecycle = false;
  EXPECT_THAT(Send(packages), HasSubstr("disables it"));
}

}  // namespace
}  // namespace grapevine::node
