// Tells in the terminal what becomes of transactions.
#pragma once

#include <cstdint>
#include <ostream>

#include "follower/follower.h"

namespace grapevine::app {

// Writes a line for each transaction that `follower` judges from now on. One executor.
class TransactionTicker {
 public:
  enum class Shown : std::uint8_t { kAll, kInvalid };

  // `follower` and `terminal` must outlive it.
  TransactionTicker(follower::Follower& follower, std::ostream& terminal, Shown shown);
  TransactionTicker(const TransactionTicker&) = delete;
  TransactionTicker& operator=(const TransactionTicker&) = delete;

 private:
  void Read();

  follower::Follower& follower_;
  std::ostream& terminal_;
  const Shown shown_;
  std::uint64_t next_;  // block
  bool is_reading_ = false;
  base::Handle growth_;
  base::Handle read_;
};

}  // namespace grapevine::app
