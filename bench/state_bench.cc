// What a transaction costs beside its signatures: taking its read-write set apart, comparing what it read, applying and
// storing what it writes. Two keys of 200 bytes each are read and written again, in a state of so many keys.
#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "database/leveldb_index.h"
#include "state/block_step.h"
#include "state/memory_state.h"
#include "state/state_store.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

using wire::FieldWriter;

constexpr std::size_t kTransactionsPerBlock = 500;
constexpr std::size_t kKeysPerTransaction = 2;
constexpr std::size_t kValueBytes = 200;
constexpr std::size_t kKeysPerFillingBlock = 10'000;

class Traffic {
 public:
  explicit Traffic(std::size_t keys)
      : folder_(std::filesystem::temp_directory_path() / fmt::format("grapevine-state-bench-{}", keys)),
        versions_(keys) {
    std::filesystem::remove_all(folder_);
    index_ = std::move(*runtime::LevelDbIndex::Open(folder_));
    store_ = std::make_unique<StateStore>(*index_);
    if (!store_->Open()) throw std::runtime_error("cannot open the state");
    for (std::size_t first = 0; first < keys; first += kKeysPerFillingBlock) Fill(first);
  }
  ~Traffic() {
    store_.reset();
    index_.reset();
    std::filesystem::remove_all(folder_);
  }
  Traffic(const Traffic&) = delete;
  Traffic& operator=(const Traffic&) = delete;

  // The serialised sets of a block in which nothing conflicts.
  std::vector<std::string> NextBlock() {
    std::vector<std::string> sets;
    std::vector<std::size_t> written;
    for (std::size_t i = 0; i < kTransactionsPerBlock; ++i) {
      FieldWriter content;
      std::string writes;
      for (std::size_t k = 0; k < kKeysPerTransaction; ++k) {
        // No two transactions of a block take the same key.
        const std::size_t slots = versions_.size() / (kTransactionsPerBlock * kKeysPerTransaction);
        const std::size_t key = (random_.Below(slots) * kTransactionsPerBlock + i) * kKeysPerTransaction + k;
        const std::string version =
            FieldWriter().Integer(1, versions_[key].block).Integer(2, versions_[key].transaction).Take();
        content.Element(1, FieldWriter().Bytes(1, Key(key)).Element(2, version).Take());
        writes += FieldWriter().Element(3, FieldWriter().Bytes(1, Key(key)).Bytes(3, Value()).Take()).Take();
        versions_[key] = {number_, i};
      }
      sets.push_back(
          FieldWriter().Element(2, FieldWriter().Bytes(1, "cc").Bytes(2, content.Take() + writes).Take()).Take());
    }
    return sets;
  }

  void Apply(const std::vector<std::string>& serialized) {
    std::vector<ReadWriteSet> sets;
    for (const std::string& set : serialized) sets.push_back(std::move(*ParseReadWriteSet(set)));
    CheckedBlock block{number_++, "hash", {}, "previous"};
    for (const ReadWriteSet& set : sets) {
      block.transactions.push_back({.code = kValid, .results = &set, .configuration = {}});
    }
    const auto changes = ApplyBlock(block, *store_, StateDatabase::kLevelDb, nullptr);
    if (!changes || changes->codes != std::string(sets.size(), '\0')) throw std::runtime_error("a conflict");
    if (!store_->Write({&*changes, 1}, false)) throw std::runtime_error("cannot write the state");
  }

 private:
  static std::string Key(std::size_t number) { return fmt::format("asset{:012}", number * 7919 % 1'000'003); }
  std::string Value() {
    std::string value;
    while (value.size() < kValueBytes) value += fmt::format("{:x}", random_.Next());
    return value;
  }
  void Fill(std::size_t first) {
    BlockChanges block;
    block.number = number_++;
    for (std::size_t key = first; key < std::min(first + kKeysPerFillingBlock, versions_.size()); ++key) {
      versions_[key] = {block.number, 0};
      block.updates["cc"].keys[Key(key)] = {versions_[key], Value(), ""};
    }
    if (!store_->Write({&block, 1}, false)) throw std::runtime_error("cannot write the state");
  }

  std::filesystem::path folder_;
  std::unique_ptr<runtime::LevelDbIndex> index_;
  std::unique_ptr<StateStore> store_;
  std::vector<Version> versions_;
  std::uint64_t number_ = 0;
  base::Random random_{1};
};

void BM_Transactions(benchmark::State& state) {
  Traffic traffic(static_cast<std::size_t>(state.range(0)));
  for ([[maybe_unused]] auto _ : state) {
    state.PauseTiming();
    const auto block = traffic.NextBlock();
    state.ResumeTiming();
    traffic.Apply(block);
  }
  state.SetItemsProcessed(state.iterations() * static_cast<std::int64_t>(kTransactionsPerBlock));
}
BENCHMARK(BM_Transactions)
    ->Arg(10'000)
    ->Arg(1'000'000)
    ->Iterations(200)
    ->MeasureProcessCPUTime()
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace grapevine::state

BENCHMARK_MAIN();
