// The one place to which a peer's stores report errors (docs/operate/operations.md#disk-errors-and-damage).
//
// Damage is repaired. After any other error the store is probed with a synced write until one succeeds, so an idle peer
// recovers, too.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "node/serving/failed_check.h"
#include "storage/data_folder.h"

namespace grapevine::runtime {

// Use it on one executor. What the probes use must outlive the jobs of the environment's workers.
class StoreSupervisor {
 public:
  static constexpr base::Duration kProbeInterval = std::chrono::seconds(1);

  struct Treatment {
    // Runs on a worker. It is empty if the store's owner retries and reports a lasting failure itself.
    std::function<base::Result<void>()> probe{};
    // Starts the repair of damage. If it is empty, the damage is a trouble until the peer restarts.
    std::function<void(const StoreError&)> repair{};
    // Describes the repairs and retries that the store's owner has not finished. It may be empty.
    std::function<std::vector<std::string>()> troubles{};
    // Starts a check after a disk error, because the probe does not show whether reads work. It may be empty.
    std::function<void()> check_reads{};
  };

  explicit StoreSupervisor(base::Environment environment);
  ~StoreSupervisor();
  StoreSupervisor(const StoreSupervisor&) = delete;
  StoreSupervisor& operator=(const StoreSupervisor&) = delete;

  void SetTreatment(StoreKind store, Treatment treatment) { stores_[store].treatment = std::move(treatment); }
  // Returns a function that any thread may call, also after this object is gone.
  ReportStoreError reporter() const;

  // Lists the stores that cannot be written. They are faults of the whole peer.
  std::vector<node::FailedCheck> faults() const;
  // Lists the faults, and the damage that is not repaired yet.
  std::vector<node::FailedCheck> troubles() const;

 private:
  struct Inbox;
  struct Store {
    Treatment treatment;
    bool is_probed = false;
    std::string failure;  // It says why the last probe has failed.
    std::string damage;
    base::Handle next;
  };

  void Handle(const StoreError& report);
  void Probe(StoreKind kind);

  base::Environment environment_;
  base::LogLimit log_limit_;
  std::map<StoreKind, Store> stores_;
  const std::shared_ptr<Inbox> inbox_;
};

}  // namespace grapevine::runtime
