// Whether a channel's store of private data is well: for the log, metrics and status queries.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/environment.h"
#include "privatestore/gathering/store_job.h"

namespace grapevine::privatestore {

// One executor. Read by others, changed by SetWriter only.
class StoreHealth {
 public:
  StoreHealth(const base::Environment& environment, const std::string& channel);
  ~StoreHealth();
  StoreHealth(const StoreHealth&) = delete;
  StoreHealth& operator=(const StoreHealth&) = delete;

  // Call this after each job of the store.
  void Update(const StoreOutcome& outcome);

  // Describes the problem for people; empty if there is none. The text stays the same while nothing changes.
  std::string trouble() const;
  // Returns whether the last job of the store has failed.
  bool is_failing() const { return !failure_.empty(); }
  // Private data that was here and is being looked for.
  const std::optional<StoreLoss>& loss() const { return loss_; }
  // Sets that should be here and are not, for whatever reason.
  std::uint64_t missing() const { return missing_; }

 private:
  void TellOfLoss(const std::optional<StoreLoss>& now) const;

  const std::string channel_;
  base::Logger log_;
  base::LogLimit log_limit_;
  base::Gauge& missing_gauge_;
  base::Gauge& trouble_gauge_;
  std::string failure_;  // why the store could not be used last; empty if it could
  std::optional<StoreLoss> loss_;
  std::uint64_t missing_ = 0;
};

}  // namespace grapevine::privatestore
