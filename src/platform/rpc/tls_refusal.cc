#include "rpc/tls_refusal.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <vector>

#include "base/utc_time.h"
#include "rpc/tls_native.h"

namespace grapevine::rpc {
namespace {

constexpr std::size_t kMaxListedNames = 12;
constexpr std::size_t kMaxNameBytes = 255;

std::string ListOfNames(std::vector<std::string> names) {
  const std::size_t count = names.size();
  names.resize(std::min(count, kMaxListedNames));
  return fmt::format("{}{}", fmt::join(names, ", "),
                     count > names.size() ? fmt::format(" and {} more", count - names.size()) : "");
}

std::vector<std::string> HostsOfCertificate(X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, Freer<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const entry = sk_GENERAL_NAME_value(names.get(), i);
    if (entry->type != GEN_DNS && entry->type != GEN_IPADD) continue;
    const ASN1_STRING* const value = entry->type == GEN_DNS ? entry->d.dNSName : entry->d.iPAddress;
    const auto* const bytes = reinterpret_cast<const char*>(ASN1_STRING_get0_data(value));
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(value));
    if (entry->type == GEN_DNS) {
      std::string& name = hosts.emplace_back(bytes, std::min(size, kMaxNameBytes));
      std::ranges::replace_if(name, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
    } else if (size == sizeof(in_addr) || size == sizeof(in6_addr)) {
      std::array<char, INET6_ADDRSTRLEN> text{};
      inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, text.data(), text.size());
      hosts.push_back(fmt::format("IP {}", text.data()));
    }
  }
  return hosts;
}

std::string DescribeWrongHost(X509* certificate, X509_VERIFY_PARAM* parameters) {
  std::string wanted;
  if (const char* const host = X509_VERIFY_PARAM_get0_host(parameters, 0)) {
    wanted = host;
  } else if (char* const address = X509_VERIFY_PARAM_get1_ip_asc(parameters)) {
    wanted = fmt::format("IP {}", address);
    OPENSSL_free(address);
  }
  std::vector<std::string> hosts = HostsOfCertificate(certificate);
  if (hosts.empty()) return fmt::format("has no subject alternative names, and needs one for {}", wanted);
  return fmt::format("is valid for {}, not for {}", ListOfNames(std::move(hosts)), wanted);
}

std::string DescribeUnknownIssuer(X509* certificate, X509_STORE* store) {
  const std::string issuer = fmt::format("'{}'", SubjectText(X509_get_issuer_name(certificate)));
  const X509StackPtr trusted(X509_STORE_get1_all_certs(store));
  std::vector<std::string> names;
  for (int i = 0; i < sk_X509_num(trusted.get()); ++i) {
    names.push_back(fmt::format("'{}'", SubjectText(X509_get_subject_name(sk_X509_value(trusted.get(), i)))));
  }
  if (std::ranges::count(names, issuer) != 0) {
    return fmt::format(
        "is issued by {}, but the trusted CA of that name has another key, as when a network's keys were generated "
        "again",
        issuer);
  }
  return fmt::format("is issued by {}, but the trusted CAs are {}", issuer,
                     names.empty() ? "none" : ListOfNames(std::move(names)));
}

std::string DescribeValidity(X509* certificate, const X509_VERIFY_PARAM* parameters) {
  const auto text = [](const ASN1_TIME* time) {
    std::tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? base::FormatRfc3339(std::int64_t{timegm(&parts)}) : "?";
  };
  return fmt::format("is valid from {} to {}, not at {}", text(X509_get0_notBefore(certificate)),
                     text(X509_get0_notAfter(certificate)),
                     base::FormatRfc3339(std::int64_t{X509_VERIFY_PARAM_get_time(parameters)}));
}

std::string DescribeFailedCheck(X509_STORE_CTX* verification, X509* certificate, TlsRole role) {
  X509_VERIFY_PARAM* const parameters = X509_STORE_CTX_get0_param(verification);
  switch (X509_STORE_CTX_get_error(verification)) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return DescribeWrongHost(certificate, parameters);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return DescribeUnknownIssuer(certificate, X509_STORE_CTX_get0_store(verification));
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return DescribeValidity(certificate, parameters);
    case X509_V_ERR_INVALID_PURPOSE:
      return fmt::format("has no {} in its extended key usage", role == TlsRole::kServer ? "serverAuth" : "clientAuth");
    default:
      return fmt::format("of the issuer '{}' fails that check", SubjectText(X509_get_issuer_name(certificate)));
  }
}

}  // namespace

std::string SubjectText(const X509_NAME* name) {
  std::array<char, kMaxNameBytes + 1> text{};
  X509_NAME_oneline(name, text.data(), text.size());
  return text.data();
}

std::string DescribeRefusal(X509_STORE_CTX* verification, TlsRole role) {
  X509* const certificate = X509_STORE_CTX_get_current_cert(verification);
  if (certificate == nullptr) return {};
  return fmt::format("the certificate '{}' {}", SubjectText(X509_get_subject_name(certificate)),
                     DescribeFailedCheck(verification, certificate, role));
}

}  // namespace grapevine::rpc
