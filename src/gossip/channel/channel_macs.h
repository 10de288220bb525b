// Finds the joined channel that a MAC stands for. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "crypto/hash.h"
#include "wire/pki_id_map.h"

namespace grapevine::channel {

// Computes the MAC of each pair of peer and channel once, and only when a MAC is looked for that is not known yet: a
// message costs one look-up, however many channels there are. One executor.
class ChannelMacs {
 public:
  // What is computed for a peer is kept only if `is_known` accepts it, until Forget: others can make up any number.
  explicit ChannelMacs(std::function<bool(const wire::PkiId&)> is_known) : is_known_(std::move(is_known)) {}
  ChannelMacs(const ChannelMacs&) = delete;
  ChannelMacs& operator=(const ChannelMacs&) = delete;

  // Joined channels, each once.
  void Add(std::string channel) { channels_.push_back(std::move(channel)); }
  void Remove(const std::string& channel);
  void Forget(const wire::PkiId& peer) { peers_.erase(peer); }

  // The channel for which `mac` is the peer's; null if there is none. Valid until channels are added or removed.
  const std::string* Find(const wire::PkiId& peer, base::ByteView mac);

  // MACs computed so far.
  std::uint64_t computed() const { return computed_; }

 private:
  using Macs = std::map<crypto::Digest, std::size_t>;  // indexes of the first entries of channels_

  std::function<bool(const wire::PkiId&)> is_known_;
  std::vector<std::string> channels_;
  wire::PkiIdMap<Macs> peers_;
  std::uint64_t computed_ = 0;
};

}  // namespace grapevine::channel
