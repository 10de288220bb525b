// What the authorities of a chain demand of the certificates below them, as Go checks it. Pure functions.
#pragma once

#include <span>

#include "base/result.h"
#include "msp/certificate_fields.h"

namespace grapevine::msp {

// Checks alternative names against the name constraints of one authority above them (RFC 5280, section 4.2.1.10).
// kDenied names the name. Every name must be well-formed, even if no constraint is of its kind.
base::Result<void> CheckConstrainedNames(const GeneralNames& names, const NameConstraints& constraints,
                                         GoRelease release = kNewestGo);

// Validates the certificate policies of a chain, which begins with its leaf and ends with its root (RFC 5280, section
// 6.1). Any policy is acceptable, and the extensions of the root do not count. kDenied gives the reason.
base::Result<void> CheckCertificatePolicies(std::span<const CertificateFields* const> chain);

}  // namespace grapevine::msp
