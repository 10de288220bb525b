// The one place to which a peer's stores report errors (docs/operate/recovery.md#disk-errors-and-damage).
//
// Damage is repaired. After any other error the store is probed with a synced write until one succeeds, so an idle peer
// recovers, too.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/environment.h"
#include "node/serving/failed_check.h"
#include "node/stores/store_error.h"

namespace grapevine::node {

class PeerCore;

// What the supervisor needs from the databases of the peer's host.
struct StoreHost {
  using Job = std::function<base::Result<void>()>;  // It runs on a worker.

  // Each probe is a synced write, before which a database that has failed opens itself again.
  Job probe_index;
  Job probe_private_data;
  Job probe_fabric_stores{};
  // These start a check of the whole private store, and describe what is wrong with it.
  std::function<void()> check_private_data = [] {};
  std::function<std::vector<std::string>()> private_data_troubles = [] { return std::vector<std::string>(); };
  std::function<bool()> is_index_damaged = [] { return false; };
  // The rest is needed only for a damaged index, whose rebuild waits for the jobs that exist at its beginning.
  std::function<void()> mark_jobs{};
  std::function<bool()> has_marked_jobs{};
  Job discard_index{};
};

// Use it on one executor. What the probes use must outlive the jobs of the environment's workers.
class StoreSupervisor {
 public:
  static constexpr base::Duration kProbeInterval = std::chrono::seconds(1);

  StoreSupervisor(base::Environment environment, PeerCore& peer, StoreHost host);
  StoreSupervisor(const StoreSupervisor&) = delete;
  StoreSupervisor& operator=(const StoreSupervisor&) = delete;

  // Takes the report of a database. Call it in an event of its own.
  void Handle(const StoreError& report);
  // Lets each channel find out what the shared private store has lost.
  void RecoverPrivateData();

  // Lists the stores that cannot be written. They are faults of the whole peer.
  std::vector<FailedCheck> faults() const;
  // Lists the faults, and the damage that is not repaired yet.
  std::vector<FailedCheck> troubles() const;

 private:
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
  struct Store {
    Treatment treatment;
    bool is_probed = false;
    std::string failure;  // It says why the last probe has failed.
    std::string damage;
    base::Handle next;
  };

  void SetTreatments();
  void Probe(StoreKind kind);
  void RebuildState(const StoreError& report);
  void RebuildIndex(const base::Error& damage);
  void DiscardIndex();

  base::Environment environment_;
  PeerCore& peer_;
  const StoreHost host_;
  base::LogLimit log_limit_;
  std::map<StoreKind, Store> stores_;
  base::Handle index_rebuild_;
};

}  // namespace grapevine::node
