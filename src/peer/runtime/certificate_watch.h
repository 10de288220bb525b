// Tells the operator that a certificate of the peer is about to expire, or has expired: connections go on for as long
// as they last, so that nothing else shows it before the next one fails.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/environment.h"

namespace grapevine::runtime {

// What a peer shows to others.
struct PeerCertificate {
  enum class Use : std::uint8_t { kEnrolment, kTls, kTlsClient, kOperations };
  Use use = Use::kEnrolment;
  base::WallTime expires{};
};

// A label of metrics and a value in JSON: enrolment, tls, tls_client, operations.
const char* ToString(PeerCertificate::Use use);

// Whatever time the process runs, each trouble is told when it begins, and then once a day until the certificate is
// renewed. One executor.
class CertificateWatch {
 public:
  static constexpr base::Duration kNotice = std::chrono::days(7);  // before it expires, as Fabric's peers

  // What `environment` refers to must outlive it.
  explicit CertificateWatch(const base::Environment& environment);
  CertificateWatch(const CertificateWatch&) = delete;
  CertificateWatch& operator=(const CertificateWatch&) = delete;

  // Replaces the watched certificates, one for each use.
  void Watch(std::vector<PeerCertificate> certificates);
  const std::vector<PeerCertificate>& certificates() const { return certificates_; }

  bool HasExpired(const PeerCertificate& certificate) const;
  // Tells people when a certificate expires or has expired, what fails then, and what would help. Empty while there is
  // time.
  std::string Describe(const PeerCertificate& certificate) const;

 private:
  static constexpr base::Duration kReminder = std::chrono::days(1);
  static constexpr base::Duration kLongestPause = std::chrono::hours(1);  // the clock may be set

  struct Told {
    std::string text;
    base::SteadyTime at;
  };

  void Look();

  base::Executor& executor_;
  base::Metrics& metrics_;
  base::Logger log_;
  std::vector<PeerCertificate> certificates_;
  std::map<PeerCertificate::Use, Told> told_;  // the last line about each
  base::Handle next_look_;
};

}  // namespace grapevine::runtime
