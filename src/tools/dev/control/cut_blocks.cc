#include "dev/control/cut_blocks.h"

#include <algorithm>

#include "committer/committer.h"

namespace grapevine::tools {

using base::Result;

namespace {

// An administrator may have added channels that the plan does not have.
bool IsPeerBehind(const DevWorld& world, const DevNodes& nodes, std::size_t index, const std::string& channel,
                  std::uint64_t height) {
  if (nodes.IsInMaintenance(channel)) return false;
  const committer::Committer* const committer = nodes.FindCommitter(index, channel);
  if (committer == nullptr || committer->shown().height >= height || committer->status().is_trouble()) return false;
  return std::ranges::count(world.plan.channels, channel, &DevChannel::name) == 0 ||
         std::ranges::count(nodes.PeersIn(channel), index) > 0;
}

}  // namespace

std::size_t CountWaitingTransactions(const DevNodes& nodes) {
  std::size_t count = 0;
  if (nodes.orderer() == nullptr) return count;
  for (const std::string& channel : nodes.orderer()->Channels())
    count += nodes.orderer()->FindChain(channel)->pending();
  return count;
}

Result<std::vector<CutBlock>> CutBlocks(const DevWorld& world, const DevNodes& nodes) {
  std::vector<CutBlock> blocks;
  for (const std::string& channel : nodes.orderer()->Channels()) {
    ordering::Chain& chain = *nodes.orderer()->FindChain(channel);
    if (chain.pending() == 0) continue;
    blocks.push_back({.channel = channel, .number = chain.cut_height(), .transactions = chain.pending()});
    chain.Cut();
  }
  GRAPEVINE_TRY(AwaitCommits(world, nodes));
  return blocks;
}

Result<void> AwaitCommits(const DevWorld& world, const DevNodes& nodes, base::Duration limit) {
  for (const std::string& channel : nodes.orderer()->Channels()) {
    const ordering::Chain* const chain = nodes.orderer()->FindChain(channel);
    const std::uint64_t height = chain == nullptr ? 0 : chain->cut_height();
    for (std::size_t i = 0; i < world.plan.peers.size(); ++i) {
      const auto is_done = [&] { return !IsPeerBehind(world, nodes, i, channel, height); };
      if (is_done()) continue;
      const std::string what =
          fmt::format("{} to commit block {} of channel {}", world.plan.peers[i].name, height - 1, channel);
      const base::Handle notes = NoteWhileWaiting(world.waiter.loop(), [&] { world.Say("Waiting for " + what); });
      GRAPEVINE_TRY(world.waiter.Until(is_done, limit, what));
    }
  }
  return {};
}

}  // namespace grapevine::tools
