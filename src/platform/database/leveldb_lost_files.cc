#include "database/leveldb_lost_files.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <system_error>

#include "base/ascii.h"
#include "database/log_format.h"
#include "os/posix_files.h"
#include "os/read_file.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

Result<EndOfTables> ReadEndOfTables(const std::string& folder) {
  const auto current = ReadTextFile(folder + "/CURRENT", "the file");
  if (!current && current.error().code == ErrorCode::kNotFound) return EndOfTables();
  const auto manifest =
      current ? ReadFile(folder + "/" + current->substr(0, current->find('\n')), "the manifest") : current;
  if (!manifest) return std::unexpected(manifest.error());
  return FindEndOfTables(ParseLog(*manifest));
}

// Returns the number of the last log that continues the tables without a gap.
Result<std::uint64_t> FindLastLogBeforeGap(const std::map<std::uint64_t, std::string>& logs, EndOfTables end) {
  constexpr std::size_t kSequenceBytes = 8;
  constexpr std::size_t kCountBytes = 4;
  if (!logs.contains(end.log) || logs.size() == 1) return end.log;
  for (const auto& [number, path] : logs) {
    GRAPEVINE_ASSIGN(const auto& content, ReadFile(path, "the log"));
    const ParsedLog parsed = ParseLog(content);
    for (const ParsedLog::Record& record : parsed.records) {
      const base::ByteView batch = record.content;
      if (batch.size() < kSequenceBytes + kCountBytes) continue;
      const std::uint64_t first = LittleEndianOf(batch.substr(0, kSequenceBytes));
      if (number != end.log && first > end.sequence + 1) return end.log;
      end = {.log = number, .sequence = first + LittleEndianOf(batch.substr(kSequenceBytes, kCountBytes)) - 1};
    }
  }
  return logs.rbegin()->first;
}

}  // namespace

Result<void> RequireCurrentFile(const std::string& folder) {
  GRAPEVINE_ASSIGN(const auto& names, PosixFileSystem().List(folder));
  const auto has_content = [&](const std::string& name) {
    std::error_code error;  // The size is not 0 then.
    return name.ends_with(".ldb") || name.ends_with(".sst") ||
           (name.ends_with(".log") && std::filesystem::file_size(folder + "/" + name, error) != 0);
  };
  if (std::ranges::count(names, "CURRENT") > 0 || std::ranges::none_of(names, has_content)) return {};
  return base::Fail(ErrorCode::kCorrupt, "the file CURRENT is missing");
}

Result<void> RemoveLogsAfterGap(const std::string& folder) {
  PosixFileSystem files;
  const auto end = ReadEndOfTables(folder);
  GRAPEVINE_ASSIGN(const auto& names, end ? files.List(folder) : std::unexpected(end.error()));
  std::map<std::uint64_t, std::string> logs;
  for (const std::string& name : names) {
    const auto number = base::ParseNumber<std::uint64_t>(base::ByteView(name).substr(0, name.find('.')));
    if (number && *number >= end->log && name.ends_with(".log")) logs[*number] = folder + "/" + name;
  }
  GRAPEVINE_ASSIGN(const auto& last, FindLastLogBeforeGap(logs, *end));
  Result<void> done;
  for (auto log = logs.upper_bound(last); done && log != logs.end(); ++log) {
    done = files.Remove(log->second);
    if (done) done = files.SyncFolder(folder);
  }
  return done;
}

}  // namespace grapevine::runtime
