#include "services/discovery/network_description.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ascii.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "discovery/protocol.pb.h"
#include "msp/config_message.h"
#include "msp/msp_config.pb.h"

namespace grapevine::services {

namespace {

using Addresses = std::vector<std::string>;

constexpr int kX509 = 0;  // kinds of MSPs; applications can do nothing with others

// Empty if the value does not exist.
std::string ValueOf(const common::ConfigGroup& group, const char* name) {
  const auto value = group.values().find(name);
  return value == group.values().end() ? std::string() : value->second.value();
}

// The organisation's MSP id; nothing if it has another kind of MSP. Of two definitions of an MSP the first one counts.
std::optional<std::string> AddMsp(const common::ConfigGroup& organization, discovery::ConfigResult& result) {
  ::msp::MSPConfig config;
  ::msp::FabricMSPConfig msp;
  if (!msp::DecodeConfigMessage(ValueOf(organization, "MSP"), config) || config.type() != kX509 ||
      !msp::DecodeConfigMessage(config.config(), msp)) {
    return std::nullopt;
  }
  result.mutable_msps()->try_emplace(msp.name(), config.config());
  return msp.name();
}

Addresses ReadAddresses(const common::ConfigGroup& group, const char* name) {
  common::OrdererAddresses value;
  if (!msp::DecodeConfigMessage(ValueOf(group, name), value)) return {};
  return {value.addresses().begin(), value.addresses().end()};
}

// Left out if it is no host:port.
void AddEndpoint(const std::string& address, discovery::Endpoints& endpoints) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return;
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto port = base::ParseNumber<std::uint32_t>(address.substr(colon + 1));
  if (!port) return;
  discovery::Endpoint& endpoint = *endpoints.add_endpoint();
  endpoint.set_host(std::move(host));
  endpoint.set_port(*port);
}

}  // namespace

base::Result<discovery::ConfigResult> DescribeNetwork(base::ByteView config_envelope) {
  common::ConfigEnvelope envelope;
  if (!msp::DecodeConfigMessage(config_envelope, envelope)) {
    return base::Fail(base::ErrorCode::kCorrupt, "the channel's configuration does not decode");
  }
  const common::ConfigGroup& channel = envelope.config().channel_group();
  discovery::ConfigResult result;
  std::map<std::string, Addresses> orderers;  // by MSP id
  const auto orderer = channel.groups().find("Orderer");
  if (orderer != channel.groups().end()) {
    for (const auto& [name, organization] : orderer->second.groups()) {
      if (const auto msp_id = AddMsp(organization, result))
        orderers[*msp_id] = ReadAddresses(organization, "Endpoints");
    }
  }
  const auto application = channel.groups().find("Application");
  if (application != channel.groups().end()) {
    for (const auto& [name, organization] : application->second.groups()) AddMsp(organization, result);
  }
  // The channel's global addresses are used if no organisation has its own.
  if (std::ranges::all_of(orderers, [](const auto& entry) { return entry.second.empty(); })) {
    for (auto& [msp_id, addresses] : orderers) addresses = ReadAddresses(channel, "OrdererAddresses");
  }
  for (const auto& [msp_id, addresses] : orderers) {
    discovery::Endpoints& endpoints = (*result.mutable_orderers())[msp_id];
    for (const std::string& address : addresses) AddEndpoint(address, endpoints);
  }
  return result;
}

}  // namespace grapevine::services
