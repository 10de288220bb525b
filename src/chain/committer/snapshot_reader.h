// Reads snapshots of channels, as Fabric's peers and this one write them.
//
// All functions block on the disk; any thread. Errors name the file: kNotFound if it is missing, kCorrupt if it is cut
// or altered, kInvalid if this program does not know what it says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/files.h"
#include "base/result.h"
#include "committer/snapshot_info.h"
#include "committer/snapshot_source.h"
#include "msp/channel_config.h"
#include "state/state_reader.h"

namespace grapevine::committer {

// What the snapshot says about itself, and whether it names the files that there must be.
base::Result<SnapshotInfo> ReadSnapshotInfo(const SnapshotSource& snapshot);

// Copies all files to `folder`, an empty one, durably but for the folder's own place, and checks that each is what it
// was when the snapshot was made. kCancelled if `stop` asks for it.
base::Result<void> CopySnapshot(const SnapshotSource& snapshot, const SnapshotInfo& info, base::FileSystem& files,
                                const std::string& folder, const std::stop_token& stop);

// Reads the items of one data file in order.
class SnapshotFileReader {
 public:
  static base::Result<SnapshotFileReader> Open(const SnapshotSource& snapshot, const std::string& name);

  // False at the end of the file.
  base::Result<bool> HasMore();
  base::Result<std::uint64_t> ReadNumber();
  // Valid until the next call.
  base::Result<base::ByteView> ReadBytes();

  std::unexpected<base::Error> Damaged() const;

 private:
  SnapshotFileReader(std::unique_ptr<base::File> file, std::string path)
      : file_(std::move(file)), path_(std::move(path)) {}
  // Makes `size` bytes available, fewer only at the end of the file.
  base::Result<base::ByteView> Peek(std::size_t size);

  std::unique_ptr<base::File> file_;
  std::string path_;
  std::string buffer_;
  std::size_t used_ = 0;      // bytes of the buffer that were consumed
  std::uint64_t offset_ = 0;  // in the file, of what follows the buffer
};

using VisitValue =
    std::function<base::Result<void>(const std::string& name_space, base::ByteView key, state::StoredValue value)>;
// The values of kPublicStatePair or kHashedStatePair in the order of the file, until `visit` fails.
base::Result<void> ReadSnapshotState(const SnapshotSource& snapshot, const std::string& pair, const VisitValue& visit);

// Reads the same values in parts. It must not be used after an error.
class SnapshotStateReader {
 public:
  static base::Result<SnapshotStateReader> Open(const SnapshotSource& snapshot, const std::string& pair);

  // Visits at most `max` further values. Returns false once it has found the end.
  base::Result<bool> Read(std::uint64_t max, const VisitValue& visit);

 private:
  SnapshotStateReader(SnapshotFileReader rows, SnapshotFileReader records, std::uint64_t namespaces)
      : rows_(std::move(rows)), records_(std::move(records)), namespaces_left_(namespaces) {}

  SnapshotFileReader rows_;
  SnapshotFileReader records_;
  std::uint64_t namespaces_left_;
  std::string name_space_;
  std::uint64_t keys_left_ = 0;
};

// The configuration in force after its last block.
base::Result<msp::ChannelConfigPtr> ReadSnapshotConfig(const SnapshotSource& snapshot, const std::string& channel);

}  // namespace grapevine::committer
