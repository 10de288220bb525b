// A peer that serves the blocks of one validated channel, and applications that ask it, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "peer/configuration.pb.h"
#include "services/events/block_events.h"
#include "services/listener.h"
#include "services/validated_chain.h"
#include "simulation/world.h"
#include "support/kept_log.h"
#include "testnet/block_maker.h"

namespace grapevine::services {

using namespace std::chrono_literals;  // NOLINT
using delivery::Ask;
using delivery::From;
using delivery::Newest;
using delivery::NextCommit;
using delivery::Oldest;
using delivery::Specified;

// No end, as clients ask for it.
inline orderer::SeekPosition Forever() { return Specified(~std::uint64_t{0}); }

struct EventWorld {
  explicit EventWorld(delivery::DeliverServiceConfig config = {}) {
    peer.SetLog(&log);
    chain.Add(Validated(blocks.genesis()));
    for (int i = 0; i < 3; ++i) AddBlock();
    service = std::make_unique<BlockEvents>(
        peer.environment(), peer.server(), channels, [this](const std::string&) { return private_blocks; }, config);
    connection = Dial(application);
  }

  void AddBlock(const testnet::BlockShape& shape = {}) { chain.Add(Validated(blocks.Next(shape))); }
  void Configure(const std::vector<std::string>& group, const std::string& key, const std::string& value) {
    chain.Add(Validated(blocks.NextConfig({{.group = group, .key = key, .value = value}})));
  }
  // Lets only administrators of the first organisation use `resource`. All other ACLs get their defaults.
  void Restrict(const std::string& resource) {
    protos::ACLs acls;
    (*acls.mutable_acls())[resource].set_policy_ref("Org1MSP/Admins");
    Configure({"Application"}, "ACLs", acls.SerializeAsString());
  }

  std::unique_ptr<base::Connection> Dial(simulation::Host& host) {
    std::unique_ptr<base::Connection> made;
    const base::Handle dial = host.transport().Dial(
        peer.endpoint(), 3s,
        [&](base::Result<std::unique_ptr<base::Connection>> result) { made = std::move(result.value()); });
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return made != nullptr; }, 3s));
    return made;
  }
  base::Bytes Request(const Ask& ask, const testnet::Member& signer) {
    return SignedRequest(delivery::SeekPayload(ask, signer.SerializedIdentity(), peer.executor().WallNow(),
                                               connection->peer().local_certificate),
                         signer);
  }
  base::Bytes Request(const Ask& ask) { return Request(ask, user); }
  std::unique_ptr<Listener> Listen(const char* method, const base::Bytes& request,
                                   std::size_t credit = Listener::kReadAll) {
    auto listener = std::make_unique<Listener>(connection->Open(method, {}), credit);
    listener->stream().Send(request);
    return listener;
  }
  std::unique_ptr<Listener> Listen(const char* method, const Ask& ask) { return Listen(method, Request(ask)); }
  // What is heard until nothing more happens.
  std::vector<std::string> Answer(const char* method, const base::Bytes& request) {
    const auto listener = Listen(method, request);
    Settle();
    return listener->heard();
  }
  std::vector<std::string> Answer(const char* method, const Ask& ask) { return Answer(method, Request(ask)); }
  // Runs until the next read of the chain has begun.
  void AwaitRead() {
    const std::size_t reads = chain.reads();
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return chain.reads() > reads; }, 1s));
  }
  // Adds a block, and returns whether any service reads it.
  bool ReadsNextBlock() {
    const std::size_t reads = chain.reads();
    AddBlock();
    Settle();
    return chain.reads() > reads;
  }
  void Settle() { world.scheduler().RunFor(5s); }

  grapevine::testing::KeptLog log;
  const testnet::Network network{{}};
  testnet::BlockMaker blocks{network, testnet::LoopbackChannel(network, 17050)};
  const testnet::Member& user = network.organizations()[0].users[1];
  const testnet::Member& admin = network.organizations()[0].admin();
  simulation::World world{1};
  simulation::Host& peer = world.AddHost("peer");
  simulation::Host& application = world.AddHost("application");
  ValidatedChain chain{peer.environment()};
  GivenChannels channels{"mychannel", chain};
  PrivateBlocks* private_blocks = nullptr;  // It applies when the channel opens.
  std::unique_ptr<BlockEvents> service;
  std::unique_ptr<base::Connection> connection;
};

}  // namespace grapevine::services
