// What a snapshot of a channel says about itself, in the two JSON files of Fabric's peers
// (docs/protocol/state.md#snapshots).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "state/block_step.h"

namespace grapevine::committer {

struct SnapshotInfo {
  std::string channel;
  std::uint64_t last_block = 0;
  std::string last_block_hash;      // the raw header hash
  std::string previous_block_hash;  // the raw header hash
  // SHA-256 of each other file, by its name, in hexadecimal. A file without content is not there.
  std::map<std::string, std::string> files;
  state::StateDatabase database = state::StateDatabase::kLevelDb;  // the database of the peer that made it
  std::string commit_hash;                                         // the last block's, raw; empty if there is none

  friend bool operator==(const SnapshotInfo&, const SnapshotInfo&) = default;
};

inline constexpr const char* kSignableFile = "_snapshot_signable_metadata.json";
inline constexpr const char* kAdditionalFile = "_snapshot_additional_metadata.json";

// The content of kSignableFile, which is the same for all peers of a channel: everything but the commit hash.
std::string SignableText(const SnapshotInfo& info);
// Returns the snapshot's SHA-256 in hexadecimal, by which people compare snapshots.
std::string SnapshotHash(const SnapshotInfo& info);
// The content of kAdditionalFile.
std::string AdditionalText(const SnapshotInfo& info);

// Parses the contents of both files. Returns nothing unless they are exactly what SignableText and AdditionalText would
// write.
std::optional<SnapshotInfo> ParseSnapshotInfo(base::ByteView signable, base::ByteView additional);

}  // namespace grapevine::committer
