// Remembers across restarts that a ledger has never served. These functions block on the disk.
#pragma once

#include <string>

#include "ledger/block_store.h"

namespace grapevine::committer {

// This note has "1" from a join, or kRestoredLedger from a restore, until the channel first serves, and then "0". A
// ledger with blocks but without the note comes from Fabric or an earlier release, and has served there.
inline constexpr const char* kNewLedgerNote = "grapevine_new";
inline constexpr const char* kRestoredLedger = "2";

// Returns whether the ledger is new.
inline bool ReadOrWriteNewLedgerNote(const ledger::BlockReader& blocks, bool has_just_joined) {
  const std::string note = blocks.ReadNote(kNewLedgerNote).value_or("");
  if (!note.empty()) return note == "1" || note == kRestoredLedger;
  // A disk that fails here fails for the blocks too, and is reported there.
  if (has_just_joined) static_cast<void>(blocks.WriteNote(kNewLedgerNote, "1"));
  return has_just_joined;
}

inline base::Result<void> ClearNewLedgerNote(const ledger::BlockReader& blocks) {
  return blocks.WriteNote(kNewLedgerNote, "0");
}

}  // namespace grapevine::committer
