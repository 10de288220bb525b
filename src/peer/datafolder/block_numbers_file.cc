#include "datafolder/block_numbers_file.h"

#include <fmt/format.h>

#include <charconv>
#include <string_view>

#include "ledger/chain_start.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

Result<std::set<std::uint64_t>> ReadBlockNumbers(base::FileSystem& files, const std::string& folder,
                                                 const std::string& name) {
  const std::string path = folder + "/" + name;
  auto file = files.OpenForRead(path);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::set<std::uint64_t>();
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& size, (*file)->Size());
  GRAPEVINE_ASSIGN(const auto& text, (*file)->ReadAt(0, size));
  std::set<std::uint64_t> blocks;
  for (std::string_view rest = text; !rest.empty();) {
    std::uint64_t block = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), block);
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    if (error != std::errc() || !rest.starts_with('\n')) {
      return Fail(ErrorCode::kCorrupt, "'{}' is to have the number of a block in each line", path);
    }
    rest.remove_prefix(1);
    blocks.insert(block);
  }
  return blocks;
}

Result<void> WriteBlockNumbers(base::FileSystem& files, const std::string& folder, const std::string& name,
                               const std::set<std::uint64_t>& blocks) {
  GRAPEVINE_TRY(files.MakeFolder(folder));
  std::string text;
  for (const std::uint64_t block : blocks) text += fmt::format("{}\n", block);
  return ledger::WriteFileOnce(files, folder, name, text);
}

}  // namespace grapevine::datafolder
