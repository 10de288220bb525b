#include "runtime/tls_check.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/check.h"
#include "config/value.h"
#include "crypto/keys.h"
#include "msp/certificate.h"
#include "msp/pem.h"
#include "rpc/tls.h"
#include "runtime/server_certificate.h"

namespace grapevine::runtime {
namespace {

using config::Configuration;

// Returns the certificates in a PEM text, and skips everything else.
std::vector<msp::CertificatePtr> CertificatesOf(std::string_view pem) {
  std::vector<msp::CertificatePtr> certificates;
  for (auto block = msp::DecodePem(pem); block; block = msp::DecodePem(block->rest)) {
    if (auto certificate = msp::Certificate::FromDer(block->content)) certificates.push_back(std::move(*certificate));
  }
  return certificates;
}

class TlsChecker {
 public:
  TlsChecker(const Configuration& configuration, const PeerFiles& files)
      : configuration_(configuration), files_(files) {}

  config::ConfigFindings Run() {
    const config::TlsConfig& tls = configuration_.tls;
    const auto& [server, client, authorities, client_authorities] = files_.tls;
    if (server == nullptr) return {};
    const auto certificate = msp::Certificate::FromDer(server->certificate());
    if (!certificate) {
      Warn("peer.tls.cert.file", tls.cert_file,
           "programs written in Go cannot read it, as Fabric's peers are: " + certificate.error().message, kRenew);
      return std::move(findings_);
    }
    CheckKey(**certificate);
    CheckName(config::KeyOfEndpoint(configuration_), configuration_.gossip.endpoint, **certificate);
    CheckName("peer.gossip.externalEndpoint", configuration_.gossip.external_endpoint, **certificate);
    if (CheckUse("peer.tls.cert.file", tls.cert_file, *server, rpc::TlsRole::kServer, authorities)) {
      CheckRootFile(*server);
    }
    // Others are configured like this one, and then look at the certificate with which it dials them.
    if (client == nullptr || !tls.client_auth_required) return std::move(findings_);
    std::vector<std::string> trusted = authorities;
    trusted.insert(trusted.end(), client_authorities.begin(), client_authorities.end());
    const bool has_own = !tls.client_cert_file.empty();
    CheckUse(has_own ? "peer.tls.clientCert.file" : "peer.tls.cert.file",
             has_own ? tls.client_cert_file : tls.cert_file, *client, rpc::TlsRole::kClient, trusted);
    return std::move(findings_);
  }

 private:
  static constexpr const char* kRenew = "have a new one issued";

  void CheckKey(const msp::Certificate& certificate) {
    if (certificate.has_rsa_key() || certificate.public_key().algorithm() != crypto::KeyAlgorithm::kOther) return;
    Warn("peer.tls.cert.file", configuration_.tls.cert_file,
         "programs written in Go, as Fabric's peers are, cannot read the kind of its key",
         "have one issued for an ECDSA key of the curve P-256");
  }

  void CheckName(std::string_view key, const base::Endpoint& endpoint, const msp::Certificate& certificate) {
    const bool is_dialled = config::CheckEndpoint(endpoint) || endpoint.ends_with(":0");
    if (!is_dialled || config::IsUnspecified(endpoint)) return;
    const std::string problem = FindNameProblem(certificate, endpoint);
    if (problem.empty()) return;
    Warn(key, endpoint, "the certificate in peer.tls.cert.file " + problem + ", so others refuse the connection",
         "have one issued that names it, or set it to a host that the certificate names");
  }

  // Commands know no other CAs, nor do peers before their first channel.
  void CheckRootFile(const rpc::TlsIdentity& server) {
    const auto trust = rpc::TlsTrust::FromPem(files_.tls.authorities);
    if (files_.tls.authorities.empty() || !trust || server.CheckFor(rpc::TlsRole::kServer, **trust)) return;
    Warn("peer.tls.rootcert.file", configuration_.tls.root_cert_file,
         "does not have the CA of the certificate in peer.tls.cert.file, so that clients that are given this file "
         "refuse the connection",
         "name the file with the CA of the TLS certificates, which may be another one than that of the identities");
  }

  // `authorities`, PEM, and those of the own MSP are what the other peers of the organisation trust. Whether they
  // accept it.
  bool CheckUse(std::string_view key, const std::string& path, const rpc::TlsIdentity& identity, rpc::TlsRole role,
                std::vector<std::string> authorities) {
    for (const char* subfolder : {"tlscacerts", "tlsintermediatecerts"}) {
      const auto found = files_.msp.find(subfolder);
      if (found == files_.msp.end()) continue;
      for (const auto& [name, content] : found->second) {
        if (!CertificatesOf(content).empty()) authorities.push_back(content);
      }
    }
    const auto trust = rpc::TlsTrust::FromPem(authorities);
    if (authorities.empty() || !trust) return true;
    const auto accepted = identity.CheckFor(role, **trust);
    if (accepted) return true;
    Warn(
        key, path,
        fmt::format("peers that trust the CAs in peer.tls.rootcert.file, or in tlscacerts of the MSP, refuse it as {}: "
                    "{}",
                    role == rpc::TlsRole::kServer ? "a server's" : "a client's", accepted.error().message),
        "put the certificates of intermediate CAs behind it in the file, correct the CAs, or have a new one issued");
    return false;
  }

  void Warn(std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    findings_.push_back({config::Severity::kWarning, std::string(key), value, std::move(rule), std::move(remedy)});
  }

  const Configuration& configuration_;
  const PeerFiles& files_;
  config::ConfigFindings findings_;
};

}  // namespace

config::ConfigFindings CheckTlsCertificates(const Configuration& configuration, const PeerFiles& files) {
  return TlsChecker(configuration, files).Run();
}

}  // namespace grapevine::runtime
