// The newest transactions of a development network, for its page (docs/development.md#the-page).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "follower/follower.h"

namespace grapevine::app {

struct TransactionListBounds {
  std::size_t transactions = 200;
  std::size_t read_bytes = 64UL << 20;  // of blocks
  std::size_t rows = 100;               // of one transaction's arguments, reads and writes each
  std::size_t value_bytes = 2000;       // of what a row shows
};

// Returns the newest transactions, the newest first: [{"block", "transaction", "id", "time", "valid", "codeName",
// "reasons", "creator", "endorsers", "chaincode", "function", "arguments", "reads", "writes", "event"}]. Rows of reads
// and writes are {"place", "key", "text", "stale"}. All texts are printable. Blocks on the disk.
nlohmann::json ListTransactions(const follower::JudgedBlocks& blocks, const TransactionListBounds& bounds = {});

// Reads only while a page asks. One executor.
class TransactionList {
 public:
  // `find` returns the follower, or null while there is none. `generation` differs from that of every earlier list at
  // the same address, whose chain may have been another one.
  TransactionList(std::function<follower::Follower*()> find, std::string generation)
      : find_(std::move(find)), generation_(std::move(generation)) {}

  // Returns {"next": the cursor of the next question, "behind": whether a newer list is being read, "transactions":
  // absent if `cursor` is that of this list}.
  std::string Answer(std::string_view cursor);
  // Runs `ready` when the list has the blocks that are committed now, or at the end of a read that is under way. It may
  // run within this call. Destroying the handle cancels.
  base::Handle WhenRead(base::Task ready);

 private:
  void ReadIfBehind();

  const std::function<follower::Follower*()> find_;
  const std::string generation_;
  std::uint64_t height_ = 0;  // of the list
  std::string list_ = "[]";
  bool is_reading_ = false;
  std::vector<std::weak_ptr<base::Task>> waiting_;
  base::Handle read_;
};

}  // namespace grapevine::app
