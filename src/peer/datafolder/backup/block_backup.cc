#include "datafolder/backup/block_backup.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "committer/trusted_blocks.h"
#include "ledger/block_files.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_files.h"
#include "ledger/sealed_format.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::optional<std::uint64_t> NumberOfBlockPath(base::ByteView path) {
  base::ByteView name = path.substr(path.rfind('/') + 1);
  if (!name.starts_with("blockfile_") || name == ledger::kSealedMark) return std::nullopt;
  if (name.ends_with(ledger::kSealedEnd)) name = name.substr(0, name.rfind('.'));
  return base::ParseNumber<std::uint64_t>(name.substr(name.find('_') + 1));
}

// Returns the file, which stays open as long as the reader. A repair may give its name to another one.
Result<std::pair<const base::File*, ledger::RecordReader>> ReadBlocksFrom(base::FileSystem& files,
                                                                          const std::string& path,
                                                                          std::uint64_t offset) {
  GRAPEVINE_ASSIGN(auto&& file, ledger::OpenBlockFile(files, path));
  const base::File* const borrowed = file.get();
  return std::pair(borrowed,
                   ledger::RecordReader(std::move(file), offset, ledger::BlockFilesLimits().max_record_bytes));
}

std::unexpected<base::Error> DamagedBlockIn(const std::string& path, std::uint64_t offset, const std::string& problem) {
  return Fail(ErrorCode::kCorrupt, "'{}' is damaged at offset {}: {}", path, offset, problem);
}

// Returns the place after the file's last block below `height`, if it has one.
Result<std::optional<ChainPlace>> FindPlaceInFile(base::FileSystem& files, const std::string& folder,
                                                  std::uint64_t file, std::uint64_t height) {
  const std::string path = ledger::BlockFilePath(folder, file);
  GRAPEVINE_ASSIGN(auto&& opened, ReadBlocksFrom(files, path, 0));
  std::optional<ChainPlace> place;
  while (!place || place->height < height) {
    GRAPEVINE_ASSIGN(const auto& record, opened.second.Next());
    const bool is_being_written = record.state == ledger::ReadState::kIncomplete && record.plausible;
    if (record.state == ledger::ReadState::kEnd || is_being_written) break;
    if (record.state != ledger::ReadState::kRecord) return DamagedBlockIn(path, record.offset, record.problem);
    const auto& header = record.block.header;
    if (place && header.number != place->height) return DamagedBlockIn(path, record.offset, "a wrong block number");
    if (header.number >= height) break;
    place = ChainPlace{header.number + 1, header.Hash().ToString(), file, opened.second.offset()};
  }
  return place;
}

class BlockBackup {
 public:
  BlockBackup(BackupDraft& draft, const std::string& channel)
      : draft_(draft),
        files_(draft.files()),
        channel_(channel),
        path_(LedgerPathOf(channel)),
        source_(draft.order().data_folder + "/" + path_) {}

  Result<void> Run(ChainPlace end) {
    BackupContents::Channel& listed = draft_.next().channels[channel_];
    if (listed.gathered > end.height) {
      GRAPEVINE_ASSIGN(const auto& later, FindChainPlace(files_, source_, listed.gathered));
      if (later.height > end.height) end = later;
    }
    GRAPEVINE_ASSIGN(const auto& first, FindChainPlace(files_, source_, 0));
    if (first.height != listed.first_block) {
      return Fail(ErrorCode::kUnavailable, "channel {} was joined again during the backup: try again", channel_);
    }
    place_ = first;
    listed = {first.height, end.height, base::ToHex(end.hash), listed.gathered};
    GRAPEVINE_ASSIGN(const bool has_kept, KeepPreviousBlocks(end.height));
    if (!has_kept || !draft_.Keep(trust_path())) GRAPEVINE_TRY(CopyTrust());
    while (place_.height < end.height) GRAPEVINE_TRY(CopyNextFile(end.height));
    if (place_.hash != end.hash) return Fail(ErrorCode::kCorrupt, "the last block in '{}' does not fit", source_);
    return SealFullFiles();
  }

 private:
  // Keeps the previous backup's block files, and moves to their end. Returns false if they cannot be continued.
  Result<bool> KeepPreviousBlocks(std::uint64_t height) {
    const BackupContents& previous = draft_.previous().contents();
    if (!previous.channels.contains(channel_)) return false;
    const BackupContents::Channel& kept = previous.channels.at(channel_);
    GRAPEVINE_ASSIGN(const auto& place, FindChainPlace(files_, source_, std::min(kept.height, height)));
    if (place_.height > kept.first_block) return false;  // AddBackupChannel has accepted this.
    if (base::ToHex(place.hash) != kept.hash) {
      GRAPEVINE_TRY(
          draft_.Lose(fmt::format("block {} of channel {}", kept.height - 1, channel_), height < kept.height));
      return false;
    }
    // The note vouches for the codes in the blocks beside it, so it is replaced only together with them.
    GRAPEVINE_ASSIGN(const auto& trust,
                     committer::ReadNotedTrust(files_, source_ + "/" + committer::kTrustedBlocksNote));
    GRAPEVINE_ASSIGN(const auto& kept_trust, committer::ReadNotedTrust(files_, draft_.previous().Path(trust_path())));
    if (place_.height != kept.first_block || (trust && trust != kept_trust)) return false;
    const std::vector<std::string> paths = BackupPathsWith(previous, path_ + "/blockfile_");
    if (!KeepAllOrNone(paths)) return false;
    for (const std::string& path : paths) last_file_ = std::max(last_file_, NumberOfBlockPath(path));
    place_ = place;
    return true;
  }

  bool KeepAllOrNone(const std::vector<std::string>& paths) {
    if (std::ranges::all_of(paths, [&](const std::string& path) { return draft_.Keep(path); })) return true;
    for (const std::string& path : paths) draft_.next().files.erase(path);
    return false;
  }

  std::string trust_path() const { return path_ + "/" + committer::kTrustedBlocksNote; }

  Result<void> CopyTrust() {
    const std::string note = source_ + "/" + committer::kTrustedBlocksNote;
    GRAPEVINE_ASSIGN(const auto& exists, ledger::FileExists(files_, note));
    return exists ? draft_.Copy(trust_path(), note) : Result<void>();
  }

  // Checks and copies the rest of the file at hand, as far as it lies below `height`.
  Result<void> CopyNextFile(std::uint64_t height) {
    const std::uint64_t number = place_.file++;
    const std::uint64_t begin = std::exchange(place_.offset, 0);
    const std::string from = ledger::BlockFilePath(source_, number);
    const bool is_plain = ledger::FileExists(files_, from).value_or(true);
    GRAPEVINE_ASSIGN(auto&& opened, ReadBlocksFrom(files_, from, begin));
    auto& [file, reader] = opened;
    for (; place_.height < height; ++place_.height) {
      GRAPEVINE_ASSIGN(const auto& record, reader.Next());
      if (record.state == ledger::ReadState::kEnd) break;
      if (record.state != ledger::ReadState::kRecord) return DamagedBlockIn(from, record.offset, record.problem);
      if (const auto linked = ledger::CheckLink(record.block, place_.height, place_.hash); !linked) {
        return DamagedBlockIn(from, record.offset, linked.error().message);
      }
      place_.hash = record.block.header.Hash().ToString();
    }
    if (begin > 0)
      return draft_.Extend(ledger::BlockFilePath(path_, last_file_.value_or(0)), *file, begin, reader.offset());
    // After a rollback the peer may spread the same blocks over other files.
    last_file_ = last_file_ ? *last_file_ + 1 : number;
    const std::string path = ledger::BlockFilePath(path_, *last_file_);
    if (is_plain || place_.height == height) return draft_.Put(path, *file, reader.offset());
    return CopySealed(path, from + ledger::kSealedEnd);
  }

  Result<void> CopySealed(const std::string& path, const std::string& from) {
    draft_.next().files.erase(path);
    const std::string mark = std::string("/") + ledger::kSealedMark;
    auto done = draft_.Copy(path + ledger::kSealedEnd, from);
    return !done || draft_.next().files.contains(path_ + mark) ? done : draft_.Copy(path_ + mark, source_ + mark);
  }

  // Replaces plain files by the peer's sealed ones, if these unpack to the same bytes.
  Result<void> SealFullFiles() {
    for (const std::string& path : BackupPathsWith(draft_.next(), path_ + "/blockfile_")) {
      if (NumberOfBlockPath(path) == last_file_) continue;
      const BackupContents::File plain = draft_.next().files[path];
      const std::string from = draft_.order().data_folder + "/" + path + ledger::kSealedEnd;
      auto file = files_.OpenForRead(from);
      if (!file) continue;
      const auto sealed = ledger::ReadSealed(std::move(*file), from);
      if (!sealed || (*sealed)->Size() != plain.size || HashFileStart(**sealed, plain.size) != plain.hash) continue;
      GRAPEVINE_TRY(CopySealed(path, from));
    }
    return {};
  }

  BackupDraft& draft_;
  base::FileSystem& files_;
  const std::string channel_;
  const std::string path_;
  const std::string source_;
  ChainPlace place_;                        // The peer's blocks before it are in the draft.
  std::optional<std::uint64_t> last_file_;  // The draft's newest file is plain, so that it can grow.
};

}  // namespace

Result<ChainPlace> FindChainPlace(base::FileSystem& files, const std::string& folder, std::uint64_t height) {
  GRAPEVINE_ASSIGN(const auto& start, ledger::ReadChainStart(files, folder));
  // A listing can miss a file that is being sealed, but never the newest one.
  GRAPEVINE_ASSIGN(const auto& names, files.List(folder));
  std::uint64_t end = 0;
  for (const std::string& name : names) {
    if (const auto number = NumberOfBlockPath(name)) end = std::max(end, *number + 1);
  }
  for (; end > 0 && height > start.first_block; --end) {
    GRAPEVINE_ASSIGN(const auto& place, FindPlaceInFile(files, folder, end - 1, height));
    if (place) return *place;
  }
  return ChainPlace{.height = start.first_block, .hash = start.previous_hash};
}

Result<void> AddBackupChannel(BackupDraft& draft, const std::string& channel) {
  GRAPEVINE_ASSIGN(const auto& start,
                   ledger::ReadChainStart(draft.files(), draft.order().data_folder + "/" + LedgerPathOf(channel)));
  draft.next().channels[channel] = {.first_block = start.first_block};
  const auto& kept = draft.previous().contents().channels;
  if (!kept.contains(channel) || start.first_block <= kept.at(channel).first_block) return {};
  return draft.Lose(
      fmt::format("the history of channel {} from before its rejoin at block {}", channel, start.first_block));
}

Result<void> BackUpBlocks(BackupDraft& draft, const std::string& channel, ChainPlace end) {
  return BlockBackup(draft, channel).Run(std::move(end));
}

}  // namespace grapevine::datafolder
