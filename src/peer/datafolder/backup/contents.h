// The list of what a backup holds (docs/reference/data-folder.md#a-backup). Internal to the library. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace grapevine::datafolder {

struct BackupContents {
  struct Channel {
    std::uint64_t first_block = 0;
    std::uint64_t height = 0;
    std::string hash{};          // This is the last block's header hash, in hexadecimal.
    std::uint64_t gathered = 0;  // The private store has processed the blocks below it.
  };
  struct File {
    std::uint64_t size = 0;
    std::string hash{};   // This is the SHA-256 in hexadecimal.
    std::string stamp{};  // An original with the same stamp need not be read again. It may be empty.
  };

  std::string peer;
  std::string began;       // This is a time in the format of RFC 3339.
  bool is_shared = false;  // The backup has the layout of a folder that is shared with a Fabric peer.
  std::map<std::string, Channel> channels;
  std::map<std::string, File> files;  // The keys are paths as in a data folder that is not shared.
};

std::string EncodeBackupContents(const BackupContents& contents);
// Returns nothing if the text is damaged or has a later format, or if a path would lead out of the backup.
std::optional<BackupContents> DecodeBackupContents(base::ByteView text);

}  // namespace grapevine::datafolder
