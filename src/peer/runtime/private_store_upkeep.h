// Looks after the private store that all channels share (docs/operate/private-data.md).
//
// It reads the whole store at the start, after an error and with each scrub, and repeats that until it succeeds; damage
// is recovered on the way. It removes the files that a recovery has set aside once no channel lacks anything,
// or a channel has purged or expired values.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/environment.h"
#include "datafolder/data_folder.h"

namespace grapevine::runtime {

// Use it on one executor. Errors are logged, and listed as troubles.
class PrivateStoreUpkeep {
 public:
  struct Parts {
    datafolder::DataFolder& data;  // It must outlive the jobs of the environment's workers.
    std::stop_token stop;
    base::Duration scrub_interval{};  // Zero means that a sound store is not read again.
    // Lets each channel find out what it has lost.
    std::function<void()> on_recovered;
    // Lists the open channels that do not validate, and so cannot compare the store with their blocks.
    std::function<std::vector<std::string>()> relayed_channels;
  };

  PrivateStoreUpkeep(base::Environment environment, Parts parts);

  // Opens the store, on a worker or else before it returns.
  void Start(bool in_background);
  // Call this after the store has reported an error.
  void Check();

  std::vector<std::string> troubles() const;

 private:
  struct Opened {
    std::string mark;    // This is the value of base::kDamageMark.
    std::string damage;  // It is empty unless this process has repaired the store.
    bool has_set_aside = false;
  };

  static base::Result<Opened> OpenStore(OnDemandIndex& store, const std::stop_token& stop);
  void Open();
  void Scan(const base::Result<Opened>& opened);
  void Retry(const base::Error& error);
  void ReleaseSetAside();

  base::Environment environment_;
  const Parts parts_;
  bool is_checking_ = true;
  bool has_new_error_ = false;  // An error was reported since the running check began.
  std::uint64_t failures_ = 0;
  std::string failure_;
  std::string mark_;
  bool has_set_aside_ = false;
  base::Handle check_;
  base::Handle release_;
};

}  // namespace grapevine::runtime
