// The logs and manifests of LevelDB and RocksDB. What is parsed can be written and parsed again.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "database/log_batches.h"
#include "database/log_format.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine::runtime;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  // The fuzzer cannot guess checksums, so the input also stands between intact records, near the end of a block.
  std::string log;
  AppendLogRecord(log, std::string(kLogBlockBytes - size % 64, 'x'));
  AppendLogRecord(log, bytes);
  log += bytes;
  AppendLogRecord(log, bytes);
  const ParsedLog parsed = ParseLog(log);
  if (parsed.records.size() < 2 || parsed.records[1].content != bytes || parsed.intact_bytes > log.size()) std::abort();
  if (ParseBatchLog(log, SequenceAfterBatch(bytes) - 1).records.size() < parsed.records.size()) std::abort();
  std::string written;
  for (const ParsedLog::Record& record : parsed.records) AppendLogRecord(written, record.content);
  const ParsedLog again = ParseLog(written);
  const auto content = &ParsedLog::Record::content;
  if (again.has_gap || again.has_bad_end || !std::ranges::equal(parsed.records, again.records, {}, content, content))
    std::abort();
  return 0;
}
