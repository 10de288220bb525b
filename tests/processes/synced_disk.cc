#include "synced_disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

namespace grapevine::test {
namespace {

constexpr std::size_t kSectorBytes = 512;

SyncedDisk* current_disk = nullptr;

std::string LinkOf(int descriptor) { return "/proc/self/fd/" + std::to_string(descriptor); }

// Another thread may be changing the file's size.
std::string ContentOf(int descriptor) {
  std::ostringstream content;
  content << std::ifstream(LinkOf(descriptor), std::ios::binary).rdbuf();
  return content.str();
}

}  // namespace

SyncedDisk::SyncedDisk(const std::filesystem::path& folder, std::function<bool(const std::string&)> before_sync)
    : before_sync_(std::move(before_sync)), root_(Track(folder)) {
  current_disk = this;
}

SyncedDisk::~SyncedDisk() {
  current_disk = nullptr;
  for (const auto& [number, inode] : inodes_) close(inode.descriptor);
}

ino_t SyncedDisk::Track(const std::filesystem::path& path) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat status{};
  if (descriptor < 0 || fstat(descriptor, &status) != 0) return 0;
  if (!inodes_.try_emplace(status.st_ino, Inode{descriptor, S_ISDIR(status.st_mode), {}, {}}).second) close(descriptor);
  return status.st_ino;
}

void SyncedDisk::Sync(int descriptor) {
  const std::scoped_lock lock(mutex_);
  const std::string link = LinkOf(descriptor);
  if (!before_sync_(std::filesystem::read_symlink(link))) return;
  Inode& inode = inodes_.at(Track(link));
  if (!inode.is_folder) {
    inode.content = ContentOf(descriptor);
    return;
  }
  inode.names.clear();
  for (const auto& entry : std::filesystem::directory_iterator(link)) {
    if (const ino_t number = Track(entry.path()); number != 0) inode.names[entry.path().filename()] = number;
  }
}

void SyncedDisk::WriteImage(const std::filesystem::path& to, std::uint64_t seed) const {
  std::mt19937_64 random(seed);
  WriteInode(inodes_.at(root_), to, seed == 0 ? nullptr : &random);
}

void SyncedDisk::WriteInode(const Inode& inode, const std::filesystem::path& to, std::mt19937_64* random) const {
  if (inode.is_folder) {
    std::filesystem::create_directory(to);
    for (const auto& [name, number] : inode.names) WriteInode(inodes_.at(number), to / name, random);
    return;
  }
  std::string content = inode.content;
  if (random != nullptr) {
    const std::string written = ContentOf(inode.descriptor);
    content.resize(written.size());
    for (std::size_t at = 0; at < written.size(); at += kSectorBytes) {
      if ((*random)() % 2 == 0) written.copy(&content[at], kSectorBytes, at);
    }
  }
  std::ofstream(to, std::ios::binary) << content;
}

}  // namespace grapevine::test

// The real disk is never waited for.
extern "C" [[gnu::visibility("default")]] int fsync(int descriptor) {
  if (grapevine::test::current_disk != nullptr) grapevine::test::current_disk->Sync(descriptor);
  return 0;
}

extern "C" [[gnu::visibility("default")]] int fdatasync(int descriptor) { return fsync(descriptor); }
