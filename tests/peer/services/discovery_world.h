// A peer that serves discovery for one channel, with members and chaincodes as given, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "discovery/protocol.pb.h"
#include "msp/msp_folder.h"
#include "services/defined_chaincodes.h"
#include "services/discovery/discovery.h"
#include "services/event_world.h"
#include "services/given_members.h"

namespace grapevine::services {

struct DiscoveryWorld : EventWorld {
  explicit DiscoveryWorld(const DiscoveryConfig& config = {}) {
    const auto genesis = ledger::ParseBlock(blocks.genesis()).value();
    Write("", std::string(state::kConfigurationKey),
          std::string(msp::TransactionData(genesis.transactions[0]).value()));
    Define("basic", 2, Reference("/Channel/Application/Endorsement"));
    for (std::size_t organization = 0; organization < 2; ++organization) {
      for (std::size_t i = 0; i < 2; ++i) AddMember(network.peer(organization, i), {{"basic", "2", {}}});
    }
    const auto& own = network.organizations()[0];
    const auto local = msp::LoadLocalMsp(testnet::LocalMspFolder(own, own.nodes[0]), "Org1MSP",
                                         msp::MspVersion::kV1_4_3, peer.executor().WallNow());
    own_msp = local->msp;
    discoverer = std::make_unique<Discovery>(peer.environment(), peer.server(), own_msp,
                                             DiscoverySources{channels, members}, config);
  }

  void Write(const std::string& name_space, const std::string& key, const std::string& value) {
    WriteKey(chain, name_space, key, value);
  }
  void Define(const std::string& chaincode, std::uint64_t sequence, const std::string& policy,
              const std::string& collections = {}) {
    DefineChaincode(chain, chaincode, sequence, policy, collections);
  }
  static std::string Reference(const std::string& path) { return ReferenceTo(path); }

  Member& AddMember(const testnet::Member& member, std::vector<wire::Chaincode> chaincodes) {
    return members.members.emplace_back(Member{.organization = member.msp_id,
                                               .identity = member.SerializedIdentity(),
                                               .endpoint = member.name + ":7051",
                                               .external_endpoint = member.name + ":7051",
                                               .chaincodes = std::move(chaincodes),
                                               .alive = base::Bytes("alive " + member.name),
                                               .state_info = base::Bytes("state " + member.name)});
  }

  static constexpr char kMethod[] = "/discovery.Discovery/Discover";
  static base::Bytes Signed(const discovery::Request& request, const testnet::Member& signer) {
    discovery::SignedRequest signed_request;
    signed_request.set_payload(request.SerializeAsString());
    signed_request.set_signature(signer.key.Sign(signed_request.payload()));
    return base::Bytes(signed_request.SerializeAsString());
  }
  // What the peer answers, whatever it is.
  base::UnaryResult Call(const discovery::Request& request, const testnet::Member& signer) {
    return Send(Signed(request, signer));
  }
  base::UnaryResult Send(const base::Bytes& request) {
    std::optional<base::UnaryResult> result;
    const auto call =
        connection->Unary(kMethod, request, {}, [&](base::UnaryResult answered) { result = std::move(answered); });
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return result.has_value(); }, 5s));
    return result.value_or(base::UnaryResult{});
  }
  discovery::Response Ask(discovery::Request request, const testnet::Member& signer) {
    request.mutable_authentication()->set_client_identity(signer.SerializedIdentity().ToString());
    const base::UnaryResult result = Call(request, signer);
    EXPECT_TRUE(result.status.ok()) << result.status.message;
    discovery::Response response;
    EXPECT_TRUE(response.ParseFromString(result.response.ToString()));
    EXPECT_EQ(response.results_size(), request.queries_size());
    return response;
  }
  discovery::QueryResult Ask(const discovery::Query& query, const testnet::Member& signer) {
    discovery::Request request;
    *request.add_queries() = query;
    return Ask(std::move(request), signer).results(0);
  }
  discovery::QueryResult Ask(const discovery::Query& query) { return Ask(query, user); }

  GivenMembers members;
  msp::MspPtr own_msp;
  std::unique_ptr<Discovery> discoverer;
};

}  // namespace grapevine::services
