// Cuts the power below a real data folder, and checks that it opens with all that was acknowledged.
//   power_cut_test STEP        cuts before every STEPth sync: once with nothing unsynced, and once with torn writes
#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/ascii.h"
#include "database/rocksdb_recovery.h"
#include "database/storage_memory.h"
#include "datafolder/backup/backup.h"
#include "datafolder/data_folder.h"
#include "os/posix_files.h"
#include "synced_disk.h"
#include "testnet/block_maker.h"

namespace grapevine::test {
namespace {

namespace fs = std::filesystem;

// A round has one step for each store.
enum Step : std::size_t { kBlock, kState, kPrivateData, kIncarnation, kSteps };
constexpr std::size_t kRounds = 24;
constexpr std::size_t kRoundsPerStart = 12;
constexpr std::size_t kRoundsPerCompaction = 7;
constexpr const char* kChannel = "mychannel";

template <typename T>
T Must(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

std::string KeyOf(std::size_t round, bool is_synced) { return fmt::format("{:03} {}", round, is_synced); }
// Write buffers fill up after a few rounds.
std::string ValueOf(const std::string& key) { return std::string(10'000, 'v') + key; }

struct Stores {
  explicit Stores(const fs::path& folder) : data(Must(datafolder::DataFolder::Open(files, folder))) {
    Must(data->UseRules("goleveldb"));
    blocks = Must(data->OpenLedger(kChannel)).store;
    state = Must(data->state(kChannel).Open());
  }

  runtime::PosixFileSystem files;
  std::unique_ptr<datafolder::DataFolder> data;
  std::unique_ptr<ledger::BlockStore> blocks;
  std::unique_ptr<base::KeyValueIndex> state;
};

void Work(const fs::path& folder, const std::vector<base::Bytes>& chain, std::atomic<std::size_t>& acknowledged) {
  std::optional<Stores> stores;
  for (std::size_t round = 0; round < chain.size(); ++round) {
    // The second start recovers the private store.
    if (round == kRoundsPerStart) fs::create_directory(folder / "grapevine/private_data" / runtime::kRecoveringFolder);
    if (round % kRoundsPerStart == 0) stores.emplace(folder);
    if (const auto error = stores->blocks->Append({&chain[round], 1}).error) throw std::runtime_error(error->message);
    ++acknowledged;
    base::KeyValueIndex* const private_data = &stores->data->private_data();
    for (base::KeyValueIndex* const index : {stores->state.get(), private_data}) {
      for (const bool sync : {false, true})
        Must(index->Write({{{KeyOf(round, sync), ValueOf(KeyOf(round, sync))}}}, sync));
      ++acknowledged;
    }
    Must(stores->data->WriteIncarnation(round + 1));
    ++acknowledged;
    if (round % kRoundsPerCompaction == 0) Must(private_data->Compact("0", "9"));
  }
}

// Returns what is wrong, or an empty text.
std::string Check(const fs::path& image, const std::vector<base::Bytes>& chain, std::size_t acknowledged) try {
  const Stores stores(image);
  if (!stores.data->discarded_index().empty()) return stores.data->discarded_index();
  if (stores.blocks->recovery().indexed_blocks > 1) return "the index has lost blocks";
  const auto has = [](const base::KeyValueIndex& index, const std::string& key) {
    return Must(index.Get(key)) == ValueOf(key);
  };
  for (std::size_t step = 0; step < acknowledged; ++step) {
    const std::size_t round = step / kSteps;
    if (step % kSteps == kBlock) {
      Must(stores.blocks->reader().Read(round));
    } else if (step % kSteps == kIncarnation) {
      if (Must(stores.data->ReadIncarnation()) <= round) return "the incarnation is lost";
    } else {
      const bool is_state = step % kSteps == kState;
      const base::KeyValueIndex& index = is_state ? *stores.state : stores.data->private_data();
      if (has(index, KeyOf(round, false)) && has(index, KeyOf(round, true))) continue;
      return fmt::format("the {} of round {} is lost", is_state ? "state" : "private data", round);
    }
  }
  const auto error = stores.blocks->Append(std::span(chain).subspan(stores.blocks->height())).error;
  return error ? error->message : "";
} catch (const std::runtime_error& error) {
  return error.what();
}

// Returns the faults of all cuts. Syncs of paths that contain `ignored` have no effect, unless that is empty.
std::string Sweep(const fs::path& scratch, const std::vector<base::Bytes>& chain, std::size_t step,
                  const std::string& ignored) {
  struct Cut {
    fs::path image;
    std::string path;
    std::size_t acknowledged = 0;
  };
  std::vector<Cut> cuts;
  fs::create_directories(scratch / "disk");
  std::atomic<std::size_t> acknowledged = 0;
  std::size_t syncs = 0;
  std::optional<SyncedDisk> disk;
  const auto cut = [&](const std::string& path, std::uint64_t seed) {
    cuts.push_back({scratch / std::to_string(cuts.size()), path, acknowledged.load()});
    disk->WriteImage(cuts.back().image, seed);
  };
  disk.emplace(scratch / "disk", [&](const std::string& path) {
    if (++syncs % step == 0) {
      cut(path, 0);
      cut(path, syncs);
    }
    return ignored.empty() || !path.contains(ignored);
  });
  Work(scratch / "disk", chain, acknowledged);
  cut("nothing more", 0);
  disk.reset();
  std::string faults;
  for (const Cut& one : cuts) {
    const std::string fault = Check(one.image, chain, one.acknowledged);
    if (!fault.empty())
      faults += fmt::format("cut {}, before the sync of {}: {}\n", one.image.filename().string(), one.path, fault);
  }
  if (ignored.empty()) fmt::print("{} cuts among {} syncs\n", cuts.size(), syncs);
  fs::remove_all(scratch);
  return faults;
}

// Cuts the power below the target of three backups. The last one that has finished must be there, or the next one.
std::string SweepBackups(const fs::path& scratch, const std::vector<base::Bytes>& chain, std::size_t step) {
  constexpr std::size_t kBackups = 3;
  runtime::PosixFileSystem files;
  for (std::size_t round = 0; round < kBackups; ++round) {
    {
      const Stores stores(scratch / "peer");
      stores.blocks->Append(std::span(chain).subspan(round, 1));
      Must(stores.data->private_data().Write({{{KeyOf(round, true), "value"}}}, true));
    }
    fs::copy(scratch / "peer", scratch / std::to_string(round), fs::copy_options::recursive);
  }
  fs::create_directory(scratch / "target");
  std::vector<std::pair<fs::path, std::size_t>> images;
  {
    std::size_t finished = 0;
    std::size_t syncs = 0;
    const auto cut = [&](const SyncedDisk& disk) {
      for (const std::size_t seed : {std::size_t{0}, syncs}) {
        images.emplace_back(scratch / fmt::format("backup-cut-{}", images.size()), finished);
        disk.WriteImage(images.back().first, seed);
      }
    };
    SyncedDisk disk(scratch / "target", [&](const std::string&) {
      if (finished > 0 && ++syncs % step == 0) cut(disk);
      return true;
    });
    while (finished < kBackups) {
      Must(datafolder::MakeBackup(
          files, {.peer = "peer", .data_folder = scratch / std::to_string(finished), .target = scratch / "target"}));
      ++finished;
      cut(disk);
    }
  }
  std::string faults;
  for (const auto& [image, finished] : images) {
    const auto verified = datafolder::VerifyBackup(files, image, [](const std::string&, std::uint64_t) {});
    if (verified && verified->contents.channels.at(kChannel).height >= finished) continue;
    faults += fmt::format("{}: {}\n", image.filename().string(), verified ? "it is too old" : verified.error().message);
  }
  return faults;
}

int RunPowerCuts(std::size_t step) {
  std::string scratch = fs::temp_directory_path() / "grapevine_XXXXXX";
  if (mkdtemp(scratch.data()) == nullptr) throw std::runtime_error("cannot make " + scratch);
  runtime::StorageMemory::Set(std::size_t{256} << 10);
  const testnet::Network network({});
  testnet::BlockMaker maker(network, testnet::LoopbackChannel(network, 17050));
  std::vector<base::Bytes> chain = {base::Bytes(maker.genesis())};
  while (chain.size() < kRounds) chain.emplace_back(maker.Next());
  std::string faults = Sweep(scratch + "/cuts", chain, step, "");
  faults += SweepBackups(scratch + "/backups", chain, step);
  chain.resize(3);
  for (const char* const part :
       {"blockfile_", "/index/0", "stateLeveldb/mychannel/0", "/private_data/0", "/incarnation"}) {
    if (Sweep(scratch + "/cuts", chain, SIZE_MAX, part).empty())
      faults += fmt::format("missing syncs of {} go unnoticed\n", part);
  }
  fs::remove_all(scratch);
  fmt::print("{}", faults);
  return faults.empty() ? 0 : 1;
}

}  // namespace
}  // namespace grapevine::test

int main(int argc, char** argv) {
  const auto step = grapevine::base::ParseNumber<std::size_t>(argc == 2 ? argv[1] : "");
  if (step && *step > 0) return grapevine::test::RunPowerCuts(*step);
  fmt::print(stderr, "usage: power_cut_test STEP\n");
  return 2;
}
