// A simple model of a channel's world state at every height. It executes the clients' transactions one after another,
// in the order of the blocks, and shares no code with a peer's validation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scenario/history.h"

namespace grapevine::scenario {

// Describes writes in the order of their keys. The values of private keys must be hashes, as in a transaction.
std::string DescribeWrites(const std::vector<BankWrite>& writes);

class LedgerModel {
 public:
  // What a key holds from one transaction or expiry on.
  struct Change {
    state::Version version{};
    std::string value{};                 // It is empty if the key was purged or has expired.
    const ClientCall* origin = nullptr;  // the endorsement that has written the value
    std::uint64_t origin_block = 0;      // A later key-level policy changes the version, but not this.
  };
  struct Transaction {
    const ClientCall* endorsement = nullptr;
    std::uint64_t block = 0;
    bool is_valid = false;
    std::string writes{};  // what a whole execution writes at this place of the chain
  };
  // Returns whether an execution sees a key.
  using Filter = std::function<bool(const std::string& key, const Change& change)>;

  // `history` must outlive it.
  explicit LedgerModel(const ClientHistory& history);

  // Returns the clients' transactions in the order of the chain, each id once.
  const std::vector<Transaction>& transactions() const { return transactions_; }
  // Returns the changes of a key, oldest first.
  const std::vector<Change>& ChangesOf(const std::string& key) const;
  // Returns whether a key that the operation reads differs between two heights.
  bool HasChanged(const Operation& operation, std::uint64_t lowest, std::uint64_t highest) const;
  // Returns whether the holders of a private value have purged it, or let it expire, at `height`.
  bool IsRemoved(const std::string& key, const Change& change, std::uint64_t height) const;
  // Returns whether a block from `first` to below `end` purges a private key, or lets a private write expire.
  bool RemovesPrivateData(std::uint64_t first, std::uint64_t end) const;
  // Returns the ClientCall::result of an operation after `height` blocks.
  std::string Execute(const Operation& operation, std::uint64_t height, const Filter& sees = {}) const;
  // Returns the number of blocks that existed at `time`.
  std::uint64_t HeightAt(base::Duration time) const;

 private:
  // Returns null if the key does not exist after `height` blocks.
  const Change* Find(const std::string& key, std::uint64_t height) const;
  std::vector<std::string> Read(const Operation& operation, std::uint64_t height, const Filter& sees) const;
  // `new_policies` has the keys whose policies earlier transactions of the block set.
  void Commit(const ClientCall& endorsement, state::Version version, std::set<std::string>& new_policies);

  const ClientHistory& history_;
  std::map<std::string, std::vector<Change>> changes_;
  std::vector<Transaction> transactions_;
};

}  // namespace grapevine::scenario
