#include "validation/signature_checker.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "crypto/ml_dsa.h"
#include "crypto/precomputed_key.h"
#include "crypto/verify_batch.h"
#include "msp/serialized_identity.h"
#include "validation/anonymous_signers.h"
#include "validation/known_identities.h"
#include "validation/precomputed_keys.h"

namespace grapevine::validation {

using base::ByteView;

namespace {

// A signer with so many signatures, such as an endorser, keeps its place and its precomputed key among many clients.
constexpr std::size_t kSignaturesOfFrequentSigner = 32;

// Signatures that are verified together, each with the transaction and the signer that it counts for.
class SignerBatch {
 public:
  void Add(TransactionSigners& signers, msp::IdentityPtr signer, ByteView signature, std::array<ByteView, 2> message) {
    checks_.push_back({.key = &signer->key(), .signature = signature, .message = message, .hash = signer->hash()});
    claims_.emplace_back(&signers, std::move(signer));
  }

  // A larger batch is no faster. The bound also limits what repeated endorsements cost, and the identities held here.
  bool is_full() const { return checks_.size() >= kMaxChecks; }

  // Calls accept(signers, signer) for each good signature, in the order in which they were added, and empties the
  // batch.
  template <typename Accept>
  void Verify(Accept accept) {
    crypto::VerifyBatch(checks_);
    for (std::size_t i = 0; i < checks_.size(); ++i) {
      if (checks_[i].valid) accept(*claims_[i].first, std::move(claims_[i].second));
    }
    checks_.clear();
    claims_.clear();
  }

 private:
  static constexpr std::size_t kMaxChecks = 128;

  std::vector<crypto::SignatureCheck> checks_;
  std::vector<std::pair<TransactionSigners*, msp::IdentityPtr>> claims_;
};

void NoteIfUnverified(const msp::IdentityPtr& endorser, const Transaction& transaction, const Endorsement& endorsement,
                      TransactionSigners& found) {
  const auto good =
      endorser->Verify(std::string(transaction.response).append(endorsement.endorser), endorsement.signature);
  if (good || good.error().code != base::ErrorCode::kUnavailable) return;
  found.unverified_endorsements.push_back({found.endorsers.size(), endorser, good.error()});
}

}  // namespace

TransactionSigners SignatureChecker::Check(const msp::ChannelConfigPtr& config, Rules rules,
                                           const Transaction& transaction) {
  TransactionSigners signers;
  Check(config, rules, {&transaction, 1}, {&signers, 1});
  return signers;
}

void SignatureChecker::Check(const msp::ChannelConfigPtr& config, Rules rules,
                             std::span<const Transaction> transactions, std::span<TransactionSigners> signers) {
  if (config != config_) {
    config_ = config;
    Forget();
  }
  std::ranges::fill(signers, TransactionSigners());
  // Creators come first, so that a stranger's transaction costs one signature however many endorsements it has.
  CheckCreators(transactions, signers);
  CheckEndorsers(rules, transactions, signers);
}

void SignatureChecker::CheckCreators(std::span<const Transaction> transactions, std::span<TransactionSigners> signers) {
  SignerBatch batch;
  for (std::size_t i = 0; i < transactions.size(); ++i) {
    const Transaction& transaction = transactions[i];
    const bool has_headers = transaction.form == Code::kValid || transaction.stage != Transaction::Stage::kHeaders;
    if (!has_headers || transaction.channel_id != config_->channel_id()) continue;
    msp::IdentityPtr creator = Deserialize(transaction.creator);
    if (creator == nullptr) {
      NoteMalformedSigner(config_->msp_manager(), transaction.creator, "creator", signers[i]);
    } else if (creator->is_anonymous()) {
      CheckAnonymousCreator(creator, transaction, signers[i]);
    } else if (creator->validation()) {
      batch.Add(signers[i], std::move(creator), transaction.signature, {transaction.payload, {}});
    } else if (!creator->possible_forms().empty() && creator->Verify(transaction.payload, transaction.signature)) {
      signers[i].unverified_creator = std::move(creator);
    }
  }
  batch.Verify([](TransactionSigners& found, msp::IdentityPtr creator) { found.creator = std::move(creator); });
}

// An endorser counts once, with its first good signature.
void SignatureChecker::CheckEndorsers(Rules rules, std::span<const Transaction> transactions,
                                      std::span<TransactionSigners> signers) {
  const auto accept = [](TransactionSigners& found, msp::IdentityPtr endorser) {
    if (!HasSigner(found.endorsers, *endorser)) found.endorsers.push_back(std::move(endorser));
  };
  SignerBatch batch;
  for (std::size_t i = 0; i < transactions.size(); ++i) {
    const Transaction& transaction = transactions[i];
    TransactionSigners& found = signers[i];
    if (found.creator == nullptr || transaction.form != Code::kValid) continue;
    std::set<std::pair<std::string, std::string>> tried;  // below V1_3
    for (const Endorsement& endorsement : transaction.endorsements) {
      if (rules < Rules::kV1_3) {
        auto identity = msp::ParseSerializedIdentity(endorsement.endorser);
        found.has_garbage_endorser = found.has_garbage_endorser || (!identity && !endorsement.endorser.empty());
        if (!identity || !tried.emplace(std::move(identity->msp_id), std::move(identity->id_bytes)).second) continue;
      }
      msp::IdentityPtr endorser = Deserialize(endorsement.endorser);
      if (endorser == nullptr) NoteMalformedSigner(config_->msp_manager(), endorsement.endorser, "endorser", found);
      if (endorser == nullptr || HasSigner(found.endorsers, *endorser)) continue;
      if (endorser->is_anonymous()) {
        batch.Verify(accept);  // This keeps the endorsers in their order.
        CheckAnonymousEndorser(endorser, transaction, endorsement, found);
        continue;
      }
      if (endorser->certificate()->ml_dsa_key() != nullptr && !crypto::HasMlDsa()) {
        batch.Verify(accept);
        NoteIfUnverified(endorser, transaction, endorsement, found);
        continue;
      }
      batch.Add(found, std::move(endorser), endorsement.signature, {transaction.response, endorsement.endorser});
      if (batch.is_full()) batch.Verify(accept);
    }
  }
  batch.Verify(accept);
}

msp::IdentityPtr SignatureChecker::Deserialize(ByteView identity) {
  if (identity.size() > msp::kMaxIdentitySize) {
    return config_->msp_manager().Deserialize(identity).value_or(nullptr);  // too large to be remembered
  }
  if (++signatures_ > kMaxSignatures) Forget();
  auto known = signers_.find(identity);
  if (known == signers_.end()) {
    if (signers_.size() >= kMaxIdentities) {
      std::erase_if(signers_, [](const auto& one) { return one.second.signatures < kSignaturesOfFrequentSigner; });
      if (signers_.size() > kMaxIdentities / 2) Forget();
    }
    known = signers_.emplace(identity, Signer()).first;
  }
  Signer& signer = known->second;
  // An identity is held from its second signature on, so that passing clients stay within the shared cache's memory.
  if (++signer.signatures <= 2) {
    msp::IdentityPtr found = DeserializeKnown(config_->msp_manager(), identity).value_or(nullptr);
    if (signer.signatures == 1) return found;
    signer.identity = std::move(found);
  }
  // A signer that has found no room for its key asks again after as many signatures.
  const bool signs_much = signer.signatures % crypto::PrecomputedKey::WorthAfter() == 0;
  const bool has_key = signer.identity && signer.identity->validation() && !signer.identity->is_anonymous();
  if (signs_much && has_key && !signer.identity->key().precomputed()) {
    if (auto key = Precompute(signer.identity->certificate()->public_key())) {
      signer.identity = signer.identity->With(std::move(key));
    }
  }
  return signer.identity;
}

void SignatureChecker::Forget() {
  signers_.clear();
  signatures_ = 0;
}

}  // namespace grapevine::validation
