// A chain that Fabric peers have validated, recorded in a folder (tests/data/validation/README.md): to be validated
// again and compared.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "state/block_step.h"
#include "state/state_reader.h"
#include "state/update_batch.h"
#include "validation/chain_validator.h"

namespace grapevine::validation::testing {

// The ids of validated blocks, as a ledger knows them.
class TransactionIds {
 public:
  void Add(const base::Bytes& block);
  FindTransactionId Finder() const;
  std::set<std::string> All() const;

 private:
  std::map<std::string, std::uint64_t, std::less<>> first_block_;
};

// The block with other content in the two metadata slots that a validating peer fills.
base::Bytes WithSlots(const base::Bytes& block, base::ByteView codes, base::ByteView commit_hash);

class GoldenFolder {
 public:
  // Throws if it cannot be read.
  explicit GoldenFolder(const std::filesystem::path& folder);

  // As orderers deliver them: what the peers stored in slots 2 and 4 is gone.
  const std::vector<base::Bytes>& blocks() const { return blocks_; }
  state::StateDatabase database() const { return database_; }
  std::string channel() const { return index_.at("channel"); }

  // The first difference from what was recorded, in words; empty if there is none.
  std::string Compare(const state::BlockChanges& changes) const;
  std::string CompareFinalState(const state::StateReader& state) const;
  // The ids of all transactions, as the peers put them into a snapshot.
  std::set<std::string> RecordedIds() const;
  // Validates the whole chain with the state in memory.
  std::string ValidateAll() const;

 private:
  std::filesystem::path folder_;
  nlohmann::json index_;
  std::vector<base::Bytes> blocks_;
  state::StateDatabase database_ = state::StateDatabase::kLevelDb;
};

}  // namespace grapevine::validation::testing
