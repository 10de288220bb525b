// Finds the signers of a transaction: the expensive part of validation, and the one that needs neither state nor order.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "validation/transaction.h"

namespace grapevine::validation {

// This is an endorsement by an ML-DSA key, which OpenSSL cannot verify.
struct UnverifiedEndorsement {
  std::size_t position = 0;  // the number of good endorsers before it
  msp::IdentityPtr endorser;
  base::Error reason;
};

struct TransactionSigners {
  // The transaction's creator; null unless it is a valid member of the channel and signed it.
  msp::IdentityPtr creator;
  // The endorsers whose signatures are good, each once, in their order (msp::AcceptedSigners). Looked at only if the
  // creator is good and the form of the transaction, too.
  std::vector<msp::IdentityPtr> endorsers;
  // Rules below V1_3 refuse a transaction with an endorser that is no identity at all.
  bool has_garbage_endorser = false;
  // Fabric may or may not accept these Idemix signers (docs/protocol/idemix.md#undecided-verdicts), so they are not
  // among those above. They answer principals as if it did.
  msp::IdentityPtr undecided_creator{};
  std::vector<msp::IdentityPtr> undecided_endorsers{};
  // This says why the first Idemix signer was refused or is undecided. It is empty if none was.
  std::string idemix_problem{};
  // This creator has signed the transaction, but OpenSSL cannot verify its certificate (unverified_signers.h).
  msp::IdentityPtr unverified_creator{};
  std::vector<UnverifiedEndorsement> unverified_endorsements{};
};

// One thread at a time; several of them may check the transactions of one block side by side. Remembers identities as
// long as the configuration is the same.
class SignatureChecker {
 public:
  SignatureChecker() = default;

  TransactionSigners Check(const msp::ChannelConfigPtr& config, Rules rules, const Transaction& transaction);
  // Checks many transactions at once, which is faster (crypto/verify_batch.h). `signers` has a place for each.
  void Check(const msp::ChannelConfigPtr& config, Rules rules, std::span<const Transaction> transactions,
             std::span<TransactionSigners> signers);

 private:
  // Rare signers are forgotten here when there are more than this. The process still knows the valid ones.
  static constexpr std::size_t kMaxIdentities = 1024;
  // All signers are also forgotten after this many signatures, so that an identity that no longer signs does not keep a
  // precomputed key from others.
  static constexpr std::size_t kMaxSignatures = 250000;

  struct Signer {
    msp::IdentityPtr identity;   // null if the channel's MSPs cannot deserialise it
    std::size_t signatures = 0;  // in its name, good or bad
  };

  struct Hash {
    using is_transparent = void;
    std::size_t operator()(base::ByteView bytes) const { return std::hash<base::ByteView>()(bytes); }
  };

  msp::IdentityPtr Deserialize(base::ByteView identity);
  void Forget();
  void CheckCreators(std::span<const Transaction> transactions, std::span<TransactionSigners> signers);
  void CheckEndorsers(Rules rules, std::span<const Transaction> transactions, std::span<TransactionSigners> signers);

  msp::ChannelConfigPtr config_;
  std::unordered_map<std::string, Signer, Hash, std::equal_to<>> signers_;
  std::size_t signatures_ = 0;  // their signatures so far
};

}  // namespace grapevine::validation
