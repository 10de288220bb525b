#include "validation/anonymous_signers.h"

#include <algorithm>
#include <memory>
#include <string>

#include "msp/idemix/member.h"
#include "msp/msp_principal.pb.h"
#include "msp/signature_rules.h"

namespace grapevine::validation {
namespace {

void NoteIdemixProblem(const char* part, const msp::Identity& signer, const base::Error& error,
                       TransactionSigners& found) {
  if (!found.idemix_problem.empty()) return;
  found.idemix_problem = fmt::format("{} of MSP {}: {}", part, signer.msp_id(), error.message);
}

// Fabric may accept the members of an organisation whose key fails its check here.
bool IsUndecidedMember(const msp::Identity& signer) { return !signer.idemix()->organization->issuer; }

msp::IdentityPtr AsIfProofHeld(const msp::Identity& signer) {
  return std::make_shared<const msp::Identity>(signer.msp_id(), signer.idemix(), signer.identifier(),
                                               signer.organizational_units().front(), base::Result<void>());
}

}  // namespace

bool HasSigner(std::span<const msp::IdentityPtr> signers, const msp::Identity& signer) {
  return std::ranges::any_of(signers, [&](const msp::IdentityPtr& other) {
    return other->identifier() == signer.identifier() && other->msp_id() == signer.msp_id();
  });
}

void CheckAnonymousCreator(const msp::IdentityPtr& creator, const Transaction& transaction, TransactionSigners& found) {
  if (IsUndecidedMember(*creator)) found.undecided_creator = creator;
  base::Result<void> good = creator->validation();
  if (good) good = creator->Verify(transaction.payload, transaction.signature);
  if (!good) return NoteIdemixProblem("creator", *creator, good.error(), found);
  found.creator = creator;
}

// A good signature takes its pseudonym's place even if the proof is false.
void CheckAnonymousEndorser(const msp::IdentityPtr& endorser, const Transaction& transaction,
                            const Endorsement& endorsement, TransactionSigners& found) {
  if (HasSigner(found.endorsers, *endorser)) return;
  if (IsUndecidedMember(*endorser)) found.undecided_endorsers.push_back(AsIfProofHeld(*endorser));
  const auto good =
      endorser->idemix()->CheckSignature({transaction.response, endorsement.endorser}, endorsement.signature);
  if (!good) return NoteIdemixProblem("endorser", *endorser, good.error(), found);
  if (!endorser->validation()) NoteIdemixProblem("endorser", *endorser, endorser->validation().error(), found);
  found.endorsers.push_back(endorser);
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
      return base::Fail(base::ErrorCode::kInvalid,
                        "a policy asks about an endorser of the Idemix MSP '{}', whose key fails its check: {}; only a "
                        "Fabric peer can validate this channel further",
                        endorser->msp_id(), endorser->idemix()->organization->issuer.error().message);
    }
  }
  return {};
}

}  // namespace grapevine::validation
