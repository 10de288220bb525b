// Tests that the orderer refuses the Raft metadata that Fabric's refuses, in updates and in join blocks.
#include <gmock/gmock.h>

#include <functional>
#include <string>
#include <vector>

#include "msp/msp_config.pb.h"
#include "orderer/configuration.pb.h"
#include "orderer/etcdraft/configuration.pb.h"
#include "ordering/config_tree.h"
#include "ordering/ordering_world.h"
#include "ordering/test_channel.h"

namespace grapevine::ordering {
namespace {

using ::testing::HasSubstr;

class RaftMetadata : public ::testing::Test, public OrderingWorld {
 public:
  RaftMetadata() : OrderingWorld({.identity = TestChannel::IdentityOf(TestChannel::orderer())}, TestChannel::now()) {
    EXPECT_TRUE(Start());
  }

  testnet::ConfigChange Edited(const std::function<void(::etcdraft::ConfigMetadata&)>& edit) const {
    const ChannelRulesPtr rules = RulesOfBlock(channel.blocks.genesis()).value();
    auto consensus =
        ValueOf<::orderer::ConsensusType>(ChildOf(rules->tree.channel_group(), kOrdererGroup), kConsensusTypeValue);
    auto metadata = Decoded<::etcdraft::ConfigMetadata>(consensus.metadata());
    edit(metadata);
    consensus.set_metadata(metadata.SerializeAsString());
    return {.group = {kOrdererGroup}, .key = kConsensusTypeValue, .value = consensus.SerializeAsString()};
  }
  testnet::ConfigChange ConsenterWith(const std::string& client_cert, const std::string& server_cert) const {
    return Edited([&](::etcdraft::ConfigMetadata& metadata) {
      metadata.mutable_consenters(0)->set_client_tls_cert(client_cert);
      metadata.mutable_consenters(0)->set_server_tls_cert(server_cert);
    });
  }
  testnet::ConfigChange TlsRoots(const std::vector<std::string>& roots) const {
    auto value = Decoded<::msp::MSPConfig>(testnet::MspValue(own));
    auto definition = Decoded<::msp::FabricMSPConfig>(value.config());
    definition.mutable_tls_root_certs()->Assign(roots.begin(), roots.end());
    value.set_config(definition.SerializeAsString());
    return {.group = {kOrdererGroup, "OrdererOrg"}, .key = "MSP", .value = value.SerializeAsString()};
  }
  // Returns the reason of a refusal, or nothing. The next update builds on this one only if it is accepted.
  std::string Update(const std::vector<testnet::ConfigChange>& changes) {
    TestChannel replayed;
    for (const auto& earlier : accepted) replayed.blocks.NextConfig(earlier);
    replayed.blocks.NextConfig(changes);
    const Answer answer = Broadcast(replayed.blocks.last_update());
    if (answer.ok()) accepted.push_back(changes);
    EXPECT_TRUE(answer.ok() || answer.status == Status::kBadRequest);
    return answer.info;
  }

  TestChannel channel;
  std::vector<std::vector<testnet::ConfigChange>> accepted;
  const testnet::Organization& own = TestChannel::network().orderer_organization();
  const std::string& certificate = TestChannel::orderer().tls_certificate;
  // Its TLS CA has the same name as the own one, and another key.
  const testnet::Organization renewed =
      testnet::Network({.seed = 2, .organizations = 1, .peers = 1}).orderer_organization();
  const std::string& renewed_certificate = renewed.nodes.front().tls_certificate;
};

// Peers would accept it, but those of Fabric would not.
TEST_F(RaftMetadata, ATlsCaThatFabricDoesNotLoadIsRefused) {
  ASSERT_EQ(Join(channel.blocks.genesis()), kChannel);
  EXPECT_THAT(Update({TlsRoots({own.tls_ca.certificate, certificate})}), HasSubstr("is not a certificate authority"));
}

TEST_F(RaftMetadata, ATlsCaIsReplacedInThreeStepsAndNotInOne) {
  ASSERT_EQ(Join(channel.blocks.genesis()), kChannel);
  EXPECT_THAT(
      Update({TlsRoots({renewed.tls_ca.certificate})}),
      HasSubstr(
          "invalid new config metadata: consenter 127.0.0.1:17050 has invalid certificate: verifying tls client"));
  EXPECT_THAT(Update({ConsenterWith(certificate, renewed_certificate)}),
              HasSubstr("verifying tls server cert: x509: certificate signed by unknown authority"));
  EXPECT_EQ(Update({TlsRoots({own.tls_ca.certificate, renewed.tls_ca.certificate})}), "");
  EXPECT_EQ(Update({ConsenterWith(renewed_certificate, renewed_certificate)}), "");
  EXPECT_EQ(Update({TlsRoots({renewed.tls_ca.certificate})}), "");
}

TEST_F(RaftMetadata, OnlyANewConsenterNeedsCertificatesThatAreValidNow) {
  ASSERT_EQ(Join(channel.blocks.genesis()), kChannel);
  testnet::CertificateRequest request;
  request.kind = testnet::CertificateKind::kTls;
  request.subject.common_name = "expired";
  request.serial = "1";
  request.not_before = TestChannel::now() - 2h;
  request.not_after = TestChannel::now() - 1h;
  const std::string expired = testnet::IssueCertificate(request, TestChannel::orderer().tls_key, own.tls_ca.issuer);
  EXPECT_THAT(Update({ConsenterWith(expired, certificate)}), HasSubstr("certificate has expired"));
  EXPECT_THAT(Update({ConsenterWith("", certificate)}), HasSubstr("parsing tls client cert"));
  EXPECT_EQ(Update({ConsenterWith(certificate, expired)}), "");
}

TEST_F(RaftMetadata, OptionsWithWhichRaftCannotRunAreRefused) {
  ASSERT_EQ(Join(channel.blocks.genesis()), kChannel);
  const auto refusal = [&](const std::function<void(::etcdraft::Options&)>& edit) {
    return Update({Edited([&](::etcdraft::ConfigMetadata& metadata) { edit(*metadata.mutable_options()); })});
  };
  EXPECT_THAT(Update({Edited([](auto& metadata) { metadata.clear_options(); })}),
              HasSubstr("nil Raft config metadata options"));
  EXPECT_THAT(refusal([](auto& options) { options.set_max_inflight_blocks(0); }),
              HasSubstr("MaxInflightBlocks (0) can be zero"));
  EXPECT_THAT(refusal([](auto& options) { options.set_election_tick(1); }),
              HasSubstr("ElectionTick (1) must be greater"));
  EXPECT_THAT(refusal([](auto& options) { options.set_tick_interval("500"); }),
              HasSubstr("failed to parse TickInterval (500)"));
  EXPECT_THAT(refusal([](auto& options) { options.set_tick_interval("0s"); }),
              HasSubstr("TickInterval cannot be zero"));
  EXPECT_EQ(refusal([](auto& options) { options.set_tick_interval("1.5s"); }), "");
}

TEST_F(RaftMetadata, IsCheckedInAJoinBlockButNotInAStoredChannel) {
  const std::vector wrong = {TlsRoots({renewed.tls_ca.certificate})};
  const std::string block = channel.blocks.NextConfig(wrong);
  EXPECT_THAT(Join(block), HasSubstr("failed to validate config metadata of ordering config: consenter"));

  Stop();
  ASSERT_TRUE(Folder().Create(kChannel, msp::Block(base::Bytes(block))));
  ASSERT_TRUE(Start());
  accepted.push_back(wrong);
  EXPECT_TRUE(Broadcast(channel.Transaction()).ok());
  EXPECT_EQ(Update({TlsRoots({own.tls_ca.certificate})}), "");
}

}  // namespace
}  // namespace grapevine::ordering
