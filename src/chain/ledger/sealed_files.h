// Access to block files that may be plain or sealed, and the change from one form to the other. Each `path` is that of
// BlockFilePath. ChooseForm decides if both exist. After an error or a crash, one form is always complete.
//
// All functions block on the disk. Only the owner of the folder may change it, on one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::ledger {

inline constexpr const char* kSealedEnd = ".zst";
// A folder with sealed files has a text file of this name. Releases up to 0.3 take it for a block file after a gap, and
// therefore refuse the folder before they change anything.
inline constexpr const char* kSealedMark = "blockfile_999999999";
// Files that the ledger cannot use, but whose blocks may exist nowhere else, stay under names with this prefix.
inline constexpr const char* kAsidePrefix = "grapevine_aside_";

// Lists the files like ListBlockFiles, but allows gaps.
base::Result<std::vector<std::uint64_t>> ListPresentBlockFiles(base::FileSystem& files, const std::string& folder);

// Opens a block file for reading, with its plain size and offsets. It may be sealed meanwhile.
base::Result<std::unique_ptr<base::File>> OpenBlockFile(base::FileSystem& files, const std::string& path);
// Leaves one form of each file. The other is removed if it has nothing of its own, and else set aside.
base::Result<void> SettleBlockFiles(base::FileSystem& files, const std::string& folder);
// Opens a file of a settled folder, in which a second form is equal and need not be compared.
base::Result<std::unique_ptr<base::File>> OpenSettledBlockFile(base::FileSystem& files, const std::string& path);
// Opens or creates a block file for writing. A sealed one is unpacked first.
base::Result<std::unique_ptr<base::File>> OpenBlockFileForAppend(base::FileSystem& files, const std::string& path);
base::Result<void> RemoveBlockFile(base::FileSystem& files, const std::string& path);
// Gives a file, if it exists, an unused name that begins with kAsidePrefix. The folder is not synced.
base::Result<void> SetFileAside(base::FileSystem& files, const std::string& path);
// Writes a durable, plain copy of a block file under such a name.
base::Result<void> CopyBlockFileAside(base::FileSystem& files, const std::string& path);

// Seals the first plain file whose number is below `end`. Returns false if there is none.
base::Result<bool> SealNextBlockFile(base::FileSystem& files, const std::string& folder, std::uint64_t end);
// Seals all files but the newest.
base::Result<void> SealFullBlockFiles(base::FileSystem& files, const std::string& folder);
// Estimates how many bytes SealFullBlockFiles would free. Files that cannot be read save nothing.
std::uint64_t EstimateSealingSaving(base::FileSystem& files, const std::string& folder);

// Makes the file plain, unless it is. Returns whether it was sealed.
base::Result<bool> UnpackBlockFile(base::FileSystem& files, const std::string& path);
// Brings the whole folder into Fabric's format, and returns the number of unpacked files.
base::Result<std::uint64_t> UnpackBlockFiles(base::FileSystem& files, const std::string& folder);

base::Result<bool> FileExists(base::FileSystem& files, const std::string& path);
base::Result<void> RemoveFileIfPresent(base::FileSystem& files, const std::string& path);

}  // namespace grapevine::ledger
