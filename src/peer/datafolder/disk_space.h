// Tells operators how full the data folder's volume is, and what compression would save.
#pragma once

#include <chrono>
#include <string>

#include "base/executor.h"
#include "base/files.h"
#include "base/metrics.h"
#include "base/workers.h"
#include "config/configuration.h"
#include "config/finding.h"

namespace grapevine::datafolder {

// Keeps the gauges grapevine_disk_* current while it lives. They are missing if the file system tells no size. It runs
// on the executor, and borrows its arguments.
class DiskSpaceWatch {
 public:
  static constexpr std::chrono::seconds kInterval{30};

  DiskSpaceWatch(base::Executor& executor, base::Workers& workers, base::Metrics& metrics, std::string folder);
  DiskSpaceWatch(const DiskSpaceWatch&) = delete;
  DiskSpaceWatch& operator=(const DiskSpaceWatch&) = delete;

 private:
  void Measure();

  base::Executor& executor_;
  base::Workers& workers_;
  base::Metrics& metrics_;
  const std::string folder_;
  base::Handle step_;
};

// Returns a note with the saving, if there are full block files that are not compressed. It includes the channels that
// will be taken over from a Fabric peer. It reads a sample of the files, and blocks on the disk.
config::ConfigFindings CheckCompression(base::FileSystem& files, const config::Configuration& configuration);

}  // namespace grapevine::datafolder
