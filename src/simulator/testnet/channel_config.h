// The channel configuration of a test network:
// what configtxgen makes of its sample profile, for an etcdraft orderer.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "testnet/network.h"

namespace common {
class Block;  // NOLINT(bugprone-forward-declaration-namespace): it is Fabric's
class ConfigGroup;
}  // namespace common

namespace grapevine::testnet {

struct Endpoint {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;
};

inline constexpr std::uint32_t kAbsoluteMaxBytes = 10 << 20;

struct ChannelOptions {
  std::string name = "mychannel";
  // One per orderer of the network: where it serves, as consenter and for delivery.
  std::vector<Endpoint> orderers;
  // Anchor peers by MSP id; an organisation without an entry has none.
  std::map<std::string, std::vector<Endpoint>> anchor_peers;
  std::uint32_t max_message_count = 10;
  std::string batch_timeout = "500ms";
  std::uint32_t absolute_max_bytes = kAbsoluteMaxBytes;
  std::string application_capability = "V2_0";
  std::vector<std::string> members{};  // the MSP ids of its organisations; if this is empty, all are members
};

// The endpoints that a network on one machine has from `base_port` on, ten ports each: orderers, then peers by
// organisation. The first peer of each organisation is its anchor peer.
ChannelOptions LoopbackChannel(const Network& network, std::uint16_t base_port);
Endpoint OrdererEndpoint(std::uint16_t base_port, std::size_t orderer);
Endpoint PeerEndpoint(const Network& network, std::uint16_t base_port, std::size_t organization, std::size_t peer);

// The group /Channel: policies as in configtxgen's sample, NodeOUs on, capabilities V2_0.
common::ConfigGroup ChannelGroup(const Network& network, const ChannelOptions& options);

// Values for config updates, serialised as a ConfigValue carries them.
std::string BatchSizeValue(std::uint32_t max_message_count, std::uint32_t absolute_max_bytes = kAbsoluteMaxBytes);
// Each orderer is a consenter of etcdraft at the endpoint with the same index.
std::string ConsensusTypeValue(const std::vector<Member>& orderers, const std::vector<Endpoint>& endpoints);
std::string AnchorPeersValue(const std::vector<Endpoint>& anchor_peers);
// The organisation's MSP, with PEM revocation lists.
std::string MspValue(const Organization& organization, const std::vector<std::string>& revocation_lists = {});

}  // namespace grapevine::testnet
