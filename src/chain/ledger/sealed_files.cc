#include "ledger/sealed_files.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "ledger/block_files.h"
#include "ledger/chain_start.h"
#include "ledger/sealed_format.h"

namespace grapevine::ledger {
namespace {

using base::ErrorCode;
using base::Result;

constexpr const char* kConversionDraft = "/grapevine_converting";
constexpr base::ByteView kSealedMarkText =
    "This folder has compressed block files (*.zst), which Fabric and Grapevine up to 0.3 cannot read.\n"
    "Do not remove any file. Run `grapevine ledger unpack` of a later release on this folder first.\n";
constexpr std::size_t kSampledFiles = 16;

struct FormChoice {
  bool is_sealed = false;       // The sealed form counts.
  bool contains_other = false;  // The form that counts has every byte of the other.
  bool are_equal = false;
};

Result<bool> FormsBeginAlike(const base::File& plain, const base::File& sealed, std::uint64_t bytes) {
  for (std::uint64_t offset = 0; offset < bytes; offset += RecordReader::kSequentialBytes) {
    const std::size_t size = std::min<std::uint64_t>(RecordReader::kSequentialBytes, bytes - offset);
    GRAPEVINE_ASSIGN(const auto& expected, plain.ReadAt(offset, size));
    const auto found = sealed.ReadAt(offset, size);
    if (!found && found.error().code != ErrorCode::kCorrupt) return std::unexpected(found.error());
    if (!found || *found != expected) return false;
  }
  return true;
}

Result<std::uint64_t> CountSoundBlocks(std::unique_ptr<base::File> file) {
  RecordReader reader(std::move(file), 0, BlockFilesLimits().max_record_bytes, RecordReader::kSingleBytes);
  std::string hash;
  for (std::uint64_t count = 0;; ++count) {
    const auto record = reader.Next();
    if (!record && record.error().code != ErrorCode::kCorrupt) return std::unexpected(record.error());
    if (!record || record->state != ReadState::kRecord) return count;
    const auto& header = record->block.header;
    if (count == 0) hash = header.previous_hash;
    if (!CheckLink(record->block, header.number, hash)) return count;
    hash = header.Hash().ToString();
  }
}

// Compares the plain and the sealed form of one block file (docs/protocol/ledger.md#sealed-files). It only reads,
// and blocks on the disk. A read error fails it, so that the error decides nothing.
// Chooses the form that begins with the other, or else the one that begins with more sound blocks.
Result<FormChoice> ChooseForm(base::FileSystem& files, const std::string& plain_path, const std::string& sealed_path) {
  GRAPEVINE_ASSIGN(auto&& plain, files.OpenForRead(plain_path));
  auto sealed = files.OpenForRead(sealed_path);
  if (sealed) sealed = ReadSealed(std::move(*sealed), sealed_path);
  if (!sealed && sealed.error().code == ErrorCode::kCorrupt) return FormChoice();
  if (!sealed) return std::unexpected(sealed.error());
  const auto plain_size = plain->Size();
  GRAPEVINE_ASSIGN(const auto& sealed_size, plain_size ? (*sealed)->Size() : plain_size);
  const bool has_same_size = *plain_size == sealed_size;
  GRAPEVINE_ASSIGN(const auto& alike, FormsBeginAlike(*plain, **sealed, std::min(*plain_size, sealed_size)));
  if (alike) {
    return FormChoice{.is_sealed = sealed_size > *plain_size, .contains_other = true, .are_equal = has_same_size};
  }
  const auto in_plain = CountSoundBlocks(std::move(plain));
  GRAPEVINE_ASSIGN(const auto& in_sealed, in_plain ? CountSoundBlocks(std::move(*sealed)) : in_plain);
  // No hash covers metadata, but the frames' checksums do. Another size comes from a repair, which writes a plain file.
  return FormChoice{.is_sealed = in_sealed == *in_plain ? has_same_size : in_sealed > *in_plain};
}

std::string FolderOfBlockFile(const std::string& path) { return path.substr(0, path.rfind('/')); }

Result<void> WriteUnpacked(const base::File& from, base::File& to) {
  for (std::uint64_t offset = 0;;) {
    GRAPEVINE_ASSIGN(const auto& piece, from.ReadAt(offset, RecordReader::kSequentialBytes));
    if (piece.empty()) return {};
    GRAPEVINE_TRY(to.Append(piece));
    offset += piece.size();
  }
}

// Writes a file anew, and gives it the name `to` once it is durable and `check` accepts the draft.
Result<void> ConvertBlockFile(base::FileSystem& files, const base::File& from, const std::string& to,
                              Result<void> (*convert)(const base::File&, base::File&),
                              const std::function<Result<void>(const std::string& draft)>& check) {
  const std::string draft = FolderOfBlockFile(to) + kConversionDraft;
  GRAPEVINE_TRY(RemoveFileIfPresent(files, draft));
  GRAPEVINE_ASSIGN(const auto& file, files.OpenForAppend(draft));
  auto done = convert(from, *file);
  if (done) done = file->Sync();
  if (done && check) done = check(draft);
  if (done) done = files.Rename(draft, to);
  if (!done) static_cast<void>(files.Remove(draft));  // The disk may be full.
  return done;
}

// Removes one form of a file, after the name of the other has become durable.
Result<void> RemoveOtherForm(base::FileSystem& files, const std::string& path) {
  auto done = files.SyncFolder(FolderOfBlockFile(path));
  if (done) done = files.Remove(path);
  return done ? files.SyncFolder(FolderOfBlockFile(path)) : done;
}

Result<void> RequireEqualForms(base::FileSystem& files, const std::string& plain, const std::string& sealed) {
  GRAPEVINE_ASSIGN(const auto& choice, ChooseForm(files, plain, sealed));
  if (choice.are_equal) return {};
  return base::Fail(ErrorCode::kIo, "'{}' and '{}' differ after the conversion: check the disk", plain, sealed);
}

Result<std::unique_ptr<base::File>> OpenSealedForm(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_ASSIGN(auto&& sealed, files.OpenForRead(path + kSealedEnd));
  return ReadSealed(std::move(sealed), path + kSealedEnd);
}

Result<std::string> FindAsidePath(base::FileSystem& files, const std::string& path) {
  for (std::uint64_t count = 1;; ++count) {
    std::string aside = path;
    aside.insert(path.rfind('/') + 1, fmt::format("{}{}_", kAsidePrefix, count));
    GRAPEVINE_ASSIGN(const auto& is_taken, FileExists(files, aside));
    if (!is_taken) return aside;
  }
}

Result<void> SettleBlockFile(base::FileSystem& files, const std::string& path) {
  const auto choice = ChooseForm(files, path, path + kSealedEnd);
  if (!choice) return choice.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(choice.error());
  // The form that stays may have been restored a moment ago, and not be durable yet.
  GRAPEVINE_ASSIGN(const auto& kept, files.OpenForAppend(choice->is_sealed ? path + kSealedEnd : path));
  GRAPEVINE_TRY(kept->Sync());
  const std::string other = choice->is_sealed ? path : path + kSealedEnd;
  if (choice->contains_other) return RemoveOtherForm(files, other);
  auto moved = files.SyncFolder(FolderOfBlockFile(path));
  if (moved) moved = SetFileAside(files, other);
  return moved ? files.SyncFolder(FolderOfBlockFile(path)) : moved;
}

// Returns the paths of the plain files below `end`, without the newest file.
Result<std::vector<std::string>> ListFullPlainFiles(base::FileSystem& files, const std::string& folder,
                                                    std::uint64_t end) {
  const auto numbers = ListPresentBlockFiles(files, folder);
  GRAPEVINE_ASSIGN(const auto& names, numbers ? files.List(folder) : std::unexpected(numbers.error()));
  std::vector<std::string> paths;
  for (const std::uint64_t number : *numbers) {
    if (number >= std::min(end, numbers->back())) break;
    std::string path = BlockFilePath(folder, number);
    if (std::ranges::binary_search(names, path.substr(folder.size() + 1))) paths.push_back(std::move(path));
  }
  return paths;
}

}  // namespace

Result<bool> FileExists(base::FileSystem& files, const std::string& path) {
  const auto file = files.OpenForRead(path);
  if (!file && file.error().code != ErrorCode::kNotFound) return std::unexpected(file.error());
  return file.has_value();
}

Result<void> RemoveFileIfPresent(base::FileSystem& files, const std::string& path) {
  const auto exists = FileExists(files, path);
  return exists && !*exists ? Result<void>() : files.Remove(path);
}

Result<std::unique_ptr<base::File>> OpenBlockFile(base::FileSystem& files, const std::string& path) {
  const auto choice = ChooseForm(files, path, path + kSealedEnd);
  if (!choice && choice.error().code != ErrorCode::kNotFound) return std::unexpected(choice.error());
  return choice && choice->is_sealed ? OpenSealedForm(files, path) : OpenSettledBlockFile(files, path);
}

Result<void> SettleBlockFiles(base::FileSystem& files, const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& names, files.List(folder));
  for (const std::string& name : names) {
    if (!name.starts_with("blockfile_") || !std::ranges::binary_search(names, name + kSealedEnd)) continue;
    GRAPEVINE_TRY(SettleBlockFile(files, folder + "/" + name));
  }
  return {};
}

Result<std::unique_ptr<base::File>> OpenSettledBlockFile(base::FileSystem& files, const std::string& path) {
  auto plain = files.OpenForRead(path);
  if (plain || plain.error().code != ErrorCode::kNotFound) return plain;
  auto sealed = OpenSealedForm(files, path);
  if (!sealed && sealed.error().code == ErrorCode::kNotFound) return plain;
  return sealed;
}

Result<std::unique_ptr<base::File>> OpenBlockFileForAppend(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_TRY(UnpackBlockFile(files, path));
  return files.OpenForAppend(path);
}

Result<void> RemoveBlockFile(base::FileSystem& files, const std::string& path) {
  const auto removed = RemoveFileIfPresent(files, path + kSealedEnd);
  return removed ? RemoveFileIfPresent(files, path) : removed;
}

Result<void> SetFileAside(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_ASSIGN(const auto& aside, FindAsidePath(files, path));
  const auto moved = files.Rename(path, aside);
  return !moved && moved.error().code == ErrorCode::kNotFound ? Result<void>() : moved;
}

Result<void> CopyBlockFileAside(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_ASSIGN(const auto& aside, FindAsidePath(files, path));
  GRAPEVINE_ASSIGN(const auto& file, OpenBlockFile(files, path));
  const auto copied = ConvertBlockFile(files, *file, aside, WriteUnpacked, nullptr);
  return copied ? files.SyncFolder(FolderOfBlockFile(path)) : copied;
}

Result<bool> SealNextBlockFile(base::FileSystem& files, const std::string& folder, std::uint64_t end) {
  GRAPEVINE_TRY(SettleBlockFiles(files, folder));
  GRAPEVINE_ASSIGN(const auto& paths, ListFullPlainFiles(files, folder, end));
  if (paths.empty()) return false;
  const std::string& path = paths.front();
  GRAPEVINE_ASSIGN(const auto& plain, files.OpenForRead(path));
  auto done = files.OpenForRead(folder + "/" + kSealedMark)
                  ? Result<void>()
                  : WriteFileOnce(files, folder, kSealedMark, kSealedMarkText);
  const auto check = [&](const std::string& draft) { return RequireEqualForms(files, path, draft); };
  if (done) done = ConvertBlockFile(files, *plain, path + kSealedEnd, WriteSealed, check);
  if (done) done = RemoveOtherForm(files, path);
  if (!done) return base::Wrap(done.error(), "'{}' is not compressed", path);
  return true;
}

Result<void> SealFullBlockFiles(base::FileSystem& files, const std::string& folder) {
  for (;;) {
    GRAPEVINE_ASSIGN(const auto& sealed, SealNextBlockFile(files, folder, UINT64_MAX));
    if (!sealed) return {};
  }
}

std::uint64_t EstimateSealingSaving(base::FileSystem& files, const std::string& folder) {
  const auto paths = ListFullPlainFiles(files, folder, UINT64_MAX).value_or(std::vector<std::string>());
  double saving = 0;
  double share = 1;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const auto file = files.OpenForRead(paths[i]);
    if (!file) continue;
    if (i % (paths.size() / kSampledFiles + 1) == 0) share = EstimateSealedShare(**file).value_or(1);
    saving += static_cast<double>((*file)->Size().value_or(0)) * (1 - share);
  }
  return static_cast<std::uint64_t>(saving);
}

Result<bool> UnpackBlockFile(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_TRY(SettleBlockFile(files, path));
  auto is_sealed = FileExists(files, path + kSealedEnd);
  if (!is_sealed || !*is_sealed) return is_sealed;
  const auto file = OpenSealedForm(files, path);
  const auto check = [&](const std::string& draft) { return RequireEqualForms(files, draft, path + kSealedEnd); };
  auto done = file ? ConvertBlockFile(files, **file, path, WriteUnpacked, check) : std::unexpected(file.error());
  if (done) done = RemoveOtherForm(files, path + kSealedEnd);
  if (!done) return std::unexpected(done.error());
  return true;
}

Result<std::uint64_t> UnpackBlockFiles(base::FileSystem& files, const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& numbers, ListBlockFiles(files, folder));
  std::uint64_t count = 0;
  for (const std::uint64_t number : numbers) {
    GRAPEVINE_ASSIGN(const auto& unpacked, UnpackBlockFile(files, BlockFilePath(folder, number)));
    if (unpacked) ++count;
  }
  // The mark must outlast each sealed file, also one that an interrupted call has removed without a sync.
  GRAPEVINE_TRY(files.SyncFolder(folder));
  // An interrupted sealing may have left drafts, and Fabric fails on the name of the mark's draft.
  const std::string mark = folder + "/" + kSealedMark;
  for (const std::string& path : {folder + kConversionDraft, mark + ".new", mark}) {
    GRAPEVINE_TRY(RemoveFileIfPresent(files, path));
  }
  GRAPEVINE_TRY(files.SyncFolder(folder));
  return count;
}

}  // namespace grapevine::ledger
