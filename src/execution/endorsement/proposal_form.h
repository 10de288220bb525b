// Lets the endorser continue where the gateway's check of a proposal's form has ended. The functions are pure, and
// proposal.cc defines them.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "endorsement/proposal.h"

namespace grapevine::endorsement {

// The parts of a well-formed proposal. It is immutable, and shares the proposal's buffer.
struct DecodedProposal;

struct ProposalForm {
  std::string channel;
  std::string chaincode;
  // This is null for an unusual encoding, whose parts are copies that the memory budget does not count.
  std::shared_ptr<const DecodedProposal> decoded;
};

inline constexpr std::size_t kMaxProposalFields = 1'000'000;
inline constexpr std::size_t kMaxBytesBesideData = 1UL << 20;

// Only the data of a proposal or an envelope may be large, because the rest is copied before its sender is known.
// Fails with kExhausted if a request has more than kMaxBytesBesideData other bytes.
base::Result<void> CheckBytesBesideData(base::ByteView request, base::ByteView data);

// Returns the size with which a proposal counts towards the memory budget: its bytes, and what decoding its fields
// adds. It allocates nothing, and does not check the form. kExhausted if it is beyond one of the two limits.
base::Result<std::size_t> WeighProposal(base::ByteView signed_proposal);

// Makes the checks of ParseProposal.
base::Result<ProposalForm> ReadForm(const base::Bytes& signed_proposal);

// Returns the same as without `decoded`, which is ignored if it is null or was read from another buffer.
std::expected<Proposal, Refusal> CheckProposal(const base::Bytes& signed_proposal, const DecodedProposal* decoded,
                                               const ProposalTerms& terms);

}  // namespace grapevine::endorsement
