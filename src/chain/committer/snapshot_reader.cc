#include "committer/snapshot_reader.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "committer/snapshot_files.h"
#include "crypto/hash.h"
#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "wire/field_reader.h"

namespace grapevine::committer {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kKnownFormat = 1;
constexpr std::size_t kReadAtOnce = 1UL << 20;
constexpr std::size_t kMaxVarintBytes = 10;

// SnapshotRecord. Nothing if it does not decode.
std::optional<std::pair<ByteView, state::StoredValue>> DecodeRecord(ByteView record) {
  ByteView key;
  ByteView version;
  state::StoredValue value;
  wire::FieldReader reader(record);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(1)) key = field.bytes;
    if (field.IsBytes(2)) value.value = field.bytes;
    if (field.IsBytes(3)) value.metadata = field.bytes;
    if (field.IsBytes(4)) version = field.bytes;
  }
  const auto block = ledger::TakeOrderPreserving(version);
  const auto transaction = ledger::TakeOrderPreserving(version);
  if (reader.malformed() || !block || !transaction || !version.empty() || value.value.empty()) return std::nullopt;
  value.version = {*block, *transaction};
  return std::pair(key, std::move(value));
}

// Reads a small file of the snapshot.
Result<std::string> ReadText(const SnapshotSource& snapshot, const char* name) {
  GRAPEVINE_ASSIGN(const auto& file, snapshot.files->OpenForRead(snapshot.folder + "/" + name));
  return file->ReadAt(0, kReadAtOnce);
}

Result<std::string> CopyFile(base::File& from, base::File& to, const std::stop_token& stop) {
  crypto::Hasher hasher;
  for (std::uint64_t offset = 0;;) {
    if (stop.stop_requested())
      return Fail(ErrorCode::kCancelled, "the snapshot is not taken over: the peer is stopping");
    GRAPEVINE_ASSIGN(const auto& part, from.ReadAt(offset, kReadAtOnce));
    if (part.empty()) break;
    hasher.Update(part);
    offset += part.size();
    GRAPEVINE_TRY(to.Append(part));
  }
  GRAPEVINE_TRY(to.Sync());
  return hasher.Finish().ToHex();
}

}  // namespace

Result<SnapshotInfo> ReadSnapshotInfo(const SnapshotSource& snapshot) {
  const auto signable = ReadText(snapshot, kSignableFile);
  if (!signable) return base::Wrap(signable.error(), "'{}' is not a snapshot of a channel", snapshot.folder);
  const auto additional = ReadText(snapshot, kAdditionalFile);
  if (!additional) return base::Wrap(additional.error(), "'{}' is not a snapshot of a channel", snapshot.folder);
  auto info = ParseSnapshotInfo(*signable, *additional);
  if (!info) {
    return Fail(ErrorCode::kCorrupt, "'{0}/{1}' was altered, or '{0}/{2}' is not that of the same snapshot",
                snapshot.folder, kSignableFile, kAdditionalFile);
  }
  std::set<std::string> missing;
  for (const char* pair : {kTransactionIdsPair, kPublicStatePair}) {
    missing.insert({std::string(pair) + ".data", std::string(pair) + ".metadata"});
  }
  for (const char* pair : {kCollectionsPair, kHashedStatePair}) {
    const std::string data = std::string(pair) + ".data";
    const std::string metadata = std::string(pair) + ".metadata";
    if (info->files.contains(data) || info->files.contains(metadata)) missing.insert({data, metadata});
  }
  for (const auto& [name, unused] : info->files) {
    if (missing.erase(name) == 0) {
      return Fail(ErrorCode::kInvalid, "'{}/{}' is a file that this program does not know", snapshot.folder, name);
    }
  }
  if (missing.empty()) return std::move(*info);
  return Fail(ErrorCode::kCorrupt, "'{}/{}' does not name '{}'", snapshot.folder, kSignableFile, *missing.begin());
}

Result<void> CopySnapshot(const SnapshotSource& snapshot, const SnapshotInfo& info, base::FileSystem& files,
                          const std::string& folder, const std::stop_token& stop) {
  std::map<std::string, std::string> expected = info.files;
  expected[kSignableFile] = SnapshotHash(info);
  expected[kAdditionalFile] = crypto::Sha256(AdditionalText(info)).ToHex();
  // All must be there before hours are spent on one of them.
  for (const auto& [name, unused] : expected) {
    GRAPEVINE_TRY(snapshot.files->OpenForRead(snapshot.folder + "/" + name));
  }
  for (const auto& [name, hash] : expected) {
    GRAPEVINE_ASSIGN(const auto& from, snapshot.files->OpenForRead(snapshot.folder + "/" + name));
    GRAPEVINE_ASSIGN(const auto& to, files.OpenForAppend(folder + "/" + name));
    GRAPEVINE_ASSIGN(const auto& copied, CopyFile(*from, *to, stop));
    if (copied != hash) {
      return Fail(ErrorCode::kCorrupt,
                  "'{}/{}' is not as it was when the snapshot was made: its SHA-256 is {} instead of {}",
                  snapshot.folder, name, copied, hash);
    }
  }
  return files.SyncFolder(folder);
}

Result<SnapshotFileReader> SnapshotFileReader::Open(const SnapshotSource& snapshot, const std::string& name) {
  std::string path = snapshot.folder + "/" + name;
  GRAPEVINE_ASSIGN(auto&& file, snapshot.files->OpenForRead(path));
  SnapshotFileReader reader(std::move(file), std::move(path));
  GRAPEVINE_ASSIGN(const auto& format, reader.Peek(1));
  if (format.empty()) return reader.Damaged();
  if (format.front() != kKnownFormat) {
    return Fail(ErrorCode::kInvalid, "'{}' has a format that this program does not know", reader.path_);
  }
  ++reader.used_;
  return reader;
}

std::unexpected<base::Error> SnapshotFileReader::Damaged() const {
  return Fail(ErrorCode::kCorrupt, "'{}' is damaged at about offset {}", path_, offset_ - buffer_.size() + used_);
}

Result<ByteView> SnapshotFileReader::Peek(std::size_t size) {
  if (buffer_.size() - used_ < size) {
    buffer_.erase(0, std::exchange(used_, 0));
    GRAPEVINE_ASSIGN(const auto& more, file_->ReadAt(offset_, std::max(size - buffer_.size(), kReadAtOnce)));
    buffer_ += more;
    offset_ += more.size();
  }
  return ByteView(buffer_).substr(used_, size);
}

Result<bool> SnapshotFileReader::HasMore() {
  GRAPEVINE_ASSIGN(const auto& next, Peek(1));
  return !next.empty();
}

Result<std::uint64_t> SnapshotFileReader::ReadNumber() {
  GRAPEVINE_ASSIGN(const auto& next, Peek(kMaxVarintBytes));
  ledger::ByteReader reader(next);
  const auto number = reader.Varint();
  if (!number) return Damaged();
  used_ += next.size() - reader.rest().size();
  return *number;
}

Result<ByteView> SnapshotFileReader::ReadBytes() {
  GRAPEVINE_ASSIGN(const auto& size, ReadNumber());
  const auto content = Peek(size);
  if (!content) return content;
  if (content->size() < size) return Damaged();
  used_ += size;
  return content;
}

Result<SnapshotStateReader> SnapshotStateReader::Open(const SnapshotSource& snapshot, const std::string& pair) {
  GRAPEVINE_ASSIGN(auto&& rows, SnapshotFileReader::Open(snapshot, pair + ".metadata"));
  GRAPEVINE_ASSIGN(auto&& records, SnapshotFileReader::Open(snapshot, pair + ".data"));
  GRAPEVINE_ASSIGN(const auto& count, rows.ReadNumber());
  return SnapshotStateReader(std::move(rows), std::move(records), count);
}

// The metadata tells how many of the records belong to each namespace.
Result<bool> SnapshotStateReader::Read(std::uint64_t max, const VisitValue& visit) {
  for (; max > 0; --max, --keys_left_) {
    for (; keys_left_ == 0 && namespaces_left_ > 0; --namespaces_left_) {
      GRAPEVINE_ASSIGN(name_space_, rows_.ReadBytes());
      GRAPEVINE_ASSIGN(keys_left_, rows_.ReadNumber());
    }
    if (keys_left_ == 0) {
      auto more = records_.HasMore();
      if (more && *more) return records_.Damaged();
      return more;
    }
    GRAPEVINE_ASSIGN(const auto& record, records_.ReadBytes());
    auto decoded = DecodeRecord(record);
    if (!decoded) return records_.Damaged();
    GRAPEVINE_TRY(visit(name_space_, decoded->first, std::move(decoded->second)));
  }
  return true;
}

Result<void> ReadSnapshotState(const SnapshotSource& snapshot, const std::string& pair, const VisitValue& visit) {
  GRAPEVINE_ASSIGN(auto&& reader, SnapshotStateReader::Open(snapshot, pair));
  const auto read = reader.Read(UINT64_MAX, visit);
  return read ? Result<void>() : std::unexpected(read.error());
}

Result<msp::ChannelConfigPtr> ReadSnapshotConfig(const SnapshotSource& snapshot, const std::string& channel) {
  std::string envelope;
  // The configuration's namespace is the first one.
  const auto read = ReadSnapshotState(
      snapshot, kPublicStatePair,
      [&](const std::string& name_space, ByteView key, const state::StoredValue& value) -> Result<void> {
        if (!name_space.empty()) return Fail(ErrorCode::kCancelled, "seen all");
        if (key == state::kConfigurationKey) envelope = value.value;
        return {};
      });
  if (!read && read.error().code != ErrorCode::kCancelled) return std::unexpected(read.error());
  if (envelope.empty()) {
    return Fail(ErrorCode::kCorrupt, "the snapshot in '{}' has no configuration of the channel", snapshot.folder);
  }
  auto config = msp::ChannelConfig::FromEnvelope(channel, envelope);
  if (!config) return base::Wrap(config.error(), "the configuration in the snapshot '{}'", snapshot.folder);
  return config;
}

}  // namespace grapevine::committer
