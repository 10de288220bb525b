// Responses of the Deliver methods, each read and encoded once for all who want it.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "services/block_runs.h"
#include "services/done.h"

namespace grapevine::delivery {
struct WantedRun;
}

namespace grapevine::services {

enum class ResponseForm : std::uint8_t {
  kBlock,
  kHeader,  // whole, if it is a configuration block
  kFilteredBlock,
  kOrderedBlock,  // kBlock and kHeader without what peers have found out about the transactions
  kOrderedHeader
};

// One executor; one job reads and encodes a run of blocks. Clients that wait for the same response, or come a little
// later, get the same buffer: listeners at the head of a chain cost one read, one encoding and one buffer together.
class BlockResponses {
 public:
  // `max_kept_bytes` of responses are kept for clients that come later.
  BlockResponses(const base::Environment& environment, std::size_t max_kept_bytes)
      : environment_(environment), max_kept_bytes_(max_kept_bytes) {}

  // Reads the serialised protos.DeliverResponse messages of a run of the channel's `blocks`, as delivery::RunSource
  // says. `done` runs as an event of its own; destroying the handle suppresses it.
  using Run = std::vector<base::Bytes>;
  base::Handle ReadRun(const std::string& channel, const VisitRun& blocks, const delivery::WantedRun& wanted,
                       ResponseForm form, Done<Run> done);
  // Drops the responses and the jobs of a channel for which no client waits any more.
  void Forget(const std::string& channel);

 private:
  struct Key {
    std::string channel;
    ResponseForm form = ResponseForm::kBlock;
    std::uint64_t first = 0;

    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Pending {
    base::Handle work;
    bool is_kept = false;
    std::uint64_t next_id = 0;
    std::map<std::uint64_t, Done<Run>> waiting;
  };

  Run FindKept(const Key& key, std::uint64_t last) const;
  void Complete(const Key& key, const base::Result<Run>& run);
  void Keep(const Key& key, const Run& run);

  base::Environment environment_;
  std::size_t max_kept_bytes_;
  std::map<Key, std::shared_ptr<Pending>> pending_;
  std::map<Key, Run> kept_;
  std::deque<Key> kept_order_;  // oldest first
  std::size_t kept_bytes_ = 0;
};

}  // namespace grapevine::services
