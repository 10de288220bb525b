// Whether the endorsements of a block's transactions satisfy the policies of what they write: of chaincodes, of
// collections and of single keys (docs/protocol/validation.md#endorsement-policies).
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <span>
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

  // Whether the transaction may write what it writes in a namespace whose chaincode has this policy. Transactions in
  // ascending order: a key's policy depends on earlier transactions. kInvalid: the protocol does not define the answer.
  base::Result<bool> MayWrite(std::size_t transaction, base::ByteView name_space, const ChaincodeDefinition& definition,
                              const msp::PolicyPtr& policy);
  // Reports that the transaction repeats the id of an earlier block, so that it changes no key's policy.
  void NoteDuplicate(std::size_t transaction) { duplicates_.insert(transaction); }
  // Returns the reason of each refusal since the last call, in order.
  std::vector<PolicyFailure> TakeFailures() { return std::exchange(failures_, {}); }

 private:
  // Namespace, collection or nothing, key or its hash.
  using Key = std::tuple<base::ByteView, base::ByteView, base::ByteView>;
  // What MayWrite looks at for one transaction and namespace.
  struct Question;

  void NoteMetadataWrites(std::size_t transaction);
  base::Result<bool> Answer(Question& question);
  base::Result<bool> MayWriteKey(Question& question, base::ByteView collection, base::ByteView key);
  // Whether an earlier transaction of the block has changed who may write the key.
  base::Result<bool> HasNewPolicy(const Question& question, base::ByteView collection, base::ByteView key) const;
  // The key's own policy; empty if it has none.
  base::Result<std::string> PolicyOfKey(base::ByteView name_space, base::ByteView collection, base::ByteView key) const;
  // Returns null if the policy of the chaincode applies.
  base::Result<msp::PolicyPtr> PolicyOfCollection(const Question& question, base::ByteView collection);

  const PreparedBlock& block_;
  Rules rules_;
  const state::StateReader& state_;
  PolicyResolver& policies_;
  std::map<Key, std::vector<std::size_t>> metadata_writes_;  // by whom, ascending
  std::set<std::size_t> duplicates_;
  // The namespaces that were asked for in each transaction, with the answer.
  std::vector<std::map<base::ByteView, bool>> answers_;
  // The first transactions on whose writes later ones cannot depend, because nobody can tell them.
  std::size_t first_without_action_;
  std::size_t first_undecodable_;
  std::vector<PolicyFailure> failures_;
};

}  // namespace grapevine::validation
