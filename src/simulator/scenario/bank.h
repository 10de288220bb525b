// The rules of the scenarios' chaincode, a bank. They are pure functions, so that both the chaincode (bank_launcher.h)
// and the checker's model (ledger_model.h) can run them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"

namespace grapevine::scenario {

inline constexpr char kBank[] = "bank";
inline constexpr char kBankPackage[] = "bank:1";
inline constexpr char kOtherBankPackage[] = "bank:2";  // Upgrades alternate between the two packages.
inline constexpr char kBankCollection[] = "vaults";

// The keys that begin with "p" are in the collection.
inline bool IsPrivateKey(std::string_view key) { return key.starts_with('p'); }

// One invocation of the chaincode.
struct Operation {
  enum class Function : std::uint8_t {
    kBalance,   // Returns the accounts `first` and `second`.
    kList,      // Returns the keys that begin with `first`. It reads them twice.
    kTransfer,  // Moves `amount` from `first` to `second`. An account that does not exist has no money.
    kOpen,      // Writes `size` bytes to the new key `first`, and `amount` bytes to `second` if that is set.
    kPurge,     // Purges `first`.
    kProtect,   // Sets the key-level policy of `first` to `second`, without writing its value.
  };
  Function function = Function::kBalance;
  std::string first{};
  std::string second{};
  std::uint64_t amount = 0;
  std::uint64_t size = 0;
  base::Duration pause{};  // The chaincode is busy for this long before each of its messages.

  bool is_query() const { return function <= Function::kList; }
  bool is_range() const { return function == Function::kList; }
  bool is_private() const { return IsPrivateKey(first); }
  // Returns the longest time for which one execution is busy.
  base::Duration busy() const { return 5 * pause; }
};

// An operation is the only argument of its proposal.
std::string EncodeOperation(const Operation& operation);
Operation DecodeOperation(base::ByteView argument);

struct BankWrite {
  std::string key;
  std::string value;  // If this is empty, the key is purged.
  bool is_policy = false;
};

// Returns the keys that an operation reads, or the prefixes of its ranges.
std::vector<std::string> KeysRead(const Operation& operation);
// Returns what an operation writes after it has read `values`, one for each of KeysRead.
std::vector<BankWrite> WritesAfter(const Operation& operation, const std::vector<std::string>& values);
// Returns the answer to a query that has read `values`. The value of a range is the concatenation of its rows.
std::string AnswerAfter(const std::vector<std::string>& values);
std::string RowText(std::string_view key, std::string_view value);

}  // namespace grapevine::scenario
