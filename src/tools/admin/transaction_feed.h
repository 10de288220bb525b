// Answers clients that follow the transactions of a channel (admin_protocol.h, Transactions): at once if there are new
// ones, otherwise when the next block is validated. A waiting client costs nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "base/executor.h"
#include "base/transport.h"
#include "client/decoding/transaction_lines.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

struct TransactionFeedConfig {
  std::size_t max_calls = 100;  // at a time, of all channels
  // Then a call is answered without a transaction: its client may be gone. Shorter than the time after which clients
  // ask whether the node is there.
  base::Duration longest_wait = std::chrono::seconds(50);
  FeedBounds bounds;
};

// One executor; destroying it refuses the calls that wait.
class TransactionFeed {
 public:
  // `executor` and `peer` are borrowed and must outlive this object.
  TransactionFeed(base::Executor& executor, runtime::RealPeer& peer, TransactionFeedConfig config = {})
      : executor_(executor), peer_(peer), config_(config) {}
  ~TransactionFeed();
  TransactionFeed(const TransactionFeed&) = delete;
  TransactionFeed& operator=(const TransactionFeed&) = delete;

  void Serve(std::shared_ptr<base::UnaryCall> call);

 private:
  struct Waiting {
    std::shared_ptr<base::UnaryCall> call;
    FeedQuestion question;
    base::Handle growth;
    base::Handle deadline;
    base::Handle read;
    bool is_reading = false;
  };

  void Go(std::uint64_t id);
  void End(std::uint64_t id, const base::Result<FeedLines>& lines);

  base::Executor& executor_;
  runtime::RealPeer& peer_;
  TransactionFeedConfig config_;
  std::map<std::uint64_t, Waiting> calls_;
  std::uint64_t next_call_ = 0;
};

}  // namespace grapevine::tools
