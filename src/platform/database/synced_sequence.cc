#include "database/synced_sequence.h"

#include <fcntl.h>
#include <unistd.h>

#include <utility>

#include "database/log_format.h"
#include "os/posix_files.h"

namespace grapevine::runtime {

SyncedSequence::~SyncedSequence() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

// The file is a log with one record.
std::uint64_t SyncedSequence::Load() {
  const std::scoped_lock lock(mutex_);
  written_ = 0;
  if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
  const auto file = PosixFileSystem().OpenForRead(path_);
  if (!file) return 0;
  const ParsedLog note = ParseLog((*file)->ReadAt(0, kFragmentHeaderBytes + sizeof(written_)).value_or(""));
  return note.records.empty() ? 0 : LittleEndianOf(note.records.front().content);
}

void SyncedSequence::Advance(std::uint64_t sequence) {
  const std::scoped_lock lock(mutex_);
  if (sequence <= written_) return;
  if (descriptor_ < 0) {
    ::unlink(path_.c_str());  // The file may have another name in a backup, whose note must not advance.
    descriptor_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  }
  if (descriptor_ < 0) return;
  std::string number;
  AppendLittleEndian(number, sequence, sizeof(sequence));
  std::string note;
  AppendLogRecord(note, number);
  if (::pwrite(descriptor_, note.data(), note.size(), 0) == std::ssize(note)) written_ = sequence;
}

}  // namespace grapevine::runtime
