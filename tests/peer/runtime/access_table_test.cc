// Walks the table of access rules at the port of a real peer, with every kind of caller.

#include "base/access_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "endorsement/proposal_form.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "node/arrivals/arrival_messages.h"
#include "peer_world.h"
#include "services/listener.h"
#include "testnet/transactions.h"
#include "wire/field_writer.h"

namespace grapevine::runtime {
namespace {

class AccessTableTest : public ::testing::Test {
 protected:
  using Audience = base::Audience;
  using Member = testnet::Member;

  // One call. `text` has all that the peer has answered.
  struct Call final : base::StreamHandler {
    void OnMessage(base::Bytes message) override { text += message.view(); }
    void OnSent(std::size_t) override {}
    void OnHalfClose() override {}
    void OnEnd(const base::Status& status) override {
      code = status.code;
      text += status.message;
      text += status.details;
    }

    std::unique_ptr<base::Stream> stream;
    std::string text;
    std::optional<base::StatusCode> code;
  };

  void SetUp() override {
    const std::string list =
        testnet::IssueRevocationList(own_.ca.issuer, {revoked_.serial}, world_.network.config().not_before);
    RealPeerOptions options = world_.Options(0, 0, "first");
    options.configuration.relay_enabled = true;
    options.files.msp["crls"]["crl.pem"] = list;
    peer_ = world_.Start(std::move(options));
    ASSERT_TRUE(world_.Join(*peer_, world_.blocks.genesis()));
    const std::string block = world_.blocks.Next();
    transaction_ = ledger::TransactionId(ledger::ParseBlock(block).value().transactions.back());
    world_.Offer(*peer_, 1, block);
    world_.Offer(*peer_, 2,
                 world_.blocks.NextConfig({{{"Application", own_.msp_id}, "MSP", testnet::MspValue(own_, {list})}}));
    ASSERT_TRUE(world_.AdvanceUntil([&] { return peer_->FindChannel("mychannel")->committer()->height() == 3; }));
    auto identity = rpc::TlsIdentity::FromPem(client_.tls_certificate, client_.tls_key.PrivatePem()).value();
    auto trust = rpc::TlsTrust::FromPem({own_.tls_ca.certificate}).value();
    rpc::ClientOptions client;
    client.tls = {.identity = [identity] { return identity; }, .trust = [trust] { return trust; }};
    transport_ = std::make_unique<rpc::GrpcTransport>(world_.manual_time, world_.workers, client);
    const base::Handle dial = transport_->Dial(
        peer_->endpoint(), test::kDeadline,
        [&](base::Result<std::unique_ptr<base::Connection>> result) { connection_ = std::move(result.value()); });
    ASSERT_TRUE(world_.Await([&] { return connection_ != nullptr; }));
  }

  static std::string Field(std::uint32_t number, base::ByteView content) {
    return wire::FieldWriter().Element(number, content).Take();
  }
  static std::string Signed(const std::string& content, const Member& signer) {
    return Field(1, content) + Field(2, signer.key.Sign(content));
  }
  static std::string Repeated(const std::string& text, std::size_t times) {
    std::string all;
    for (std::size_t i = 0; i < times; ++i) all += text;
    return all;
  }

  // `input` is a ChaincodeInput.
  std::string Proposal(const Member& caller, const std::string& input) const {
    const std::string creator = caller.SerializedIdentity().ToString();
    const std::string id = Field(2, Field(2, "qscc"));
    auto channel = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, "mychannel", world_.manual_time.WallNow());
    channel.set_tx_id(testnet::MakeTransactionId("nonce", creator));
    channel.set_extension(id);
    const std::string header = Field(1, channel.SerializeAsString()) + Field(2, Field(1, creator) + Field(2, "nonce"));
    return Signed(Field(1, header) + Field(2, Field(1, Field(1, id + Field(3, input)))), caller);
  }

  // Returns a well-formed request with a good signature.
  std::string RequestFor(std::string_view path, const Member& caller) const {
    const std::string identity = caller.SerializedIdentity().ToString();
    const base::Bytes& certificate = connection_->peer().local_certificate;
    std::string proposal = Proposal(caller, Field(1, "GetChainInfo") + Field(1, "mychannel"));
    const auto seek = delivery::From(delivery::Specified(0), delivery::Specified(0));
    std::string envelope =
        Signed(delivery::SeekPayload(seek, caller.SerializedIdentity(), world_.manual_time.WallNow(), certificate)
                   .SerializeAsString(),
               caller);
    if (path.ends_with("/ProcessProposal")) return proposal;
    if (path.ends_with("/Evaluate") || path.ends_with("/Endorse")) return Field(2, "mychannel") + Field(3, proposal);
    if (path.ends_with("/Submit")) return Field(2, "mychannel") + Field(3, envelope);
    if (path.ends_with("/CommitStatus"))
      return Signed(Field(1, transaction_) + Field(2, "mychannel") + Field(3, identity), caller);
    if (path.ends_with("/ChaincodeEvents"))
      return Signed(Field(1, "mychannel") + Field(2, "basic") + Field(3, identity), caller);
    if (path.contains("/Deliver") || path.ends_with("/Broadcast")) return envelope;
    if (path.ends_with("/Discover"))
      return Signed(Field(1, Field(1, identity)) + Field(2, Field(1, "mychannel") + Field(3, "")), caller);
    if (path.contains(".Snapshot/")) return Signed(Field(1, Field(1, identity)) + Field(2, "elsewhere"), caller);
    if (path.ends_with("/Arrivals"))
      return Field(1, identity) + Field(2, caller.key.Sign(node::SignedText(certificate)));
    if (path.ends_with("/GossipStream")) {
      const std::string pki_id = crypto::Sha256(caller.msp_id + caller.certificate).ToString();
      return Signed(Field(14, Field(1, pki_id) + Field(2, identity) + Field(3, crypto::Sha256(certificate).ToString())),
                    caller);
    }
    EXPECT_TRUE(path.ends_with("/Ping") || path.contains(".Health/")) << "this test has no request for " << path;
    return {};
  }

  std::unique_ptr<Call> Send(std::string_view path, std::string request) {
    auto call = std::make_unique<Call>();
    call->stream = connection_->Open(std::string(path), {});
    call->stream->SetHandler(*call);
    call->stream->Read(services::Listener::kReadAll);
    call->stream->Send(base::Bytes(std::move(request)));
    if (!path.ends_with("/GossipStream")) call->stream->HalfClose();
    return call;
  }

  static bool IsRefused(std::string_view path, const Call& call) {
    if (path.ends_with("/GossipStream")) return call.code.has_value();
    const std::string forbidden = wire::FieldWriter().Integer(1, common::FORBIDDEN).Take();
    const auto says = [&](const char* words) { return call.text.contains(words); };
    return call.code == base::StatusCode::kPermissionDenied || call.text.starts_with(forbidden) ||
           says("access denied") || says("identity expired") || says("channelless check policy");
  }

  // Returns the names of the callers that the row admits.
  static std::vector<std::string> AdmittedBy(const base::AccessRule& rule) {
    if (rule.audience == Audience::kAnyone) return {"admin", "client", "foreign", "expired", "revoked", "stranger"};
    if (rule.audience == Audience::kOwnAdmins) return {"admin"};
    if (rule.audience == Audience::kOwnOrganization) return {"admin", "client"};
    if (rule.check.contains("the orderer checks expiry")) return {"admin", "client", "foreign", "expired"};
    return {"admin", "client", "foreign"};
  }

  void ExpectExhausted(std::string_view path, std::string request, const std::string& limit) {
    const auto call = Send(path, std::move(request));
    ASSERT_TRUE(world_.Await([&] { return call->code.has_value(); })) << path;
    EXPECT_EQ(call->code, base::StatusCode::kResourceExhausted) << path;
    EXPECT_THAT(call->text, ::testing::HasSubstr("limit of " + limit)) << path;
  }

  test::PeerWorld world_;
  const testnet::Organization& own_ = world_.network.organizations()[0];
  const Member& client_ = own_.users[1];
  const Member revoked_ = world_.network.Issue(own_, testnet::Role::kAdmin, "revoked");
  std::string transaction_;
  std::unique_ptr<RealPeer> peer_;
  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<base::Connection> connection_;
};

TEST_F(AccessTableTest, EachMethodAdmitsTheCallersOfItsRow) {
  const std::pair<std::string, Member> callers[] = {
      {"admin", own_.admin()},
      {"client", client_},
      {"foreign", world_.network.organizations()[1].admin()},
      {"expired", testnet::IssueMember({.lifetime = std::chrono::hours(1)}, own_, testnet::Role::kAdmin, "expired")},
      {"revoked", revoked_},
      {"stranger", testnet::MakeOrganization({.seed = 2}, {own_.domain, own_.msp_id}).admin()}};
  for (const base::AccessRule& rule : base::AccessRules()) {
    if (rule.listener != base::Listener::kPeer) continue;
    for (const auto& [name, caller] : callers) {
      SCOPED_TRACE(std::string(rule.path) + " by " + name);
      const auto call = Send(rule.path, RequestFor(rule.path, caller));
      if (std::ranges::count(AdmittedBy(rule), name) == 0) {
        world_.Await([&] { return call->code.has_value(); });
        EXPECT_TRUE(IsRefused(rule.path, *call)) << call->text;
        continue;
      }
      // Streams stay open for a caller that they admit.
      world_.AdvanceUntil([&] { return call->code.has_value(); }, std::chrono::seconds(3));
      EXPECT_FALSE(IsRefused(rule.path, *call)) << call->text;
      EXPECT_NE(call->code, base::StatusCode::kUnimplemented);
      EXPECT_NE(call->code, base::StatusCode::kInvalidArgument) << call->text;
    }
  }
}

TEST_F(AccessTableTest, ARequestBeyondALimitIsToldTheLimit) {
  for (const base::AccessRule& rule : base::AccessRules()) {
    if (rule.listener != base::Listener::kPeer || rule.max_request_bytes == base::kMessageLimit) continue;
    ExpectExhausted(rule.path, std::string(rule.max_request_bytes + 1, 'x'), std::to_string(rule.max_request_bytes));
  }
  const std::string divided = Proposal(client_, Repeated(Field(1, ""), endorsement::kMaxProposalFields));
  ExpectExhausted("/protos.Endorser/ProcessProposal", divided, "1000000 arguments");
  ExpectExhausted("/gateway.Gateway/Evaluate", Field(3, divided), "1000000 arguments");
  ExpectExhausted("/gateway.Gateway/Endorse", Repeated(Field(4, ""), 1001), "1000 organisations");
}

TEST_F(AccessTableTest, OnlyTheDataOfARequestMayBeLarge) {
  const std::string large(endorsement::kMaxBytesBesideData + 1, 'x');
  const std::string limit = std::to_string(endorsement::kMaxBytesBesideData) + " bytes of headers";
  // This is a proposal, and an envelope too, with a long name of a channel.
  const std::string long_header = Signed(Field(1, Field(1, Field(4, large))), client_);
  ExpectExhausted("/protos.Endorser/ProcessProposal", long_header, limit);
  ExpectExhausted("/orderer.AtomicBroadcast/Broadcast", long_header, limit);
  ExpectExhausted("/gateway.Gateway/Evaluate", Field(3, long_header), limit);
  ExpectExhausted("/gateway.Gateway/Endorse", Field(3, Proposal(client_, "")) + Field(4, large), limit);
  ExpectExhausted("/gateway.Gateway/Submit", Field(2, large) + Field(3, Signed("payload", client_)), limit);
  const std::string long_data = Proposal(client_, Field(1, "GetChainInfo") + Field(1, "mychannel") + Field(1, large));
  ExpectExhausted("/gateway.Gateway/Endorse", Field(3, long_data) + Field(3, Field(2, "signature")), limit);
  for (const auto& [path, request] : {std::pair("/protos.Endorser/ProcessProposal", long_data),
                                      {"/gateway.Gateway/Evaluate", Field(3, long_data)},
                                      {"/gateway.Gateway/Submit", Field(2, "other") + Field(3, long_data)},
                                      {"/orderer.AtomicBroadcast/Broadcast", Signed(Field(2, large), client_)}}) {
    const auto call = Send(path, request);
    ASSERT_TRUE(world_.Await([&] { return call->code.has_value(); })) << path;
    EXPECT_NE(call->code, base::StatusCode::kResourceExhausted) << path;
  }
}

TEST(AccessTableDeathTest, AMethodIsServedOnlyWhereItsRowAllows) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto serve = [](base::Listener listener, const char* method,
                        std::optional<rpc::TlsServerConfig> tls = std::nullopt) {
    EventLoop loop;
    rpc::ServerOptions options;
    options.listener = listener;
    options.tls = std::move(tls);
    const auto server = rpc::GrpcServer::Listen(loop, options).value();
    const base::Handle served = server->ServeUnary(method, [](auto) {});
  };
  serve(base::Listener::kPeer, "/gossip.Gossip/Ping");
  EXPECT_DEATH(serve(base::Listener::kPeer, "/grapevine.Admin/Status"), "has no row for /grapevine.Admin/Status");
  // A TCP port cannot tell the own user from others.
  EXPECT_DEATH(serve(base::Listener::kAdminSocket, "/grapevine.Admin/Status"), "that suits this server");
  rpc::TlsServerConfig tls;
  EXPECT_DEATH(serve(base::Listener::kChaincodes, "/protos.ChaincodeSupport/Register", tls), "that suits this server");
  tls.require_client_certificate = true;
  serve(base::Listener::kChaincodes, "/protos.ChaincodeSupport/Register", tls);
}

}  // namespace
}  // namespace grapevine::runtime
