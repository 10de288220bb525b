// Clients of an Idemix organisation use the services, and one client's false proofs do not starve the others.
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "endorsement/admission.h"
#include "msp/idemix_vectors.h"
#include "services/discovery_world.h"
#include "services/gateway_world.h"
#include "services/query_world.h"

namespace grapevine::services {
namespace {

// A call of a unary method, or of a method that the peer serves as a stream.
class AnyCall {
 public:
  AnyCall(base::Connection& connection, const char* method, const base::Bytes& request) {
    if (std::string_view(method).contains("Deliver")) {
      stream_.emplace(connection.Open(method, {}), request, 10);
    } else {
      unary_ = connection.Unary(method, request, {}, [this](const base::UnaryResult& result) {
        answer_ = result.status.message + result.response.ToString();
      });
    }
  }

  bool has_ended() const { return stream_ ? stream_->end().has_value() : answer_.has_value(); }
  // Returns the status and all messages.
  std::string answer() const {
    return stream_ ? fmt::format("{}", fmt::join(stream_->messages(), "")) : answer_.value_or("");
  }

 private:
  std::optional<ClientCall> stream_;
  std::optional<std::string> answer_;
  base::Handle unary_;
};

// Makes Org2MSP an Idemix organisation, and calls one method in its name.
class AnonymousCaller {
 public:
  // `content` returns what an identity signs for a call.
  AnonymousCaller(EventWorld& world, const char* method, std::function<std::string(const std::string&)> content)
      : world_(world), method_(method), content_(std::move(content)) {
    world.Configure({"Application", "Org2MSP"}, "MSP", msp::IdemixDefinition("Org2MSP"));
  }

  // These return the member's identity; one with a false proof; and its pseudonym with the proof of another member.
  std::string Member() const { return msp::SerializeIdentity("Org2MSP", signer_.id_bytes()); }
  std::string Impostor() const {
    const std::string admin = wire::FieldWriter().Bytes(4, wire::FieldWriter().Integer(2, 1).Take()).Take();
    return msp::SerializeIdentity("Org2MSP", signer_.id_bytes() + admin);
  }
  std::string Borrower() const {
    const std::string other = msp::IdemixBytes(msp::ReadIdemixFile("signatures.json").front(), "identity");
    auto claims = msp::idemix::Claims::Read(signer_.id_bytes()).value();
    claims.proof = msp::idemix::Claims::Read(msp::ParseSerializedIdentity(other).value().id_bytes).value().proof;
    return msp::SerializeIdentity("Org2MSP", claims.EncodeAgain());
  }

  std::string AnswerTo(const std::string& identity) {
    const auto call = Start(*world_.connection, Signed(identity));
    world_.Settle();
    return call->answer();
  }

  // Returns how many of 200 calls with false proofs are answered before a later one of another connection.
  std::ptrdiff_t FalseProofsBefore(const base::Bytes& request) {
    const auto noisy = world_.Dial(world_.application);
    const base::Bytes false_request = Signed(Impostor());
    std::vector<std::unique_ptr<AnyCall>> flood;
    while (flood.size() < 200) flood.push_back(Start(*noisy, false_request));
    const auto answered = [&] {
      return std::ranges::count_if(flood, [](const auto& one) { return one->has_ended(); });
    };
    EXPECT_TRUE(world_.world.scheduler().RunUntil([&] { return answered() > 0; }, 5s));
    const auto call = Start(*world_.connection, request);
    EXPECT_TRUE(world_.world.scheduler().RunUntil([&] { return call->has_ended(); }, 5s));
    const std::ptrdiff_t before = answered();
    world_.Settle();
    EXPECT_EQ(answered(), 200);
    return before;
  }

  // All four requests have the signed bytes as field 1, and the signature as field 2.
  base::Bytes Signed(const std::string& identity) const {
    const std::string content = content_(identity);
    return base::Bytes(wire::FieldWriter().Bytes(1, content).Bytes(2, signer_.Sign(content)).Take());
  }
  base::Bytes SignedBy(const testnet::Member& user) const {
    const std::string content = content_(user.SerializedIdentity().ToString());
    return base::Bytes(wire::FieldWriter().Bytes(1, content).Bytes(2, user.key.Sign(content)).Take());
  }

  // `served` and `refused` are parts of the answers.
  void ExpectServiceForMembersOnly(const std::string& served, const std::string& refused) {
    using ::testing::HasSubstr;
    EXPECT_THAT(AnswerTo(Member()), HasSubstr(served));
    for (const auto& [identity, cause] :
         {std::pair(Impostor(), "proof does not hold"), std::pair(Borrower(), "made for another pseudonym")}) {
      const std::string answer = AnswerTo(identity);
      EXPECT_THAT(answer, HasSubstr(refused));
      EXPECT_TRUE(answer.contains(cause) || !world_.log.With(cause).empty()) << cause;
    }
    EXPECT_LT(FalseProofsBefore(Signed(Member())), 60);
    EXPECT_LT(FalseProofsBefore(SignedBy(world_.user)), 60);
    // The peer has verified the member's proof by now, and must not rely on that in a later epoch.
    MoveToNextEpoch();
    EXPECT_THAT(AnswerTo(Member()), HasSubstr(refused));
  }

  void MoveToNextEpoch() { world_.Configure({"Application", "Org2MSP"}, "MSP", msp::IdemixDefinition("Org2MSP", 1)); }

 private:
  std::unique_ptr<AnyCall> Start(base::Connection& connection, const base::Bytes& request) const {
    return std::make_unique<AnyCall>(connection, method_, request);
  }

  EventWorld& world_;
  const char* method_;
  std::function<std::string(const std::string&)> content_;
  const msp::IdemixSigner signer_;
};

TEST(AnonymousClient, UsesTheEndorser) {
  QueryWorld world;
  endorsement::Admission admission(world.peer.executor(), world.peer.metrics(), {});
  world.endorser.reset();
  const ProposalService endorser(
      world.peer.environment(), world.peer.server(), world.channels,
      EndorserIdentity{.msp = world.local->msp, .identity = world.local->serialized_identity, .crypto = *world.crypto},
      ProposalServiceConfig{.admission = &admission});
  AnonymousCaller caller(world, "/protos.Endorser/ProcessProposal", [&](const std::string& identity) {
    const Question question{.arguments = {"GetBlockByNumber", "mychannel", "0"},
                            .transaction_id = testnet::MakeTransactionId("nonce", identity)};
    protos::Proposal proposal;
    common::Header header;
    EXPECT_TRUE(proposal.ParseFromString(world.ProposalOf(question, world.user)));
    EXPECT_TRUE(header.ParseFromString(proposal.header()));
    header.set_signature_header(wire::FieldWriter().Bytes(1, identity).Bytes(2, "nonce").Take());
    proposal.set_header(header.SerializeAsString());
    return proposal.SerializeAsString();
  });
  caller.ExpectServiceForMembersOnly("BlockValidation", "access denied: channel [mychannel] creator org [Org2MSP]");
  EXPECT_THAT(world.log.With("an anonymous admin of 'Org2MSP' (OU "), ::testing::Not(::testing::IsEmpty()));
  EXPECT_THAT(caller.AnswerTo(msp::SerializeIdentity("Org2MSP", "x")), ::testing::HasSubstr("creator is malformed"));
}

TEST(AnonymousClient, ReadsBlocks) {
  EventWorld world;
  AnonymousCaller caller(world, "/protos.Deliver/Deliver", [&](const std::string& identity) {
    return delivery::SeekPayload({.start = Oldest(), .stop = Oldest()}, base::Bytes::Copy(identity),
                                 world.peer.executor().WallNow(), world.connection->peer().local_certificate)
        .SerializeAsString();
  });
  caller.ExpectServiceForMembersOnly("BlockValidation", wire::FieldWriter().Integer(1, common::FORBIDDEN).Take());
}

TEST(AnonymousClient, LosesItsOpenStreamInTheNextEpoch) {
  EventWorld world;
  AnonymousCaller caller(world, "/protos.Deliver/Deliver", [&](const std::string& identity) {
    return delivery::SeekPayload({.start = Oldest(), .stop = Forever()}, base::Bytes::Copy(identity),
                                 world.peer.executor().WallNow(), world.connection->peer().local_certificate)
        .SerializeAsString();
  });
  const AnyCall listener(*world.connection, "/protos.Deliver/Deliver", caller.Signed(caller.Member()));
  world.Settle();
  ASSERT_FALSE(listener.has_ended());
  const std::size_t served = listener.answer().size();
  caller.MoveToNextEpoch();
  world.AddBlock();
  world.Settle();
  EXPECT_TRUE(listener.has_ended());
  EXPECT_EQ(listener.answer().substr(served), wire::FieldWriter().Integer(1, common::FORBIDDEN).Take());
  EXPECT_THAT(world.log.With("is of epoch 0"), ::testing::SizeIs(1));
}

TEST(AnonymousClient, Discovers) {
  DiscoveryWorld world;
  AnonymousCaller caller(world, DiscoveryWorld::kMethod, [&](const std::string& identity) {
    discovery::Request request;
    request.mutable_authentication()->set_client_identity(identity);
    request.add_queries()->set_channel("mychannel");
    request.mutable_queries(0)->mutable_peer_query();
    return request.SerializeAsString();
  });
  caller.ExpectServiceForMembersOnly("alive peer0.org1", "access denied");
}

TEST(AnonymousClient, GetsACommitStatus) {
  GatewayWorld world;
  AnonymousCaller caller(world, "/gateway.Gateway/CommitStatus", [&](const std::string& identity) {
    return wire::FieldWriter().Bytes(1, "done").Bytes(2, "mychannel").Bytes(3, identity).Take();
  });
  world.AddTransactions({{.id = "done"}});
  caller.ExpectServiceForMembersOnly(wire::FieldWriter().Integer(2, world.chain.height() - 1).Take(), "access denied");
}

}  // namespace
}  // namespace grapevine::services
