// Reads the TLS certificate authorities of an MSP (docs/protocol/identities.md#certificate-authorities). They decide no
// validation code, so no fault of theirs makes a peer refuse a configuration. For the files of Msp only.
#pragma once

#include "msp/msp_state.h"

namespace grapevine::msp {

// Fills in the TLS authorities of `state`, which has its revocation lists, and notes their troubles. An authority that
// no release of Fabric accepts is left out.
void ReadTlsAuthorities(const ::msp::FabricMSPConfig& config, Msp::State& state);

}  // namespace grapevine::msp
