#include "datafolder/backup/backup_draft.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "ledger/sealed_files.h"

namespace grapevine::datafolder {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::uint64_t kBackupPieceBytes = 1UL << 20;

// Passes a range of a file to the hasher, and to `use` if that is set.
Result<void> HashFileRange(const base::File& file, std::uint64_t begin, std::uint64_t end, crypto::Hasher& hasher,
                           const std::function<Result<void>(base::ByteView)>& use = {}) {
  while (begin < end) {
    GRAPEVINE_ASSIGN(const auto& piece, file.ReadAt(begin, std::min(end - begin, kBackupPieceBytes)));
    if (piece.empty()) return Fail(ErrorCode::kIo, "a file has become shorter while it was read: try again");
    hasher.Update(piece);
    GRAPEVINE_TRY(use ? use(piece) : Result<void>());
    begin += piece.size();
  }
  return {};
}

std::string HashSoFar(const crypto::Hasher& hasher) {
  crypto::Hasher copy;
  copy.CopyFrom(hasher);
  return copy.Finish().ToHex();
}

}  // namespace

Result<std::string> HashFileStart(const base::File& file, std::uint64_t size) {
  crypto::Hasher hasher;
  GRAPEVINE_TRY(HashFileRange(file, 0, size, hasher));
  return hasher.Finish().ToHex();
}

Result<bool> IsAsListed(base::FileSystem& files, const std::string& path, const BackupContents::File& listed) {
  const auto file = files.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return false;
  const auto size = file ? (*file)->Size() : std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& hash, size ? HashFileStart(**file, *size) : std::unexpected(size.error()));
  return hash == listed.hash;
}

std::vector<std::string> BackupPathsWith(const BackupContents& contents, const std::string& prefix) {
  std::vector<std::string> paths;
  for (auto at = contents.files.lower_bound(prefix); at != contents.files.end() && at->first.starts_with(prefix);
       ++at) {
    paths.push_back(at->first);
  }
  return paths;
}

std::string BackupDraft::Find(const std::string& path) const {
  return drafted_.contains(path) ? folder_.DraftPath(path) : folder_.Path(path);
}

bool BackupDraft::Keep(const std::string& path) {
  const auto listed = folder_.contents().files.find(path);
  std::error_code error;
  if (listed == folder_.contents().files.end() || fs::file_size(folder_.Path(path), error) != listed->second.size) {
    return false;
  }
  next().files[path] = listed->second;
  return true;
}

Result<void> BackupDraft::Put(const std::string& path, const base::File& from, std::uint64_t size,
                              const std::string& stamp) {
  order_.progress(path, report_.copied_bytes);
  const bool is_kept = Keep(path);
  BackupContents::File& entry = next().files[path];
  if (is_kept && !stamp.empty() && entry.stamp == stamp) return {};
  entry.stamp = stamp;
  if (is_kept && entry.size <= size) {
    GRAPEVINE_ASSIGN(const auto& hash, HashFileStart(from, entry.size));
    if (hash == entry.hash) return Extend(path, from, entry.size, size);
  }
  crypto::Hasher hasher;
  const auto begun = BeginFile(path);
  return begun ? Write(path, from, 0, size, hasher) : begun;
}

Result<void> BackupDraft::Copy(const std::string& path, const std::string& from, const std::string& hash) {
  if (!hash.empty() && Keep(path) && next().files[path].hash == hash) return {};
  const auto file = files_.OpenForRead(from);
  GRAPEVINE_ASSIGN(const auto& size, file ? (*file)->Size() : std::unexpected(file.error()));
  if (auto put = Put(path, **file, size); !put || hash.empty() || next().files[path].hash == hash) return put;
  return Fail(ErrorCode::kCorrupt, "'{}' is damaged: replace it with the file whose SHA-256 is {}", from, hash);
}

Result<void> BackupDraft::Extend(const std::string& path, const base::File& from, std::uint64_t begin,
                                 std::uint64_t end) {
  if (begin == end) return {};
  const BackupContents::File kept = next().files[path];
  GRAPEVINE_ASSIGN(const auto& file, files_.OpenForRead(folder_.Path(path)));
  // An operator may keep earlier backups as hard links, and these must not grow.
  std::error_code error;
  const bool is_linked = fs::hard_link_count(folder_.Path(path), error) != 1;
  crypto::Hasher hasher;
  auto done = is_linked ? BeginFile(path) : HashFileRange(*file, 0, kept.size, hasher);
  if (done && is_linked) done = Write(path, *file, 0, kept.size, hasher);
  if (!done) return done;
  if (HashSoFar(hasher) != kept.hash) {
    return Fail(ErrorCode::kInvalid, "'{}' is damaged: move it out of the backup, and back up again",
                folder_.Path(path));
  }
  return Write(path, from, begin, end, hasher);
}

Result<void> BackupDraft::BeginFile(const std::string& path) {
  drafted_.insert(path);
  next().files[path].size = 0;
  const auto made = files_.MakeFolder(fs::path(Find(path)).parent_path());
  return made ? ledger::RemoveFileIfPresent(files_, Find(path)) : made;
}

// Appends to the file, whose earlier content `hasher` has seen.
Result<void> BackupDraft::Write(const std::string& path, const base::File& from, std::uint64_t begin, std::uint64_t end,
                                crypto::Hasher& hasher) {
  GRAPEVINE_ASSIGN(const auto& file, files_.OpenForAppend(Find(path)));
  auto done = HashFileRange(from, begin, end, hasher, [&](base::ByteView piece) {
    report_.copied_bytes += piece.size();
    order_.progress(path, report_.copied_bytes);
    return file->Append(piece);
  });
  if (done) done = file->Sync();
  next().files[path].size += end - begin;
  next().files[path].hash = HashSoFar(hasher);
  return done ? files_.SyncFolder(fs::path(Find(path)).parent_path()) : done;
}

Result<void> BackupDraft::Lose(const std::string& what, bool may_return) {
  if (!order_.accepts_loss) {
    return Fail(ErrorCode::kInvalid,
                "the backup has {}, which the peer lacks: {}keep this backup and name another folder. "
                "To drop this from the backup, add --accept-loss",
                what, may_return ? "let the peer catch up, or " : "");
  }
  report_.warnings.push_back("the backup no longer has " + what);
  return {};
}

}  // namespace grapevine::datafolder
