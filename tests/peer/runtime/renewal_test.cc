// Certificates that expire, and their renewal while a peer runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "runtime/certificate_watch.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "simulation/scheduler.h"
#include "simulation/workers.h"

namespace grapevine::runtime {
namespace {

using namespace std::chrono_literals;
using std::chrono::days;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Use = PeerCertificate::Use;

class LinesKept final : public base::LogSink {
 public:
  bool Enabled(base::LogLevel, std::string_view) const override { return true; }
  void Write(base::LogLevel level, std::string_view, std::string_view line) override {
    lines.push_back(std::string(base::ToString(level)) + " " + std::string(line));
  }
  // Those since the last call.
  std::vector<std::string> Take() { return std::exchange(lines, {}); }

  std::vector<std::string> lines;
};

class CertificateWatchTest : public ::testing::Test {
 protected:
  base::WallTime In(base::Duration time) const { return executor_.WallNow() + time; }

  simulation::Scheduler scheduler_;
  simulation::SimulatedExecutor executor_{scheduler_, 1};
  simulation::SimulatedWorkers workers_{executor_, 1, {}};
  base::Random random_{1};
  base::Metrics metrics_;
  LinesKept log_;
  CertificateWatch watch_{{executor_, workers_, random_, metrics_, base::Logger(&log_, "gossip")}};
};

TEST_F(CertificateWatchTest, TellsAWeekBeforeAndOnceADayUntilItIsRenewed) {
  watch_.Watch({{Use::kEnrolment, In(days(400))}, {Use::kTls, In(days(20))}});
  scheduler_.RunFor(days(13) - 1min);
  EXPECT_THAT(log_.Take(), IsEmpty());
  EXPECT_EQ(watch_.Describe(watch_.certificates()[1]), "");
  scheduler_.RunFor(2min);
  EXPECT_THAT(log_.Take(), ElementsAre(AllOf(HasSubstr("WARN the TLS certificate (peer.tls.cert.file) expires on "),
                                             HasSubstr("have it renewed"))));
  EXPECT_FALSE(watch_.HasExpired(watch_.certificates()[1]));
  scheduler_.RunFor(days(7) - 3min);
  EXPECT_EQ(log_.Take().size(), 6U);
  scheduler_.RunFor(3min);
  EXPECT_THAT(log_.Take(), ElementsAre(AllOf(HasSubstr("ERROR the TLS certificate (peer.tls.cert.file) expired on "),
                                             HasSubstr("new connections to this peer fail until it is renewed"))));
  EXPECT_TRUE(watch_.HasExpired(watch_.certificates()[1]));
  scheduler_.RunFor(days(10));
  EXPECT_EQ(log_.Take().size(), 10U);

  watch_.Watch({{Use::kEnrolment, In(days(370))}, {Use::kTls, In(days(370))}});
  EXPECT_THAT(log_.Take(), ElementsAre(HasSubstr("INFO the TLS certificate (peer.tls.cert.file) is valid until ")));
  scheduler_.RunFor(days(360));
  EXPECT_THAT(log_.Take(), IsEmpty());
  EXPECT_EQ(metrics_.Snapshot().at("grapevine_certificate_expiration_timestamp_seconds{use=\"tls\"}"),
            std::chrono::floor<std::chrono::seconds>(In(days(10))).time_since_epoch().count());
}

TEST_F(CertificateWatchTest, OneThatHasExpiredAlreadyIsToldAtOnce) {
  watch_.Watch({{Use::kTlsClient, In(-1h)}, {Use::kOperations, In(1h)}});
  EXPECT_THAT(log_.Take(), ElementsAre(HasSubstr("ERROR the TLS certificate as client (peer.tls.clientCert.file)"),
                                       HasSubstr("WARN the TLS certificate of the operations endpoint")));
}

// The clock of a machine without battery.
TEST_F(CertificateWatchTest, AClockThatIsSetIsNoticed) {
  watch_.Watch({{Use::kTls, In(days(365))}});
  executor_.SetWallOffset(days(366));
  scheduler_.RunFor(1h + 1min);
  EXPECT_THAT(log_.Take(), ElementsAre(HasSubstr("ERROR the TLS certificate")));
}

class RenewalTest : public ::testing::Test {
 protected:
  PeerFiles Files() const { return world_.Files(organization_, world_.network.peer(0, 0)); }

  test::PeerWorld world_;
  const testnet::Organization& organization_ = world_.network.organizations()[0];
};

TEST_F(RenewalTest, HalfARenewalChangesNothing) {
  const auto peer = world_.Start(world_.Options(0, 0, "peer"));
  // Each new start of the node within has a later one.
  const auto incarnation = [&] { return peer->node()->gossip().membership().incarnation(); };
  const auto first = incarnation();
  const testnet::Member renewed = world_.network.Issue(organization_, testnet::Role::kPeer, "renewed");
  const msp::MspFolder folder = testnet::LocalMspFolder(organization_, renewed);

  PeerFiles files = Files();
  files.msp["keystore"]["next_sk"] = folder.at("keystore").begin()->second;
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_EQ(incarnation(), first);
  files = Files();
  files.msp["signcerts"]["next.pem"] = folder.at("signcerts").begin()->second;
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_EQ(incarnation(), first);

  files.msp = folder;
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_GT(incarnation(), first);
}

// Put there in advance, or issued by a CA whose clock is ahead.
TEST_F(RenewalTest, ACertificateThatIsNotValidYetIsTakenUpLater) {
  const auto peer = world_.Start(world_.Options(0, 0, "peer"));
  EXPECT_FALSE(peer->next_identity_from());
  const auto first = peer->identity().serialized_identity;
  testnet::NetworkConfig next;
  next.not_before = std::chrono::ceil<std::chrono::seconds>(world_.manual_time.WallNow()) + 1s;
  const std::string name = world_.network.peer(0, 0).name;
  const testnet::Member renewed = testnet::Network(next).Issue(organization_, testnet::Role::kPeer, name);
  PeerFiles files = Files();
  files.msp["signcerts"]["next.pem"] = renewed.certificate;
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_EQ(peer->identity().serialized_identity, first);
  ASSERT_EQ(peer->next_identity_from(), next.not_before);
  world_.manual_time.Advance(next.not_before - world_.manual_time.WallNow());
  ASSERT_TRUE(peer->Reload(files));
  EXPECT_NE(peer->identity().serialized_identity, first);
  EXPECT_FALSE(peer->next_identity_from());
}

TEST_F(RenewalTest, AnExpiredTlsCertificateIsTroubleUntilItIsRenewed) {
  testnet::NetworkConfig past;
  past.not_before -= days(365 * 40);
  past.lifetime = days(365);
  const testnet::Network expired(past);
  const testnet::Member& old = expired.peer(0, 0);
  auto options = world_.Options(0, 0, "peer");
  options.files.tls.server = rpc::TlsIdentity::FromPem(old.tls_certificate, old.tls_key.PrivatePem()).value();
  options.files.tls.client = options.files.tls.server;
  const auto peer = world_.Start(std::move(options));
  const auto failed = CheckHealth(*peer);
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].component, "certificate");
  EXPECT_THAT(failed[0].reason, HasSubstr("TLS certificate (peer.tls.cert.file) expired on"));
  ASSERT_TRUE(peer->Reload(Files()));
  EXPECT_THAT(CheckHealth(*peer), IsEmpty());
}

// Calls a peer without pause. Its proposals are malformed: a node that has looked at one answers UNKNOWN.
class BusyClient {
 public:
  BusyClient(test::PeerWorld& world, const RealPeer& peer) {
    const testnet::Organization& organization = world.network.organizations()[0];
    const testnet::Member& user = organization.users[1];
    const auto identity = rpc::TlsIdentity::FromPem(user.tls_certificate, user.tls_key.PrivatePem()).value();
    const auto trust = rpc::TlsTrust::FromPem({organization.tls_ca.certificate}).value();
    rpc::ClientOptions options;
    options.tls = {.identity = [identity] { return identity; }, .trust = [trust] { return trust; }};
    transport_ = std::make_unique<rpc::GrpcTransport>(world.manual_time, world.workers, options);
    dial_ = transport_->Dial(peer.endpoint(), test::kDeadline, [this](auto dialled) {
      connection_ = std::move(dialled.value());
      for (std::size_t i = 0; i < calls_.size(); ++i) Call(i);
    });
  }

  std::map<base::StatusCode, int> answers;

 private:
  void Call(std::size_t i) {
    constexpr std::array kMethods = {"/protos.Endorser/ProcessProposal", "/gateway.Gateway/Evaluate",
                                     "/gateway.Gateway/Endorse"};
    calls_[i] = connection_->Unary(kMethods[i % kMethods.size()], base::Bytes("?"), {},
                                   [this, i](const base::UnaryResult& result) {
                                     ++answers[result.status.code];
                                     Call(i);
                                   });
  }

  std::unique_ptr<rpc::GrpcTransport> transport_;
  std::unique_ptr<base::Connection> connection_;
  base::Handle dial_;
  std::array<base::Handle, 8> calls_;
};

TEST_F(RenewalTest, NoCallFailsAndTheChaincodesStay) {
  const auto peer = world_.Start(world_.Options(0, 0, "peer"));
  ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
  ASSERT_TRUE(world_.AdvanceUntil([&] { return peer->FindInvocable("mychannel") != nullptr; }));
  const chaincode::Chaincodes* const chaincodes = peer->running_chaincodes();
  BusyClient client(world_, *peer);
  const auto is_served = [&] {
    const int before = client.answers[base::StatusCode::kUnknown];
    return world_.AdvanceUntil([&] { return client.answers[base::StatusCode::kUnknown] > before + 20; });
  };
  ASSERT_TRUE(is_served());
  for (const char* name : {"second", "third"}) {
    const auto before = peer->pki_id();
    std::optional<base::Result<void>> taken;
    peer->Renew(world_.Files(organization_, world_.network.Issue(organization_, testnet::Role::kPeer, name)),
                [&](base::Result<void> result) { taken = std::move(result); });
    ASSERT_TRUE(world_.AdvanceUntil([&] { return taken.has_value(); }));
    EXPECT_TRUE(*taken);
    EXPECT_NE(peer->pki_id(), before);
    ASSERT_TRUE(is_served());
  }
  EXPECT_THAT(client.answers, ElementsAre(::testing::Key(base::StatusCode::kUnknown),
                                          ::testing::Key(base::StatusCode::kInvalidArgument)));
  EXPECT_EQ(peer->running_chaincodes(), chaincodes);
}

TEST_F(RenewalTest, NewerFilesOrAStopOvertakeARenewalThatWaits) {
  const auto peer = world_.Start(world_.Options(0, 0, "peer"));
  const auto before = peer->pki_id();
  const PeerFiles next = world_.Files(organization_, world_.network.Issue(organization_, testnet::Role::kPeer, "next"));
  bool is_done = false;
  peer->Renew(next, [](const base::Result<void>&) { ADD_FAILURE(); });
  peer->Renew(Files(), [&](const base::Result<void>& taken) { is_done = taken.has_value(); });
  ASSERT_TRUE(world_.Await([&] { return is_done; }));
  peer->Renew(next, [](const base::Result<void>&) { ADD_FAILURE(); });
  peer->Stop([&] { is_done = false; });
  ASSERT_TRUE(world_.Await([&] { return !is_done; }));
  EXPECT_EQ(peer->pki_id(), before);
}

}  // namespace
}  // namespace grapevine::runtime
