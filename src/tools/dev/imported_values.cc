#include "dev/imported_values.h"

#include "datafolder/data_folder.h"
#include "node/channel.h"
#include "privatestore/store/imported_sets.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Reads the sets that wait in a running peer's store.
struct WaitingSetsReader : privatestore::CommittedReader {
  Result<std::optional<std::uint64_t>> FindBlock(const std::string& channel, std::uint64_t first) const {
    return privatestore::ImportedSets(*index_, channel).FindBlock(first);
  }
};

// Returns whether the peer has taken all imported sets. None waits below block `first`, which it raises.
Result<bool> HasTakenImports(const DevNodes& nodes, std::size_t peer, const std::string& channel,
                             std::uint64_t& first) {
  const privatedata::PrivateData* store = nullptr;
  if (nodes.FindCommitter(peer, channel) != nullptr) store = nodes.peer(peer).FindChannel(channel)->private_data();
  if (store == nullptr) return Fail(ErrorCode::kUnavailable, "it no longer serves the channel");
  if (store->health().is_failing()) return Fail(ErrorCode::kIo, "{}", store->health().trouble());
  GRAPEVINE_ASSIGN(const auto& block, WaitingSetsReader{store->reader()}.FindBlock(channel, first));
  first = block.value_or(first);
  return !block.has_value();
}

}  // namespace

Result<void> ImportAtPeers(const DevWorld& world, const std::string& channel, const ImportValues& add) {
  for (const std::string& name : world.plan.channel(channel).peers) {
    const auto data = datafolder::DataFolder::Open(world.files, world.layout.Node(name) + "/data");
    const std::string& organization = world.plan.peers[world.plan.PeerIndex(name)].msp_id;
    const auto added = data ? add(organization, (*data)->private_data()) : std::unexpected(data.error());
    if (!added) return base::Wrap(added.error(), "the private values of {}", name);
  }
  return {};
}

// A peer takes the values when it looks at the keys of its snapshot, which it does in the background.
Result<void> AwaitImports(const DevWorld& world, const DevNodes& nodes, const std::string& channel) {
  const base::Handle notes =
      NoteWhileWaiting(world.waiter.loop(), [&] { world.Say("Waiting: the peers store the private values"); });
  for (const std::size_t i : nodes.PeersIn(channel)) {
    Result<bool> taken = false;
    std::uint64_t first = 0;
    const auto is_over = [&] { return (taken = HasTakenImports(nodes, i, channel, first)).value_or(true); };
    GRAPEVINE_TRY(world.waiter.Until(is_over, Waiter::kForever, "a peer"));
    if (!taken) return base::Wrap(taken.error(), "the private values of {}", world.plan.peers[i].name);
  }
  return {};
}

}  // namespace grapevine::tools
