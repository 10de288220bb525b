// Rewrites a LevelDB manifest for goleveldb. The input's parts are a log file and the manifest's records. All records
// stay intact, and the last sequence number ends up before the log.
#include <algorithm>

#include "database/goleveldb_files.h"
#include "database/log_format.h"
#include "ledger/varint.h"
#include "target.h"

namespace grapevine::fuzz {

namespace {

struct StringFile final : leveldb::WritableFile {
  explicit StringFile(std::string& into) : content(into) {}
  leveldb::Status Append(const leveldb::Slice& data) override {
    content.append(data.data(), data.size());
    return {};
  }
  leveldb::Status Close() override { return {}; }
  leveldb::Status Flush() override { return {}; }
  leveldb::Status Sync() override { return {}; }

  std::string& content;
};

}  // namespace

std::vector<std::string> Seeds() {
  std::string batch;
  runtime::AppendLittleEndian(batch, 100, 8);
  std::string log;
  runtime::AppendLogRecord(log, batch);
  return {JoinParts({log, "\1\4name\2\5\x09\1\3\6\4\xff\x7f", "\2\6\4\x7f"})};
}

bool Fuzz(std::string_view input) {
  using namespace runtime;
  constexpr std::uint64_t kLastSequence = 1'000'000;
  const std::string folder = EmptyFolder();
  const std::string log = TakePart(input);
  WriteFile(folder + "/000005.log", log);
  // The first record moves the others to the end of a block. The second one names the log and the sequence number.
  std::vector<std::string> records = {std::string(kLogBlockBytes - input.size() % 64, 'x'), "\2\5\4"};
  ledger::AppendVarint(records[1], kLastSequence);
  while (!input.empty()) records.push_back(TakePart(input));
  std::string original;
  std::string written;
  const auto manifest = WrapManifest(std::make_unique<StringFile>(written), folder + "/MANIFEST");
  for (const std::string& record : records) {
    AppendLogRecord(original, record);
    Require(manifest->Append(original.substr(written.size())).ok() && manifest->Sync().ok(),
            "a whole record is written");
    Require(written.size() == original.size(), "a record keeps its length");
  }
  const ParsedLog parsed = ParseLog(written);
  Require(parsed.records.size() == records.size() && parsed.intact_bytes == written.size(), "all records are intact");
  const bool has_batch = log.size() >= kFragmentHeaderBytes + 8;
  const std::uint64_t before_log = has_batch ? LittleEndianOf(log.substr(kFragmentHeaderBytes, 8)) - 1 : kLastSequence;
  const auto sequence = ledger::ByteReader(base::ByteView(parsed.records[1].content).substr(3)).Varint();
  Require(sequence == std::min(kLastSequence, before_log), "the sequence number lies before the log");

  const bool is_written = manifest->Append(log).ok() && manifest->Close().ok();
  Require(written.size() == original.size() + (is_written ? log.size() : 0),
          "other bytes are written whole or not at all");
  return has_batch;
}

}  // namespace grapevine::fuzz
