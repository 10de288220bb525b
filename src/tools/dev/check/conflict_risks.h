// Finds what goes wrong only when transactions share a block, which they rarely do in a development network: keys that
// many transactions read and write, ranges whose keys change, and queries that peers do not repeat when they validate.
// Pure logic.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "dev/calls/effects.h"
#include "dev/check/findings.h"

namespace grapevine::tools::check {

inline constexpr std::size_t kHotKeyTransactions = 5;
// Beyond this number, ranges and the keys that only one transaction has used are forgotten.
inline constexpr std::size_t kMaxCountedKeys = 200'000;

class ConflictRisks {
 public:
  // Takes a submitted transaction. Returns at most one finding of each kind.
  std::vector<Finding> Add(const std::string& channel, const Effects& effects);
  // Begins to count again, because the transactions so far and those to come are not on one chain.
  void Restart();

 private:
  // It has channel and chaincode, followed by collection and key, or by the two ends of a range.
  using Key = std::tuple<std::string, std::string, std::string, std::string>;
  struct SeenRange {
    std::size_t keys_hash = 0;
    bool is_extended = false;  // The transaction that read it has added a key to it.
  };

  std::optional<Finding> AddKeys(const std::string& channel, const Effects& effects);
  std::optional<Finding> AddRanges(const std::string& channel, const Effects& effects);

  std::map<Key, std::size_t> counts_;
  std::map<Key, SeenRange> ranges_;  // as the last transaction that writes has read them
};

}  // namespace grapevine::tools::check
