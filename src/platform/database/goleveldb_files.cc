#include "database/goleveldb_files.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "database/log_format.h"
#include "ledger/varint.h"

namespace grapevine::runtime {
namespace {

std::optional<std::uint64_t> FileNumberBetween(base::ByteView name, base::ByteView prefix, base::ByteView suffix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  std::uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const auto [rest, error] = std::from_chars(name.data() + prefix.size(), end, number);
  return error == std::errc() && base::ByteView(rest, end) == suffix ? std::optional(number) : std::nullopt;
}

// Lowers `sequence` to the number before the first batch of the logs from `first_log` on. The tables have only earlier
// batches, and both libraries find the later numbers in the logs.
leveldb::Status LowerToLogs(const std::string& folder, std::uint64_t first_log, std::uint64_t& sequence) {
  leveldb::Env& files = *leveldb::Env::Default();
  std::vector<std::string> names;
  if (auto listed = files.GetChildren(folder, &names); !listed.ok()) return listed;
  for (const std::string& name : names) {
    const auto number = FileNumberBetween(name, "", ".log");
    if (!number || *number < first_log) continue;
    leveldb::SequentialFile* opened = nullptr;
    if (auto status = files.NewSequentialFile(folder + "/" + name, &opened); !status.ok()) return status;
    const std::unique_ptr<leveldb::SequentialFile> log(opened);
    std::array<char, kFragmentHeaderBytes + sizeof(sequence)> buffer{};
    leveldb::Slice start;
    if (auto read = log->Read(buffer.size(), &start, buffer.data()); !read.ok()) return read;
    if (start.size() < buffer.size()) continue;  // LevelDB counts a batch only after it has written it.
    sequence = std::min(sequence, LittleEndianOf({start.data() + kFragmentHeaderBytes, sizeof(sequence)}) - 1);
  }
  return leveldb::Status::OK();
}

// Corrects the last sequence number of a record, if it has one. The varint is padded to its old length.
leveldb::Status CorrectManifestRecord(const std::string& folder, std::string& record) {
  ledger::ByteReader reader(record);
  std::uint64_t first_log = 0;
  while (true) {
    switch (static_cast<ManifestTag>(reader.Varint().value_or(0))) {
      case ManifestTag::kComparator:
        reader.LengthPrefixed();
        break;
      case ManifestTag::kLog:
        first_log = reader.Varint().value_or(0);
        break;
      case ManifestTag::kNextFile:
      case ManifestTag::kPreviousLog:
        reader.Varint();
        break;
      case ManifestTag::kLastSequence: {
        const std::size_t begin = record.size() - reader.rest().size();
        std::uint64_t sequence = reader.Varint().value_or(0);
        const std::size_t end = record.size() - reader.rest().size();
        leveldb::Status lowered = LowerToLogs(folder, first_log, sequence);
        for (std::size_t i = begin; i < end; ++i, sequence >>= 7) {
          record[i] = static_cast<char>((sequence & 0x7f) | (i + 1 < end ? 0x80 : 0));
        }
        return lowered;
      }
      default:
        return leveldb::Status::OK();
    }
  }
}

class ManifestFile final : public leveldb::WritableFile {
 public:
  ManifestFile(std::unique_ptr<leveldb::WritableFile> file, std::filesystem::path path)
      : file_(std::move(file)), path_(std::move(path)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    pending_.append(data.data(), data.size());
    return status_;
  }
  leveldb::Status Flush() override { return status_; }
  leveldb::Status Sync() override { return WritePending() ? file_->Sync() : status_; }
  leveldb::Status Close() override { return WritePending() ? file_->Close() : status_; }

 private:
  bool WritePending() {
    if (status_.ok()) status_ = CorrectPending();
    if (status_.ok()) status_ = file_->Append(pending_);
    if (status_.ok()) status_ = file_->Flush();
    if (status_.ok()) {
      size_ += std::exchange(pending_, {}).size();
    } else {
      // goleveldb takes the log number from a torn record, but not the table that has replaced the earlier log.
      std::error_code ignored;
      std::filesystem::resize_file(path_, size_, ignored);
    }
    return status_.ok();
  }

  leveldb::Status CorrectPending() {
    std::vector<std::span<char>> fragments;
    for (std::size_t at = 0; at + kFragmentHeaderBytes <= pending_.size();) {
      if (const std::size_t left = kLogBlockBytes - (size_ + at) % kLogBlockBytes; left < kFragmentHeaderBytes) {
        at += left;
        continue;
      }
      const base::ByteView header = base::ByteView(pending_).substr(at, kFragmentHeaderBytes);
      const std::size_t size =
          header.size() + LittleEndianOf(header.substr(kFragmentChecksumBytes, kFragmentLengthBytes));
      if (size > pending_.size() - at) return leveldb::Status::IOError(path_.string(), "a record is incomplete");
      fragments.emplace_back(&pending_[at], size);
      at += size;
      if (header.back() != kOnlyFragment && header.back() != kLastFragment) continue;
      if (auto corrected = Correct(std::exchange(fragments, {})); !corrected.ok()) return corrected;
    }
    return leveldb::Status::OK();
  }

  leveldb::Status Correct(const std::vector<std::span<char>>& fragments) const {
    std::string record;
    for (const auto fragment : fragments) record.append(fragment.begin() + kFragmentHeaderBytes, fragment.end());
    leveldb::Status corrected = CorrectManifestRecord(path_.parent_path(), record);
    std::size_t copied = 0;
    for (const auto fragment : fragments) {
      copied += record.copy(fragment.data() + kFragmentHeaderBytes, fragment.size() - kFragmentHeaderBytes, copied);
      SealFragment(fragment);
    }
    return corrected;
  }

  const std::unique_ptr<leveldb::WritableFile> file_;
  const std::filesystem::path path_;
  std::size_t size_ = 0;
  std::string pending_;     // These bytes follow the file's `size_` bytes.
  leveldb::Status status_;  // Nothing is written after a failure.
};

}  // namespace

std::unique_ptr<leveldb::WritableFile> WrapManifest(std::unique_ptr<leveldb::WritableFile> file,
                                                    const std::string& path) {
  return std::make_unique<ManifestFile>(std::move(file), path);
}

leveldb::Status RemoveUnfinishedCurrent(const std::string& folder) {
  leveldb::Env& files = *leveldb::Env::Default();
  std::vector<std::string> names;
  leveldb::Status status = files.GetChildren(folder, &names);
  for (const std::string& name : names) {
    if (status.ok() && FileNumberBetween(name, "CURRENT.", "")) status = files.RemoveFile(folder + "/" + name);
  }
  return status;
}

}  // namespace grapevine::runtime
