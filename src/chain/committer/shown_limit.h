// Records in the ledger's folder that applications have seen no block from some height on, because that block waits for
// private data. After a restart or a rebuild, the peer shows the state of that height again.
//
// All functions block on the disk. Call them from the committer's jobs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/ascii.h"
#include "committer/committer_heights.h"
#include "committer/state_folder.h"
#include "committer/undo_log.h"
#include "ledger/block_store.h"

namespace grapevine::committer {

inline constexpr const char* kShownLimitNote = "grapevine_shown_limit";
inline constexpr std::uint64_t kNoShownLimit = CommitterHeights::kUnlimited;

inline base::Result<void> WriteShownLimit(const ledger::BlockReader& blocks, std::uint64_t limit) {
  return blocks.WriteNote(kShownLimitNote, limit == kNoShownLimit ? std::string() : std::to_string(limit));
}

// Opens the state of another folder, and takes it back to the limit if its undo log allows that.
class RestoringFolder final : public StateFolder {
 public:
  RestoringFolder(StateFolder& folder, const ledger::BlockReader& blocks) : folder_(folder), blocks_(blocks) {}

  base::Result<std::unique_ptr<base::KeyValueIndex>> Open() override {
    GRAPEVINE_ASSIGN(auto&& index, folder_.Open());
    // The note is read only now, because an earlier committer's job can write it for as long as it has the state open.
    const auto note = blocks_.ReadNote(kShownLimitNote);
    if (!note) return base::Fail(base::ErrorCode::kIo, "{}", note.error().message);
    limit_ = base::ParseNumber<std::uint64_t>(*note).value_or(kNoShownLimit);
    auto log = std::make_unique<UndoLog>(std::move(index));
    GRAPEVINE_TRY(log->Restore(limit_));
    log_ = log.get();
    return log;
  }
  std::optional<SnapshotSource> snapshot() const override { return folder_.snapshot(); }
  base::Result<void> Remove() override { return folder_.Remove(); }

  // These are set by Open. The log is the index that it has returned.
  std::uint64_t limit() const { return limit_; }
  UndoLog* log() const { return log_; }

 private:
  StateFolder& folder_;
  const ledger::BlockReader& blocks_;
  std::uint64_t limit_ = kNoShownLimit;
  UndoLog* log_ = nullptr;
};

}  // namespace grapevine::committer
