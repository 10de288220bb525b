#include "runtime/certificate_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/utc_time.h"

namespace grapevine::runtime {

namespace {

struct Meaning {
  const char* label;
  const char* name;         // with the key of the configuration
  const char* consequence;  // once it has expired
};

Meaning MeaningOf(PeerCertificate::Use use) {
  switch (use) {
    case PeerCertificate::Use::kEnrolment:
      break;
    case PeerCertificate::Use::kTls:
      return {"tls", "TLS certificate (peer.tls.cert.file)", "new connections to this peer fail"};
    case PeerCertificate::Use::kTlsClient:
      return {"tls_client", "TLS certificate as client (peer.tls.clientCert.file)",
              "new connections to other peers and orderers fail"};
    case PeerCertificate::Use::kOperations:
      return {"operations", "TLS certificate of the operations endpoint (operations.tls.cert.file)",
              "new connections to it fail"};
  }
  return {"enrolment", "enrolment certificate (signcerts in peer.mspConfigPath)", "other peers refuse this one"};
}

}  // namespace

const char* ToString(PeerCertificate::Use use) { return MeaningOf(use).label; }

CertificateWatch::CertificateWatch(const base::Environment& environment)
    : executor_(environment.executor), metrics_(environment.metrics), log_(environment.log.Renamed("certmonitor")) {}

void CertificateWatch::Watch(std::vector<PeerCertificate> certificates) {
  certificates_ = std::move(certificates);
  for (const PeerCertificate& certificate : certificates_) {
    metrics_
        .GetGauge("grapevine_certificate_expiration_timestamp_seconds",
                  "When the certificate in use expires, in seconds since 1970", {{"use", ToString(certificate.use)}})
        .Set(std::chrono::floor<std::chrono::seconds>(certificate.expires).time_since_epoch().count());
  }
  Look();
}

bool CertificateWatch::HasExpired(const PeerCertificate& certificate) const {
  return certificate.expires < executor_.WallNow();
}

std::string CertificateWatch::Describe(const PeerCertificate& certificate) const {
  const Meaning meaning = MeaningOf(certificate.use);
  const std::string time = base::FormatUtcMinute(certificate.expires);
  if (HasExpired(certificate)) {
    return fmt::format("the {} expired on {}: {} until it is renewed", meaning.name, time, meaning.consequence);
  }
  if (certificate.expires - kNotice > executor_.WallNow()) return {};
  return fmt::format("the {} expires on {}: have it renewed, from then on {}", meaning.name, time, meaning.consequence);
}

void CertificateWatch::Look() {
  const base::WallTime now = executor_.WallNow();
  base::Duration pause = kLongestPause;
  for (const PeerCertificate& certificate : certificates_) {
    for (const base::WallTime change : {certificate.expires - kNotice, certificate.expires}) {
      if (change >= now) pause = std::min(pause, change - now + std::chrono::milliseconds(1));
    }
    std::string text = Describe(certificate);
    Told& told = told_[certificate.use];
    if (text == told.text && (text.empty() || executor_.Now() - told.at < kReminder)) continue;
    if (text.empty()) {
      log_.Info("the {} is valid until {}", MeaningOf(certificate.use).name,
                base::FormatUtcMinute(certificate.expires));
    } else if (HasExpired(certificate)) {
      log_.Error("{}", text);
    } else {
      log_.Warn("{}", text);
    }
    told = {.text = std::move(text), .at = executor_.Now()};
  }
  next_look_ = executor_.After(pause, [this] { Look(); });
}

}  // namespace grapevine::runtime
