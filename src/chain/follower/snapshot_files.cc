#include "follower/snapshot_files.h"

#include <utility>

#include "ledger/varint.h"

namespace grapevine::follower {

using base::ByteView;
using base::Result;

namespace {

constexpr ByteView kFileFormat = "\x01";  // with which each file begins
constexpr std::size_t kWrittenAtOnce = 1UL << 20;

}  // namespace

Result<SnapshotFileWriter> SnapshotFileWriter::Create(base::FileSystem& files, const std::string& path) {
  auto file = files.OpenForAppend(path);
  if (!file) return std::unexpected(file.error());
  SnapshotFileWriter writer(std::move(*file));
  writer.buffer_ = kFileFormat;
  return writer;
}

Result<void> SnapshotFileWriter::AddBytes(ByteView content) {
  ledger::AppendVarint(buffer_, content.size());
  return Add(content);
}

Result<void> SnapshotFileWriter::Add(ByteView content) {
  buffer_ += content;
  return buffer_.size() < kWrittenAtOnce ? Result<void>() : Flush();
}

Result<void> SnapshotFileWriter::Flush() {
  hasher_.Update(buffer_);
  auto written = file_->Append(buffer_);
  buffer_.clear();
  return written;
}

Result<std::string> SnapshotFileWriter::Finish() {
  if (auto written = Flush(); !written) return std::unexpected(written.error());
  if (auto synced = file_->Sync(); !synced) return std::unexpected(synced.error());
  return hasher_.Finish().ToHex();
}

Result<void> SnapshotPairWriter::Add(ByteView item) {
  if (data_ == nullptr) {
    auto created = SnapshotFileWriter::Create(files_, folder_ + "/" + name_ + ".data");
    if (!created) return std::unexpected(created.error());
    data_ = std::make_unique<SnapshotFileWriter>(std::move(*created));
  }
  ++items_;
  return data_->AddBytes(item);
}

Result<void> SnapshotPairWriter::Finish(ByteView metadata, std::map<std::string, std::string>& hashes) {
  if (data_ == nullptr) return {};
  auto data_hash = data_->Finish();
  if (!data_hash) return std::unexpected(data_hash.error());
  const std::string name = name_ + ".metadata";
  auto file = SnapshotFileWriter::Create(files_, folder_ + "/" + name);
  if (!file) return std::unexpected(file.error());
  if (auto added = file->Add(metadata); !added) return added;
  auto hash = file->Finish();
  if (!hash) return std::unexpected(hash.error());
  hashes[name_ + ".data"] = std::move(*data_hash);
  hashes[name] = std::move(*hash);
  return {};
}

}  // namespace grapevine::follower
