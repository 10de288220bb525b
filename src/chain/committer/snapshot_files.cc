#include "committer/snapshot_files.h"

#include <utility>

#include "ledger/varint.h"

namespace grapevine::committer {

using base::ByteView;
using base::Result;

namespace {

constexpr ByteView kFileFormat = "\x01";  // with which each file begins
constexpr std::size_t kWrittenAtOnce = 1UL << 20;

}  // namespace

Result<SnapshotFileWriter> SnapshotFileWriter::Create(base::FileSystem& files, const std::string& path) {
  GRAPEVINE_ASSIGN(auto&& file, files.OpenForAppend(path));
  SnapshotFileWriter writer(std::move(file));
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
  GRAPEVINE_TRY(Flush());
  GRAPEVINE_TRY(file_->Sync());
  return hasher_.Finish().ToHex();
}

Result<void> SnapshotPairWriter::Add(ByteView item) {
  if (data_ == nullptr) {
    GRAPEVINE_ASSIGN(auto&& created, SnapshotFileWriter::Create(files_, folder_ + "/" + name_ + ".data"));
    data_ = std::make_unique<SnapshotFileWriter>(std::move(created));
  }
  ++items_;
  return data_->AddBytes(item);
}

Result<void> SnapshotPairWriter::Finish(ByteView metadata, std::map<std::string, std::string>& hashes) {
  if (data_ == nullptr) return {};
  GRAPEVINE_ASSIGN(auto&& data_hash, data_->Finish());
  const std::string name = name_ + ".metadata";
  GRAPEVINE_ASSIGN(auto&& file, SnapshotFileWriter::Create(files_, folder_ + "/" + name));
  GRAPEVINE_TRY(file.Add(metadata));
  GRAPEVINE_ASSIGN(auto&& hash, file.Finish());
  hashes[name_ + ".data"] = std::move(data_hash);
  hashes[name] = std::move(hash);
  return {};
}

}  // namespace grapevine::committer
