// Records the channels of a Fabric peer that a take-over has left out, so that the operator hears of them at every
// start.
#pragma once

#include <map>
#include <string>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::datafolder {

// Each channel has a file with the reason, which is empty once the operator has dismissed the channel. All calls block
// on the disk, and their changes are durable.
class LeftOutRecords {
 public:
  using Reasons = std::map<std::string, std::string>;  // by channel

  // `files` is borrowed.
  LeftOutRecords(base::FileSystem& files, const std::string& data_folder)
      : files_(files), folder_(data_folder + "/grapevine/left_out_channels") {}

  // Replaces the records by those of another take-over. A channel that was dismissed stays so.
  base::Result<void> Record(const Reasons& channels);
  // Returns the channels that are not dismissed.
  base::Result<Reasons> Read() const;
  base::Result<void> Dismiss(const std::string& channel);
  base::Result<bool> IsDismissed(const std::string& channel) const;

 private:
  base::Result<Reasons> ReadAll() const;

  base::FileSystem& files_;
  const std::string folder_;
};

}  // namespace grapevine::datafolder
