#include "services/gateway/peer_trust.h"

#include <algorithm>

namespace grapevine::services {

base::Result<void> CheckIssuer(const base::PeerInfo& peer, const std::vector<msp::CertificatePtr>& authorities) {
  if (!peer.secure || authorities.empty()) return {};
  const auto certificate = msp::Certificate::FromDer(peer.certificate);
  if (!certificate) return base::Wrap(certificate.error(), "the TLS certificate of {}", peer.address);
  const bool is_known = std::ranges::any_of(authorities, [&](const msp::CertificatePtr& authority) {
    return authority->subject() == (*certificate)->issuer() && (*certificate)->CheckSignatureFrom(*authority);
  });
  if (is_known) return {};
  return base::Fail(base::ErrorCode::kDenied, "{} has no TLS certificate of its organisation's CAs", peer.address);
}

}  // namespace grapevine::services
