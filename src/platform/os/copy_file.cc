#include "os/copy_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>

namespace grapevine::runtime {

using base::Result;

namespace {

constexpr std::size_t kCopiedPieceBytes = std::size_t{1} << 20;

bool TryReflink(const std::string& from, const std::string& to) {
  const int original = open(from.c_str(), O_RDONLY | O_CLOEXEC);
  const int copy = open(to.c_str(), O_WRONLY | O_CLOEXEC);
  const bool is_done = original >= 0 && copy >= 0 && ioctl(copy, FICLONE, original) == 0;
  if (original >= 0) close(original);
  if (copy >= 0) close(copy);
  return is_done;
}

// std::filesystem::copy_file is not used, because it reports a full disk as an input/output error.
Result<void> CopyToNewFile(base::FileSystem& files, const std::string& from, const std::string& to, CopyMethod method) {
  GRAPEVINE_ASSIGN(const auto& original, files.OpenForRead(from));
  GRAPEVINE_ASSIGN(const auto& copy, files.OpenForAppend(to));
  if (TryReflink(from, to)) return copy->Sync();
  if (method == CopyMethod::kReflinkOnly) return base::Fail(base::ErrorCode::kUnavailable, "no reflink can be made");
  GRAPEVINE_TRY(copy->Truncate(0));  // a failed reflink may have done a part
  for (std::uint64_t offset = 0;;) {
    GRAPEVINE_ASSIGN(const auto& piece, original->ReadAt(offset, kCopiedPieceBytes));
    if (piece.empty()) return copy->Sync();
    GRAPEVINE_TRY(copy->Append(piece));
    offset += piece.size();
  }
}

}  // namespace

Result<void> CopyFile(base::FileSystem& files, const std::string& from, const std::string& to, CopyMethod method) {
  const std::string partial = to + ".copy";
  static_cast<void>(files.Remove(partial));  // a crash may have left one
  auto copied = CopyToNewFile(files, from, partial, method);
  if (copied) copied = files.Rename(partial, to);
  if (copied) return {};
  static_cast<void>(files.Remove(partial));
  return base::Wrap(copied.error(), "cannot copy '{}'", from);
}

}  // namespace grapevine::runtime
