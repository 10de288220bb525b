#include "validation/validation_code.h"

#include <algorithm>
#include <iterator>

namespace grapevine::validation {
namespace {

struct Description {
  std::uint8_t code;
  const char* name;
  const char* rule;
  const char* outcome;
};

constexpr Description kDescriptions[] = {
    {0, "VALID", "the transaction keeps every rule", "it has taken effect"},
    {1, "NIL_ENVELOPE", "a transaction must not be empty", "it is empty"},
    {2, "BAD_PAYLOAD", "the payload must decode", "its content cannot be decoded"},
    {3, "BAD_COMMON_HEADER", "the headers must decode and have a known type, epoch 0, a nonce and a creator",
     "its headers are incomplete or cannot be decoded"},
    {4, "BAD_CREATOR_SIGNATURE", "a valid member of the channel must have signed the transaction",
     "its creator is not a valid member of the channel, or has not signed it"},
    {5, "INVALID_ENDORSER_TRANSACTION", "there must be exactly one action, made for the proposal that was endorsed",
     "it is not the transaction that the endorsers have signed"},
    {6, "INVALID_CONFIG_TRANSACTION", "a configuration transaction must have a configuration",
     "it brings no configuration"},
    {7, "UNSUPPORTED_TX_PAYLOAD", "configuration updates do not belong into blocks",
     "it is a request to the ordering service, which does not belong into a block"},
    {8, "BAD_PROPOSAL_TXID", "the transaction id must be the hash of nonce and creator",
     "its id is not the one that follows from its creator"},
    {9, "DUPLICATE_TXID", "a transaction id is good for one transaction",
     "an earlier transaction has the same id, and only the first one counts"},
    {10, "ENDORSEMENT_POLICY_FAILURE", "the endorsements must satisfy the policies of everything that is written",
     "its endorsements do not satisfy the policies of the chaincode, its collections and its keys"},
    {11, "MVCC_READ_CONFLICT", "what was read must not have changed since",
     "another transaction changed what it had read before it was committed; a new attempt may succeed"},
    {12, "PHANTOM_READ_CONFLICT", "the range that was read must not have changed since",
     "another transaction changed the range of keys that it had read before it was committed; a new attempt may "
     "succeed"},
    {13, "UNKNOWN_TX_TYPE", "the type of the transaction must be known", "its type is unknown"},
    {14, "TARGET_CHAIN_NOT_FOUND", "the transaction must be for a known channel", "it is for another channel"},
    {15, "MARSHAL_TX_ERROR", "the transaction must encode", "it cannot be encoded"},
    {16, "NIL_TXACTION", "an action must not be empty", "it has no action"},
    {17, "EXPIRED_CHAINCODE", "the version of the chaincode must be the deployed one",
     "it was endorsed with a version of the chaincode that is not the deployed one any more"},
    {18, "CHAINCODE_VERSION_CONFLICT", "a block that upgrades a chaincode must not invoke it",
     "the chaincode that it uses is upgraded by the same block; a new attempt may succeed"},
    {19, "BAD_HEADER_EXTENSION", "the extension of the channel header must decode", "its header cannot be decoded"},
    {20, "BAD_CHANNEL_HEADER", "the channel header must decode", "its header cannot be decoded"},
    {21, "BAD_RESPONSE_PAYLOAD", "the proposal response must have a chaincode action that decodes",
     "the response of the endorsers cannot be decoded"},
    {22, "BAD_RWSET", "the read-write sets must decode", "the list of what it read and writes cannot be decoded"},
    {23, "ILLEGAL_WRITESET", "a namespace must not be listed twice, and system chaincodes are not written",
     "it writes where applications must not write, or lists a chaincode twice"},
    {24, "INVALID_WRITESET", "CouchDB must be able to store what is written",
     "it writes what CouchDB, the database of the channel's peers, cannot store"},
    {25, "INVALID_CHAINCODE", "the chaincode must be defined on the channel and named consistently",
     "its chaincode is not defined on the channel, or it names two different ones"},
    {254, "NOT_VALIDATED", "the transaction has not been validated", "it has not been validated"},
    {255, "INVALID_OTHER_REASON", "envelope, chaincode ids and events must be well formed and consistent",
     "it is malformed or contradicts itself"},
};

const Description* Find(std::uint8_t code) {
  const auto* found =
      std::ranges::find_if(kDescriptions, [&](const Description& candidate) { return candidate.code == code; });
  return found == std::end(kDescriptions) ? nullptr : found;
}

}  // namespace

const char* CodeName(std::uint8_t code) {
  const Description* description = Find(code);
  return description == nullptr ? "UNKNOWN" : description->name;
}

const char* Explain(std::uint8_t code) {
  const Description* description = Find(code);
  return description == nullptr ? "no rule has this code" : description->rule;
}

const char* DescribeOutcome(std::uint8_t code) {
  const Description* description = Find(code);
  return description == nullptr ? "the reason is not known" : description->outcome;
}

}  // namespace grapevine::validation
