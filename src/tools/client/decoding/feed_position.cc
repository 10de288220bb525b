#include "client/decoding/feed_position.h"

#include <fmt/format.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "base/ascii.h"
#include "client/printable.h"
#include "encoding/decode.h"
#include "ledger/chain_start.h"
#include "os/posix_files.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

Result<FeedPosition> ParseFeedPosition(const std::string& text) {
  const base::ByteView view = text;
  const std::size_t colon = view.find(':');
  const auto block = base::ParseNumber<std::uint64_t>(view.substr(0, colon));
  const auto transaction =
      colon == base::ByteView::npos ? std::uint64_t{0} : base::ParseNumber<std::uint64_t>(view.substr(colon + 1));
  if (block && transaction) return FeedPosition{.block = *block, .transaction = *transaction};
  return Fail(ErrorCode::kInvalid,
              "'{}' is not a position: expected a block (4711), or a block and a transaction (4711:3)", text);
}

std::string ToString(const FeedPosition& position) {
  return fmt::format("{}:{}", position.block, position.transaction);
}

Result<std::optional<FeedPosition>> ReadFeedPosition(const std::string& path, const std::string& channel) {
  const auto content = runtime::ReadTextFile(path, "the position in the channel");
  if (!content && content.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!content) return std::unexpected(content.error());
  const auto entries = nlohmann::json::parse(encoding::DecodeText(*content), nullptr, false);
  const auto text = [&](const char* name) {
    const auto found = entries.is_object() ? entries.find(name) : entries.end();
    return found != entries.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  const auto position = ParseFeedPosition(text("from"));
  if (!position || text("channel").empty()) {
    return Fail(ErrorCode::kInvalid,
                "'{}' does not have a position that this command has written: to begin with the first block, name a "
                "new file; to begin elsewhere, write {{\"channel\":\"{}\",\"from\":\"BLOCK:TRANSACTION\"}} into it",
                path, channel);
  }
  if (text("channel") != channel) {
    return Fail(ErrorCode::kInvalid, "'{}' has the position in another channel, '{}': each channel needs its own file",
                path, text("channel"));
  }
  return *position;
}

Result<void> WriteFeedPosition(const std::string& path, const std::string& channel, const FeedPosition& position) {
  const std::string content = CompactJson({{"channel", channel}, {"from", ToString(position)}}) + "\n";
  const std::filesystem::path file(path);
  runtime::PosixFileSystem files;
  return ledger::WriteFileOnce(files, file.has_parent_path() ? file.parent_path() : ".", file.filename(), content);
}

}  // namespace grapevine::tools
