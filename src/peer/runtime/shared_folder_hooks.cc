// Connects a folder that is shared with Fabric's peer to a running peer. The library `storage` does not know that peer.
#include <map>
#include <memory>
#include <string>

#include "runtime/peer.h"
#include "storage/takeover/shared_folder.h"
#include "storage/takeover/way_back.h"

namespace grapevine::runtime {

void SharedFolder::Attach(PeerHooks& hooks) {
  is_attached_ = true;
  const auto source_of = [](const ChannelStorage& storage) {
    return MirrorSource{.private_data = storage.private_data,
                        .read_block = [blocks = storage.blocks](std::uint64_t number) { return blocks.Read(number); },
                        .stop_asked = [stop = storage.stop] { return stop.stop_requested(); }};
  };
  hooks.joining = [this, source_of](const ChannelStorage& storage) {
    return way_back_->Prepare(storage.channel, source_of(storage));
  };
  // The hook owns the indexes, because a peer keeps its hooks until its last job has ended.
  using Indexes = std::map<std::string, std::unique_ptr<base::KeyValueIndex>>;
  hooks.private_data = [this, source_of, indexes = std::make_shared<Indexes>()](const ChannelStorage& storage) {
    auto& index = (*indexes)[storage.channel];
    if (index == nullptr) index = way_back_->Wrap(storage.channel, source_of(storage));
    return index.get();
  };
}

}  // namespace grapevine::runtime
