// The files with the content of a snapshot: pairs of data and metadata (docs/protocol/state.md#snapshots).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "crypto/hash.h"

namespace grapevine::committer {

// Names of the pairs.
inline constexpr const char* kTransactionIdsPair = "txids";
inline constexpr const char* kCollectionsPair = "confighistory";
inline constexpr const char* kPublicStatePair = "public_state";
inline constexpr const char* kHashedStatePair = "private_state_hashes";

// Writes one file, and hashes it meanwhile. One thread.
class SnapshotFileWriter {
 public:
  // `path` must not exist.
  static base::Result<SnapshotFileWriter> Create(base::FileSystem& files, const std::string& path);

  base::Result<void> AddBytes(base::ByteView content);  // with its length
  base::Result<void> Add(base::ByteView content);       // writes the bytes unchanged
  // Makes it durable, and gives its SHA-256 in hexadecimal.
  base::Result<std::string> Finish();

 private:
  explicit SnapshotFileWriter(std::unique_ptr<base::File> file) : file_(std::move(file)) {}
  base::Result<void> Flush();

  std::unique_ptr<base::File> file_;
  crypto::Hasher hasher_;
  std::string buffer_;
};

// One pair, which is there if it has items. One thread.
class SnapshotPairWriter {
 public:
  SnapshotPairWriter(base::FileSystem& files, const std::string& folder, const std::string& name)
      : files_(files), folder_(folder), name_(name) {}

  base::Result<void> Add(base::ByteView item);
  std::uint64_t items() const { return items_; }
  // Adds the hashes of both files by name.
  base::Result<void> Finish(base::ByteView metadata, std::map<std::string, std::string>& hashes);

 private:
  base::FileSystem& files_;
  std::string folder_;
  std::string name_;
  std::unique_ptr<SnapshotFileWriter> data_;  // null without items
  std::uint64_t items_ = 0;
};

}  // namespace grapevine::committer
