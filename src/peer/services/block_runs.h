// Reads a run of a channel's blocks and encodes it in the same job. Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/workers.h"
#include "committer/channel_view.h"
#include "ledger/block_run.h"
#include "services/done.h"
#include "services/ordered_channel.h"

namespace grapevine::services {

// Gives `use` a run that begins with block `first` and ends at the latest with `last`, which is below the height, or
// the error of the first block. `use` may run on any thread. Then `done` runs as an event of its own; destroying the
// handle suppresses it.
using UseRun = std::move_only_function<void(base::Result<ledger::BlockRun>)>;
using VisitRun = std::function<base::Handle(std::uint64_t first, std::uint64_t last, UseRun use, base::Task done)>;

// The results borrow the arguments. A block that is not in the ledger yet is a run of its own.
VisitRun RunsOf(const committer::ChannelView& channel);
VisitRun RunsOf(base::Workers& workers, OrderedChannel& channel);

// Passes such a run to `encode` on a worker, and its result to `done`.
template <typename T, typename Encode>
base::Handle EncodeRun(const VisitRun& visit, std::uint64_t first, std::uint64_t last, Encode encode,
                       Done<std::vector<T>> done) {
  const auto result = std::make_shared<base::Result<std::vector<T>>>();
  return visit(
      first, last,
      [result, encode = std::move(encode)](base::Result<ledger::BlockRun> run) mutable {
        *result = run ? encode(*run) : std::unexpected(run.error());
      },
      [result, done = std::move(done)]() mutable { done(std::move(*result)); });
}

// Passes each block of such a run to `encode`. The result ends before a block that fails, unless that is the first.
template <typename T, typename Encode>
base::Handle EncodeEachBlock(const VisitRun& visit, std::uint64_t first, std::uint64_t last, Encode encode,
                             Done<std::vector<T>> done) {
  auto each = [encode = std::move(encode)](ledger::BlockRun& run) -> base::Result<std::vector<T>> {
    std::vector<T> all;
    all.reserve(run.blocks.size());
    for (ledger::BlockView& block : run.blocks) {
      base::Result<T> one = encode(block);
      if (!one && !all.empty()) break;
      if (!one) return std::unexpected(one.error());
      all.push_back(std::move(*one));
    }
    return all;
  };
  return EncodeRun<T>(visit, first, last, std::move(each), std::move(done));
}

}  // namespace grapevine::services
