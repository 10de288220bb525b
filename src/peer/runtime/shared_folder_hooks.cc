// Connects a folder that is shared with Fabric's peer to a running peer. The library `datafolder` does not know that
// peer.
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "datafolder/takeover/shared_folder.h"
#include "datafolder/takeover/way_back.h"
#include "runtime/real_peer.h"

namespace grapevine::datafolder {

void SharedFolder::Attach(runtime::RealPeerHooks& hooks) {
  is_attached_ = true;
  const auto source_of = [](const runtime::ChannelStorage& storage) {
    return MirrorSource{.private_data = storage.private_data,
                        .read_block = [blocks = storage.blocks](std::uint64_t number) { return blocks.Read(number); },
                        .stop_asked = [stop = storage.stop] { return stop.stop_requested(); }};
  };
  hooks.joining = [this, source_of](const runtime::ChannelStorage& storage) {
    way_back_->ImportLeftOut(storage.channel, source_of(storage));
    return way_back_->Prepare(storage.channel, source_of(storage));
  };
  // The hook owns the indexes, because a peer keeps its hooks until its last job has ended.
  // A peer that reopens its channels has ended their jobs, and passes a new stop token.
  using Indexes = std::map<std::string, std::pair<std::stop_token, std::unique_ptr<base::KeyValueIndex>>>;
  hooks.private_data = [this, source_of,
                        indexes = std::make_shared<Indexes>()](const runtime::ChannelStorage& storage) {
    auto& [stop, index] = (*indexes)[storage.channel];
    if (index == nullptr || stop != storage.stop) index = way_back_->Wrap(storage.channel, source_of(storage));
    stop = storage.stop;
    return index != nullptr ? index.get() : &storage.private_data;
  };
  hooks.erase_fabric_values = [this](ErasureSource& source) { return way_back_->Erase(source); };
  hooks.fabric_stores = [this](ReportStoreError report) {
    way_back_->ReportErrorsTo(std::move(report));
    return [this] { return way_back_->Probe(); };
  };
}

}  // namespace grapevine::datafolder
