#include "datafolder/disk_space.h"

#include <fmt/format.h>

#include <filesystem>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "datafolder/data_folder.h"
#include "ledger/sealed_files.h"

namespace grapevine::datafolder {

DiskSpaceWatch::DiskSpaceWatch(base::Executor& executor, base::Workers& workers, base::Metrics& metrics,
                               std::string folder)
    : executor_(executor), workers_(workers), metrics_(metrics), folder_(std::move(folder)) {
  Measure();
}

void DiskSpaceWatch::Measure() {
  step_ = workers_.Run(
      base::WorkKind::kDisk,
      [folder = folder_] {
        std::error_code error;
        const std::filesystem::space_info space = std::filesystem::space(folder, error);
        return error ? std::filesystem::space_info() : space;
      },
      [this](const std::filesystem::space_info& space) {
        if (space.capacity > 0) {
          metrics_.GetGauge("grapevine_disk_size_bytes", "Size of the volume that has the blocks")
              .Set(static_cast<std::int64_t>(space.capacity));
          metrics_.GetGauge("grapevine_disk_free_bytes", "Free space on the volume that has the blocks")
              .Set(static_cast<std::int64_t>(space.available));
        }
        step_ = executor_.After(kInterval, [this] { Measure(); });
      });
}

config::ConfigFindings CheckCompression(base::FileSystem& files, const config::Configuration& configuration) {
  constexpr std::uint64_t kMegabyte = 1'000'000;
  std::set<std::string> counted;
  std::uint64_t saving = 0;
  for (const std::string& data : {configuration.data_folder, configuration.shared_folder}) {
    if (data.empty()) continue;
    for (const std::string& channel : files.List(ChainsFolder(data)).value_or(std::vector<std::string>())) {
      if (!IsChannelName(channel) || !counted.insert(channel).second) continue;
      saving += ledger::EstimateSealingSaving(files, ChainsFolder(data) + "/" + channel);
    }
  }
  if (saving < kMegabyte) return {};
  const bool is_on = configuration.blocks.compress;
  return {{config::Severity::kNote, "grapevine.blocks.compress", is_on ? "true" : "false",
           fmt::format("compressed block files {} about {} MB", is_on ? "will save" : "would save", saving / kMegabyte),
           fmt::format("{}Fabric's tools then need `grapevine ledger unpack`", is_on ? "" : "set it to true; ")}};
}

}  // namespace grapevine::datafolder
