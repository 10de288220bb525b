// Finds the Idemix signers of a transaction (docs/protocol/idemix.md). Internal to the library. Any thread.
#pragma once

#include <span>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/msp_manager.h"
#include "msp/policy.h"
#include "validation/signature_checker.h"
#include "validation/transaction.h"

namespace grapevine::validation {

// Returns whether one of `signers` has the MSP and the certificate or pseudonym of `signer`.
bool HasSigner(std::span<const msp::IdentityPtr> signers, const msp::Identity& signer);

// These verify the signature of an anonymous identity, and enter the outcome into `found`.
void CheckAnonymousCreator(const msp::IdentityPtr& creator, const Transaction& transaction, TransactionSigners& found);
void CheckAnonymousEndorser(const msp::IdentityPtr& endorser, const Transaction& transaction,
                            const Endorsement& endorsement, TransactionSigners& found);
// Notes why an identity does not deserialise, if it is of an Idemix MSP. `part` is "creator" or "endorser".
void NoteMalformedSigner(const msp::MspManager& manager, base::ByteView serialized, const char* part,
                         TransactionSigners& found);

// Returns kInvalid if an undecided endorser could satisfy one of the policy's principals, so that its result is
// unknown.
base::Result<void> CheckDecided(const msp::Policy& policy, const msp::MspManager& manager,
                                const TransactionSigners& signers);

}  // namespace grapevine::validation
