// Whether the endorsements of a block's transactions satisfy the policies of what they write: of chaincodes, of
// collections and of single keys (docs/protocol/validation.md#endorsement-policies).
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/policy.h"
#include "state/state_reader.h"
#include "validation/chaincode_definitions.h"
#include "validation/policy_failure.h"
#include "validation/policy_resolver.h"
#include "validation/prepared_block.h"

namespace grapevine::validation {

// Validates one block. The block and the other arguments must outlive it. One thread.
class EndorsementValidator {
 public:
  EndorsementValidator(const PreparedBlock& block, Rules rules, const state::StateReader& state,
                       PolicyResolver& policies);

  // Returns whether the transaction may write what it writes in a namespace whose chaincode has this policy. Ask for
  // transactions in ascending order, because a key's policy depends on earlier ones. An earlier transaction that was
  // not asked for in a namespace changes no policy there. kInvalid means that a signature cannot be judged.
  base::Result<bool> MayWrite(std::size_t transaction, base::ByteView name_space, const ChaincodeDefinition& definition,
                              const msp::PolicyPtr& policy);
  // Fails with kInvalid if the transaction may write only on the assumption that an undetermined change of a key's
  // policy does not count.
  base::Result<void> CheckDetermined(std::size_t transaction) const;
  // Reports that the transaction has its code, so that further answers for it are no reasons for TakeFailures.
  void NoteRefusal(std::size_t transaction) { refused_ = transaction; }
  // Reports that it is not determined whether the transaction's changes of key policies in the namespace count.
  void NoteUndetermined(std::size_t transaction, base::ByteView name_space);
  // Returns the reason of each refusal since the last call, in order.
  std::vector<PolicyFailure> TakeFailures() { return std::exchange(failures_, {}); }

 private:
  // Namespace, collection or nothing, key or its hash.
  using Key = std::tuple<base::ByteView, base::ByteView, base::ByteView>;
  // What MayWrite looks at for one transaction and namespace.
  struct Question;
  // Describes a namespace in which a transaction may write.
  struct Permission {
    // The permission is not determined if this is set. It is the transaction that causes the doubt.
    std::optional<std::size_t> doubt;
  };

  void NoteMetadataWrites(std::size_t transaction);
  base::Result<bool> Answer(Question& question);
  base::Result<bool> MayWriteKey(Question& question, base::ByteView collection, base::ByteView key);
  // Returns whether an earlier transaction of the block has certainly changed who may write the key. One that may have
  // done so becomes the question's doubt.
  bool HasNewPolicy(Question& question, base::ByteView collection, base::ByteView key) const;
  // The key's own policy; empty if it has none.
  base::Result<std::string> PolicyOfKey(base::ByteView name_space, base::ByteView collection, base::ByteView key) const;
  // Returns null if the policy of the chaincode applies.
  msp::PolicyPtr PolicyOfCollection(const Question& question, base::ByteView collection);

  const PreparedBlock& block_;
  Rules rules_;
  const state::StateReader& state_;
  PolicyResolver& policies_;
  std::map<Key, std::vector<std::size_t>> metadata_writes_;        // by whom, ascending
  std::vector<std::map<base::ByteView, Permission>> permissions_;  // by transaction and namespace
  std::optional<std::size_t> refused_;
  std::vector<PolicyFailure> failures_;
};

}  // namespace grapevine::validation
