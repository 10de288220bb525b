#include "ledger/sealed_files.h"

#include <algorithm>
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

std::string FolderOfBlockFile(const std::string& path) { return path.substr(0, path.rfind('/')); }

Result<void> WriteUnpacked(const base::File& from, base::File& to) {
  for (std::uint64_t offset = 0;;) {
    const auto piece = from.ReadAt(offset, RecordReader::kSequentialBytes);
    if (!piece) return std::unexpected(piece.error());
    if (piece->empty()) return {};
    if (auto written = to.Append(*piece); !written) return written;
    offset += piece->size();
  }
}

// Writes the other form of a file, and gives it the name `to` once it is durable.
Result<void> ConvertBlockFile(base::FileSystem& files, const base::File& from, const std::string& to,
                              Result<void> (*convert)(const base::File&, base::File&)) {
  const std::string draft = FolderOfBlockFile(to) + kConversionDraft;
  if (auto removed = RemoveFileIfPresent(files, draft); !removed) return removed;
  const auto file = files.OpenForAppend(draft);
  if (!file) return std::unexpected(file.error());
  auto done = convert(from, **file);
  if (done) done = (*file)->Sync();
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

// Returns the paths of the plain files below `end`, without the newest file.
Result<std::vector<std::string>> ListFullPlainFiles(base::FileSystem& files, const std::string& folder,
                                                    std::uint64_t end) {
  const auto numbers = ListBlockFiles(files, folder);
  const auto names = numbers ? files.List(folder) : std::unexpected(numbers.error());
  if (!names) return std::unexpected(names.error());
  std::vector<std::string> paths;
  for (const std::uint64_t number : *numbers) {
    if (number >= std::min(end, numbers->back())) break;
    std::string path = BlockFilePath(folder, number);
    if (std::ranges::binary_search(*names, path.substr(folder.size() + 1))) paths.push_back(std::move(path));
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
  auto plain = files.OpenForRead(path);
  if (plain || plain.error().code != ErrorCode::kNotFound) return plain;
  auto sealed = files.OpenForRead(path + kSealedEnd);
  if (!sealed) return std::unexpected(sealed.error().code == ErrorCode::kNotFound ? plain.error() : sealed.error());
  return ReadSealed(std::move(*sealed), path + kSealedEnd);
}

Result<std::unique_ptr<base::File>> OpenBlockFileForAppend(base::FileSystem& files, const std::string& path) {
  if (const auto unpacked = UnpackBlockFile(files, path); !unpacked) return std::unexpected(unpacked.error());
  return files.OpenForAppend(path);
}

Result<void> RemoveBlockFile(base::FileSystem& files, const std::string& path) {
  const auto removed = RemoveFileIfPresent(files, path + kSealedEnd);
  return removed ? RemoveFileIfPresent(files, path) : removed;
}

Result<bool> SealNextBlockFile(base::FileSystem& files, const std::string& folder, std::uint64_t end) {
  const auto paths = ListFullPlainFiles(files, folder, end);
  if (!paths) return std::unexpected(paths.error());
  if (paths->empty()) return false;
  const std::string& path = paths->front();
  const auto plain = files.OpenForRead(path);
  if (!plain) return std::unexpected(plain.error());
  auto done = files.OpenForRead(folder + "/" + kSealedMark)
                  ? Result<void>()
                  : WriteFileOnce(files, folder, kSealedMark, kSealedMarkText);
  if (done) done = ConvertBlockFile(files, **plain, path + kSealedEnd, WriteSealed);
  if (done) done = RemoveOtherForm(files, path);
  if (!done) return base::Wrap(done.error(), "'{}' is not compressed", path);
  return true;
}

Result<void> SealFullBlockFiles(base::FileSystem& files, const std::string& folder) {
  for (;;) {
    const auto sealed = SealNextBlockFile(files, folder, UINT64_MAX);
    if (!sealed) return std::unexpected(sealed.error());
    if (!*sealed) return {};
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
  auto is_sealed = FileExists(files, path + kSealedEnd);
  if (!is_sealed || !*is_sealed) return is_sealed;
  const auto file = OpenBlockFile(files, path);
  auto done = file ? ConvertBlockFile(files, **file, path, WriteUnpacked) : std::unexpected(file.error());
  if (done) done = RemoveOtherForm(files, path + kSealedEnd);
  if (!done) return std::unexpected(done.error());
  return true;
}

Result<std::uint64_t> UnpackBlockFiles(base::FileSystem& files, const std::string& folder) {
  const auto numbers = ListBlockFiles(files, folder);
  if (!numbers) return std::unexpected(numbers.error());
  std::uint64_t count = 0;
  for (const std::uint64_t number : *numbers) {
    const auto unpacked = UnpackBlockFile(files, BlockFilePath(folder, number));
    if (!unpacked) return std::unexpected(unpacked.error());
    if (*unpacked) ++count;
  }
  // An interrupted sealing may have left drafts, and Fabric fails on the name of the mark's draft.
  const std::string mark = folder + "/" + kSealedMark;
  for (const std::string& path : {folder + kConversionDraft, mark + ".new", mark}) {
    if (auto removed = RemoveFileIfPresent(files, path); !removed) return std::unexpected(removed.error());
  }
  if (auto synced = files.SyncFolder(folder); !synced) return std::unexpected(synced.error());
  return count;
}

}  // namespace grapevine::ledger
