// Everything about a peer's configuration that can be known without starting it.
#pragma once

#include "base/executor.h"
#include "config/configuration.h"
#include "config/finding.h"

namespace grapevine::runtime {

// Certificates that expire sooner are warned about.
inline constexpr base::Duration kCertificateNotice = std::chrono::days(30);

// What config::Check says and what ReadPeerFiles says; further: the own identity is a valid one of the MSP;
// certificates have not expired at `now` and do not soon; private keys are not readable by everybody; addresses can be
// listened on; the data folder can be written. An error is what keeps a peer from starting: `grapevine node start` asks
// here first, so that it and `grapevine node check` cannot disagree. Errors first, then warnings, then notes. Blocks on
// the disk; changes nothing.
config::ConfigFindings CheckPeer(const config::Configuration& configuration, base::WallTime now);

// Puts errors first, then warnings, then notes; otherwise the order stays.
void SortBySeverity(config::ConfigFindings& findings);

}  // namespace grapevine::runtime
