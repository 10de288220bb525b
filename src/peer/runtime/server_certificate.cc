#include "runtime/server_certificate.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <string_view>

#include "rpc/tls.h"

namespace grapevine::runtime {
namespace {

std::string HostOf(const base::Endpoint& endpoint) {
  std::string host = endpoint.substr(0, endpoint.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return host;
}

}  // namespace

bool NamesHost(const msp::Certificate& certificate, const base::Endpoint& endpoint) {
  return rpc::NamesHost(certificate.der(), HostOf(endpoint));
}

std::string FindNameProblem(const msp::Certificate& certificate, const base::Endpoint& endpoint) {
  if (NamesHost(certificate, endpoint)) return {};
  if (!certificate.has_subject_alternative_name()) {
    return "names no host: it has no subject alternative names, and its common name does not count";
  }
  const std::string host = HostOf(endpoint);
  const bool stands_as_name =
      X509_check_host(certificate.x509(), host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  // Only an address can be there and not count.
  if (stands_as_name) return "has this address as a DNS name, where it must be an IP address (IP.1 in openssl.cnf)";
  return "is not for this host";
}

bool HasIssuer(const msp::Certificate& certificate, const std::vector<std::string>& authorities) {
  constexpr std::string_view kBegin = "-----BEGIN";
  return std::ranges::any_of(authorities, [&](const std::string& text) {
    for (std::size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at + 1)) {
      const auto authority = msp::Certificate::FromPem(std::string_view(text).substr(at));
      if (authority && certificate.CheckSignatureFrom(**authority)) return true;
    }
    return false;
  });
}

}  // namespace grapevine::runtime
