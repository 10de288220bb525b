// What an execution has read and written, taken from the requests of its chaincodes. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "endorsement/execution.h"

namespace grapevine::tools {

// The views borrow from the execution.
struct LedgerAccess {
  enum class Kind : std::uint8_t { kKey, kHash, kPolicy, kPurge, kRange, kRichQuery, kHistory, kCall };

  Kind kind = Kind::kKey;
  base::ByteView chaincode{};
  base::ByteView collection{};  // empty: the public state
  base::ByteView key{};         // or the start of a range, the text of a rich query, or the called chaincode
  base::ByteView value{};       // empty: absent or deleted; for a range its end, and for a call its function
  std::size_t rows = 0;         // that a query has returned
  base::ByteView error{};       // why the peer has refused it
  bool is_answered = true;
  std::size_t request = 0;             // the index of its exchange
  std::vector<base::ByteView> keys{};  // of the rows of a range, in their order
  bool has_more = false;               // The query has rows that the chaincode has not asked for.

  bool has_succeeded() const { return is_answered && error.empty(); }
};

struct Effects {
  std::vector<LedgerAccess> reads;   // in their order; the rows of a query follow it as reads of keys
  std::vector<LedgerAccess> writes;  // in their order; a key may be written several times
};

Effects EffectsOf(const endorsement::Execution& execution);

// Tells whether a write is about a key in the part of a range that was read.
bool IsInRange(const LedgerAccess& write, const LedgerAccess& range);
bool HasRow(const LedgerAccess& range, base::ByteView key);

// These return printable texts, and cut each key or value to `max_bytes`.
// Names what is accessed: "'asset7'", "range 'a' to 'b'", "rich query '{...}'".
std::string DescribeTarget(const LedgerAccess& access, std::size_t max_bytes);
// Names where: "basic", "basic, collection prices".
std::string DescribePlace(const LedgerAccess& access);
// Returns the value, the number of rows, or the error.
std::string DescribeResult(const LedgerAccess& access, bool is_write, std::size_t max_bytes);
// Names a request as chaincode libraries do, with its key: "PUT_STATE 'asset7'".
std::string DescribeRequest(const chaincode::Message& request);

}  // namespace grapevine::tools
