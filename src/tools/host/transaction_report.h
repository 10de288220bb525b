// What became of a transaction, as a running node's follower or a remote ledger knows it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "follower/judged_blocks.h"
#include "validation/transaction.h"

namespace grapevine::app {

// Returns the JSON that admin_protocol.h describes, for the first transaction with this id, or with the only id
// that begins so, or at "BLOCK.TRANSACTION". kNotFound says up to which height it was looked for. Blocks on the disk.
base::Result<nlohmann::json> DescribeTransaction(const follower::JudgedState& blocks, const std::string& channel,
                                                 const std::string& typed_id, bool is_whole);
base::Result<nlohmann::json> DescribeTransactionAt(const follower::JudgedState& blocks, const std::string& channel,
                                                   state::Version place, bool is_whole);
// {"mspId", "subject"} of a serialised identity; both empty if it is none.
nlohmann::json DescribeIdentity(base::ByteView serialized);
// Returns the transaction's timestamp, which its client may set to anything. Empty if it is not a valid time.
std::string TimeOf(const validation::Transaction& transaction);
// Returns what the chaincode was called with, the function first; nothing if that cannot be told.
std::vector<std::string> ArgumentsOf(const validation::Transaction& transaction);
std::string FunctionOf(const validation::Transaction& transaction);
// Returns what the chaincode has answered.
std::string ResponseOf(const validation::Transaction& transaction);

}  // namespace grapevine::app
