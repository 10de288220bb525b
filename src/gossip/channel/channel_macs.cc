#include "channel/channel_macs.h"

#include <algorithm>

#include "msp/channel_mac.h"

namespace grapevine::channel {

void ChannelMacs::Remove(const std::string& channel) {
  std::erase(channels_, channel);
  peers_.clear();
}

const std::string* ChannelMacs::Find(const wire::PkiId& peer, base::ByteView mac) {
  if (mac.size() != crypto::Digest::kSize) return nullptr;
  crypto::Digest wanted;
  std::ranges::copy(mac, wanted.data());
  Macs of_stranger;
  auto kept = peers_.find(peer);
  if (kept == peers_.end() && is_known_(peer)) kept = peers_.emplace(peer).first;
  Macs& macs = kept == peers_.end() ? of_stranger : kept->second;
  if (const auto found = macs.find(wanted); found != macs.end()) return &channels_[found->second];
  while (macs.size() < channels_.size()) {
    const std::string& channel = channels_[macs.size()];
    const crypto::Digest computed = msp::ChannelMac(peer, channel);
    macs.emplace(computed, macs.size());
    ++computed_;
    if (computed == wanted) return &channel;
  }
  return nullptr;
}

}  // namespace grapevine::channel
