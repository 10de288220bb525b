// The copy of a Fabric peer's channel that is not taken over yet. Its blocks are in DataFolder::ImportFolder, where no
// release takes them for a ledger. A preparation adds their index, the world state and private data in the usual
// places.
//
// The Fabric peer's files are only read, and it may be running. All functions block on the disk; one thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/files.h"
#include "base/result.h"
#include "datafolder/data_folder.h"
#include "datafolder/takeover/fabric_import.h"

namespace grapevine::datafolder {

struct CopiedChannel {
  std::uint64_t height = 0;
  std::string left_out{};  // It says why nothing was copied, and the remedy.
};

// A preparation writes this file beside the blocks before it builds anything. It is kForeignPrivateData if the private
// data store had the channel already, and otherwise the height below which the private data is prepared.
inline constexpr const char* kPreparedNote = "grapevine_prepared";
inline constexpr const char* kForeignPrivateData = "-";

// Copies the blocks that the copy lacks, and records them as trusted. It begins again if the Fabric peer no longer has
// the last copied block. After any error or a crash, the next call continues. Precondition: `to` has no such ledger.
base::Result<CopiedChannel> UpdateChannelCopy(base::FileSystem& files, const std::string& from, DataFolder& to,
                                              const std::string& channel, const ImportControl& control);
// Makes the copy the channel's ledger.
base::Result<void> AdoptChannelCopy(base::FileSystem& files, DataFolder& to, const std::string& channel,
                                    bool is_paused);
// Removes the copy and what was built from it, if there is one.
base::Result<void> DiscardChannelCopy(base::FileSystem& files, DataFolder& to, const std::string& channel);
// Removes the copies of all channels but these.
base::Result<void> DiscardOtherCopies(base::FileSystem& files, DataFolder& to, const std::set<std::string>& kept);

// Returns whether the data folder `to` has a copy that can be continued. Such a copy has its snapshot, if it needs one.
bool HasChannelCopy(base::FileSystem& files, const std::string& to, const std::string& channel);
// Returns about how many bytes of block files UpdateChannelCopy would copy into the data folder `to`.
std::uint64_t BlockBytesToCopy(base::FileSystem& files, const std::string& from, const std::string& to,
                               const std::string& channel);

}  // namespace grapevine::datafolder
