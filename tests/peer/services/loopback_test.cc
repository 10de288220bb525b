// The services over real connections with mutual TLS.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "base/log.h"
#include "os/event_loop.h"
#include "os/worker_pool.h"
#include "rpc/client.h"
#include "rpc/server.h"
#include "services/events/block_events.h"
#include "services/listener.h"
#include "services/validated_chain.h"
#include "support/seeds.h"
#include "testnet/block_maker.h"

namespace grapevine::services {
namespace {

using ::testing::ElementsAre;

// Far more than anything here takes; only a test that fails waits so long.
constexpr base::Duration kPatience = std::chrono::seconds(60);

rpc::TlsIdentitySource IdentityOf(const testnet::Member& member) {
  return [identity = rpc::TlsIdentity::FromPem(member.tls_certificate, member.tls_key.PrivatePem()).value()] {
    return identity;
  };
}

class ServicesLoopback : public ::testing::Test {
 protected:
  ServicesLoopback() {
    chain_.Add(Validated(blocks_.genesis()));
    rpc::ServerOptions options;
    options.tls = {.identity = IdentityOf(network_.peer(0, 0)),
                   .client_trust = [trust = trust_] { return trust; },
                   .require_client_certificate = true};
    server_ = rpc::GrpcServer::Listen(loop_, options).value();
    service_ = std::make_unique<BlockEvents>(
        base::Environment{
            .executor = loop_, .workers = workers_, .random = random_, .metrics = metrics_, .log = base::Logger()},
        *server_, channels_, [](const std::string&) { return nullptr; });
    rpc::ClientOptions client;
    client.tls = {.identity = IdentityOf(user_), .trust = [trust = trust_] { return trust; }};
    transport_ = std::make_unique<rpc::GrpcTransport>(loop_, workers_, client);
  }

  bool Wait(const std::function<bool()>& done) { return loop_.RunUntil(done, kPatience); }
  std::unique_ptr<base::Connection> Dial() {
    std::unique_ptr<base::Connection> made;
    const base::Handle dial = transport_->Dial(
        server_->address(), kPatience,
        [&](base::Result<std::unique_ptr<base::Connection>> result) { made = std::move(result.value()); });
    EXPECT_TRUE(Wait([&] { return made != nullptr; }));
    return made;
  }
  std::unique_ptr<Listener> Listen(base::Connection& connection, const char* method, const delivery::Ask& ask,
                                   std::size_t credit = Listener::kReadAll) {
    auto listener = std::make_unique<Listener>(connection.Open(method, {}), credit);
    listener->stream().Send(SignedRequest(
        delivery::SeekPayload(ask, user_.SerializedIdentity(), loop_.WallNow(), connection.peer().local_certificate),
        user_));
    return listener;
  }

  const testnet::Network network_{{}};
  const testnet::Member& user_ = network_.organizations()[0].users[1];
  testnet::BlockMaker blocks_{network_, testnet::LoopbackChannel(network_, 17050)};
  const std::shared_ptr<const rpc::TlsTrust> trust_ =
      rpc::TlsTrust::FromPem({network_.organizations()[0].tls_ca.certificate}).value();
  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  base::Random random_{1};
  base::Metrics metrics_;
  ValidatedChain chain_{{loop_, workers_, random_, metrics_, {}}};
  GivenChannels channels_{"mychannel", chain_};
  std::unique_ptr<rpc::GrpcServer> server_;
  std::unique_ptr<BlockEvents> service_;
  std::unique_ptr<rpc::GrpcTransport> transport_;
};

TEST_F(ServicesLoopback, ServesBothMethods) {
  const auto connection = Dial();
  const auto blocks = Listen(*connection, kBlocks, delivery::From(delivery::Newest(), delivery::Specified(1)));
  const auto filtered =
      Listen(*connection, kFilteredBlocks, delivery::From(delivery::Newest(), delivery::Specified(1)));
  blocks->stream().HalfClose();
  EXPECT_TRUE(Wait([&] { return blocks->heard().size() == 1 && filtered->heard().size() == 1; }));
  chain_.Add(Validated(blocks_.Next()));
  EXPECT_TRUE(Wait([&] { return blocks->heard().size() == 4 && filtered->heard().size() == 3; }));
  EXPECT_THAT(blocks->heard(), ElementsAre("block 0", "block 1", "SUCCESS", "end OK"));
  EXPECT_THAT(filtered->heard(), ElementsAre("filtered 0", "filtered 1", "SUCCESS"));
  EXPECT_EQ(blocks->responses()[1].block().SerializeAsString(), chain_.block(1).ToString());
}

// Streams that nobody reads cost those who do read nothing.
TEST_F(ServicesLoopback, ListenersBesideAThousandThatDoNotRead) {
  const int unread = testing::Quick() ? 100 : 1000;
  for (int i = 0; i < 10; ++i) chain_.Add(Validated(blocks_.Next({.value_bytes = 100000})));
  const auto deaf = Dial();
  const auto connection = Dial();
  std::vector<std::unique_ptr<Listener>> listeners;
  for (int i = 0; i < unread; ++i) {
    listeners.push_back(Listen(*deaf, kBlocks, delivery::From(delivery::Oldest(), delivery::NextCommit()), 0));
  }
  const auto first = Listen(*connection, kBlocks, delivery::From(delivery::Oldest(), delivery::Specified(20)));
  EXPECT_TRUE(Wait([&] { return first->heard().size() == 11; }));
  for (int i = 0; i < 10; ++i) chain_.Add(Validated(blocks_.Next()));
  EXPECT_TRUE(Wait([&] { return first->heard().size() == 22; }));
  EXPECT_EQ(first->heard().back(), "SUCCESS");
}

}  // namespace
}  // namespace grapevine::services
