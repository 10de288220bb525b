#include "node/stores/store_supervisor.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/inspection.h"

namespace grapevine::node {

namespace {

constexpr base::Duration kStoreErrorLinePeriod = std::chrono::seconds(10);

struct StoreNames {
  const char* label;
  const char* component;
  const char* text;
};

StoreNames NamesOfStore(StoreKind store) {
  constexpr std::array<StoreNames, 5> kNames = {{{"index", "ledger", "the index of blocks"},
                                                 {"state", "validation", "the world state"},
                                                 {"privatedata", "privatedata", "the store of private data"},
                                                 {"fabric", "ledger", "the Fabric peer's part of the folder"},
                                                 {"blocks", "ledger", "the block files"}}};
  return kNames.at(std::to_underlying(store));
}

}  // namespace

StoreSupervisor::StoreSupervisor(base::Environment environment, PeerCore& peer, StoreHost host)
    : environment_(std::move(environment)),
      peer_(peer),
      host_(std::move(host)),
      log_limit_(environment_.executor, 1, kStoreErrorLinePeriod) {
  SetTreatments();
}

void StoreSupervisor::Handle(const StoreError& report) {
  const bool is_damage = report.error.code == base::ErrorCode::kCorrupt;
  const StoreNames names = NamesOfStore(report.store);
  environment_.metrics
      .GetCounter("grapevine_store_errors", "Failed operations of the databases",
                  {{"store", names.label}, {"cause", is_damage ? "damage" : "io"}})
      .Add(1);
  Store& store = stores_[report.store];
  if (!is_damage) {
    if (store.is_probed) return;
    if (log_limit_.Allow()) environment_.log.Warn("{} has a disk error: {}", names.text, report.error.message);
    if (store.treatment.check_reads) store.treatment.check_reads();
    if (store.treatment.probe) Probe(report.store);
  } else if (store.treatment.repair) {
    store.treatment.repair(report);
  } else {
    store.damage = report.error.message;
  }
}

void StoreSupervisor::Probe(StoreKind kind) {
  Store& store = stores_[kind];
  store.is_probed = true;
  store.next = environment_.workers.Run(
      base::WorkKind::kDisk, store.treatment.probe, [this, kind, &store](const base::Result<void>& written) {
        const char* const name = NamesOfStore(kind).text;
        const bool has_failed_before = !std::exchange(store.failure, {}).empty();
        store.is_probed = !written;
        if (written) {
          if (!has_failed_before) return;
          base::MarkRecovery("store-written-again");
          return environment_.log.Info("{} can be written again", name);
        }
        store.failure = fmt::format("{} cannot be written: {}; free or repair the disk, and the peer goes on by itself",
                                    name, written.error().message);
        if (!has_failed_before) environment_.log.Error("{}", store.failure);
        store.next = environment_.executor.After(kProbeInterval, [this, kind] { Probe(kind); });
      });
}

std::vector<FailedCheck> StoreSupervisor::faults() const {
  std::vector<FailedCheck> failed;
  for (const auto& [kind, store] : stores_) {
    const StoreNames names = NamesOfStore(kind);
    if (!store.failure.empty()) failed.push_back({names.component, store.failure, names.text});
  }
  return failed;
}

std::vector<FailedCheck> StoreSupervisor::troubles() const {
  std::vector<FailedCheck> failed = faults();
  for (const auto& [kind, store] : stores_) {
    if (!store.damage.empty()) failed.push_back({NamesOfStore(kind).component, store.damage});
    if (!store.treatment.troubles) continue;
    for (std::string& text : store.treatment.troubles())
      failed.push_back({NamesOfStore(kind).component, std::move(text)});
  }
  return failed;
}

}  // namespace grapevine::node
