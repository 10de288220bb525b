// What a validated block means for clients that wait for a transaction, or for events of a chaincode.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace grapevine::services {

struct BlockOutcome {
  struct Transaction {
    std::size_t position = 0;  // in the block
    std::uint8_t code = 0;
    bool writes_private_data = false;  // false if it is invalid
  };
  // The events that one chaincode emitted in valid transactions, in the order of the block. Events without name are
  // left out.
  struct Events {
    struct Start {
      std::size_t position = 0;  // the transaction's position
      std::size_t offset = 0;    // its event's offset in `response`
    };
    base::Bytes response;  // serialised gateway.ChaincodeEventsResponse
    std::vector<Start> starts;
  };

  std::uint64_t number = 0;
  std::unordered_map<std::string, Transaction> transactions;  // by id; of equal ids the first
  std::map<std::string, Events> events;                       // by chaincode
};
using BlockOutcomePtr = std::shared_ptr<const BlockOutcome>;

// Reads the outcome of a serialised common.Block that has its codes. Pure function, any thread. kCorrupt if there is
// not a code for each transaction.
base::Result<BlockOutcomePtr> ReadOutcome(base::ByteView block);
// Does the same with a parsed block.
base::Result<BlockOutcomePtr> OutcomeOfView(const ledger::BlockView& view);
// Does the same with these validation codes, whatever the block's metadata says.
base::Result<BlockOutcomePtr> ReadOutcomeWithCodes(base::ByteView block, base::ByteView codes);

// The serialised gateway.ChaincodeEventsResponse with the events of `chaincode` in transactions from `position` on;
// empty if there are none. Shares the outcome's buffer.
base::Bytes EventsFrom(const BlockOutcome& outcome, const std::string& chaincode, std::size_t position);

}  // namespace grapevine::services
