// What became of a transaction, as a running node's committer or a remote ledger knows it.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/validated_blocks.h"
#include "ledger/block.h"
#include "validation/transaction.h"

namespace grapevine::tools {

struct ConflictSources;

// A validated block, taken apart. The views borrow from the bytes, which copies share.
struct BrowsedBlock {
  base::Bytes bytes;
  ledger::BlockView view;
  base::ByteView codes;  // one for each transaction

  // Blocks on the disk. kNotFound says which blocks the ledger has.
  static base::Result<BrowsedBlock> Read(const committer::StateView& blocks, std::uint64_t number);
  // Also fails with kNotFound if the block has no transaction at `place`.
  static base::Result<BrowsedBlock> ReadAt(const committer::StateView& blocks, state::Version place);
  std::uint8_t code(std::size_t index) const { return static_cast<std::uint8_t>(codes[index]); }
};

// Returns the JSON that admin_protocol.h describes, for the first transaction with this id, or with the only id
// that begins so, or at "BLOCK.TRANSACTION". kNotFound says up to which height it was looked for. Blocks on the disk.
base::Result<nlohmann::json> DescribeTransaction(const committer::StateView& blocks, const std::string& channel,
                                                 const std::string& typed_id, bool is_whole,
                                                 const ConflictSources& sources);
base::Result<nlohmann::json> DescribeTransactionAt(const committer::StateView& blocks, const std::string& channel,
                                                   state::Version place, bool is_whole, const ConflictSources& sources);
// {"mspId", "subject"} of a serialised identity; both empty if it is none. An anonymous one also has the "unit" and
// "role" that it claims.
nlohmann::json DescribeIdentity(base::ByteView serialized);
// Returns the common name of a described identity, or its whole subject if it has none.
std::string ShortSubject(const nlohmann::json& identity);
// Returns the transaction's timestamp, which its client may set to anything. Empty if it is not a valid time.
std::string TimeOf(const validation::Transaction& transaction);
// Returns what the chaincode was called with, the function first; nothing if that cannot be told.
std::vector<std::string> ArgumentsOf(const validation::Transaction& transaction);
std::string FunctionOf(const validation::Transaction& transaction);
// Returns what the chaincode has answered.
std::string ResponseOf(const validation::Transaction& transaction);

}  // namespace grapevine::tools
