#include "runtime/peer_tls.h"

#include <utility>

namespace grapevine::runtime {

using base::Result;

Result<void> PeerTls::SetMaterial(TlsMaterial material) {
  auto trusted = Trust(material);
  if (trusted) material_ = std::move(material);
  return trusted;
}

Result<void> PeerTls::SetChannel(const std::string& channel, std::vector<std::string> authorities) {
  std::vector<std::string>& entry = channels_[channel];
  std::swap(entry, authorities);
  auto trusted = Trust(material_);
  if (!trusted) std::swap(entry, authorities);
  if (entry.empty()) channels_.erase(channel);
  return trusted;
}

Result<void> PeerTls::Trust(const TlsMaterial& material) {
  std::set<std::string> texts(material.authorities.begin(), material.authorities.end());
  for (const auto& [channel, authorities] : channels_) texts.insert(authorities.begin(), authorities.end());
  std::set<std::string> client_texts = texts;
  client_texts.insert(material.client_authorities.begin(), material.client_authorities.end());
  const auto renew = [](const Trusted& known, std::set<std::string> wanted) -> Result<Trusted> {
    if (known.trust != nullptr && known.texts == wanted) return known;
    GRAPEVINE_ASSIGN(auto&& trust, rpc::TlsTrust::FromPem({wanted.begin(), wanted.end()}));
    return Trusted{.texts = std::move(wanted), .trust = std::move(trust)};
  };
  GRAPEVINE_ASSIGN(auto&& as_client, renew(as_client_, std::move(texts)));
  // Both roles usually trust the same authorities, and OpenSSL is slow to parse them.
  GRAPEVINE_ASSIGN(auto&& as_server, renew(as_client.texts == client_texts ? as_client : as_server_, client_texts));
  as_client_ = std::move(as_client);
  as_server_ = std::move(as_server);
  return {};
}

rpc::TlsServerConfig PeerTls::ForServer(bool require_client_certificate) const {
  return {.identity = [this] { return material_.server; },
          .client_trust = [this] { return as_server_.trust; },
          .require_client_certificate = require_client_certificate};
}

rpc::TlsClientConfig PeerTls::ForClient() const {
  return {.identity = client_identity(), .trust = [this] { return as_client_.trust; }};
}

rpc::TlsIdentitySource PeerTls::client_identity() const {
  return [this] { return material_.client; };
}

}  // namespace grapevine::runtime
