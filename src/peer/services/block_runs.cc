#include "services/block_runs.h"

#include <algorithm>

#include "ledger/ledger.h"

namespace grapevine::services {

namespace {

base::Handle VisitRunOfOneBlock(base::Workers& workers, OrderedChannel& channel, std::uint64_t number, UseRun use,
                                base::Task done) {
  auto job = std::make_unique<base::Handle>();
  base::Handle read = channel.ReadBlock(number, [&workers, job = job.get(), use = std::move(use),
                                                 done = std::move(done)](base::Result<base::Bytes> block) mutable {
    auto visit = [block = std::move(block), use = std::move(use)]() mutable {
      use(ledger::ReadRunSingly(0, 0, 0, [&](std::uint64_t) { return block; }));
    };
    *job = workers.Submit(base::WorkKind::kBlock, std::move(visit), std::move(done));
  });
  return base::Handle([read = std::move(read), job = std::move(job)]() mutable {
    read.Reset();
    job.reset();
  });
}

}  // namespace

VisitRun RunsOf(const committer::ChannelView& channel) {
  return [&channel](std::uint64_t first, std::uint64_t last, UseRun use, base::Task done) {
    return channel.ReadState(
        [first, last, use = std::move(use)](const committer::StateView& state) mutable {
          use(state.ReadRun(first, last, ledger::kRunBytes));
          return true;
        },
        [done = std::move(done)](bool) mutable { done(); });
  };
}

VisitRun RunsOf(base::Workers& workers, OrderedChannel& channel) {
  return [&workers, &channel](std::uint64_t first, std::uint64_t last, UseRun use, base::Task done) {
    const ledger::Ledger* const stored = channel.stored_blocks();
    if (stored == nullptr || first >= stored->height()) {
      return VisitRunOfOneBlock(workers, channel, first, std::move(use), std::move(done));
    }
    return workers.Run(
        base::WorkKind::kDisk,
        [reader = stored->reader(), first, last = std::min(last, stored->height() - 1),
         use = std::move(use)]() mutable {
          use(reader.ReadRun(first, last, ledger::kRunBytes));
          return true;
        },
        [done = std::move(done)](bool) mutable { done(); });
  };
}

}  // namespace grapevine::services
