#include "datafolder/takeover/channel_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include "committer/snapshot_reader.h"
#include "committer/trusted_blocks.h"
#include "crypto/hash.h"
#include "datafolder/left_out_channels.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/takeover/fabric_snapshots.h"
#include "datafolder/takeover/import_step.h"
#include "ledger/block_files.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_files.h"
#include "os/copy_file.h"
#include "os/remove_folder.h"
#include "privatestore/store/imported_sets.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ledger::RecordLocation;

namespace {

constexpr const char* kCopyPositionNote = "grapevine_copied";
constexpr const char* kFabricResetNote = "__preResetHeight";
constexpr std::size_t kMaxCopyNoteBytes = 4096;
constexpr std::size_t kAppendedPieceBytes = std::size_t{1} << 20;

// Says how far the copy is durable. Locations are those in the Fabric peer's files.
struct CopyPosition {
  RecordLocation begin;            // The copy's first file begins here.
  RecordLocation end;              // The last record ends here. It precedes `begin` if no block follows a snapshot.
  std::uint64_t record_bytes = 0;  // the size of that record
  std::string digest;              // the hash of that record and of the beginning of the chain

  RecordLocation InCopy(RecordLocation at) const {
    return {at.file - begin.file, at.file == begin.file ? at.offset - begin.offset : at.offset};
  }
};

// Returns nothing if the file is missing.
Result<std::optional<std::string>> ReadPart(base::FileSystem& files, const std::string& path, std::uint64_t offset,
                                            std::size_t size) {
  const auto file = files.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(auto&& content, (*file)->ReadAt(offset, size));
  return std::move(content);
}

Result<std::optional<CopyPosition>> ReadCopyPosition(base::FileSystem& files, const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& note, ReadPart(files, folder + "/" + kCopyPositionNote, 0, kMaxCopyNoteBytes));
  std::istringstream text(note.value_or(""));
  CopyPosition at;
  text >> at.begin.file >> at.begin.offset >> at.end.file >> at.end.offset >> at.record_bytes >> at.digest;
  const bool is_sound = text && at.begin <= at.end && at.record_bytes <= at.end.offset;
  return is_sound ? std::optional(std::move(at)) : std::nullopt;
}

// Returns nothing if the data folder `to` has no copy of the channel, or its position cannot be read.
std::optional<CopyPosition> FindCopyPosition(base::FileSystem& files, const std::string& to,
                                             const std::string& channel) {
  return ReadCopyPosition(files, ChainsFolder(to) + "/" + channel + std::string(kImportFolderEnd))
      .value_or(std::nullopt);
}

Result<void> RemoveNote(base::FileSystem& files, const std::string& folder, const char* name) {
  auto removed = files.Remove(folder + "/" + name);
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  return removed ? files.SyncFolder(folder) : removed;
}

std::uint64_t SizeOrZero(const std::string& path) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  return error ? 0 : size;
}

class ChannelCopier {
 public:
  ChannelCopier(base::FileSystem& files, const std::string& from, DataFolder& to, const std::string& channel,
                const ImportControl& control)
      : files_(files), from_(from), to_(to), channel_(channel), control_(control) {}

  Result<CopiedChannel> Run() {
    GRAPEVINE_ASSIGN(const auto& continues, Resume());
    if (!continues) {
      GRAPEVINE_ASSIGN(auto&& left_out, Begin());
      if (!left_out.empty()) return CopiedChannel{.height = 0, .left_out = std::move(left_out)};
    }
    GRAPEVINE_ASSIGN(const auto& start, ledger::ReadChainStart(files_, folder_));
    height_ = start.first_block;
    GRAPEVINE_TRY(CopyFiles());
    if (height_ == 0) return Fail(ErrorCode::kCorrupt, "'{}' has no complete block", source_);
    const std::string reset = source_ + "/" + kFabricResetNote;
    GRAPEVINE_ASSIGN(const auto& is_reset, ledger::FileExists(files_, reset));
    auto done = is_reset ? runtime::CopyFile(files_, reset, folder_ + "/" + kFabricResetNote)
                         : RemoveNote(files_, folder_, kFabricResetNote);
    if (done) done = files_.SyncFolder(folder_);
    if (!done) return std::unexpected(done.error());
    return CopiedChannel{.height = height_};
  }

 private:
  // The header hash of the record stands for all blocks before it, and its commit hash for their validation codes.
  Result<std::string> DigestOf(base::ByteView record) const {
    const auto start = ledger::ReadChainStart(files_, source_);
    if (!start && start.error().code == ErrorCode::kIo) return std::unexpected(start.error());
    return crypto::Sha256({start.value_or(ledger::ChainStart()).previous_hash, record}).ToHex();
  }

  Result<std::string> DigestInSource() const {
    const auto record = ReadPart(files_, ledger::BlockFilePath(source_, at_.end.file),
                                 at_.end.offset - at_.record_bytes, at_.record_bytes);
    return record ? DigestOf(record->value_or("")) : std::unexpected(record.error());
  }

  // Returns whether there is a copy that the Fabric peer's files continue.
  Result<bool> Resume() {
    GRAPEVINE_ASSIGN(auto&& position, ReadCopyPosition(files_, folder_));
    if (!position) return false;
    at_ = std::move(*position);
    GRAPEVINE_ASSIGN(const auto& digest, DigestInSource());
    const RecordLocation own = at_.InCopy(at_.end);
    const auto file = files_.OpenForRead(ledger::BlockFilePath(folder_, own.file));
    const auto size = file ? (*file)->Size() : std::unexpected(file.error());
    if (!size && size.error().code != ErrorCode::kNotFound) return std::unexpected(size.error());
    const bool is_whole = size.value_or(0) >= own.offset;
    if (digest == at_.digest && is_whole) {
      GRAPEVINE_ASSIGN(const auto& trusted,
                       ReadPart(files_, folder_ + "/" + committer::kTrustedBlocksNote, 0, kMaxCopyNoteBytes));
      is_trust_withdrawn_ = at_.end != at_.begin && !trusted;
      return true;
    }
    control_.log.Warn("channel {}: the take-over begins again, because {}", channel_,
                      is_whole ? "the Fabric peer was rolled back or has another chain" : "the copy has lost blocks");
    return false;
  }

  // Returns why the channel is left out, or an empty text.
  Result<std::string> Begin() {
    GRAPEVINE_TRY(DiscardChannelCopy(files_, to_, channel_));
    if (BeginsWithSnapshot(files_, from_, channel_)) return BeginWithSnapshot();
    GRAPEVINE_ASSIGN(const auto& numbers, ledger::ListBlockFiles(files_, source_));
    const RecordLocation first{numbers.empty() ? 0 : numbers.front(), 0};
    at_ = {.begin = first, .end = first, .record_bytes = 0, .digest = {}};
    GRAPEVINE_TRY(MakeFolder());
    return "";
  }

  // An operator who removes a copy or a ledger leaves its world state and its import position behind.
  Result<void> MakeFolder() {
    auto done = to_.BeginImport(channel_);
    if (done) done = to_.ImportState(channel_).Remove();
    return done ? privatestore::ImportedSets(to_.private_data(), channel_).Clear() : done;
  }

  Result<std::string> BeginWithSnapshot() {
    GRAPEVINE_ASSIGN(const auto& is_dismissed, LeftOutRecords(files_, to_.folder()).IsDismissed(channel_));
    if (is_dismissed) return "it begins with a snapshot, and was dismissed with `grapevine channel leave`";
    const auto snapshot = FindFabricSnapshot(files_, from_, channel_, control_.snapshots_folder);
    if (!snapshot) return snapshot.error().message;
    const committer::SnapshotInfo& info = snapshot->info;
    at_ = {.begin = snapshot->next, .end = snapshot->next, .record_bytes = snapshot->record_bytes, .digest = {}};
    ledger::ChainStart start{info.last_block + 1, info.last_block_hash};
    // The earlier blocks cannot be validated here, so they are kept only with a Fabric peer's validation codes.
    GRAPEVINE_ASSIGN(const auto& is_unvalidated, ledger::FileExists(files_, source_ + "/" + ledger::kUnvalidatedMark));
    if (!is_unvalidated) {
      start = snapshot->chain_start;
      at_ = {.begin = snapshot->first, .end = snapshot->first, .record_bytes = 0, .digest = {}};
    }
    auto done = ImportStep(control_, channel_, "copying the snapshot of block").Reach(info.last_block);
    if (done) done = MakeFolder();
    if (done) done = files_.MakeFolder(SnapshotFolderOf(folder_));
    if (done) {
      done = committer::CopySnapshot({.files = &files_, .folder = snapshot->folder}, info, files_,
                                     SnapshotFolderOf(folder_), control_.stop);
    }
    if (!done && (done.error().code == ErrorCode::kCorrupt || done.error().code == ErrorCode::kNotFound)) {
      GRAPEVINE_TRY(runtime::RemoveFolder(folder_));
      return "its snapshot is damaged: remove it, and have the Fabric peer make another: " + done.error().message;
    }
    if (done) done = ledger::WriteChainStart(files_, folder_, start);
    if (!done) return std::unexpected(done.error());
    GRAPEVINE_ASSIGN(at_.digest, DigestInSource());
    GRAPEVINE_TRY(WritePosition());
    return "";
  }

  Result<void> WritePosition() {
    return ledger::WriteFileOnce(files_, folder_, kCopyPositionNote,
                                 fmt::format("{} {} {} {} {} {}\n", at_.begin.file, at_.begin.offset, at_.end.file,
                                             at_.end.offset, at_.record_bytes, at_.digest));
  }

  Result<void> CopyFiles() {
    GRAPEVINE_ASSIGN(auto&& numbers, ledger::ListBlockFiles(files_, source_));
    GRAPEVINE_ASSIGN(auto&& own, ledger::ListBlockFiles(files_, folder_));
    for (; !own.empty() && own.back() > at_.InCopy(at_.end).file; own.pop_back()) {
      GRAPEVINE_TRY(files_.Remove(ledger::BlockFilePath(folder_, own.back())));
    }
    std::erase_if(numbers, [&](std::uint64_t number) { return number < at_.end.file; });
    ImportStep step(control_, channel_, "copying block file");
    for (const std::uint64_t number : numbers) {
      const RecordLocation from = std::max(at_.end, RecordLocation{number, 0});
      auto done = step.Reach(number - at_.begin.file + 1, numbers.back() - at_.begin.file + 1);
      if (done) done = CopyRest(from);
      if (done && !is_damaged_) done = RecordProgress(from, number == numbers.back());
      if (done && control_.compress) done = SealCopiedFiles();
      if (!done) return done;
    }
    return {};
  }

  // The file with the last recorded block stays plain, because the next round continues there.
  Result<void> SealCopiedFiles() {
    ImportStep step(control_, channel_, "compressing block file");
    for (std::uint64_t count = 1;; ++count) {
      GRAPEVINE_ASSIGN(const auto& sealed, ledger::SealNextBlockFile(files_, folder_, at_.InCopy(at_.end).file));
      if (!sealed) return {};
      // Several files wait only if an earlier round ran without compression.
      GRAPEVINE_TRY(count > 1 ? step.Reach(count) : Result<void>());
    }
  }

  // A hard link would not do even for a complete file: the peer's reset and rollback truncate it in place.
  Result<void> CopyRest(RecordLocation from) {
    const std::string source = ledger::BlockFilePath(source_, from.file);
    const RecordLocation own = at_.InCopy(from);
    if (from.offset == 0) return runtime::CopyFile(files_, source, ledger::BlockFilePath(folder_, own.file));
    GRAPEVINE_ASSIGN(const auto& original, files_.OpenForRead(source));
    GRAPEVINE_ASSIGN(const auto& copy, files_.OpenForAppend(ledger::BlockFilePath(folder_, own.file)));
    GRAPEVINE_TRY(copy->Truncate(own.offset));
    for (std::uint64_t offset = from.offset;;) {
      GRAPEVINE_ASSIGN(const auto& piece, original->ReadAt(offset, kAppendedPieceBytes));
      if (piece.empty()) return copy->Sync();
      GRAPEVINE_TRY(copy->Append(piece));
      offset += piece.size();
    }
  }

  Result<ledger::RecordReader> OpenCopied(RecordLocation own) const {
    GRAPEVINE_ASSIGN(auto&& file, files_.OpenForRead(ledger::BlockFilePath(folder_, own.file)));
    return ledger::RecordReader(std::move(file), own.offset, ledger::BlockFilesLimits().max_record_bytes);
  }

  // Moves the position to the last complete record of a file that was just copied. Damage stays in the copy, so that
  // opening the ledger names it.
  Result<void> RecordProgress(RecordLocation from, bool is_last) {
    const RecordLocation own = at_.InCopy(from);
    GRAPEVINE_ASSIGN(auto&& reader, OpenCopied(own));
    auto next = reader.Next();
    for (; next && next->state == ledger::ReadState::kRecord; next = reader.Next()) {
      at_.end = {from.file, from.offset + reader.offset() - own.offset};
      at_.record_bytes = next->record.size();
    }
    if (!next) return std::unexpected(next.error());
    // The Fabric peer may be writing its last record, or have been killed while it did.
    const bool is_torn = is_last && next->state == ledger::ReadState::kIncomplete && next->plausible;
    is_damaged_ = !is_torn && next->state != ledger::ReadState::kEnd;
    auto done = is_last && !is_damaged_ ? CutFile({own.file, reader.offset()}) : Result<void>();
    if (done) done = files_.SyncFolder(folder_);
    return done && at_.end != at_.begin ? RecordLastBlock() : done;
  }

  // An empty file goes, because the index would remember it.
  Result<void> CutFile(RecordLocation end) {
    const std::string path = ledger::BlockFilePath(folder_, end.file);
    if (end.offset == 0 && end.file > 0) return files_.Remove(path);
    const auto file = files_.OpenForAppend(path);
    return file ? (*file)->Truncate(end.offset) : std::unexpected(file.error());
  }

  Result<void> RecordLastBlock() {
    GRAPEVINE_ASSIGN(auto&& reader, OpenCopied(at_.InCopy({at_.end.file, at_.end.offset - at_.record_bytes})));
    GRAPEVINE_ASSIGN(const auto& last, reader.Next());
    if (last.state != ledger::ReadState::kRecord) {
      return Fail(ErrorCode::kCorrupt, "the copy in '{}' is damaged: remove that folder", folder_);
    }
    height_ = last.block.header.number + 1;
    GRAPEVINE_ASSIGN(at_.digest, DigestOf(last.record));
    // Files that Grapevine once wrote have codes that no local peer has checked.
    GRAPEVINE_ASSIGN(const auto& is_unvalidated, ledger::FileExists(files_, source_ + "/" + ledger::kUnvalidatedMark));
    if (is_trust_withdrawn_ || is_unvalidated) return WritePosition();
    // The position comes last, so that a crash does not look like a removal of this file.
    const auto written = ledger::WriteFileOnce(files_, folder_, committer::kTrustedBlocksNote,
                                               committer::DescribeTrustedBlocks(last.block));
    return written ? WritePosition() : written;
  }

  base::FileSystem& files_;
  const std::string& from_;
  DataFolder& to_;
  const std::string& channel_;
  const ImportControl& control_;
  const std::string source_ = ChainsFolder(from_) + "/" + channel_;
  const std::string folder_ = to_.ImportFolder(channel_);
  CopyPosition at_;
  std::uint64_t height_ = 0;
  bool is_damaged_ = false;
  bool is_trust_withdrawn_ = false;  // The operator has removed the record of trusted blocks from the copy.
};

}  // namespace

Result<CopiedChannel> UpdateChannelCopy(base::FileSystem& files, const std::string& from, DataFolder& to,
                                        const std::string& channel, const ImportControl& control) {
  return ChannelCopier(files, from, to, channel, control).Run();
}

Result<void> AdoptChannelCopy(base::FileSystem& files, DataFolder& to, const std::string& channel, bool is_paused) {
  auto done = to.FinishImport(channel, is_paused);
  if (done) done = RemoveNote(files, to.LedgerFolder(channel), kCopyPositionNote);
  return done ? RemoveNote(files, to.LedgerFolder(channel), kPreparedNote) : done;
}

// The position goes first, so that an interrupted call is repeated, and then the blocks, which frees a full disk.
Result<void> DiscardChannelCopy(base::FileSystem& files, DataFolder& to, const std::string& channel) {
  const std::string folder = to.ImportFolder(channel);
  const auto names = files.List(folder);
  if (!names) return names.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(names.error());
  GRAPEVINE_ASSIGN(const auto& has_ledger, to.LedgerExists(channel));
  if (has_ledger) return runtime::RemoveFolder(folder);
  GRAPEVINE_ASSIGN(const auto& prepared, ReadPart(files, folder + "/" + kPreparedNote, 0, kMaxCopyNoteBytes));
  auto done = RemoveNote(files, folder, kCopyPositionNote);
  for (const std::string& name : *names) {
    if (done && name.starts_with("blockfile_")) done = files.Remove(folder + "/" + name);
  }
  if (done) done = runtime::RemoveFolder(SnapshotFolderOf(folder));
  if (done && prepared) done = to.ImportState(channel).Remove();
  if (done && prepared && *prepared != kForeignPrivateData) done = to.RemovePrivateData(channel);
  if (done) done = privatestore::ImportedSets(to.private_data(), channel).Clear();
  if (done) done = to.ForgetIndex(channel);
  return done ? runtime::RemoveFolder(folder) : done;
}

Result<void> DiscardOtherCopies(base::FileSystem& files, DataFolder& to, const std::set<std::string>& kept) {
  GRAPEVINE_ASSIGN(const auto& names, files.List(to.chains_folder()));
  for (const std::string& name : names) {
    if (!name.ends_with(kImportFolderEnd)) continue;
    const std::string channel = name.substr(0, name.size() - kImportFolderEnd.size());
    if (kept.contains(channel)) continue;
    GRAPEVINE_TRY(DiscardChannelCopy(files, to, channel));
  }
  return {};
}

bool HasChannelCopy(base::FileSystem& files, const std::string& to, const std::string& channel) {
  return FindCopyPosition(files, to, channel).has_value();
}

std::uint64_t BlockBytesToCopy(base::FileSystem& files, const std::string& from, const std::string& to,
                               const std::string& channel) {
  const std::string source = ChainsFolder(from) + "/" + channel;
  const auto position = FindCopyPosition(files, to, channel);
  const RecordLocation end = position ? position->end : RecordLocation();
  std::uint64_t bytes = 0;
  for (const std::uint64_t number : ledger::ListBlockFiles(files, source).value_or(std::vector<std::uint64_t>())) {
    if (number >= end.file) bytes += SizeOrZero(ledger::BlockFilePath(source, number));
  }
  return bytes - std::min(bytes, end.offset);
}

}  // namespace grapevine::datafolder
