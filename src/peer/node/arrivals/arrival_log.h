// When each new block came to this node, and from whom: what the page of the network tells about the way of a block
// (docs/operate/monitoring.md#the-network-in-a-browser).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"
#include "channel/gossip_service.h"
#include "ledger/block_sink.h"
#include "wire/pki_id.h"

namespace grapevine::node {

enum class ArrivalWay : std::uint8_t { kUnknown, kOrderer, kGossip, kStateTransfer };

// A block is here and verified; others have it from here only later.
struct BlockArrival {
  base::SteadyTime time;
  std::string channel;
  std::uint64_t number = 0;
  ArrivalWay way = ArrivalWay::kUnknown;
  wire::PkiId peer{};        // the sender, if it came by gossip
  base::Endpoint orderer{};  // the sender, if it came from the ordering service
};

struct ArrivalLogConfig {
  base::Duration patience = std::chrono::minutes(1);  // without a reader: then it writes no more, and forgets
  std::size_t max_arrivals = 2000;                    // only the newest are kept
};

// Records only while it has a reader. One executor.
class ArrivalLog {
 public:
  // `executor` and `gossip` must outlive this object.
  ArrivalLog(base::Executor& executor, channel::GossipService& gossip, ArrivalLogConfig config = {})
      : executor_(executor), gossip_(gossip), config_(config) {}
  ArrivalLog(const ArrivalLog&) = delete;
  ArrivalLog& operator=(const ArrivalLog&) = delete;

  struct News {
    std::vector<BlockArrival> arrivals;
    std::uint64_t next = 0;  // the cursor for the next Read
  };
  // Everything from `next` on, in order of time; 0: all that is kept.
  News Read(std::uint64_t next);
  bool is_read() const { return is_read_; }
  // Records a block that did not come by gossip, if the log has a reader. `orderer` is the orderer that this node pulls
  // from, if any.
  void Add(const std::string& channel, std::uint64_t number, ledger::BlockOrigin origin, const base::Endpoint& orderer);

 private:
  void Subscribe();
  void Append(BlockArrival arrival);
  void Forget();

  base::Executor& executor_;
  channel::GossipService& gossip_;
  const ArrivalLogConfig config_;
  bool is_read_ = false;
  std::uint64_t first_ = 0;  // the place of arrivals_.front() among all that were ever written
  std::deque<BlockArrival> arrivals_;
  channel::AcceptedMessages blocks_;
  base::Handle end_;
};

}  // namespace grapevine::node
