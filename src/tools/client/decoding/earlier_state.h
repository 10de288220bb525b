// What decided the endorsement policies of an earlier block: the definitions of chaincodes, and the metadata of keys.
// A ledger keeps no history of metadata, so that of a key which was written since is searched for in the blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/decoding/block_changes.h"
#include "committer/validated_blocks.h"

namespace grapevine::tools {

// Serves one job. Calls block on the disk or the network. `blocks` must outlive it.
class EarlierState final : public state::StateReader {
 public:
  EarlierState(const committer::StateView& blocks, SearchBounds bounds);

  // Shows the state before this block from now on.
  void MoveTo(std::uint64_t block);
  // Tells whether the present metadata of a key has stood in for one that was not found, since the last MoveTo.
  bool has_guessed() const { return has_guessed_; }

  // Returns only the value in the namespaces of the two lifecycles, and only the metadata in all others. kExhausted
  // means that a definition was not found within the bounds.
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<bool> MayHaveMetadata(base::ByteView name_space) const override;
  // These two fail with kInvalid.
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const override;
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override;

 private:
  using Key = BlockChanges::Key;
  using Change = BlockChanges::Change;

  base::Result<std::string> FindValue(const Key& key) const;
  base::Result<std::string> FindMetadata(const Key& key) const;
  bool KeepsItsMetadata(const Key& key, const std::optional<state::StoredValue>& present) const;
  base::Result<std::string> SearchMetadata(const Key& key, std::uint64_t block_to_live) const;
  // Returns the key's last change before a place and from block `oldest` on, or null. It uses `percent` of the bounds.
  base::Result<const Change*> FindChange(const Key& key, state::Version before, std::uint64_t oldest,
                                         std::size_t percent = 100) const;

  const std::shared_ptr<const committer::StateView> frozen_;  // It is null for a remote ledger.
  const committer::StateView& blocks_;
  mutable BlockChanges changes_;
  std::uint64_t block_ = 0;
  mutable bool has_guessed_ = false;
  mutable std::map<Key, std::string> found_;  // the values and metadata before `block_`
};

}  // namespace grapevine::tools
