// What clients make of a server's certificate.
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/transport.h"
#include "msp/certificate.h"

namespace grapevine::runtime {

// Whether a client that dials `endpoint` accepts the certificate as that host's.
bool NamesHost(const msp::Certificate& certificate, const base::Endpoint& endpoint);
// Returns why the certificate is not accepted, such as "is not for this host"; empty if it is.
std::string FindNameProblem(const msp::Certificate& certificate, const base::Endpoint& endpoint);
// Whether one of the `authorities` (PEM, several in a text) has issued it.
bool HasIssuer(const msp::Certificate& certificate, const std::vector<std::string>& authorities);

}  // namespace grapevine::runtime
