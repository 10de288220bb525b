// Turns the identities of grapevine-dev.yaml into records of the CA, and into certificates with the subject and the
// attributes that Fabric CA gives them. Pure functions.
#pragma once

#include <string>

#include "ca/registry.h"
#include "dev/dev_plan.h"
#include "testnet/network.h"

namespace grapevine::tools {

// An identity without a secret cannot enrol.
ca::Identity RecordOf(const project::Enrollment& identity);

// Returns the DER of the subject of an organisation's root, or an empty text for cryptogen's default.
std::string RootSubjectOf(const DevOrganization& organization);

// Replaces the certificates of the users that have an enrolment id. Keys and serial numbers stay, so a revocation
// outlasts a change of attributes.
void CertifyPlannedUsers(const testnet::NetworkConfig& config, const DevOrganization& planned,
                         testnet::Organization& made);

// Returns the value of DevOrganization::certificates_hash.
std::string HashChannelCertificates(const DevOrganization& organization, bool runs_orderer);

}  // namespace grapevine::tools
