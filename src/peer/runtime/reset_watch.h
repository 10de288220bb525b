// Ledgers that were rolled back or reset, until they have the blocks again that they had.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/environment.h"

namespace grapevine::datafolder {
class DataFolder;
}

namespace grapevine::runtime {

class RealPeer;

// One executor.
class ResetWatch {
 public:
  // Borrowed, and must outlive it.
  explicit ResetWatch(RealPeer& peer, base::Logger log = {}) : peer_(peer), log_(std::move(log)) {}

  // Looks for marks in the ledgers' folders. Call it once, before the peer runs. `data` and `workers` are borrowed; the
  // workers must have ended their jobs when `data` goes.
  void Begin(datafolder::DataFolder& data, base::Workers& workers);
  // The peer takes part in a channel from now on, for the first time or again.
  void Follow(const std::string& channel);
  // Whether all that the peer is in are complete, and validated.
  bool is_over() const;
  // Says why the channel keeps the peer from endorsing, and what ends that. Empty if it does not.
  std::string Describe(const std::string& channel) const;

 private:
  struct Reset {
    std::uint64_t height = 0;  // the height that the ledger had
    std::string mark;          // the path of the file that has the height
    std::string failure;       // why that file cannot be read; empty if it can
    base::Handle next;         // growth, then the removal of the mark
  };

  void Look(const std::string& channel);
  bool IsComplete(const std::string& channel, std::uint64_t height) const;

  RealPeer& peer_;
  base::Logger log_;
  datafolder::DataFolder* data_ = nullptr;
  base::Workers* workers_ = nullptr;
  std::map<std::string, Reset> resets_;  // by channel
};

}  // namespace grapevine::runtime
