#include "channel/config_update.h"

#include <fmt/format.h>

#include "channel/gossip_service.h"
#include "msp/pem.h"

namespace grapevine::channel {

base::Result<void> TrustConfig(const std::string& name, const msp::ChannelConfigPtr& config,
                               const SetTlsAuthorities& set_authorities, msp::MspMessageCrypto* crypto) {
  if (config->channel_id() != name) {
    return base::Fail(base::ErrorCode::kCorrupt, "the configuration is that of channel '{}'", config->channel_id());
  }
  std::vector<std::string> authorities;
  for (const auto& authority : config->application_tls_authorities()) {
    authorities.push_back(msp::EncodePem("CERTIFICATE", authority->der()));
  }
  if (const auto set = set_authorities(authorities); !set) return base::Wrap(set.error(), "the TLS authorities");
  if (crypto != nullptr) crypto->SetChannel(name, config);
  return {};
}

JoinMessage JoinMessageOf(const msp::ChannelConfig& config) {
  JoinMessage join;
  join.sequence = config.sequence();
  for (const auto& [msp_id, organization] : config.application_organizations()) {
    join.organizations.push_back(msp_id);
    for (const msp::AnchorPeer& anchor : organization.anchor_peers) {
      const bool is_ipv6 = anchor.host.find(':') != std::string::npos;
      const std::string host = is_ipv6 ? "[" + anchor.host + "]" : anchor.host;
      join.anchor_peers.push_back({.endpoint = fmt::format("{}:{}", host, anchor.port), .organization = msp_id});
    }
  }
  return join;
}

void ReconfigureGossip(GossipService& gossip, const std::string& name, const JoinMessage& join) {
  gossip.JoinChannel(name, join);
  gossip.SuspectPeers([] {});
}

}  // namespace grapevine::channel
