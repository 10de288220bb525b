// Finds what goes wrong only when transactions share a block, which they rarely do in a development network: keys that
// many transactions read and write, and queries that peers do not repeat when they validate. Pure logic.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "dev/calls/effects.h"

namespace grapevine::app::check {

inline constexpr std::size_t kHotKeyTransactions = 5;
// Beyond this number, keys that only one transaction has used are forgotten.
inline constexpr std::size_t kMaxCountedKeys = 200'000;
inline constexpr std::size_t kMaxListedHotKeys = 10;

class ConflictRisks {
 public:
  // Takes a submitted transaction; `call` is its chaincode and function. Returns the warnings that are new.
  std::vector<std::string> Add(const std::string& channel, const std::string& call, const Effects& effects);
  // Begins to count again, because the transactions so far and those to come are not on one chain.
  void Restart();
  // Returns the lines for the summary.
  std::string Lines() const;

 private:
  using Key = std::tuple<std::string, std::string, std::string, std::string>;  // channel, chaincode, collection, key

  void AddKeys(const std::string& channel, const Effects& effects, std::vector<std::string>& warnings);

  std::map<Key, std::size_t> counts_;
  std::map<Key, std::size_t> hot_keys_;         // the highest count of each
  std::map<std::string, std::size_t> queries_;  // transactions, by the line that describes them
};

}  // namespace grapevine::app::check
