// What a peer says about a transaction: one byte in metadata slot 2 of its block.
#pragma once

#include <cstdint>

namespace grapevine::validation {

// Numbers of peer.TxValidationCode. Those that no peer gives are left out.
enum class Code : std::uint8_t {
  kValid = 0,
  kBadPayload = 2,
  kBadCommonHeader = 3,
  kBadCreatorSignature = 4,
  kInvalidEndorserTransaction = 5,
  kInvalidConfigTransaction = 6,
  kUnsupportedPayload = 7,
  kBadProposalId = 8,
  kDuplicateId = 9,
  kEndorsementPolicyFailure = 10,
  kReadConflict = 11,
  kPhantomReadConflict = 12,
  kExpiredChaincode = 17,
  kChaincodeVersionConflict = 18,
  kBadHeaderExtension = 19,
  kBadResponsePayload = 21,
  kBadReadWriteSet = 22,
  kIllegalWriteSet = 23,
  kInvalidWriteSet = 24,
  kInvalidChaincode = 25,
  kNotValidated = 254,
  kInvalidOtherReason = 255
};

// The name in peer.TxValidationCode, for any byte: "UNKNOWN" if it has none.
const char* CodeName(std::uint8_t code);
// The rule behind a code in a sentence, for people.
const char* Explain(std::uint8_t code);
// Explains why a transaction got the code, for people who know the application and not Fabric: "it ...".
const char* DescribeOutcome(std::uint8_t code);

}  // namespace grapevine::validation
