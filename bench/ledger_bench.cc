// What the disk costs: appending, reading and opening a chain on the file system that holds the temporary folder.
#include <benchmark/benchmark.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "database/leveldb_index.h"
#include "ledger/block.h"
#include "ledger/block_store.h"
#include "os/posix_files.h"
#include "os/throwaway_data.h"

namespace grapevine::ledger {
namespace {

// Blocks of ten transactions of 4 KB that continue one another.
class ChainMaker {
 public:
  base::Bytes Next() {
    const std::string transaction(4096, static_cast<char>('a' + number_ % 26));
    BlockView block;
    block.header.number = number_++;
    block.header.previous_hash = previous_hash_;
    block.transactions.assign(10, transaction);
    const crypto::Digest data_hash = block.DataHash();
    block.header.data_hash = data_hash.view();
    block.metadata.assign(5, {});
    base::Bytes serialized(SerializeBlock(block));
    previous_hash_ = block.header.Hash().ToString();
    return serialized;
  }

 private:
  std::uint64_t number_ = 0;
  std::string previous_hash_;
};

class Folder {
 public:
  Folder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "ledger-bench-XXXXXX").string();
    path_ = mkdtemp(pattern.data());
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  std::string chain() const { return path_ + "/chain"; }
  std::string index() const { return path_ + "/index"; }

 private:
  std::string path_;
};

void AppendSynced(benchmark::State& state) {
  const Folder folder;
  runtime::PosixFileSystem files;
  const auto index = runtime::LevelDbIndex::Open(folder.index()).value();
  const auto store = BlockStore::Open(files, *index, {folder.chain(), "channel", {}, {}}).value();
  ChainMaker chain;
  std::int64_t bytes = 0;
  for ([[maybe_unused]] auto _ : state) {
    state.PauseTiming();
    std::vector<base::Bytes> group;
    for (std::int64_t i = 0; i < state.range(0); ++i) group.push_back(chain.Next());
    bytes += static_cast<std::int64_t>(group[0].size()) * state.range(0);
    state.ResumeTiming();
    if (const auto outcome = store->Append(group); outcome.error) state.SkipWithError(outcome.error->message.c_str());
  }
  state.SetBytesProcessed(bytes);
  state.SetItemsProcessed(static_cast<std::int64_t>(state.iterations()) * state.range(0));
}

void AppendUnsynced(benchmark::State& state) {
  const runtime::ThrowawayData unsynced;
  AppendSynced(state);
}
// Blocks per append, which share one sync.
BENCHMARK(AppendSynced)->Arg(1)->Arg(16)->UseRealTime();
BENCHMARK(AppendUnsynced)->Arg(1)->Arg(16)->UseRealTime();

constexpr int kStoredBlocks = 1000;

void Fill(const Folder& folder, base::KeyValueIndex& index) {
  const runtime::ThrowawayData unsynced;
  runtime::PosixFileSystem files;
  const auto store = BlockStore::Open(files, index, {folder.chain(), "channel", {}, {}}).value();
  ChainMaker chain;
  for (int i = 0; i < kStoredBlocks; ++i) (void)store->Append(std::vector{chain.Next()});
}

void ReadByNumber(benchmark::State& state) {
  const Folder folder;
  runtime::PosixFileSystem files;
  const auto index = runtime::LevelDbIndex::Open(folder.index()).value();
  Fill(folder, *index);
  const BlockReader reader(files, *index, {folder.chain(), "channel", {}, {}});
  std::uint64_t number = 0;
  std::int64_t bytes = 0;
  for ([[maybe_unused]] auto _ : state) {
    number = (number + 617) % kStoredBlocks;
    bytes += static_cast<std::int64_t>(reader.Read(number).value().size());
  }
  state.SetBytesProcessed(bytes);
}
BENCHMARK(ReadByNumber);

// Argument 1: the index is gone and is rebuilt from the files.
void Open(benchmark::State& state) {
  const Folder folder;
  runtime::PosixFileSystem files;
  Fill(folder, *runtime::LevelDbIndex::Open(folder.index()).value());
  for ([[maybe_unused]] auto _ : state) {
    state.PauseTiming();
    if (state.range(0) == 1) std::filesystem::remove_all(folder.index());
    state.ResumeTiming();
    const auto index = runtime::LevelDbIndex::Open(folder.index()).value();
    benchmark::DoNotOptimize(BlockStore::Open(files, *index, {folder.chain(), "channel", {}, {}}).value()->height());
  }
}
BENCHMARK(Open)->Arg(0)->Arg(1)->Unit(benchmark::kMillisecond)->UseRealTime();

}  // namespace
}  // namespace grapevine::ledger

BENCHMARK_MAIN();
