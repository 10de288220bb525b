// Tells in the terminal what becomes of transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <ostream>
#include <string>

#include "committer/committer.h"
#include "dev/calls/call_log.h"

namespace grapevine::tools {

// Writes a line for each transaction that a committer commits from now on, and reports it to the log of calls. One
// executor.
class TransactionTicker {
 public:
  enum class Shown : std::uint8_t { kAll, kInvalid };

  // `find` returns the committer, or null while there is none. `calls` and `terminal` must outlive the ticker. Each
  // line begins with `prefix`.
  TransactionTicker(std::function<committer::Committer*()> find, const std::string& channel, CallLog& calls,
                    std::ostream& terminal, Shown shown, std::string prefix);
  TransactionTicker(const TransactionTicker&) = delete;
  TransactionTicker& operator=(const TransactionTicker&) = delete;

  // Says whether every committed block has been told.
  bool is_idle() const;

 private:
  void Read();

  const std::function<committer::Committer*()> find_;
  const std::string channel_;
  CallLog& calls_;
  std::ostream& terminal_;
  const Shown shown_;
  const std::string prefix_;
  std::uint64_t next_ = 0;  // block
  bool is_reading_ = false;
  base::Handle growth_;
  base::Handle read_;
};

}  // namespace grapevine::tools
