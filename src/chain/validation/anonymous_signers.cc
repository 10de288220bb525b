#include "validation/anonymous_signers.h"

#include <algorithm>
#include <string>

#include "msp/idemix/member.h"
#include "msp/msp_principal.pb.h"
#include "msp/signature_rules.h"

namespace grapevine::validation {
namespace {

using IdemixVerdict = msp::idemix::Verdict;

void NoteIdemixProblem(const char* part, const msp::Identity& signer, const IdemixVerdict& verdict,
                       TransactionSigners& found) {
  if (!found.idemix_problem.empty()) return;
  found.idemix_problem = fmt::format("{} of MSP {}: {}", part, signer.msp_id(), verdict.reason);
}

}  // namespace

bool HasSigner(std::span<const msp::IdentityPtr> signers, const msp::Identity& signer) {
  return std::ranges::any_of(signers, [&](const msp::IdentityPtr& other) {
    return other->identifier() == signer.identifier() && other->msp_id() == signer.msp_id();
  });
}

// A sum at infinity is accepted: the orderer has checked it with Fabric's code, and a stop would let any writer halt
// the peer.
void CheckAnonymousCreator(const msp::IdentityPtr& creator, const Transaction& transaction, TransactionSigners& found) {
  const msp::idemix::Member& member = *creator->idemix();
  if (!member.organization->issuer) {
    found.undecided_creator = creator;
    return NoteIdemixProblem("creator", *creator, member.proof, found);
  }
  const IdemixVerdict verdict = member.proof.is_refused_by_fabric()
                                    ? member.proof
                                    : member.CheckSignature({transaction.payload, {}}, transaction.signature);
  if (verdict.is_refused_by_fabric()) return NoteIdemixProblem("creator", *creator, verdict, found);
  found.creator = msp::idemix::AsInBlock(creator);
}

// A good signature takes its pseudonym's place even if the proof is false. So after an undecided endorsement, all later
// ones under that pseudonym are undecided too.
void CheckAnonymousEndorser(const msp::IdentityPtr& endorser, const Transaction& transaction,
                            const Endorsement& endorsement, TransactionSigners& found) {
  if (HasSigner(found.endorsers, *endorser)) return;
  const msp::idemix::Member& member = *endorser->idemix();
  const IdemixVerdict signature =
      member.CheckSignature({transaction.response, endorsement.endorser}, endorsement.signature);
  if (signature.kind != IdemixVerdict::Kind::kValid) NoteIdemixProblem("endorser", *endorser, signature, found);
  if (signature.is_refused_by_fabric()) return;
  const bool has_undecided_proof = member.proof.kind == IdemixVerdict::Kind::kUndecided;
  if (has_undecided_proof || member.proof.is_refused_by_fabric()) {
    NoteIdemixProblem("endorser", *endorser, member.proof, found);
  }
  const bool is_undecided = has_undecided_proof || signature.kind == IdemixVerdict::Kind::kUndecided ||
                            HasSigner(found.undecided_endorsers, *endorser);
  (is_undecided ? found.undecided_endorsers : found.endorsers).push_back(msp::idemix::AsInBlock(endorser));
}

void NoteMalformedSigner(const msp::MspManager& manager, base::ByteView serialized, const char* part,
                         TransactionSigners& found) {
  if (!found.idemix_problem.empty() || !msp::idemix::IsOfIdemixMsp(manager, serialized)) return;
  if (const auto identity = manager.Deserialize(serialized); !identity) {
    found.idemix_problem = fmt::format("{}: {}", part, identity.error().message);
  }
}

base::Result<void> CheckDecided(const msp::Policy& policy, const msp::MspManager& manager,
                                const TransactionSigners& signers) {
  if (signers.undecided_endorsers.empty()) return {};
  for (const std::string& serialized : msp::RulesOf(policy).principals) {
    ::common::MSPPrincipal principal;
    principal.ParseFromString(serialized);  // The policy has serialised it itself.
    for (const msp::IdentityPtr& endorser : signers.undecided_endorsers) {
      if (!manager.CheckPrincipal(*endorser, principal)) continue;
      const auto& issuer = endorser->idemix()->organization->issuer;
      return base::Fail(base::ErrorCode::kInvalid,
                        "a policy asks about an endorser of the Idemix MSP '{}', {}; only a Fabric peer can validate "
                        "this channel further",
                        endorser->msp_id(),
                        issuer ? "whose proof or signature has a sum at infinity"
                               : "whose issuer's key fails its check: " + issuer.error().message);
    }
  }
  return {};
}

}  // namespace grapevine::validation
