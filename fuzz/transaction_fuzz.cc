// Arbitrary bytes as a block of transactions and as what transactions carry: taking them apart is total.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "ledger/transaction_id.h"
#include "msp/policy.h"
#include "validation/chaincode_definitions.h"
#include "validation/key_change.h"
#include "validation/parsed_block.h"
#include "validation/policy_resolver.h"

using grapevine::validation::Code;
using grapevine::validation::Transaction;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string content(reinterpret_cast<const char*>(data), size);
  (void)grapevine::validation::ParseCollections(content);
  (void)grapevine::validation::ParseLegacyChaincode(content);
  if (grapevine::msp::IsSignaturePolicy(content)) {
    const auto manager = grapevine::msp::MspManager::Create({}).value();
    const auto policy = grapevine::msp::MakeSignaturePolicy(content, manager, grapevine::msp::PolicyVersions::kAll);
    if (policy) (void)(*policy)->EvaluateSigners({});
  }
  const auto block = grapevine::validation::ParsedBlock::Parse(grapevine::base::Bytes(content));
  if (!block) return 0;
  for (const auto envelope : block->view.transactions) {
    (void)grapevine::ledger::TransactionId(envelope);
    (void)grapevine::validation::FindKeyChange(envelope, "s", "a", {});
  }
  for (const Transaction& transaction : block->transactions) {
    (void)grapevine::validation::ParseEvent(transaction.event);
    // The validation of a good transaction relies on these.
    const bool is_complete = transaction.results && transaction.chaincode;
    if (transaction.form == Code::kValid && transaction.type == 3 && !is_complete) std::abort();
  }
  return 0;
}
